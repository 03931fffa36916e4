import { expect, test } from 'vitest';
import { DisturbedError, ExperimentError } from '../../../compare/rounds/experiment.ts';
import { checkSide, judgeTrial } from './round-verdict.ts';
import { makeResult, TOO_MANY_FAILURES } from './testing/scripted-sides.ts';

const row = (name, failed, load = 'web') => ({ load, name, count: 100, failed });
const accepted = ['GET /a', 'GET /other'].map((operation) => ({ load: 'web', operation }));
const MISSED = 'operations_failed rate<0.01 did not hold: 50.0%';
const silent = { failures: [], loads: [{ load: 'web', ended: 9, ok: 0, failed: 9, dropped: 0, runningMs: 1, okPerSecond: 0 }] };

test.for([
  [[row('GET /a', 1), row('GET /b', 0), row(undefined, 1), { name: 'GET /a', failed: 1 }], true],
  [[row('GET /a', 1), row('GET /b', 1)], false],
  [[row('GET /a', 1, 'admin')], false],
  [[], false],
])('the failures of %j are accepted: %s', ([requests, isAccepted]) => {
  expect(checkSide('head', makeResult({ ...TOO_MANY_FAILURES, requests }), accepted)).toBe(
    isAccepted ? undefined : `HEAD: ${MISSED}`,
  );
});

test('a BASE without a success is out, unless that is accepted', () => {
  const result = makeResult({ ...silent, requests: [row('GET /a', 9)] });
  expect(() => checkSide('base', result)).toThrow(new ExperimentError('BASE: all 9 operations of the load web failed'));
  expect(checkSide('base', result, accepted)).toBeUndefined();
});

test('a late generator spoils a round', () =>
  expect(() => checkSide('head', makeResult({ lateness: ['late'] }))).toThrow(new DisturbedError('HEAD: late')));

const failing = (failed) => ({ requests: [row('GET /a', failed), row('GET /b', 0)] });
test.for([
  [failing(20), failing(30), { failsMoreInHead: false }],
  [failing(20), failing(31), { failsMoreInHead: true }],
  [{}, failing(11), { failsMoreInHead: true }],
  [TOO_MANY_FAILURES, { invalid: ['late'] }, { base: `BASE: ${MISSED}`, failsMoreInHead: false }],
  [{}, { status: 'failed' }, { head: 'HEAD: the scenario failed', failsMoreInHead: true }],
])('the trial of a load (%#)', async ([base, head, expected]) => {
  expect(
    await judgeTrial(Object.entries({ base: { result: makeResult(base) }, head: { result: makeResult(head) } }), []),
  ).toEqual(expected);
});

test('a trial that cannot be played fails on both sides, and a bug is thrown', async () => {
  expect(await judgeTrial([Promise.reject(new ExperimentError('no start'))], [])).toEqual({
    base: 'no start',
    head: 'no start',
    failsMoreInHead: true,
  });
  await expect(judgeTrial([Promise.reject(new Error('a bug'))], [])).rejects.toThrow('a bug');
  await expect(
    judgeTrial(
      ['base', 'head'].map((side) => [side, { result: makeResult({ checks: undefined }) }]),
      [],
    ),
  ).rejects.toThrow(TypeError);
});
