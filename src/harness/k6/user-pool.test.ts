import { expect, test } from 'vitest';
import { defaultLimits } from '../load/users/instrument.ts';
import { prepareScriptUsers } from '../scenario/discover.ts';
import { loadScript, openServer, runScript } from './testing/run-script.ts';

test('a generator loads its own users before the load, up to the peak of a ramp', async () => {
  const scenario = await loadScript(`import 'k6'; if (__VU === 4) throw new Error('no row');
    export const options = { stages: [{ duration: '1h', target: 5 }] }; export default () => {}`);
  const prepare = async (index: number) => {
    const steps = await prepareScriptUsers(scenario, { index, of: 2 }, undefined);
    for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
  };
  expect(await prepare(0)).toEqual({ prepared: 3, total: 3 });
  await expect(prepare(1)).rejects.toThrow(/for user 4: no row, at .*test\.js:1:/);
  expect(defaultLimits(scenario)).toEqual(defaultLimits({ operationTimeoutMs: 2_000 }));
});

test("a later scenario reuses a user, with its variables and its copy of setup's data", async () => {
  const server = await openServer();
  await runScript(
    `import http from 'k6/http'; import { vu } from 'k6/execution'; let visits = 0;
    const once = { executor: 'per-vu-iterations', vus: 2, maxDuration: '1s', gracefulStop: '0s' };
    export const options = { scenarios: { a: once, b: { ...once, startTime: '1s' } } };
    export const setup = () => [{ used: 0 }];
    export default ([row]) => http.get('${server.origin}/' + [__VU, visits++, row.used++, __ITER, vu.iterationInScenario]);`,
    { users: 2 },
  );
  expect(server.lines().sort()).toEqual(['GET /1,0,0,0,0', 'GET /1,1,1,1,0', 'GET /2,0,0,0,0', 'GET /2,1,1,1,0']);
});
