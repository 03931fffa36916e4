import { expect, test } from 'vitest';
import { modernised, toOldOptions } from './old-options.ts';
import { validateScenario } from './validate.ts';

const SCENARIO = {
  name: 'x',
  description: 'x',
  loads: { a: { executor: 'constant-vus', vus: 1, duration: '10s', workload: { kind: 'http', url: 'http://a/' } } },
};
const CLUSTER = { nodes: 5, reads: 'leader' };

test.each([
  [{ cluster: CLUSTER }, "`system: reference({ nodes: 5, reads: 'leader' })` instead of cluster"],
  [{ target: { kind: 'process' }, cluster: {} }, '`system: reference()` instead of target and cluster'],
  [{ target: { kind: 'docker', cpus: 1 } }, '`system: reference({ containers: { cpus: 1 } })` instead of target'],
  [{ target: { kind: 'compose', project: 'shop' } }, "`system: reference({ compose: 'shop' })` instead of target"],
  [{ target: { kind: 'etcd', binary: '/etcd' }, cluster: CLUSTER }, "`system: etcd({ nodes: 5, binary: '/etcd' })` instead of"],
  [{ target: { kind: 'external' }, cluster: { nodes: 1 } }, '`system: external()` instead of target and cluster'],
])('%o still runs, and says what to write', (old, advice) => {
  const { scenario, advice: given } = modernised({ ...SCENARIO, ...old });
  expect(given).toContain(`write ${advice}`);
  expect(validateScenario({ ...SCENARIO, ...old }, 'x')).toEqual(validateScenario(scenario, 'x'));
});

test('beside `system` they are refused', () => {
  const both = { ...SCENARIO, cluster: CLUSTER, system: { kind: 'reference' } };
  expect(() => validateScenario(both, 'x')).toThrow("the scenario has no option 'cluster'");
});

test.each([
  { target: { kind: 'process' }, cluster: { nodes: 5, reads: 'any', links: false } },
  { target: { kind: 'docker', cpus: 2 }, cluster: { nodes: 3 } },
  { target: { kind: 'compose', project: 'shop' } },
  { target: { kind: 'etcd', binary: 'etcd' }, cluster: { nodes: 3 } },
  { target: { kind: 'external', httpEndpoints: ['a:1'] } },
])('a result gets the old options of the target $target.kind back', (old) => {
  const { system } = validateScenario(modernised({ ...SCENARIO, ...old }).scenario, 'x');
  expect(toOldOptions(system)).toMatchObject(old);
});
