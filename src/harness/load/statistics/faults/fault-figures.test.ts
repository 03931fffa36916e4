import { describe, expect, test } from 'vitest';
import { sleep } from '../../../../runtime/clock.ts';
import { Random } from '../../../../runtime/random.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { PhaseTracker } from '../../../scenario/phases.ts';
import type { Load } from '../../../scenario/loads.ts';
import { faultFigures } from './fault-figures.ts';
import type { ThreatToLeaders } from '../../../faults/scheduling/schedule.ts';
import { runLoads } from '../../users/run-loads.ts';
import type { Answer } from '../../../workloads/operation.ts';
import { Recorder } from '../recorder.ts';
import { arrivals, closedLoop, scenarioOf } from '../../users/testing/fake-server.ts';
import { sum } from '../../../../runtime/sum.ts';

/** Delay and kind of the answer to an operation that came at `nowMs`. */
type Server = (nowMs: number) => { readonly delayMs: number; readonly answer?: Answer };

interface Given {
  readonly load?: Load;
  readonly server: Server;
  /** In milliseconds; without `carryingOutMs`, at once. The warm-up lasts 1 s, recovery 3 s. */
  readonly faults: readonly (readonly [startMs: number, endMs: number, carryingOutMs?: number, threat?: ThreatToLeaders])[];
  readonly electedMs?: readonly number[];
  /** Time of Ctrl-C, which also ends the faults. */
  readonly stopMs?: number;
}

const KILLS_LEADER: ThreatToLeaders = { successors: ['db'], force: 2 };
const REFUSED: Answer = { outcome: 'fail', code: 'refused' };
const WRITES = { workload: { kind: 'registers', mix: { write: 1 } } } as const;
const steadily: Server = () => ({ delayMs: 10 });
/** Holds operations that come in [fromMs, toMs) until `toMs`. */
const frozen =
  (fromMs: number, toMs: number): Server =>
  (nowMs) => ({ delayMs: 10 + (nowMs >= fromMs && nowMs < toMs ? toMs - nowMs : 0) });

/** A run in virtual time, by default with 100 writes a second for 15 s. */
async function figuresOf({ load = arrivals(100, '15s', WRITES), server, faults, electedMs = [], stopMs }: Given) {
  const clock = new VirtualClock();
  const scenario = scenarioOf({ a: load }, { warmup: '1s', recovery: '3s' });
  const tracker = new PhaseTracker(scenario);
  const recorder = new Recorder((ms) => tracker.phaseAt(ms), scenario.recoveryMs);
  const stop = new AbortController();
  for (const [startMs, endMs, carryingOutMs = 0, threat = KILLS_LEADER] of faults) {
    const fault = { kind: 'crash', target: 'leader' };
    clock.schedule(startMs, () => {
      tracker.faultStarted(startMs);
      recorder.faults.began(fault, startMs);
    });
    clock.schedule(startMs + carryingOutMs, () => recorder.faults.carriedOut(fault, clock.now(), threat));
    clock.schedule(Math.min(endMs, stopMs ?? endMs), () => {
      tracker.faultEnded(clock.now());
      recorder.faults.ended(fault, clock.now());
    });
  }
  if (stopMs !== undefined) clock.schedule(stopMs, () => stop.abort());
  let ended = false;
  const running = runLoads({
    scenario,
    clock,
    random: new Random(1),
    recorder,
    signal: stop.signal,
    async invoke() {
      const { delayMs, answer = { outcome: 'ok', value: null } } = server(clock.now());
      await sleep(clock, delayMs);
      return answer;
    },
  }).finally(() => {
    ended = true;
  });
  const isOver = () => ended || clock.now() > 60_000;
  while (!isOver()) await clock.advanceAsync(500);
  const { durationMs } = await running;
  const elected = electedMs.map((atMs) => ({ node: 'db', atMs }));
  const figures = faultFigures(recorder, elected, durationMs);
  return { figures, recorder, first: figures[0] as (typeof figures)[number], durationMs };
}

