import { expect, test } from 'vitest';
import { manifestOf } from '../trees/manifests.ts';
import { removeDevDependencies } from './lean-install.ts';
import { FileRepository } from './testing/file-repository.ts';

test.for([
  [{ scripts: { test: 'jest', prepare: 'husky' } }, false],
  [{ scripts: { prepare: 'tsc' } }, true],
  [{ scripts: { postinstall: 'patch-package' } }, true],
  [{ workspaces: ['packages/*'] }, true],
] as const)('a project with %j keeps its development dependencies: %s', async ([more, keeps]) => {
  using project = new FileRepository();
  const needed = { type: 'module', dependencies: { a: '1' } };
  const manifest = { ...needed, devDependencies: { jest: '1' }, ...more };
  project.writeFiles({ 'package.json': JSON.stringify(manifest) });
  await removeDevDependencies(project.folder);
  expect(await manifestOf(project.folder)).toEqual(keeps ? manifest : needed);
});
