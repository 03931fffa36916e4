// The benchmarks used to validate instruction counting, and a generator of projects that contain them. Each operation processes
// 100 items, so 101 items are 1 % more work, whatever an item costs.

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Random } from '../../../runtime/random.ts';

export const ITEMS = 100;

/** Source code of each benchmark, by name: its set-up, and the work for one item, which stores its result in `sum`. */
export const CORPUS: Readonly<Record<string, readonly [setUp: string, item: string]>> = {
  arithmetic: [
    'let state = 1;',
    'for (let step = 0; step < 40; step++) sum = state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + step & 0xffffff;',
  ],
  'json-parse': [
    `const text = '{"id":4711,"name":"a chair","tags":["oak","used"],"price":12.5}';`,
    'sum += JSON.parse(text).id;',
  ],
  'json-stringify': [
    `const order = { id: 4711, lines: [{ name: 'a chair', count: 2 }], paid: true };`,
    'sum += JSON.stringify(order).length;',
  ],
  'regular-expression': [
    String.raw`const pattern = /^(\w+) (\S+) HTTP\/(\d\.\d)$/; const line = 'GET /orders/4711?full=true HTTP/1.1';`,
    'sum += pattern.exec(line)[2].length;',
  ],
  'map-of-strings': [
    "const keys = Array.from({ length: 16 }, (_, at) => 'key-' + at);",
    'const map = new Map(); for (const key of keys) map.set(key, item); sum += map.size;',
  ],
  sort: [
    'const numbers = Array.from({ length: 24 }, (_, at) => (at * 7919) % 101);',
    'sum += numbers.toSorted((a, b) => a - b)[3];',
  ],
  'split-and-join': [
    "const cookies = ['theme=dark; session=38afes7a8; lang=en', 'theme=lite; session=91bcxz3q1; lang=de'].map((each) => ' ' + each);",
    "sum += cookies[item & 1].split(';').map((pair) => pair.trim().toUpperCase()).join('&').length;",
  ],
  'tree-of-objects': [
    'class Tree { constructor(depth) { this.below = depth === 0 ? [] : [new Tree(depth - 1), new Tree(depth - 1)]; } size() { return this.below.reduce((all, each) => all + each.size(), 1); } }',
    'sum += new Tree(3).size();',
  ],
  buffer: [
    "const bytes = Buffer.alloc(96, 'windtunnel');",
    "bytes.writeUInt32BE(item, 8); sum += bytes.toString('base64').length;",
  ],
  bigint: [
    'const modulus = 2n ** 127n - 1n; let power = 3n ** 70n;',
    'power = (power * power + 1n) % modulus; sum += Number(power & 1n);',
  ],
};

export const CORPUS_FILE = 'bench/corpus.mjs';

/**
 * Writes a project with one benchmark of the corpus, and resolves with its folder. Randomises everything that must not affect the
 * count: the path, comments, and code that the benchmark never calls.
 */
export async function writeCorpusTree(parent: string, name: string, items: number, random: Random): Promise<string> {
  const [setUp, item] = CORPUS[name] ?? [];
  const word = (longest: number) =>
    Array.from({ length: random.integer(1, longest) }, () => random.integer(0, 35).toString(36)).join('');
  const some = (most: number, line: (at: number) => string) =>
    Array.from({ length: random.integer(0, most) }, (_, at) => `${line(at)}\n`).join('');
  const comments = () => some(30, () => `// ${word(80)}`);
  const project = join(parent, word(60), word(20));
  await mkdir(join(project, 'bench'), { recursive: true });
  await writeFile(
    join(project, 'unrelated.mjs'),
    some(40, (at) => `export function unused${at}(x) { return x + '${word(40)}'; }`) +
      some(
        10,
        (at) =>
          `export const table${at} = new Map(Array.from({ length: ${random.integer(1, 500)} }, (_, at) => [{ at }, '${word(9)}' + at]));`,
      ),
  );
  await writeFile(
    join(project, CORPUS_FILE),
    `${comments()}import '../unrelated.mjs';
${some(10, (at) => `export const other${at} = () => '${word(40)}';`)}${setUp}
function operation() {
${comments()}  let sum = 0;
  for (let item = 0; item < ${items}; item++) { ${item} }
  return sum;
}
export default { name: 'corpus', prepare: () => ({ benchmarks: [{ name: '${name}', operation }] }) };
`,
  );
  return project;
}