describe('what a fault cost', () => {
  test('a server that is frozen beyond the end of the fault: gap, first write, unavailability, p99', async () => {
    const { first, recorder } = await figuresOf({
      server: frozen(5_000, 6_500),
      faults: [[5_000, 6_000]],
      electedMs: [4_000, 6_400],
    });
    expect(first.figures).toEqual({
      election: { ms: 1_400, isFinal: true },
      first_write: { ms: 1_510, isFinal: true },
      write_gap: { ms: 1_510, isFinal: true },
      unavailable: { ms: 1_510, isFinal: true },
      recovered: { ms: 500, isFinal: true },
    });
    expect(first).toMatchObject({ windowEndMs: 9_000, overlaps: false, span: { operations: 400, errors: 0 } });
    expect(recorder.recovery.limitMs).toBeCloseTo(12, 0);
  });

  test('a fault that nobody noticed cost nothing, and an election behind its recovery is not its own', async () => {
    const { first } = await figuresOf({ server: steadily, faults: [[5_000, 6_000]], electedMs: [9_001] });
    expect(first.figures).toEqual({
      first_write: { ms: 10, isFinal: true },
      write_gap: { ms: 10, isFinal: true },
      unavailable: { ms: 0, isFinal: true },
      recovered: { ms: 0, isFinal: true },
    });
  });

  describe.each([
    ['a closed loop', closedLoop(100, '15s', WRITES)],
    ['an open loop', arrivals(50, '15s', { ...WRITES, preAllocatedVUs: 200 })],
  ])('in %s whose operations pause', (_, load) => {
    const withPause =
      (server: Server, pausedMs: number): Server =>
      (nowMs) => ({ delayMs: pausedMs + server(nowMs + pausedMs).delayMs, answer: { outcome: 'ok', value: null, pausedMs } });

    test.each([300, 1_300.1])('a pause of %d ms is no outage, and does not delay recovery', async (pausedMs) => {
      const { first } = await figuresOf({ load, server: withPause(steadily, pausedMs), faults: [[5_000, 6_000]] });
      expect(first.figures.unavailable).toEqual({ ms: 0, isFinal: true });
      expect(first.recovery).toEqual({ kind: 'recovered', afterMs: 0 });
    });

    test('responses that stay slow have not recovered', async () => {
      const slow: Server = (nowMs) => ({ delayMs: nowMs < 5_000 ? 10 : 100 });
      const { first } = await figuresOf({ load, server: withPause(slow, 1_300), faults: [[5_000, 6_000]] });
      expect(first.recovery?.kind).toBe('not-recovered');
    });

    test('an outage counts from the first operation that waits', async () => {
      const { first } = await figuresOf({ load, server: withPause(frozen(4_950, 7_000), 300), faults: [[5_000, 7_000]] });
      expect(first.figures.unavailable?.ms).toBe(2_010);
      expect(first.figures.recovered).toEqual({ ms: 0, isFinal: true });
    });
  });

  test.each([
    ['arrivals', arrivals(2, '15s', WRITES), 0],
    ['think time', closedLoop(1, '15s', WRITES), 500],
  ])('the idle time of %s is no outage, also after a response within the same millisecond', async (_, load, pausedMs) => {
    const server: Server = () => ({ delayMs: pausedMs + 0.01, answer: { outcome: 'ok', value: null, pausedMs } });
    const { first } = await figuresOf({ load, server, faults: [[5_000, 6_000]] });
    expect(first.figures.unavailable).toEqual({ ms: 0, isFinal: true });
  });

  test('a write that is sent while the fault is only being carried out says nothing of how it is borne', async () => {
    const { first } = await figuresOf({ server: frozen(5_030, 6_000), faults: [[5_000, 6_000, 30]] });
    // From the last write that got through, sent at 5,020.
    expect(first.figures.first_write).toEqual({ ms: 990, isFinal: true });
    expect(first.figures.write_gap).toEqual({ ms: 980, isFinal: true });
  });

  test.each([
    { what: 'nothing', server: steadily, electedMs: [], write: 20, election: undefined },
    { what: 'an outage at its start', server: frozen(5_000, 5_400), electedMs: [5_300], write: 410, election: 300 },
    { what: 'an outage at its end', server: frozen(6_600, 7_000), electedMs: [6_900], write: 420, election: 310 },
    { what: 'an outage throughout', server: frozen(5_000, 7_000), electedMs: [6_900], write: 2_010, election: 1_900 },
    { what: 'an election alone', server: steadily, electedMs: [6_900], write: 20, election: 1_900 },
  ])('a fault that takes 1.6 s to carry out, and causes $what', async ({ server, electedMs, write, election }) => {
    const { first } = await figuresOf({ server, faults: [[5_000, 8_000, 1_600]], electedMs });
    expect(first.figures.first_write).toEqual({ ms: write, isFinal: true });
    expect(first.figures.election?.ms).toBe(election);
  });

  test('an election belongs to the fault that took the leader of that service', async () => {
    const { figures } = await figuresOf({
      server: steadily,
      faults: [
        [2_000, 4_000], // The leader outlived it.
        [4_000, 12_000, 0, { successors: ['db'], force: 0 }],
        [5_000, 7_000],
        [5_500, 7_000, 0, { successors: [], force: 2 }],
        [5_500, 7_000, 0, { successors: ['cache'], force: 2 }],
      ],
      electedMs: [6_000, 11_000],
    });
    expect(figures.map(({ figures: { election } }) => election?.ms)).toEqual([undefined, 7_000, 1_000, undefined, undefined]);
  });

  test('response times that stay high: not recovered', async () => {
    const { first } = await figuresOf({ server: (nowMs) => ({ delayMs: nowMs < 5_000 ? 10 : 13 }), faults: [[5_000, 6_000]] });
    expect(first.recovery).toEqual({ kind: 'not-recovered', atLeastMs: 8_100 });
    expect(first.figures.recovered?.isFinal).toBe(false);
    // Within 20 % counts as recovered.
    const near = await figuresOf({ server: (nowMs) => ({ delayMs: nowMs < 5_000 ? 10 : 11.9 }), faults: [[5_000, 6_000]] });
    expect(near.first.recovery).toEqual({ kind: 'recovered', afterMs: 0 });
  });

  test('normal for a second is not recovered: it has to stay so', async () => {
    const relapse: Server = (nowMs) => ({
      delayMs: nowMs < 5_000 || (nowMs >= 6_500 && nowMs < 8_200) || nowMs >= 9_000 ? 10 : 50,
    });
    const { first } = await figuresOf({ server: relapse, faults: [[5_000, 6_000]] });
    expect(first.recovery).toEqual({ kind: 'recovered', afterMs: 3_000 });
  });

  test('one slow operation in a hundred is what a p99 allows, two in ten are not', async () => {
    let came = 0;
    const every =
      (nth: number): Server =>
      (nowMs) => ({ delayMs: nowMs >= 5_000 && came++ % nth === 0 ? 100 : 10 });
    expect((await figuresOf({ server: every(100), faults: [[5_000, 6_000]] })).first.recovery?.kind).toBe('recovered');
    expect((await figuresOf({ server: every(5), faults: [[5_000, 6_000]] })).first.recovery?.kind).toBe('not-recovered');
  });

  test('failing fast is no recovery, whatever the response times', async () => {
    const refusing: Server = (nowMs) => (nowMs < 5_000 ? { delayMs: 10 } : { delayMs: 1, answer: REFUSED });
    const { first } = await figuresOf({ server: refusing, faults: [[5_000, 6_000]] });
    expect(first.recovery).toEqual({ kind: 'not-recovered', atLeastMs: 8_100 });
    // No write succeeded again, so the first one took at least until the end.
    expect(first.figures.first_write?.isFinal).toBe(false);
    expect(first.figures.first_write?.ms).toBeGreaterThanOrEqual(9_990);
    expect(first.figures.write_gap?.ms).toBe(4_000);
    expect(first.figures.unavailable?.ms).toBe(4_000);
    expect(first.span).toMatchObject({ operations: 400, errors: 400 });
  });

  test('a closed loop of which every user waits asks for nothing, and is unavailable all the same', async () => {
    const { first } = await figuresOf({
      load: closedLoop(3, '15s', WRITES),
      server: frozen(4_995, 6_500),
      faults: [[5_000, 6_000]],
    });
    expect(first.figures.unavailable?.ms).toBe(1_510);
    expect(first.figures.write_gap?.ms).toBe(1_510);
  });

  test('without writes there is no first write and no gap between writes', async () => {
    const load = arrivals(100, '15s', { workload: { kind: 'registers', mix: { read: 1 } } });
    const { first } = await figuresOf({ load, server: frozen(5_000, 6_500), faults: [[5_000, 6_000]] });
    expect(first.figures).toEqual({ unavailable: { ms: 1_510, isFinal: true }, recovered: { ms: 500, isFinal: true } });
  });

  test('faults whose windows overlap share their figures, and say so', async () => {
    const { figures } = await figuresOf({
      load: arrivals(100, '25s', WRITES),
      server: frozen(5_500, 6_500),
      faults: [
        [5_000, 8_000],
        [5_500, 6_000],
        [16_000, 17_000],
      ],
    });
    expect(figures.map(({ overlaps }) => overlaps)).toEqual([true, true, false]);
    expect(figures.map(({ figures: { unavailable } }) => unavailable?.ms)).toEqual([1_010, 1_010, 0]);
    expect(figures.map(({ span }) => span.operations)).toEqual([600, 350, 400]);
    // The second fault's recovery is measured while the first one lasts.
    expect(figures.map(({ recovery }) => recovery)).toEqual([
      { kind: 'recovered', afterMs: 0 },
      { kind: 'recovered', afterMs: 500 },
      { kind: 'recovered', afterMs: 0 },
    ]);
  });

  test('what comes behind the beginning of the next fault is not held against the one before', async () => {
    const { figures } = await figuresOf({
      server: (nowMs) => ({ delayMs: nowMs < 5_000 || nowMs >= 9_500 ? 10 : 50 }),
      faults: [
        [5_000, 6_000],
        [9_000, 9_200],
        [10_000, 10_200],
      ],
    });
    expect(figures.map(({ recovery }) => recovery)).toEqual([
      { kind: 'not-recovered', atLeastMs: 2_100 },
      {
        kind: 'unknown',
        reason: 'the load continued for only 800ms before it ended or the next fault began, and the measurement needs 2.0s',
      },
      { kind: 'recovered', afterMs: 0 },
    ]);
  });

  test('a fault cut short by Ctrl-C has the figures until then', async () => {
    const { first, durationMs } = await figuresOf({ server: frozen(5_000, 9_000), faults: [[5_000, 8_000]], stopMs: 6_000 });
    // Operations under way were answered within their graceful stop.
    expect(durationMs).toBe(9_010);
    expect(first.span).toMatchObject({ startMs: 5_000, endMs: 6_000, operations: 100 });
    expect(first.windowEndMs).toBe(9_000);
    expect(first.figures).toMatchObject({ first_write: { ms: 4_010, isFinal: true }, unavailable: { ms: 4_000 } });
    // Nothing was due any more, so nobody knows.
    expect(first.recovery?.kind).toBe('unknown');
    const atOnce = await figuresOf({ server: steadily, faults: [[5_000, 8_000]], stopMs: 6_000 });
    expect(atOnce.first.recovery?.kind).toBe('unknown');
    expect(atOnce.first.windowEndMs).toBe(atOnce.durationMs);
  });

  test('too little load says nothing about a p99', async () => {
    const { first } = await figuresOf({ load: arrivals(10, '15s', WRITES), server: steadily, faults: [[5_000, 6_000]] });
    expect(first.recovery).toEqual({
      kind: 'unknown',
      reason: 'too few operations ran before the first fault to give a baseline (40)',
    });
    expect(first.figures.recovered).toBeUndefined();
  });

  test('while a fault lasts, its figures are what it has cost so far', async () => {
    const recorder = new Recorder(() => 'baseline', 3_000);
    const end = { load: 'a', operation: 'write', isRead: false, outcome: 'ok', code: undefined } as const;
    recorder.scheduled(4_000);
    recorder.ended({ ...end, scheduledMs: 4_000, sentMs: 4_000, atMs: 4_010 });
    recorder.faults.began({ kind: 'pause', target: 'leader' }, 5_000);
    recorder.scheduled(5_100);
    const [soFar] = faultFigures(recorder, [], 8_000);
    expect(soFar?.figures).toEqual({
      first_write: { ms: 3_000, isFinal: false },
      write_gap: { ms: 3_000, isFinal: true },
      unavailable: { ms: 2_900, isFinal: true },
    });
    expect(soFar).toMatchObject({ recovery: undefined, windowEndMs: 8_000 });
  });
});

