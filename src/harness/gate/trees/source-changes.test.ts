import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Project } from '../../benchmarks/micro/testing/project.ts';
import { SourceChange } from './source-changes.ts';

const SOURCE = `const LIMIT = 10;
type Size = number;
/** Adds. */
export function add(a: Size) { return [a].map((each) => each + 1); }
export class Store { rows = 1; flush() { const send = () => 2; return send(); } }
export const handlers = { stop() { return 3n; } };`;

function compare(from: string, to: string): SourceChange {
  using base = new Project({ 'a.ts': SOURCE });
  using head = new Project({ 'a.ts': SOURCE.replace(from, to) });
  const stats = lstatSync(join(base.folder, 'a.ts'));
  return new SourceChange({ path: 'a.ts', base: stats, head: stats }, { base: base.folder, head: head.folder });
}

test.each([
  ['a callback', 'each + 1', 'each + 2', ['add']],
  ['a function, and the comment above it', 'Adds. */\nexport function add(a', 'Sums. */\nexport function add(b, a', ['add']],
  ['a method', 'return send()', 'return -send()', ['Store.flush']],
  ['a named function in a method', '=> 2', '=> 3', ['Store.flush.send']],
  ['a method of an object', '3n', '4n', ['stop']],
  ['a new function', 'export class', 'export function more() {} export class', ['more']],
])('a change of %s stays within its functions', (_, from, to, names) => {
  const change = compare(from, to);
  expect([change.isFileWide, change.listUnreached()]).toEqual([false, names.map((name) => `${name} (a.ts)`)]);
});

test.each([
  ['a constant', '10', '11'],
  ['a type', '= number', '= 1 | 2'],
  ['a field', 'rows = 1', 'rows = 2'],
  ['an import', 'const LIMIT', "import './b.ts'; const LIMIT"],
  ['a constant beside a function', '10;', '11; function more() {}'],
  ['syntax that cannot be parsed', 'class', 'class class'],
])('a change of %s concerns the whole file', (_, from, to) => {
  expect(compare(from, to).isFileWide).toBe(true);
});

test('calls count for the changed function around them, wherever a tool has moved it', () => {
  const script = 'const moved = 1; function add(a) { return [a].map((each) => each + 2); }';
  const start = script.indexOf('(each)');
  const callback = { start, end: start + '(each) => each + 2'.length, calls: 7 };
  const change = compare('each + 1', 'each + 2');
  expect(change.makeCounter('head', script)?.([callback])).toEqual(new Map([['add (a.ts)', 7]]));
  expect(change.listUnreached()).toEqual([]);
});

test('a script that lacks the name of a changed function cannot be counted', () => {
  expect(compare('each + 1', 'each + 2').makeCounter('head', 'function a(b) { return b; }')).toBeUndefined();
});

test.each([
  ['an exported constant', 'export const handlers = { ', 'export const handlers = { size: 1, ', true],
  ['a private constant', '10', '11', false],
  ['a method of an exported object', '3n', '4n', false],
])('whether other modules can use a change of %s unseen', (_, from, to, expected) => {
  expect(compare(from, to).changesExports).toBe(expected);
});
