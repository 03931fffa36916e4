// Tests the migrations for which the results below releases/ have no example.

import { expect, test } from 'vitest';
import { runSchema } from '../../schema.ts';
import { sampleRun } from '../../testing/sample-run.ts';
import { problems } from '../checked-json.ts';
import { storedDetailsSchema } from './resilience.ts';
import { migrateRun } from './run.ts';

/** Returns the sample's scenario with a crash, as version 1 stored it with these fields. */
function storeWith(fields: object) {
  const run = sampleRun();
  return { ...run, schemaVersion: 1, scenarios: [{ ...run.scenarios[1], errors: [], ...fields }] };
}

const migrate = (fields: object) => runSchema.parse(migrateRun(storeWith(fields))).scenarios[0];

test('errors by phase become failures of the operations that had them', () => {
  const error = { phase: 'fault', code: 'unavailable', outcome: 'fail', count: 32 };
  const { failures } = migrate({ failures: undefined, errorsByPhase: [error] });
  expect(failures).toEqual([{ ...error, load: 'registers', operation: 'write' }]);
});

test('the profiles of all runtimes are in one list', () => {
  const profile = { member: 'a', service: 'a', files: [], durationMs: 1, busyMs: 1, hottest: [], functions: [], stacks: [] };
  const [node, python] = ['node', 'python'].map((runtime) => ({ ...profile, runtime }));
  expect(migrate({ profiles: [node], otherProfiles: [python] }).profiles).toEqual([node, python]);
});

test('the kinds of invalid sentences and the phases of dropped arrivals are derived', () => {
  const loads = sampleRun().scenarios[1].loads.map((load) => ({ ...load, droppedIn: undefined }));
  expect(migrate({ invalid: ['late', 'no links'], invalidKinds: undefined, lateness: ['late'], loads })).toMatchObject({
    invalidKinds: ['lateness', 'other'],
    loads: [{ droppedIn: ['fault'] }],
  });
});

const ZERO = { min: 0, median: 0, max: 0 };

function surveyOf(name: string, more: object = {}) {
  const figures = { timeMs: ZERO, statements: ZERO, rows: ZERO, calls: ZERO, repeats: 0, links: [], ...more };
  return { durationMs: 1, rounds: 3, routes: [{ load: 'registers', name, formerName: 'old', sent: 3, failed: 0, figures }] };
}

test('a count that was not seen is absent, and a measured 0 stays', () => {
  const { figures } = migrate({ survey: surveyOf('GET /', { notSeen: ['statements', 'rows'] }) }).survey.routes[0];
  expect([figures.statements, figures.rows, figures.calls]).toEqual([undefined, undefined, ZERO]);
});

test("a fixed request gets today's name", () => {
  const configuration = { loads: { registers: { workload: { method: 'GET', url: 'http://shop/orders' } } } };
  const { routes, survey } = migrate({ routes: undefined, configuration, survey: surveyOf('GET http://shop/orders') });
  expect([routes[0].name, survey.routes[0].name]).toEqual(['GET /orders', 'GET /orders']);
});

test('what only warned beside a k6 script becomes a note, and reasons keep their thresholds', () => {
  const missed = { metric: 'checks', threshold: 'rate==1', observed: 0.5, passed: false, aborted: false };
  const { thresholds, reasons, notes } = migrate({
    script: { onlyThresholds: true, stops: [] },
    thresholds: [{ ...missed, metric: 'operations_failed', onlyWarns: true }, missed],
    reasons: [
      { kind: 'threshold', exitCode: 0, threshold: 0 },
      { kind: 'threshold', exitCode: 99, threshold: 1 },
      { kind: 'only-thresholds', exitCode: 0 },
    ],
  });
  expect(thresholds).toEqual([missed]);
  expect(reasons).toEqual([{ kind: 'threshold', exitCode: 99, threshold: 0 }]);
  expect(notes).toEqual([
    expect.stringContaining("only the script's"),
    expect.stringMatching(/operations_failed .* observed 0.5/),
  ]);
});

test('the error of a damaged file names the damaged field', () => {
  const { error } = runSchema.safeParse(migrateRun(storeWith({ faults: 'none' })));
  expect(problems(error)).toMatch(/^scenarios\[0\]\.faults: /);
});

test('details.json opens with former names', () => {
  const call = { load: 'a', operation: 'POST /graphql Cart', kind: 'request', startMs: 0, endMs: 1, tookMs: 1 };
  const details = storedDetailsSchema.parse({ calls: [{ ...call, formerName: 'POST /graphql' }], traffic: [], isCut: false });
  expect(details.calls).toEqual([call]);
});
