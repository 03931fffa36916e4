import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { CallTree } from './call-tree.ts';
import { addPprof } from './go-profile.ts';
import { isGoProgram } from './go-program.ts';
import { addSamples } from './node-profile.ts';

test("Node's samples count within the period, without idle ones, and a recursive function once", () => {
  const node = (id: number, functionName: string, url: string, children: number[] = []) => ({
    id,
    children,
    callFrame: { functionName, url, scriptId: '1', lineNumber: url === '' ? -1 : 4, columnNumber: 0 },
  });
  const nodes = [
    node(1, '(root)', '', [2, 3, 6]),
    node(2, '(idle)', ''),
    node(3, '', '/elsewhere/node_modules/express/router.js', [4]),
    node(4, 'fib', 'file:///shop/src/a%20b.js', [5]),
    node(5, 'fib', 'file:///shop/src/a%20b.js'),
    node(6, '(garbage collector)', ''),
  ];
  const samples = [6, 6, 5, 5, 4, 2, 2, 6, 3];
  const profile = {
    nodes,
    samples,
    timeDeltas: samples.map(() => 10_000),
    startTime: 0,
    endTime: 90_000,
    endedWallMs: 1_090,
    folder: '/shop',
  };
  const tree = new CallTree();
  addSamples(profile, { fromWallMs: 1_025, toWallMs: 1_085 }, tree);
  const [fib, collector] = [{ name: 'fib', file: 'src/a b.js', line: 5 }, { name: '(garbage collector)' }];
  expect(tree.summary()).toEqual({
    busyMs: 40,
    hottest: [
      { ...fib, selfShare: 0.75, totalShare: 0.75 },
      { ...collector, selfShare: 0.25, totalShare: 0.25 },
    ],
    functions: [{ name: '(anonymous)', file: 'node_modules/express/router.js', line: 5 }, fib, collector],
    stacks: [
      [-1, 0, 30],
      [0, 1, 30],
      [1, 1, 20],
      [-1, 2, 10],
    ],
  });
});

test('a wide and deep tree is cut, and keeps its largest branch', () => {
  const tree = new CallTree();
  for (let branch = 1; branch <= 40; branch++)
    tree.add(
      Array.from({ length: 150 }, (_, depth) => ({ name: `f${branch}.${depth}` })),
      branch,
    );
  const { stacks, functions } = tree.summary();
  expect(stacks.length).toBeLessThanOrEqual(1_500);
  expect(functions[stacks[0]?.[1] ?? -1]).toEqual({ name: 'f40.0' });
});

test('what is not from Go is recognised', () => {
  expect([process.execPath, import.meta.filename, '/no/such/file'].map(isGoProgram)).toEqual([false, false, false]);
  expect(() => addPprof(Buffer.from('<html>'), new CallTree())).toThrow('the response is not a pprof profile');
  expect(() => addPprof(gzipSync(''), new CallTree())).toThrow('no CPU times');
});
