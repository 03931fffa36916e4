// Runs examples/vitest as its README says.

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const ROOT = resolve(import.meta.dirname, '../..');

test('both tests of the example pass', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'windtunnel-vitest-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const words = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--root', join(ROOT, 'examples', 'vitest')];
  const env = { ...process.env, NO_COLOR: '1', GITHUB_ACTIONS: '' };
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, env, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/Tests +2 passed \(2\)/);
});
