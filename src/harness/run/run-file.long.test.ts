import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { discardFolder } from '../../runtime/clean-up.ts';
import { systemClock } from '../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { runScenarioFile } from './run-file.ts';

const SCENARIO = `import { defineScenario, processes } from '@windtunnel/harness/scenario';
export default defineScenario({
  name: 'broken',
  system: processes({ api: { command: ['sh', '-c', 'echo no luck; exit 3'] } }),
  description: 'The service exits at its start.',
  loads: { web: { executor: 'constant-vus', vus: 1, duration: '1s', workload: { kind: 'http', url: '/' } } },
});`;

test('a run writes directly into its folder, so the path of a log in a message leads to that log', async ({ signal }) => {
  const root = makeTemporaryFolder('run-file');
  onTestFinished(() => discardFolder(root));
  const [file, folder] = [join(root, 'broken.scenario.ts'), join(root, '20261122T160259Z-eb14d2c', 'a "row" for $& and \\')];
  await mkdir(folder, { recursive: true });
  await writeFile(file, SCENARIO);

  const { result, problem } = await runScenarioFile(file, { seed: 1, folder, timeoutMs: 100_000, clock: systemClock, signal });

  const log = join(folder, 'broken', 'api.log');
  expect(problem).toBeUndefined();
  expect((await readdir(folder)).sort()).toEqual(['broken', 'report.html', 'run.json']);
  expect(result.id).toMatch(/^\d{8}T\d{6}Z-/);
  expect(result.scenarios[0].statusReason).toContain(log);
  expect(await readFile(log, 'utf8')).toContain('no luck');
});
