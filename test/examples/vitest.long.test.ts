// Runs examples/vitest as its README says.

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { baseImage } from '../../src/harness/systems/testing/base-image.ts';

const ROOT = resolve(import.meta.dirname, '../..');
// This also turns Ryuk off if the engine lacks its image.
const { problem } = await baseImage();

/** Runs the test files whose names contain `file`, which must pass. Returns vitest's output. */
function runExample(file: string): string {
  const cwd = mkdtempSync(join(tmpdir(), 'windtunnel-vitest-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const example = join(installed().examples, 'vitest');
  mkdirSync(join(example, 'node_modules'));
  onTestFinished(() => rmSync(join(example, 'node_modules'), { recursive: true }));
  symlinkSync(join(ROOT, 'node_modules/vitest'), join(example, 'node_modules/vitest'));
  const args = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--root', example, file];
  const env = { ...process.env, NO_COLOR: '1', GITHUB_ACTIONS: '' };
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  return stdout;
}

test('the tests of the function run pass', () => {
  expect(runExample('items')).toMatch(/Tests +2 passed \(2\)/);
});

test.skipIf(problem !== undefined)('the tests of the gRPC service pass', { timeout: 300_000 }, () => {
  expect(runExample('prices')).toMatch(/Tests +2 passed \(2\)/);
});

test.skipIf(problem !== undefined)('the tests from Toxiproxy pass', { tags: 'nightly', timeout: 300_000 }, () => {
  expect(runExample('from-toxiproxy')).toMatch(/Tests +8 passed \(8\)/);
});
