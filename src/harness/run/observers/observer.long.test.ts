import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createCleanup, discardFolder } from '../../../runtime/clean-up.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { loadScenarioFile } from '../../scenario/discover.ts';
import { httpServer } from '../../workloads/testing/servers.ts';
import { readBackAndStop } from '../steps/read-back.ts';
import { computeFigures } from '../steps/compute.ts';
import { decideRun } from '../steps/decide.ts';
import { launchRun } from '../steps/launch.ts';
import { loadAndBreak } from '../steps/measurement.ts';
import type { Observer } from './observer.ts';

const scenarioOn = (url: string) => `import { external } from '@windtunnel/harness/scenario';
const get = (path) => async ({ http }) => void (await http.get('${url}' + path));
export default {
  name: 'observed',
  description: 'One request between the hooks.',
  system: external(),
  setup: get('/setup'),
  verify: get('/verify'),
  teardown: get('/teardown'),
  loads: { web: { executor: 'shared-iterations', vus: 1, iterations: 1, workload: { kind: 'http', url: '${url}/load' } } },
};`;

test("the steps call observers between the scenario's hooks, and keep their parts and notes", async ({ signal }) => {
  const events: string[] = [];
  const { address } = await httpServer((request, response) => (events.push(request.url), response.end()));
  const observers = ['a', 'b'].map((name): Observer => {
    const note = (event: string) => async () => void events.push(`${name}.${event}`);
    return {
      attach: note('attach'),
      watch: () => ({ listeners: [{ ended: () => void events.push(`${name}.ended`) }], end: note('end') }),
      collect: note('collect'),
      probe: note('probe'),
      finish: (_run, earlier) => ({
        evidence: { resources: [] },
        describe: ({ description }) => ({ description: description + name }),
        notes: [`${name} got [${Object.keys(earlier).join()}]`],
      }),
    };
  });
  await using cleanup = createCleanup();
  const folder = cleanup.adopt(makeTemporaryFolder('observer'), discardFolder);
  await writeFile(join(folder, 'observed.ts'), scenarioOn(`http://${address}`));
  const scenario = await loadScenarioFile(join(folder, 'observed.ts'), 'observed');
  const options = { folder, seed: 1, clock: systemClock, signal, onStep() {}, onProgress() {} };

  const measured = await loadAndBreak(await launchRun(scenario, options, observers, cleanup), observers);
  const result = await decideRun(await computeFigures(await readBackAndStop(measured, observers), observers));

  expect(events.join(' ')).toBe(
    'a.attach b.attach /setup /load a.ended b.ended b.end a.end a.collect b.collect /verify a.probe b.probe /teardown',
  );
  expect(result).toMatchObject({ description: 'One request between the hooks.ab', notes: ['a got []', 'b got [resources]'] });
});
