// Runs the programs of earlier releases on the installed package. `npm run typecheck` compiles them against the sources, and
// package.long.test.ts against the package. Also compares the releases' declarations with today's types.

import { spawnSync } from 'node:child_process';
import { cpSync, globSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { API } from 'typescript/sync';
import { beforeAll, expect, test } from 'vitest';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { type EntryPoints, readEntryPoints, unpackDeclarations } from './testing/declarations.ts';
import { ADVICE, compareWithList, exportedTypes } from './testing/public-names.ts';
import { findTypeBreaks } from './testing/type-breaks.ts';
import { Project } from '../../src/harness/benchmarks/micro/testing/project.ts';
import { known } from '../../src/runtime/assert.ts';

const ROOT = resolve(import.meta.dirname, '../..');

test('the exported types, their members and their options only grow', () => {
  expect(compareWithList('types.txt', exportedTypes()), ADVICE).toEqual({ removed: [], unlisted: [] });
});

beforeAll(() => cpSync(join(ROOT, 'releases'), join(installed().project, 'releases'), { recursive: true }));

test.each(globSync('releases/*/*.ts', { cwd: ROOT }))('%s runs', (program) => {
  const { status, stderr } = spawnSync(process.execPath, [program], {
    cwd: installed().project,
    encoding: 'utf8',
    timeout: 100_000,
  });
  expect(status, stderr).toBe(0);
});

/** Compiles the modules with this repository's options and packages. Returns the breaks of each release. */
function compareTypes(project: Project, releases: readonly EntryPoints[], today: EntryPoints): string[][] {
  const files = [today, ...releases].flatMap((each) => Object.values(each));
  project.write({ 'tsconfig.json': JSON.stringify({ extends: join(ROOT, 'tsconfig.json'), include: [], files }) });
  symlinkSync(join(ROOT, 'node_modules'), join(project.folder, 'node_modules'));
  const api = new API({ cwd: project.folder });
  try {
    const [compiled] = api.createSnapshot({ openProjects: [join(project.folder, 'tsconfig.json')] }).getProjects();
    return releases.map((each) => findTypeBreaks(known(compiled, 'it was opened'), each, today));
  } finally {
    api.close();
  }
}

test("values of every release's types can be written and read as today's", { timeout: 300_000 }, () => {
  using project = new Project();
  const names = globSync('*/program.ts', { cwd: join(ROOT, 'releases') }).map((file) => dirname(file));
  const releases = names.map((name) => unpackDeclarations(join(ROOT, 'releases', name), join(project.folder, name)));
  const found = compareTypes(project, releases, readEntryPoints(ROOT)).flatMap((all, at) =>
    all.map((each) => `${names[at]} ${each}`),
  );
  const listed: string[] = readFileSync(join(ROOT, 'releases', 'type-differences.txt'), 'utf8').match(/^\w.*/gm) ?? [];
  expect({
    broken: found.filter((line) => !listed.includes(line)),
    listedInVain: listed.filter((line) => !found.includes(line)),
  }).toEqual({ broken: [], listedInVain: [] });
});

/** The released type, today's type, and what the change breaks. */
const CHANGES: readonly (readonly [string, string, ...string[]])[] = [
  ['{ a: 1 }', '{ a: 1; b?: { c: 2 }[] }'],
  ["{ kind: 'a' } | { kind: 'b' }", "{ kind: 'a' } | { kind: 'b' } | { kind: 'c' }"],
  ["{ a: 'x' | 'y' }", "{ a: 'x' | 'y' | 'z' }"],
  ['(a: 1) => void', '(a: 1, b?: 2) => void'],
  ['{ a: 1 }', '{ a: 1; b: 2 }', ': written without a required member'],
  ['{ a: 1 }', '{ a?: 1 }', '.a: read with another type'],
  ['{ a?: 1 }', '{ a: 1 }', '.a: written with another type', ': written without a required member'],
  ['{ a: { b?: 1; c?: 2 }[] }', '{ a: { b?: 1 }[] }', '.a<1>.c: removed'],
  ['{ a: Record<string, { b: 1 }> }', '{ a: Record<string, { b: 1 | 2 }> }', '.a.*.b: read with another type'],
  ["{ a: 'x' | 'y' }", "{ a: 'x' }", '.a: written with another type'],
  ["{ kind: 'a' } | { kind: 'b' }", "{ kind: 'a' }", ': written with another type'],
  ['{ a: 1[] }', '{ a: readonly 1[] }', '.a: read with another type'],
  ['() => { a?: 1 }', '() => { a?: 1 } | Promise<{ a?: 1 }>', '(): read with another type'],
  ['(a: { b: 1 }) => void', '(a: { b: 1; c: 2 }) => void', '(1): written without a required member'],
  ['(a: 1) => void', '(a: 1, b: 2) => void', '(2): newly required'],
];

test('the comparison of types allows additions, and finds each kind of break', () => {
  const source = (side: 0 | 1): string => CHANGES.map((change, at) => `export type T${at} = ${change[side]};`).join('\n');
  using project = new Project({ 'old.ts': `${source(0)} export const gone = 1;`, 'new.ts': source(1) });
  const [found] = compareTypes(project, [{ '/': join(project.folder, 'old.ts') }], { '/': join(project.folder, 'new.ts') });
  const expected = CHANGES.flatMap(([, , ...breaks], at) => breaks.map((each) => `/ T${at}${each}`));
  expect(found?.toSorted()).toEqual([...expected, '/ gone: removed'].sort());
});
