import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { Project } from '../../benchmarks/micro/testing/project.ts';
import { CallTree } from './call-tree.ts';
import { readPprof } from './go-profile.ts';
import { isGoProgram } from './go-program.ts';
import { nameCallbacks } from './callbacks.ts';
import { listOwnFunctions } from './own-functions.ts';
import { Repository } from './repository.ts';
import { jvm } from './runtimes/jvm/jvm.ts';
import { node as nodeRuntime } from './runtimes/node/node.ts';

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
  };
  using project = new Project();
  const written = {
    profile,
    offsetMs: 1_000,
    folder: '/shop',
    agent: '/preload.cjs',
    scripts: [],
    calls: { frames: [], stacks: [], waits: [] },
  };
  const read = nodeRuntime.read(written, { repository: new Repository(project.folder), service: 'api', readFile: String });
  const tree = CallTree.of(read.samples.filter(({ atMs }) => atMs > 1_020 && atMs < 1_080));
  const [fib, collector] = [
    { name: 'fib', file: 'src/a b.js', line: 5 },
    { name: '(garbage collector)', library: 'node' },
  ];
  expect(tree.summary()).toEqual({
    busyMs: 40,
    hottest: [
      { ...fib, selfShare: 0.75, totalShare: 0.75 },
      { ...collector, selfShare: 0.25, totalShare: 0.25 },
    ],
    functions: [{ name: '(anonymous)', file: 'node_modules/express/router.js', line: 5, library: 'express' }, fib, collector],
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
  expect(() => readPprof(Buffer.from('<html>'), String)).toThrow('the response is not a pprof profile');
  expect(() => readPprof(gzipSync(''), String)).toThrow('no CPU times');
});

test('a sample counts for the innermost function of the application, but not for the one that started the server', () => {
  const [main, view] = [
    { name: '<module>', file: 'app.py' },
    { name: 'view', file: 'app.py', line: 3 },
  ];
  const [flask, json, re] = [
    { name: 'run', library: 'flask' },
    { name: 'dumps', library: 'json' },
    { name: 'sub', library: 're' },
  ];
  const samples = [
    { ms: 50, stack: [main, flask, { ...view, runningLine: 7 }, json, re] },
    { ms: 20, stack: [main, flask, { ...view, runningLine: 4 }] },
    { ms: 10, stack: [main, flask] },
  ];
  expect(listOwnFunctions(samples, 100)).toEqual([
    { name: 'view', file: 'app.py', line: 7, library: 'json', share: 0.7 },
    { name: 'flask', share: 0.1 },
  ]);
});

test("a container's file is found by its size and the end of its path, and never guessed", () => {
  using project = new Project({
    'api/src/app.js': '1',
    'worker/src/app.js': '22',
    'mail/src/app.js': '22',
    'node_modules/a/app.js': '333',
  });
  const find = (path: string, bytes: number, service = 'web') => new Repository(project.folder).find({ path, bytes, service });
  expect([find('/srv/src/app.js', 1), find('/srv/src/app.js', 2, 'mail'), find('/worker/src/app.js', 2, 'mail')]).toEqual([
    'api/src/app.js',
    'mail/src/app.js',
    'worker/src/app.js',
  ]);
  expect([find('/srv/src/app.js', 2), find('/srv/app.js', 3), find('flask/app.js', 1)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});

test('a callback belongs to its caller only if it is written inside it', () => {
  using project = new Project({ 'a.js': 'function merge(handler) {\n  rows.map(() => 1);\n}\nroute(\n  () => 2);' });
  const frame = (name: string, line: number) => ({ name, line, file: 'a.js', isInRepository: true });
  const samples = [2, 5].map((line) => ({ ms: 1, stack: [frame('merge', 1), frame('(anonymous)', line)] }));
  expect(listOwnFunctions(nameCallbacks(samples, new Repository(project.folder)))).toMatchObject([
    { name: 'merge', line: 2 },
    { name: '(anonymous)', line: 5 },
  ]);
});

test("the JVM's agent was built from its source; tools/build-jvm-agent builds it", () => {
  const read = (name: string) => readFileSync(new URL(`runtimes/jvm/${name}`, import.meta.url));
  expect(read('agent.jar').includes(read('WindtunnelAgent.java'))).toBe(true);
});

test("the drift of the Flight Recorder's clock is removed, although a mark is late", () => {
  const marks = [0, 100, 200, 9_000, 9_100, 9_200, 9_300].map((ms) => [ms, ms < 9_000 || ms === 9_100 ? ms : ms + 20]);
  const written = { marks, frames: [], stacks: [], waits: [], samples: [50, 9_150].map((ms) => [ms, 2, 0]) };
  const { samples } = jvm.read(written, { repository: new Repository('.'), service: 'api', readFile: String });
  expect(samples.map(({ atMs }) => atMs)).toEqual([50, 9_170]);
});
