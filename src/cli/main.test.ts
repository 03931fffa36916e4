import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Project } from '../harness/benchmarks/micro/testing/project.ts';
import { windtunnelHereIn } from './testing/windtunnel.ts';

test.each([
  ['EROFS', 'is on a read-only file system'],
  ['EACCES', 'may not be used by this user'],
])('a results folder that fails with %s gets advice, and is not called a bug', { tags: 'heavy' }, async (code, problem) => {
  using project = new Project({
    'bench/a.js': "export default { name: 'a', prepare: () => ({ benchmarks: [{ name: 'b', operation() {} }] }) };",
  });
  // Permissions do not stop root, so the error is faked.
  const { mkdir } = fs;
  const spy = vi.spyOn(fs, 'mkdir').mockImplementation(async (path, options) => {
    if (!String(path).endsWith('locked')) return mkdir(path, options);
    throw Object.assign(new Error(`${code}: mkdir`), { code, path });
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  const { code: exitCode, err } = await windtunnelHereIn(project.folder, ['micro', '--time', '10ms', '--results', 'locked']);
  expect(exitCode).toBe(1);
  expect(err).toContain(`locked ${problem}`);
  expect(err).toContain('choose other folders with --results');
  expect(err).not.toMatch(/unexpected|bug/);
});
