import { expect, test } from 'vitest';
import { validateScenario } from './validate.ts';
import { loadOwnKinds, workloadsWithFunctions, writtenScenario } from './written-parts.ts';

test('a scenario of plain data and built-in kinds does not need its module', async () => {
  const load = { executor: 'constant-vus', vus: 1, duration: '10s', workload: { kind: 'registers' } };
  const scenario = {
    ...validateScenario({ name: 'plain', description: 'Plain data', loads: { load } }, 'plain'),
    module: '/missing.scenario.ts',
  };
  await loadOwnKinds(scenario);
  expect(await workloadsWithFunctions(scenario)).toEqual(new Map());
  await expect(writtenScenario(scenario)).rejects.toThrow('there is no such file');
});
