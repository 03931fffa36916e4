// Runs examples/vitest as its README says.

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { installed } from '../../src/cli/testing/windtunnel.ts';

const ROOT = resolve(import.meta.dirname, '../..');

test('both tests of the example pass', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'windtunnel-vitest-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const example = join(installed().examples, 'vitest');
  mkdirSync(join(example, 'node_modules'));
  onTestFinished(() => rmSync(join(example, 'node_modules'), { recursive: true }));
  symlinkSync(join(ROOT, 'node_modules/vitest'), join(example, 'node_modules/vitest'));
  const words = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--root', example];
  const env = { ...process.env, NO_COLOR: '1', GITHUB_ACTIONS: '' };
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, env, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/Tests +2 passed \(2\)/);
});
