import { expect, test } from 'vitest';
import { Random } from '../../../../runtime/random.ts';
import { gateChanges } from '../../../report/text/gate/gate-changes.ts';
import { renderGate } from '../../../report/text/gate/gate-text.ts';
import { gateSchema } from '../../../result/documents/gate.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { concludeGate } from '../../gate-verdict.ts';
import { accept } from '../../lists/accepted.ts';
import { subjectsOf } from '../../../compare/rounds/judge-series.ts';
import { isPrimary } from '../../../compare/rounds/round-needs.ts';
import { leaveUncounted } from './counts/late-routes.ts';
import { checkSide } from './round-verdict.ts';
import { ScenarioMetrics } from './scenario-metrics.ts';
import { BUSY, QUIET, simulateGate } from './testing/simulated-service.ts';
import { askAbout } from '../../../verdict/gate-questions.ts';
import { gateHeadline } from '../../../report/text/gate/gate-format.ts';

const RARE = { requests: 0.5 };
const ROUTE = 'shop web: r0 p50';
const screenOf = (gate) => renderGate(gate, { colour: false, width: 200 });

test('a rare route gets rounds until it is decided', { tags: 'heavy' }, async () => {
  const same = await simulateGate({ seed: 6, base: RARE, head: RARE, noise: BUSY });
  expect(same.exit.code).toBe(0);
  expect(same.turns / 2).toBeGreaterThan(40);
  expect(screenOf(gateSchema.parse(same.gate))).toContain('Judged: 10 of 10 routes.');
  expect((await simulateGate({ seed: 6, base: RARE, head: { ...RARE, slowdown: 1.5 } })).worse).toEqual([ROUTE]);
});

test('a rare route that the budget leaves open does not pass, unless the gap is accepted', async () => {
  const short = { seed: 6, base: RARE, head: RARE, budgetMs: 60_000 };
  const { exit, gate } = await simulateGate(short);
  expect(exit).toEqual({ code: 96, reasons: [expect.stringMatching(/r0 p50 is undecided: few samples.* raise --budget/)] });
  expect(screenOf(gate)).toMatch(/"benchmark": "web: r0", "unanswered": true[^]*9 of 10 routes/);
  const withGap = (benchmark: string, more = {}) =>
    simulateGate({ ...short, ...more, gaps: [{ benchmark, unanswered: true, reason: 'rare' }] });
  expect(screenOf((await withGap('shop web: r0')).gate)).toMatch(/\(exit code 0\)[^]*Undecided, but accepted: 1 route/);
  expect((await withGap('web: r0')).exit.code).toBe(0);
  expect((await withGap('shop web: r1')).exit.code).toBe(96);
  expect((await withGap('shop web: ro')).gate.unmatched).toEqual([
    { file: 'accepted.json', benchmark: 'shop web: ro', nearest: expect.stringMatching(/^shop web: r\d$/) },
  ]);
  expect((await withGap('shop web: r0', { head: { ...RARE, slowdown: 1.8 }, budgetMs: 80_000 })).exit.code).toBe(96);
});

test('a route that HEAD never serves stays open, and does not take the whole budget', async () => {
  const { exit, turns } = await simulateGate({ seed: 1, head: { requests: 0 } });
  expect(exit.code).toBe(96);
  expect(turns / 2).toBeLessThan(200);
});

test('a route that the counts have seen is asked for, and a login is not', () => {
  const metrics = new ScenarioMetrics('shop', [], []);
  const [rare, login] = ['GET /rare', 'POST /login'].map((name) => ({ load: 'web', name, operation: name }));
  metrics.expectOnce(login, 5);
  metrics.expect([rare, login]);
  expect(metrics.metrics.filter(isPrimary).map(({ id }) => id)).toEqual(['shop web: GET /rare p50']);
});

test('the time of a fixed request is shown and listed with its path, and keeps its id', async () => {
  const metrics = new ScenarioMetrics('shop', [], [{ benchmark: 'GET /items p50', change: '50%' }]);
  metrics.expect([{ load: 'url1', name: 'GET /items', operation: 'GET' }]);
  const [{ id, label, question, leastChange }] = metrics.metrics;
  expect([id, leastChange]).toEqual(['shop url1: GET p50', Math.log(1.5)]);
  const { gate } = await simulateGate({ seed: 1, head: { slowdown: 3 } });
  const row = { ...gate.subjects.find((each) => each.id === ROUTE), id, ...label, question };
  expect(gateChanges({ ...gate, subjects: [row] })).toMatchObject([{ name: 'GET /items', figure: 'p50' }]);
  for (const benchmark of [id, 'GET /items p50']) expect(accept(row, [{ benchmark, ratio: 4 }]).verdict).toBe('accepted');
});

test('hundreds of routes without a sample fit on a screen, with the advice to name them', async () => {
  const { gate } = await simulateGate({ seed: 1, head: { requests: 0 }, budgetMs: 60_000 });
  const row = gate.subjects.find(({ id }) => id === ROUTE);
  const names = Array.from({ length: 200 }, (_, at) => `shop web: GET /posts/slug-${at}`);
  const subjects = names.map((name) => ({ ...row, id: `${name} p50`, question: { ...row.question, name } }));
  const screen = screenOf(concludeGate({ ...gate, subjects }, { answers: names.map((name) => leaveUncounted({ name })) }));
  expect(screen.split('\n').length).toBeLessThan(50);
  expect(screen).toMatch(/give them one name[^]*0 of 200 routes/);
});

