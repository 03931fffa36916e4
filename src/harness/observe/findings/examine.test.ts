import { expect, test } from 'vitest';
import { callAt, makeCalls, makeRequests, range, ticks } from '../calls/testing/builders.ts';
import { examine } from './examine.ts';
import { makeEvidence, makeLinkEvidence, stepAt, stepsOf } from './testing/evidence.ts';

const run = (evidence) => examine(evidence, evidence.result);
const waiting = {
  survey: { routes: [{ load: 'web', name: 'GET /a', figures: { timeMs: range(10) } }] },
  requests: [{ load: 'web', name: 'GET /a', p50: 100 }],
};
const WAITS = 'At the median, `GET /a` takes 10.0ms alone, and 100ms under load.';

test('a finding has its share and its best trace, and leaves the other steps', () => {
  const steps = [stepAt('lock', 0, 20), stepAt('lock', 20, 60, { traceId: 'slow' }), stepAt('own', 60, 61)];
  const { found, left } = run(makeEvidence({ steps, result: waiting }));
  expect(found.map(({ finding, share, costMs }) => [finding, share, costMs])).toStrictEqual([
    [
      {
        kind: 'lock',
        conclusion: '`api` waits for a lock in `lock`.',
        remedy: 'Hold the lock for less time, or avoid updating the same row in every request.',
        headline: 'Lock contention in api: 60% of p99',
        sentence: '`api` waits for a lock in `lock`: 60% of p99.',
        evidence: ['That took up to 40.0ms, with 1 waiting at once.', WAITS],
        link: { to: 'trace', traceId: 'slow' },
        service: 'api',
        load: 'web',
        phase: 'baseline',
        share: 0.6,
      },
      0.6,
      60,
    ],
  ]);
  expect([left.steps, left.areFailuresExplained]).toEqual([steps.slice(2), false]);
});

test('a finding on a link without a cost has no share', () => {
  const calls = ticks(3, 0, 1_000).map((ms) => callAt(ms, ms + 1, { rows: 5_000 }));
  const routes = [{ load: 'web', name: 'GET /a', example: {}, byName: [{ ...calls[0], calls: range(1) }] }];
  expect(
    run(makeLinkEvidence(makeRequests(3), calls, { result: { ...waiting, calls: { byName: calls, routes } } })).found.map(
      ({ finding }) => finding,
    ),
  ).toStrictEqual([
    {
      kind: 'large-result',
      conclusion: '`api` fetches 5,000 rows (20 B) with `SELECT a`.',
      remedy: 'Let `db` filter or aggregate the data, or fetch one page of it.',
      headline: 'Large result in api: 5,000 rows',
      sentence: '`api` fetches 5,000 rows (20 B) with `SELECT a`.',
      evidence: [expect.any(String), expect.any(String), 'This call is made for `GET /a`.'],
      link: { to: 'calls', member: 'api' },
      service: 'api',
      routes: [{ load: 'web', name: 'GET /a' }],
      phase: 'baseline',
    },
  ]);
});

test('a minor finding accounts for no time', () => {
  const { found, left } = run(makeLinkEvidence(makeRequests(1), makeCalls(5)));
  expect([found[0].finding.minor, found[0].finding.share, left.steps.length]).toEqual([true, undefined, 5]);
});

test('a typical request gives no share, an unknown server no service, and a fault no comparison', () => {
  const [{ finding }] = run(
    makeEvidence({ steps: stepsOf('timing', [50], { service: '' }), spans: [], sample: { group: 'typical' } }),
  ).found;
  expect([finding.headline, finding.share, finding.service]).toEqual(['Slow step: 50% of p99', undefined, undefined]);
  expect(
    run(makeEvidence({ steps: stepsOf('pool', [50]), sample: { phase: 'fault' }, result: waiting })).found[0].finding.evidence,
  ).toEqual(['1 waited at once in `pool`.']);
});
