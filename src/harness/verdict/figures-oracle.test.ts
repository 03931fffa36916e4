// Draws executors, stages, pauses, loads in turn and overloaded servers, and runs them in virtual time. The oracle computes every
// count, rate and percentile again from the server's own log. `test/e2e/load` has the same for a real server.

import { expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { Random } from '../../runtime/random.ts';
import { isNightly } from '../../runtime/testing/nightly.ts';
import { compareRuns } from '../compare/recorded/compare.ts';
import { trendsOf } from '../compare/trends/trends.ts';
import { failureShares, requestTimes } from '../gate/subjects/scenarios/figures/request-figures.ts';
import { figureRows } from '../report/text/figures/figure-rows.ts';
import { sampleRun } from '../result/testing/sample-run.ts';
import { type Logged, type SimulatedLoad, type SimulatedRun, simulate, type Simulation } from './testing/simulated-run.ts';
import { asJson } from '../compare/testing/documents.ts';

const SEED = Number(process.env['VERDICT_SEED'] ?? (isNightly ? Math.floor(systemClock.wallTime()) % 1e9 : 1));
const ROUNDS = isNightly ? 40 : 3;

type Schedule = SimulatedLoad['schedule'];

const open = (rate: number, duration: number): Schedule => ({
  executor: 'constant-arrival-rate',
  rate,
  duration,
  preAllocatedVUs: 1,
  maxVUs: 2_000,
});
const closed = (vus: number, duration: number): Schedule => ({ executor: 'constant-vus', vus, duration });

function staged(random: Random, targets: readonly number[]): Schedule {
  const stages = targets.map((target, at) => ({ target, duration: 1_000 * (1 + 2 * at) }));
  return random.chance(0.5)
    ? { executor: 'ramping-vus', startVUs: 0, stages, gracefulRampDown: '10m' }
    : { executor: 'ramping-arrival-rate', startRate: 0, stages, preAllocatedVUs: 1, maxVUs: 2_000 };
}

function anySchedule(random: Random): Schedule {
  const [size, durationMs] = [random.pick([3, 8, 15]), random.pick([5_000, 9_000])];
  return random.pick([
    open(size, durationMs),
    closed(size, durationMs),
    staged(random, [size, size, 1]),
    { executor: 'shared-iterations', vus: size, iterations: 10 * size, maxDuration: durationMs },
    { executor: 'per-vu-iterations', vus: size, iterations: 6, maxDuration: 60_000 },
  ]);
}

function flow(random: Random, schedule: Schedule, pauseMs = random.pick([150, 700])): SimulatedLoad {
  return { schedule, requests: random.pick([['browse'], ['browse', 'buy']]), pauseMs };
}

function anyLoad(random: Random, schedule: Schedule): SimulatedLoad {
  return random.chance(0.7) ? flow(random, schedule) : { schedule, requests: [], pauseMs: undefined };
}

const HEALTHY = { workers: 50, workMs: 120, failingShare: 0.02 };

const KINDS: Record<string, (random: Random) => Simulation> = {
  'one load': (random) => ({ ...HEALTHY, loads: { a: anyLoad(random, anySchedule(random)) } }),
  'loads side by side': (random) => ({
    ...HEALTHY,
    loads: { a: anyLoad(random, anySchedule(random)), b: flow(random, anySchedule(random)) },
  }),
  'loads in turn': (random) => ({
    ...HEALTHY,
    loads: {
      a: flow(random, open(10, 5_000)),
      b: flow(random, { ...anySchedule(random), startTime: random.pick([5_000, 9_000]) }),
    },
  }),
  'an overloaded server': (random) => ({ ...HEALTHY, workers: 2, loads: { a: anyLoad(random, open(30, 6_000)) } }),
  'a spike': (random) => ({ ...HEALTHY, workers: 2, loads: { a: flow(random, staged(random, [30, 30, 1, 1])) } }),
  'long iterations': (random) => ({
    ...HEALTHY,
    failingShare: 0,
    loads: { a: flow(random, closed(20, random.pick([5_000, 12_000])), 7_000) },
  }),
  'a straggler': (random) => ({ ...HEALTHY, straggler: 80, loads: { a: anyLoad(random, open(20, 6_000)) } }),
};

interface Selection {
  readonly load?: string | undefined;
  readonly name?: string | undefined;
}

const select = (log: readonly Logged[], { load, name }: Selection) =>
  log.filter((each) => (load ?? each.load) === each.load && (name ?? each.name) === each.name);
const successes = (log: readonly Logged[]) => log.filter(({ isOk }) => isOk);

/** The figures by the rules of the manual, from the logs and the schedule. Only the end of the warm-up comes from the result. */
function oracleOf({ loads }: Simulation, { result, requests, operations }: SimulatedRun) {
  const warmupMs = result.phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0;
  const spanOf = (load: string) => {
    const {
      startTime = 0,
      duration,
      maxDuration,
      stages = [],
    } = (loads[load]?.schedule ?? {}) as Record<string, number> & { stages?: { duration: number }[] };
    const stopMs = startTime + (duration ?? maxDuration ?? stages.reduce((ms, stage) => ms + stage.duration, 0));
    const own = select(operations, { load });
    const lastMs = Math.max(...own.map(({ endMs }) => endMs));
    const rateUntil = (ms: number) => successes(own).filter(({ endMs }) => endMs <= ms).length / (ms - startTime);
    const endsWithLast = lastMs > stopMs ? rateUntil(lastMs) >= rateUntil(stopMs) : maxDuration !== undefined;
    return { startMs: startTime, endMs: Math.min(result.durationMs, endsWithLast ? lastMs : stopMs) };
  };
  const spans = new Map(Object.keys(loads).map((load) => [load, spanOf(load)]));
  /** The operations of a load with a constant rate count for less if more of them ended than the load offered. */
  const weightOf = ({ load }: Logged, fromMs: number) => {
    const { executor, rate } = loads[load]?.schedule ?? {};
    const { startMs = 0, endMs = 0 } = spans.get(load) ?? {};
    const ended = select(operations, { load }).filter((each) => each.endMs >= fromMs && each.endMs <= endMs);
    const offered = (Number(rate) * (endMs - Math.max(fromMs, startMs))) / 1_000;
    return executor === 'constant-arrival-rate' ? Math.min(1, offered / ended.length) : 1;
  };
  const isOperation = (each: Logged) => operations.includes(each) || loads[each.load]?.pauseMs === undefined;
  const rateFrom = (fromMs: number, log: readonly Logged[], of: readonly string[], isLimited = true) => {
    const own = of.flatMap((load) => spans.get(load) ?? []);
    const edges = [fromMs, ...own.flatMap(({ startMs, endMs }) => [startMs, endMs])]
      .filter((ms) => ms >= fromMs)
      .sort((a, b) => a - b);
    const isRunning = (ms: number) => own.some(({ startMs, endMs }) => ms >= startMs && ms < endMs);
    const lengthMs = edges.slice(0, -1).reduce((all, ms, at) => all + (isRunning(ms) ? (edges[at + 1] as number) - ms : 0), 0);
    const ended = log.filter(({ load, endMs }) => endMs >= fromMs && endMs <= (spans.get(load)?.endMs ?? 0));
    const counted = ended.reduce((all, each) => all + (isLimited && isOperation(each) ? weightOf(each, fromMs) : 1), 0);
    return lengthMs === 0 ? undefined : (1_000 * counted) / lengthMs;
  };
  const rate = (log: readonly Logged[], of: readonly string[]) => {
    const hasWarmedUp = operations.some(({ load, endMs }) => of.includes(load) && endMs < warmupMs);
    return rateFrom(hasWarmedUp ? warmupMs : 0, log, of) ?? rateFrom(0, log, of) ?? 0;
  };
  const row = (selection: Selection) => {
    const all = select(requests, selection);
    const of = [...new Set(all.map(({ load }) => load))];
    const later = all.filter(({ startMs }) => startMs >= warmupMs);
    const times = successes(later.length > 0 ? later : all)
      .map(({ startMs, endMs }) => endMs - startMs)
      .sort((a, b) => a - b);
    const at = (p: number) => times[Math.ceil((times.length * p) / 100) - 1];
    return {
      count: all.length,
      failed: all.length - successes(all).length,
      perSecond: rate(all, of),
      okPerSecond: rate(successes(all), of),
      timed: times.length,
      inWarmUp: successes(all).length - times.length,
      mean: times.length === 0 ? undefined : times.reduce((a, b) => a + b) / times.length,
      p50: at(50),
      p95: at(95),
      p99: at(99),
      max: at(100),
    };
  };
  return { warmupMs, row, rate, wholeRate: (log: readonly Logged[], of: readonly string[]) => rateFrom(0, log, of, false) ?? 0 };
}

/** Thresholds, and the field of a row that each must observe. */
const JUDGED = [
  ['http_reqs', 'count', 'count'],
  ['http_reqs', 'rate', 'perSecond'],
  ['http_req_failed', 'count', 'failed'],
  ['http_req_duration', 'avg', 'mean'],
  ['http_req_duration', 'med', 'p50'],
  ['http_req_duration', 'p(95)', 'p95'],
  ['http_req_duration', 'p(99)', 'p99'],
  ['http_req_duration', 'max', 'max'],
] as const;

function selectionsOf({ loads }: Simulation): Selection[] {
  const namesOf = ({ requests, pauseMs }: SimulatedLoad) => (pauseMs === undefined ? ['function'] : requests);
  const ofLoads = Object.entries(loads).flatMap(([load, each]) => [{ load }, ...namesOf(each).map((name) => ({ load, name }))]);
  return [{}, ...ofLoads, ...[...new Set(Object.values(loads).flatMap(namesOf))].map((name) => ({ name }))];
}

function keyOf(metric: string, { load, name }: Selection): string {
  const tags = [...(load === undefined ? [] : [`scenario:${load}`]), ...(name === undefined ? [] : [`name:${name}`])];
  return tags.length === 0 ? metric : `${metric}{${tags.join()}}`;
}

const exactly = (value: number) => expect.closeTo(value, 6) as number;
/** Histograms keep three digits of a time. */
const time = (ms: number | undefined) => (ms === undefined ? undefined : (expect.closeTo(ms, -Math.log10(ms / 400)) as number));

const SAMPLE = { ...sampleRun(), microbenchmarks: [] };

/** Checks the rows of `compare`, `history` and the gate. The requests of flows wait in no client, so the log has their times. */
function expectSharedRows({ result, requests }: SimulatedRun, oracle: ReturnType<typeof oracleOf>): void {
  const run = { ...SAMPLE, scenarios: [{ ...result, status: 'complete' as const }] };
  const compared = asJson(compareRuns(run, run));
  const { series } = trendsOf([run], { refused: [] });
  const gated = [...requestTimes(result), ...failureShares(result)];
  for (const { kind, label, name } of figureRows(result).filter((row) => row.kind === 'request' && row.name !== 'function')) {
    const { p50, failed, count } = oracle.row({ name });
    const median = compared.measurements.find(({ row, metric }) => row === label && metric.endsWith('p50'));
    const failures = compared.requests?.find(({ row, quantity }) => row === label && quantity === 'failures');
    expect([median?.head?.value, failures?.head], `${kind} ${label}`).toEqual([time(p50), exactly((100 * failed) / count)]);
    const latest = (figure: string) =>
      series.find((each) => each.label === `${result.name} ${label} ${figure}`)?.points[0]?.value;
    expect(latest('failures') ?? 0).toBe(failures?.head);
    if (failed === 0 && median?.head?.interval95 !== undefined && median.verdict !== 'incomparable')
      expect(latest('p50')).toEqual(time(p50));
    for (const load of new Set(select(requests, { name }).map((each) => each.load))) {
      const own = oracle.row({ load, name });
      const values = ['p50', 'failures'].map((figure) => gated.find((each) => each.name === `${load}: ${name} ${figure}`)?.value);
      expect(values).toEqual([time(own.p50), exactly((100 * own.failed) / own.count)]);
    }
  }
}

const trials = Array.from({ length: ROUNDS }, () => Object.entries(KINDS))
  .flat()
  .map(([kind, draw], at) => ({ kind, at, simulation: draw(new Random(SEED).fork(String(at))) }));

test.for(trials)(
  `the figures agree with the server's log: $kind (VERDICT_SEED=${SEED})`,
  { tags: 'heavy' },
  async ({ at, simulation }) => {
    const selections = selectionsOf(simulation);
    const thresholds: Record<string, string[]> = { 'counter{name:items}': ['rate>=0'], iterations: ['rate>=0'] };
    for (const selection of selections)
      for (const [metric, aggregation] of JUDGED) (thresholds[keyOf(metric, selection)] ??= []).push(`${aggregation}>=0`);
    const run = await simulate(simulation, thresholds, SEED + at);
    const { result, requests, operations } = run;
    const oracle = oracleOf(simulation, run);
    const observed = (metric: string, aggregation: string) =>
      result.thresholds.find((each) => each.metric === metric && each.threshold === `${aggregation}>=0`)?.observed;

    for (const selection of selections) {
      const { mean, p50, p95, p99, max, perSecond, okPerSecond, ...counts } = oracle.row(selection);
      // A name that only one load has is in the row of that load.
      const rows = (result.requests ?? []).filter(({ name }) => name === selection.name);
      const row = rows.find(({ load }) => load === selection.load) ?? rows[0];
      const times = { mean: time(mean), p50: time(p50), p95: time(p95), p99: time(p99), max: time(max) };
      const expected = {
        ...counts,
        perSecond: exactly(perSecond),
        okPerSecond: exactly(okPerSecond),
        ...(counts.timed > 0 && times),
      };
      expect(row, keyOf('row', selection)).toMatchObject(expected);
      for (const [metric, aggregation, field] of JUDGED)
        expect(observed(keyOf(metric, selection), aggregation), `${keyOf(metric, selection)} ${aggregation}`).toBe(row?.[field]);
    }

    expectSharedRows(run, oracle);

    const loads = Object.keys(simulation.loads);
    const flows = loads.filter((load) => simulation.loads[load]?.pauseMs !== undefined);
    const okRate = (load: string | undefined) =>
      exactly(oracle.rate(successes(select(operations, { load })), load === undefined ? loads : [load]));
    expect(observed('iterations', 'rate')).toEqual(exactly(oracle.rate(operations, loads)));
    expect(result.totals.okPerSecond).toEqual(exactly(oracle.wholeRate(successes(operations), loads)));
    for (const { load, okPerSecond } of [...(result.loads ?? []), ...(result.headline ?? [])])
      expect(okPerSecond).toEqual(okRate(load));
    const ofFlows = successes(requests).filter(({ load }) => flows.includes(load));
    expect(observed('counter{name:items}', 'rate')).toEqual(exactly(2 * oracle.wholeRate(ofFlows, flows)));
    expect(result.ownMetrics?.length ?? 0).toBe(flows.length);
    for (const metric of result.ownMetrics ?? [])
      expect(metric).toMatchObject({
        perSecond: exactly(2 * oracle.wholeRate(select(ofFlows, { load: metric.load }), [metric.load])),
      });
    for (const { load, operation: name, eventsPerSecond } of result.streams ?? [])
      expect(eventsPerSecond).toEqual(exactly(oracle.wholeRate(select(ofFlows, { load, name }), [load])));

    // These hold whatever time a rate covers: no rate exceeds the server's busiest second, and stages do not extend the warm-up.
    const busiest = Math.max(
      ...requests.map((first) => requests.filter(({ endMs }) => endMs >= first.endMs && endMs < first.endMs + 1_000).length),
    );
    if (result.durationMs > oracle.warmupMs + 1_000) expect(result.requests?.[0]?.perSecond).toBeLessThanOrEqual(busiest * 1.1);
    const changesMs = Object.values(simulation.loads).flatMap(
      ({ schedule }) => (schedule['startTime'] as number | undefined) ?? ('stages' in schedule ? 0 : []),
    );
    expect(oracle.warmupMs).toBeLessThanOrEqual(Math.max(2_000, Math.min(...changesMs)));
  },
);
