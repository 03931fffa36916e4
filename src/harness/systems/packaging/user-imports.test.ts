import { rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { importUserModule } from '../../../runtime/user-modules.ts';
import { filesOf } from './installed-packages.ts';
import { packageIn, type Tree, WORKSPACE, writeTree } from './testing/project.ts';
import { userImports } from './user-imports.ts';
import { writtenImports } from './written-imports.ts';

let root: string;
beforeEach(() => void (root = makeTemporaryFolder('test')));
afterEach(() => rmSync(root, { recursive: true }));

/** Other tests have loaded modules too. */
function importsOf(entry: string, tree: Tree) {
  writeTree(root, tree);
  const { modules, packages, looseEnds } = userImports([join(root, entry)]);
  return {
    modules: modules.filter((path) => path.startsWith(root)).map((path) => relative(root, path)),
    packages: packages.filter(({ importer }) => importer.startsWith(root)),
    looseEnds: looseEnds.filter(({ importer }) => importer.startsWith(root)).map(({ problem, isFatal }) => [problem, isFatal]),
  };
}

test.each([
  [`import a from 'a'; export * from 'b'; export { c } from 'c'; export const d = 1;`, ['a', 'b', 'c']],
  [`// import('a')\nconst text = "require('b')"; /import('c')/.test(text);`, []],
  [`if (x) return require('a'); with (x) require.resolve(\`b\`);`, ['a', 'b']],
  [`createRequire(import.meta.url)('a'); import.meta.resolve('b'); other.require('c');`, ['a', 'b']],
  ['import(`./a/${x}.js`); import("b/" + x); import(x);', ['./a/*.js', 'b/*', '*']],
  [`import a from './a.json' with { type: 'json' }; await using b = await import('b');`, ['./a.json', 'b']],
])('what %s imports', (code, specifiers) => {
  expect(writtenImports(code).map(({ specifier }) => specifier)).toEqual(specifiers);
});

test('imports are followed through helpers and workspaces, without running them', () => {
  const { modules, packages, looseEnds } = importsOf('load/seen.ts', WORKSPACE);
  expect(modules.toSorted()).toEqual(['lib/main.ts', 'load/old.cjs', 'load/seen.ts', 'load/steps/pay.ts']);
  expect(packages.map(({ name, version, isEager, isLinked }) => [name, version, isEager, isLinked])).toEqual([
    ['@shop/client', '1.0.0', true, false],
    ['@shop/lib', '0.0.0', true, true],
    ['codec', '3.0.0', true, false],
    ['yaml', '0.0.1', true, false],
    ['renamed', '0.1.0', false, false],
    ['codec', '2.0.0', false, false],
    ['late', '1.0.0', false, false],
  ]);
  expect(looseEnds).toEqual([]);
  expect(packages.slice(0, 2).map(filesOf)).toEqual([
    ['index.js', 'package.json'],
    ['package.json', 'data/word.txt'],
  ]);
});

test('an alias of tsconfig.json, a circle, and Windtunnel itself', () => {
  const { modules, packages } = importsOf('a.ts', {
    'tsconfig.json': '{ "compilerOptions": { "paths": { "shared/*": ["./src/*"] } } }',
    'a.ts': `import '@windtunnel/harness/scenario'; import 'shared/b'; import 'fs';`,
    'src/b.ts': `import '../a'; import 'leaf/index.js';`,
    ...packageIn('node_modules/leaf', 'leaf 1.0.0'),
  });
  expect(modules).toEqual(['a.ts', 'src/b.ts']);
  expect(packages).toMatchObject([{ name: 'leaf', specifiers: ['leaf/index.js'] }]);
});

test('what cannot be followed is named; a computed import is found once it has run', async () => {
  const tree = {
    'a.mjs': `import 'pg'; import './gone.js'; const f = () => [import('maybe'), import('./broken.js')];`,
    'broken.js': 'let let',
    'b.mjs': `await import(['le', 'af'].join(''));`,
    ...packageIn('node_modules/leaf', 'leaf 1.0.0'),
  };
  expect(importsOf('a.mjs', tree).looseEnds).toEqual([
    ["imports 'pg', which is not installed", true],
    ["imports './gone.js', which does not exist", true],
    ["imports 'maybe', which is not installed", false],
    [expect.stringContaining('cannot be read'), false],
  ]);
  expect(importsOf('b.mjs', {})).toMatchObject({
    packages: [],
    looseEnds: [['imports a module whose name is computed at run time', false]],
  });
  await importUserModule(join(root, 'b.mjs'));
  expect(importsOf('b.mjs', {}).packages).toMatchObject([{ name: 'leaf' }]);
});
