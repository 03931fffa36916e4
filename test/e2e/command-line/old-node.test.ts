// The messages of bin/windtunnel.js where it cannot start.

import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-old-node-'));
  // The installed package has no sources.
  for (const file of ['bin', 'package.json']) cpSync(resolve(file), join(folder, file), { recursive: true });
});
afterAll(() => rmSync(folder, { recursive: true }));

function startOn(version: string, platform = 'linux') {
  const pretend = `Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${version}' } });
    Object.defineProperty(process, 'platform', { value: '${platform}' })`;
  const args = ['--import', `data:text/javascript,${encodeURIComponent(pretend)}`, join(folder, 'bin', 'windtunnel.js')];
  return spawnSync(process.execPath, args, { encoding: 'utf8' });
}

test.each(['18.20.0', '25.9.0'])('on Node %s the first line says what to do', (version) => {
  const { status, stdout, stderr } = startOn(version);
  expect([status, stdout]).toEqual([1, '']);
  expect(stderr).toBe(
    `windtunnel needs Node 26 or newer, and this is Node ${version}: install Node 26, then run the same command again\n`,
  );
});

test.each(['26.0.0', '27.1.0'])('on Node %s it goes on, and says that its code was not built', (version) => {
  expect(startOn(version)).toMatchObject({ status: 1, stderr: expect.stringMatching(/without its code.*--ignore-scripts/) });
});

test('on Windows it refuses, with the reason', () => {
  expect(startOn('26.0.0', 'win32')).toMatchObject({ status: 1, stderr: expect.stringMatching(/on Windows: .*signals.*WSL 2/) });
});
