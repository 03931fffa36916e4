// Node itself says whether a package finds in the store what it found where it was installed.

import { mkdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { placed, writeFiles } from './image-files.ts';
import { filesOf, findPackage, packageAt } from './installed-packages.ts';
import { findVersion, PackageStore } from './package-store.ts';
import { packageIn, type Tree, WORKSPACE, writeTree } from './testing/project.ts';

let root: string;
beforeEach(() => void (root = makeTemporaryFolder('test')));
afterEach(() => rmSync(root, { recursive: true }));

/** Returns the folder of the image. */
async function store(tree: Tree, names: readonly string[]): Promise<string> {
  const [project, image] = [join(root, 'project'), join(root, 'image')];
  writeTree(project, { 'package.json': '{}', ...tree });
  const packages = new PackageStore({ ...packageAt(project, 'project'), place: 'app' });
  const wanted = names.map((name) => known(findPackage(name, project), name));
  const files = packages.add(wanted, 'node_modules').flatMap((each) => placed(each, filesOf(each)));
  mkdirSync(image);
  await writeFiles(image, files, packages.links, new AbortController().signal);
  return image;
}

const PNPM = 'node_modules/.pnpm';

test.each<[string, Tree, string[]]>([
  ['npm, with nested versions and an alias', WORKSPACE, ['@shop/client', 'codec', 'renamed']],
  [
    'pnpm, with one version twice for different peers',
    {
      'node_modules/a': { link: `${PNPM}/a/node_modules/a` },
      'node_modules/plugin': { link: `${PNPM}/plugin_2/node_modules/plugin` },
      ...packageIn(`${PNPM}/a/node_modules/a`, 'a 1.0.0', ['plugin']),
      [`${PNPM}/a/node_modules/plugin`]: { link: `${PNPM}/plugin_1/node_modules/plugin` },
      ...packageIn(`${PNPM}/plugin_1/node_modules/plugin`, 'plugin 1.0.0', ['core']),
      ...packageIn(`${PNPM}/plugin_1/node_modules/core`, 'core 1.0.0'),
      ...packageIn(`${PNPM}/plugin_2/node_modules/plugin`, 'plugin 1.0.0', ['core']),
      ...packageIn(`${PNPM}/plugin_2/node_modules/core`, 'core 2.0.0'),
    },
    ['a', 'plugin'],
  ],
  [
    'a package that needs an older self',
    { ...packageIn('node_modules/a', 'a 2.0.0', ['a']), ...packageIn('node_modules/a/node_modules/a', 'a 1.0.0') },
    ['a'],
  ],
  [
    'a circle, an installed peer, and a dependency that only a neighbour declares',
    {
      ...packageIn('node_modules/a', 'a 1.0.0', ['c'], { dependencies: { b: '*' } }),
      ...packageIn('node_modules/b', 'b 1.0.0', [], { dependencies: { a: '*' }, peerDependencies: { c: '*', absent: '*' } }),
      ...packageIn('node_modules/c', 'c 1.0.0'),
    },
    ['a'],
  ],
])('%s', async (_, tree, names) => {
  const image = await store(tree, names);
  const exportsIn = (folder: string) => names.map((name) => createRequire(join(folder, 'a.js'))(name) as string);
  const before = exportsIn(join(root, 'project'));
  rmSync(join(root, 'project'), { recursive: true });
  expect(exportsIn(image)).toEqual(before);
});

test('an agent finds each version, and nothing that was not asked for', async () => {
  const image = await store(WORKSPACE, ['@shop/client', 'codec']);
  const found = ['1.0.0', '2.0.0', '9.0.0'].map((version) => findVersion('codec', version, join(image, 'app'))?.version);
  expect(found).toEqual(['1.0.0', '2.0.0', '2.0.0']);
  expect(findVersion('unused', '1.0.0', image)).toBeUndefined();
});

test('a dependency that is not installed is named', async () => {
  await expect(store(packageIn('node_modules/a', 'a 1.0.0', ['b']), ['a'])).rejects.toThrow(
    'the package a needs b, which is not installed',
  );
});