test('the failures of an accepted route spoil no round, but those of another route do', () => {
  const thresholds = [{ metric: 'requests_failed', threshold: 'rate<0.01', observed: 0.5, passed: false, aborted: false }];
  const failingIn = (...names: string[]) => ({
    ...sampleRun().scenarios[0],
    checks: [],
    faults: [],
    thresholds,
    requests: names.map((name) => ({ load: 'web', name, failed: 9 })),
  });
  const accepted = [{ load: 'web', operation: 'GET /admin' }];
  expect(checkSide('head', failingIn('GET /admin'), accepted)).toBeUndefined();
  expect(checkSide('head', failingIn('GET /admin', 'GET /items'), accepted)).toContain('did not hold');
});

test('a percentile that a threshold names is compared', { tags: 'heavy' }, async () => {
  const limits = ['p(99.5)<700', 'max>=0'];
  const slow = await simulateGate({ seed: 2, limits, head: { stalling: 0.008 } });
  expect(slow.worse).toContain('shop request_time p(99.5)');
  const same = await simulateGate({ seed: 2, limits });
  expect(screenOf(same.gate)).toMatch(/request_time +p\(99\.5\)[^]*\(exit code 0\)[^]*1 of 1 threshold.*scope: 1 threshold/);
});

test.for([1, 2, 3])(
  'with seed %i, no interval of a pass contradicts its headline or its row',
  { tags: 'heavy' },
  async (seed) => {
    const head = (start: number) => ({ slowdown: start === 0 && seed === 3 ? 1.4 : 1 });
    const { gate } = await simulateGate({ seed, noise: BUSY, head });
    const margin = Number(/^nothing got slower by more than (\d+)%$/.exec(gateHeadline(gate))?.[1]);
    const rows = gateChanges(gate).filter(({ row }) => row.notRequired !== true);
    expect(rows.length).toBeGreaterThan(10);
    for (const { base, head, ratio, statistics } of rows) {
      const [low, high] = statistics.interval.split(' to ').map(Number.parseFloat);
      expect(ratio).toBe(head.value / base.value);
      expect([low < 100 * (ratio - 1), 100 * (ratio - 1) < high, high <= margin]).toEqual([true, true, true]);
    }
  },
);

test.for([
  ['a slower route', { head: { slowdown: 1.5 } }],
  ['a slower rare route', { base: RARE, head: { ...RARE, slowdown: 1.5 } }],
  ['a slower tail', { limits: ['p(99)<700'], head: { stalling: 0.025 } }],
  ['more CPU time', { head: { cpuFactor: 1.6 } }],
  ['a leak', { head: { leakBytes: 20_000 } }],
  ['a failing route', { head: { failing: 1 } }],
] as const)('no loss of evidence lets %s pass', { tags: 'heavy' }, async ([, change]) => {
  const { gate, series } = await simulateGate({ seed: 4, ...change });
  expect(gate.exit.code).toBe(94);
  const planned = series.map(({ metric }) => metric).filter(isPrimary);
  const random = new Random(1);
  for (let tries = 0; tries < 30; tries++) {
    const thin = (rounds) => random.pick([[], rounds.slice(0, 3), rounds.filter(() => random.float() < 0.5), rounds]);
    const left = series.flatMap((each) => {
      // Only the figures that fail lose evidence, so that no other gap keeps the gate from passing.
      if (gate.subjects.every(({ id, verdict }) => id !== each.metric.id || verdict !== 'slower')) return each;
      if (isPrimary(each.metric) && random.float() < 0.2) return [];
      const first = thin(each.first);
      return { ...each, first, rerun: thin(each.rerun) };
    });
    const { exit } = concludeGate({ ...gate, subjects: subjectsOf(left, 'the budget') }, { planned: planned.map(askAbout) });
    expect(exit.code).not.toBe(0);
  }
});

const GATES = 200;
const MACHINES = Object.entries({ quiet: QUIET, busy: BUSY });

test.for(MACHINES.flatMap(([name, noise]) => [0.5, 1, 3, 12].map((requests) => ({ name, noise, requests }))))(
  'the gate decides on a $name machine, with $requests samples of a route in a round',
  { tags: 'nightly', timeout: 1_800_000 },
  async ({ name, noise, requests }) => {
    const tally = async (slowdown: number) => {
      const counts = { 0: 0, 94: 0, 96: 0, rounds: 0 };
      for (let seed = 1_000; seed < 1_000 + GATES; seed++) {
        const { exit, turns } = await simulateGate({ seed, noise, base: { requests }, head: { requests, slowdown } });
        counts[exit.code]++;
        counts.rounds += turns / 2;
      }
      return { ...counts, rounds: Math.round(counts.rounds / GATES) };
    };
    const [same, slower] = [await tally(1), await tally(1.5)];
    process.stdout.write(`${name}, ${requests}: unchanged ${JSON.stringify(same)}, +50 % ${JSON.stringify(slower)}\n`);
    expect(slower[0]).toBeLessThanOrEqual(0.01 * GATES);
    expect(same[94]).toBeLessThanOrEqual(0.01 * GATES);
    expect(same[0]).toBeGreaterThanOrEqual(0.95 * GATES);
  },
);
