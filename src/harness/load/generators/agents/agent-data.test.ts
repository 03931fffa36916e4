import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { knownDataFiles } from '../../../workloads/users/load-files.ts';
import { forgetDataFiles, shareDataFiles } from './agent-data.ts';

test('an agent holds the data files of a run in shared memory, until the run ends', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-agent-data-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'rows.csv');
  writeFileSync(file, 'name\nann\n');
  const memory = () =>
    [...knownDataFiles.values()].filter(({ path }) => path === file).map(({ content }) => content.bytes.buffer);
  await shareDataFiles({ generators: 2, loads: { a: { inputs: { data: { row: { file } } } } } } as unknown as ValidScenario);
  expect(memory()).toEqual([expect.any(SharedArrayBuffer)]);
  forgetDataFiles(folder);
  expect(memory()).toEqual([]);
});
