import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { writeRun } from '../result/storage/files.ts';
import { sampleRun } from '../result/testing/sample-run.ts';
import { collectResult } from './run-file.ts';

const RUN_ID = '20261122T160259Z-eb14d2c';

test.for([
  ['20261122T160258Z-eb14d2c', 'survey'],
  [RUN_ID, 'survey'],
  [RUN_ID, 'a "row" for $& and \\'],
])('the path of a log in a message follows the log up into %s/%s', async ([commandId, name]) => {
  const root = await mkdtemp(join(tmpdir(), 'windtunnel-run-file-'));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const folder = join(root, commandId, name);
  const log = join(folder, RUN_ID, 'api.log');
  await mkdir(join(folder, RUN_ID), { recursive: true });
  await writeFile(log, 'no luck');
  const run = sampleRun();
  run.scenarios[0].failedTeardown = log;
  await writeRun(join(folder, RUN_ID), run);

  const { scenarios } = await collectResult(folder);

  expect(await readFile(scenarios[0].failedTeardown, 'utf8')).toBe('no luck');
});
