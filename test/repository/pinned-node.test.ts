// Checks that the scripts of a checkout run on the pinned Node, whichever Node and npm have installed it.

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { trimLock } from '../../tools/trim-lock.ts';
import { ROOT, readRepositoryFile } from './testing/pages.ts';

const { optionalDependencies } = JSON.parse(readRepositoryFile('tools/pinned-node/package.json')) as {
  optionalDependencies: object;
};
const NODES = Object.keys(optionalDependencies).filter((name) => name.startsWith('node-'));

/** Runs the launcher in a node_modules with these packages, whose Node is a script. */
function launch(packages: readonly string[], ...args: string[]) {
  const modules = mkdtempSync(join(tmpdir(), 'windtunnel pinned-'));
  onTestFinished(() => rmSync(modules, { recursive: true }));
  mkdirSync(join(modules, '.bin'));
  symlinkSync(join(ROOT, 'tools/pinned-node/launcher/node'), join(modules, '.bin/node'));
  for (const name of packages) {
    mkdirSync(join(modules, name, 'bin'), { recursive: true });
    const script = `#!/bin/sh\n[ "$(command -v node)" = "$0" ] && echo "${name}: $1"; exit 7`;
    writeFileSync(join(modules, name, 'bin/node'), script, { mode: 0o755 });
  }
  return spawnSync(join(modules, '.bin/node'), args, { encoding: 'utf8' });
}

test.each(NODES)('the launcher starts %s, and puts it first on the PATH', (name) => {
  expect(launch([name], 'a b')).toMatchObject({ status: 7, stdout: `${name}: a b\n` });
});

test('the launcher says what to do if no Node is installed', () => {
  expect(launch([])).toMatchObject({ status: 127, stderr: expect.stringContaining('Run npm ci') });
});

test('the lock file gives the link `node` only to the launcher, and lets npm skip no package for an old Node', () => {
  const text = readRepositoryFile('package-lock.json');
  expect(trimLock(text) === text, 'run npx --no-install node tools/trim-lock.ts').toBe(true);
  const { packages } = JSON.parse(text) as { packages: Record<string, { bin?: { node?: string } }> };
  expect(Object.keys(packages).filter((path) => packages[path]?.bin?.node)).toEqual(['tools/pinned-node/launcher']);
});

test('trimming removes these fields from optional development packages alone', () => {
  const fields = { bin: { node: 'bin/node' }, engines: { node: '>=22.12' } };
  const packages = {
    'node_modules/a': { dev: true, optional: true, ...fields },
    'node_modules/b': { optional: true, ...fields },
  };
  expect(JSON.parse(trimLock(JSON.stringify({ packages })))).toEqual({
    packages: { ...packages, 'node_modules/a': { dev: true, optional: true } },
  });
});
