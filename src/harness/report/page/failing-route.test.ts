// One route of a flow fails in 5 % of its requests, and breaks a threshold.

import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { compareRuns } from '../../compare/recorded/compare.ts';
import { responseTimes } from '../../compare/testing/recordings.ts';
import { byImportance } from '../text/comparison/change.ts';
import { openingOf } from '../text/comparison/comparison-format.ts';
import { scenarioAlarms } from '../text/sections/alarms.ts';
import { flowRun, rowOf } from './testing/flow-run.ts';
import { asJson } from '../../compare/testing/documents.ts';

function record(failed: number, homeMs: number) {
  const run = flowRun();
  const [scenario] = run.scenarios;
  const random = new Random(1);
  const timeRoute = (name: string, ms: number) => ({ ...responseTimes(random, name, ms), load: 'shop', isRequest: true });
  scenario.steps = [timeRoute('GET /', homeMs), timeRoute('POST /orders', 20)];
  scenario.stepFailures = [{ ...scenario.stepFailures[0], count: failed }];
  scenario.requests = [
    rowOf(undefined, 4_000, failed, 20),
    rowOf('GET /', 2_000, 0, homeMs),
    rowOf('POST /orders', 2_000, failed, 20),
  ];
  scenario.thresholds = scenario.thresholds.map((each) => ({
    ...each,
    passed: failed === 0 || each.metric !== 'operations_failed',
  }));
  return run;
}

test("a comparison's headline names another route that got slower", () => {
  const comparison = compareRuns(record(0, 10), record(100, 50));
  expect(openingOf([comparison])).toMatchObject({
    exitCode: 94,
    words: expect.stringMatching(/GET \/ is up to 5\.0 times slower/),
  });
  const ofOrders = asJson(comparison).measurements.filter(({ row }) => row?.includes('POST /orders'));
  expect(new Set(ofOrders.map(({ verdict }) => verdict))).toEqual(new Set(['incomparable']));
});

test('an open change stands before an improvement', () => {
  const changes = ['better', 'open', 'worse'].map((direction) => ({ direction, base: {}, head: {} }));
  expect(byImportance(changes).map(({ direction }) => direction)).toEqual(['worse', 'open', 'better']);
});

test("the failing route is the cause of a script's threshold on failures", () => {
  const own = {
    metric: 'http_req_failed',
    threshold: 'rate<0.01',
    script: { type: 'rate', contains: 'default' },
    observed: 0.03,
  };
  const findCause = (passed: boolean) =>
    scenarioAlarms({ ...record(100, 10).scenarios[0], thresholds: [{ ...own, passed }], reasons: [] }).find(
      ({ label }) => label === 'CAUSE',
    );
  expect(JSON.stringify(findCause(false))).toContain('POST /orders failed in 100 of 2,000 requests');
  expect(findCause(true)).toBeUndefined();
});
