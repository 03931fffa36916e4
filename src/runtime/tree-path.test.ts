import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { environmentForTree, pathForTree } from './tree-path.ts';

test("a tree gets its own programs, and the checkout's ignored tools", () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'tree-path-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['tree/.git', 'tree/bin', 'tree/api', 'shop/bin']) mkdirSync(join(root, folder), { recursive: true });
  symlinkSync(join(root, 'shop'), join(root, 'link'));
  const pathOf = (folders: string) => `${folders.replaceAll(/[^:]+/g, (each) => join(root, each))}:bin`;
  const path = pathOf('shop/api/node_modules/.bin:link/bin:shop/.venv/bin:shop-2/bin:node_modules/.bin');
  expect(pathForTree(join(root, 'tree/api'), join(root, 'shop'), path)).toBe(
    pathOf('tree/api/node_modules/.bin:tree/bin:shop/.venv/bin:shop-2/bin:node_modules/.bin'),
  );
  expect(pathForTree(join(root, 'tree'), undefined, path)).toBe(path);
});

test("a Python service imports its tree's code and packages, but no loose modules of src/", () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'tree-path-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [tree, packages] = [join(root, 'tree'), join(root, 'tree-python/lib/python3.13/site-packages')];
  for (const folder of [`${tree}/.git`, `${tree}/src`, packages]) mkdirSync(folder, { recursive: true });
  writeFileSync(join(tree, 'pyproject.toml'), '');
  const paths = () => environmentForTree(tree, join(root, 'shop'), tree)['PYTHONPATH']?.split(':');
  expect(paths()).toEqual(expect.arrayContaining([`${tree}/src`, packages]));
  writeFileSync(join(tree, 'src/logging.py'), '');
  expect(paths()).not.toContain(`${tree}/src`);
  expect(environmentForTree(tree, undefined, tree)).toEqual({ PATH: process.env['PATH'] });
});

test('pnpm installs nothing before it runs a script of a tree', () => {
  expect(environmentForTree('/none/tree', '/none/shop')).toMatchObject({ pnpm_config_verify_deps_before_run: 'false' });
});