describe("beside the server's own log", () => {
  const isBad = (nowMs: number) => (nowMs >= 4_000 && nowMs < 5_000) || (nowMs >= 7_000 && nowMs < 9_000);
  const slow = (nowMs: number) => (nowMs >= 4_000 && nowMs < 10_000 ? 610 : 10);
  let requests = 0;

  test.for<[string, number, Server]>([
    ['is slow', 1, (nowMs) => ({ delayMs: slow(nowMs) })],
    ['has a slow and a quick route', 1, (nowMs) => ({ delayMs: requests++ % 2 === 0 ? slow(nowMs) : 10 })],
    ['freezes twice', 2, (nowMs) => (nowMs < 6_000 ? frozen(4_000, 5_000) : frozen(7_000, 9_000))(nowMs)],
    ['is slow, and fails twice', 3, (nowMs) => ({ delayMs: slow(nowMs), ...(isBad(nowMs) && { answer: REFUSED }) })],
  ])('a server that %s is unavailable for its %i longest gaps', async ([, count, respond]) => {
    const log: number[] = [];
    const server: Server = (nowMs) => {
      const response = respond(nowMs);
      if (response.answer === undefined) log.push(nowMs + response.delayMs);
      return response;
    };
    const { first, recorder } = await figuresOf({ load: closedLoop(1, '14s', WRITES), server, faults: [[4_000, 10_000]] });
    const gaps = log.map((atMs, at) => atMs - (log[at - 1] ?? 0)).toSorted((a, b) => b - a);
    expect(first.figures.unavailable?.ms).toBe(sum(gaps.slice(0, count)));
    expect(recorder.availability.longestOutage(4_000, 13_000, 200)).toBe(gaps[0]);
  });
});
