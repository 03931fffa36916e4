// Measures the cost of tracing. The same load runs in four variants: without traces, with the traces that every run keeps, and
// with 1 % and 100 % of all traces exported. Each round has new processes, because two processes of the same program differ in
// speed.

import { createServer } from 'node:http';
import { closeNow, listen } from '../../../runtime/listen.ts';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import { HARNESS_SERVICE } from '../../../telemetry/resource.ts';
import { estimateDifference } from '../../compare/statistics/signed-rank.ts';
import { type Observer, type ObserverCost, OBSERVERS, type RatioEstimate } from '../../result/schema.ts';
import type { TraceOptions } from '../../run/run-options.ts';
import { runRound, type VariantRun } from './round.ts';
import { timeWithin } from './turns.ts';

export interface ObserverCostOptions {
  /** Number of measurements of each variant, at least 1. Six give a 96.9 % confidence interval. */
  readonly rounds: number;
  readonly seed: number;
  readonly clock: Clock;
  /** Aborting ends the measurement, and discards the current round. */
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
  /** Tests replace this function. Default: `runRound`. */
  readonly run?: typeof runRound;
}

const CONFIDENCE = 0.95;

/** The warm-up is long because tracing costs more until the JIT has compiled it. */
const TIMES = { warmUpMs: 15_000, measuredMs: 15_000 };

const SAMPLES: Readonly<Record<Observer, number | undefined>> = { off: undefined, kept: 0, '1 %': 0.01, '100 %': 1 };

/** Yields the cost so far after each complete round. Throws like `runRound`. */
export async function* measureObserverCost(options: ObserverCostOptions): AsyncGenerator<ObserverCost, void> {
  const { rounds, seed, clock, signal, onStep, run = runRound } = options;
  const random = new Random(seed).fork('observer-cost');
  await using cleanup = new AsyncDisposableStack();
  const sink = await openSink();
  cleanup.defer(() => sink.close());
  const rates: Record<Observer, number[]> = { off: [], kept: [], '1 %': [], '100 %': [] };
  let invalidRuns = 0;
  for (let round = 1; round <= rounds && !signal.aborted; round++) {
    onStep(`observer cost: round ${round} of ${rounds}`);
    const order = random.shuffle([...OBSERVERS]);
    const ways = order.map((observer) => tracesOf(SAMPLES[observer], sink.url));
    const runs = await run(ways, { ...TIMES, seed: random.uint32(), clock, signal });
    if (runs.length === 0) return;
    for (const [at, each] of runs.entries()) {
      const observer = known(order[at], 'one run for each');
      rates[observer].push(okPerSecondOf(each));
      const flaw = flawOf(each);
      if (flaw === undefined) continue;
      invalidRuns++;
      onStep(`observer cost: round ${round}, variant '${observer}' is invalid: ${flaw}`);
    }
    const observers = OBSERVERS.map((observer) => ({
      observer,
      okPerSecond: [...rates[observer]],
      ...(observer !== 'off' && { toOff: { okPerSecond: ratioOf(rates[observer], rates.off) } }),
    }));
    yield { rounds: round, invalidRuns, observers };
  }
}

function tracesOf(sample: number | undefined, url: string): TraceOptions | undefined {
  if (sample === undefined) return undefined;
  return { sample, destination: sample === 0 ? undefined : { kind: 'otlp', url }, resource: { 'service.name': HARNESS_SERVICE } };
}

/** Returns successful operations per second, counting only the time in which the variant was not frozen. */
function okPerSecondOf({ result: { statistics, phases, startedAt }, turns }: VariantRun): number {
  const ok = sum(statistics, ({ phase, outcome, count }) => (phase === 'baseline' && outcome === 'ok' ? count : 0));
  const { startMs, endMs } = known(
    phases.find(({ phase }) => phase === 'baseline'),
    'a complete run has a baseline',
  );
  const originMs = Date.parse(startedAt);
  return (ok * 1_000) / timeWithin(turns, { startMs: originMs + startMs, endMs: originMs + endMs });
}

/** Returns why a run is invalid, if it is. Failed operations distort the rate, and lost spans make tracing look cheap. */
function flawOf({ result: { statistics, traces, verdicts } }: VariantRun): string | undefined {
  if (verdicts.correct !== 'valid') return `its history is ${verdicts.correct}`;
  if ((traces?.spansLost ?? 0) > 0) return `spans were lost (${traces?.lostBecause})`;
  const hasFailures = statistics.some(({ phase, outcome }) => phase === 'baseline' && outcome !== 'ok');
  return hasFailures ? 'operations failed' : undefined;
}

function ratioOf(rates: readonly number[], off: readonly number[]): RatioEstimate {
  const logs = rates.map((rate, round) => Math.log(rate / known(off[round], 'each round has all variants')));
  const { estimate, low, high, confidence } = estimateDifference(logs, CONFIDENCE);
  return { ratio: Math.exp(estimate), low: Math.exp(low), high: Math.exp(high), confidence };
}

/** Starts a trace collector on loopback that accepts everything and keeps nothing. */
async function openSink(): Promise<{ readonly url: string; close(): Promise<void> }> {
  const server = createServer((request, response) => {
    request.resume();
    request.on('end', () => response.writeHead(200).end());
  });
  return {
    url: `http://127.0.0.1:${await listen(server)}/v1/traces`,
    close: () => closeNow(server),
  };
}
