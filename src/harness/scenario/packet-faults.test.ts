// What is decided about faults on a private network before the run.

import { expect, test } from 'vitest';
import { mechanismsOf } from './namespace-needs.ts';
import { processes } from './scenario.ts';
import { validateScenario } from './validate.ts';

const times = { at: '10s', duration: '1s' };

function scenarioWith(more: object, network: 'links' | 'private' = 'private') {
  const system = processes({ db: { count: 3, command: ['db'] } }, { network });
  const loads = {
    one: { executor: 'constant-vus', vus: 1, duration: '2m', workload: { kind: 'http', url: '/' } },
  };
  return validateScenario({ name: 'test', description: 'a test', system, loads, ...more }, 'test');
}

const nemesisOf = (...mix: object[]) => ({ nemesis: { every: ['8s', '12s'], lasts: ['2s', '4s'], mix } });

test('the time of a retransmission can be chosen only on links', () => {
  const loss = { kind: 'loss', target: 'db-1', probability: 0.1, retransmit: '50ms' };
  expect(scenarioWith({ faults: [{ ...loss, ...times }] }, 'links').faults).toHaveLength(1);
  expect(() => scenarioWith({ faults: [{ ...loss, ...times }] })).toThrow(
    /faults\[0\]\.retransmit cannot be 50.*ms with network: 'private'/,
  );
  expect(() => scenarioWith(nemesisOf(loss))).toThrow('mix[0].retransmit cannot be');
});

test.each([
  [{ kind: 'partition', shape: 'halves' }, []],
  [{ kind: 'partition', shape: 'halves', mode: 'cut' }, ['refused connections', 'resets of connections']],
  [{ kind: 'loss', target: 'db-1', probability: 0.1 }, ['loss of packets']],
  [{ kind: 'slow-close', target: 'db-1', delay: '1s' }, ['resets of connections', 'delay of packets']],
  [{ kind: 'crash', target: 'db-1' }, []],
])('the machine is asked only for what %o needs', (fault, names) => {
  const always = mechanismsOf(scenarioWith({}));
  const added = (more: object) => mechanismsOf(scenarioWith(more)).flatMap((each) => (always.includes(each) ? [] : [each.name]));
  expect([added({ faults: [{ ...fault, ...times }] }), added(nemesisOf(fault))]).toEqual([names, names]);
});
