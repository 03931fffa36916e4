// Sorts the traces that the run kept into groups, called samples: the slow, the typical and the failed requests of a load.

import { extentOf, totalMs, type Interval } from '../../../runtime/intervals.ts';
import { restsOnFewSamples } from '../../result/parts/latency.ts';
import type { KeptTrace, Phase, ScenarioResult, Statistic } from '../../result/schema.ts';
import type { Call, SentRequest } from '../calls/call.ts';
import { assemble, type AssembledTrace } from '../traces/assembly.ts';
import { type PathStep, responseSteps } from '../traces/critical-path.ts';
import type { ReceivedSpan } from '../traces/received-span.ts';
import { processOf } from './span-log.ts';
import type { RouteComputing } from '../../result/parts/survey.ts';

/** A stretch of a request's critical path. */
export interface Step extends Interval, Omit<PathStep, 'fromUs' | 'toUs'> {
  readonly traceId: string;
  /** The process in which this time was spent. For a wait in a queue, the process that the request waited for. */
  readonly process: string;
  /** The call, if a link has read it. */
  readonly call?: Call | undefined;
}

export interface Request extends Interval {
  readonly kept: KeptTrace;
  readonly trace: AssembledTrace;
  readonly steps: readonly Step[];
}

export interface Sample {
  readonly group: 'tail' | 'typical' | 'failed';
  /** Words that stand for the sample's response time in a sentence, such as 'p99' in '60% of p99'. */
  readonly words: string;
  /** The word for what was sampled. A trace of a flow covers a whole iteration. */
  readonly noun: 'request' | 'iteration';
  /** Empty if the sample has the requests of all loads. */
  readonly load: string;
  readonly phase: Phase;
  /** Start and end of the phase. */
  readonly during: Interval;
  /** The error code of failed requests. */
  readonly code?: string;
  /** The sampled requests. Empty if the run was not traced. */
  readonly requests: readonly Request[];
  readonly meanMs: number;
  /** Slow requests that were left out, because they were sent before the system was warm. */
  readonly cold: readonly Request[];
  /** Present if the sample is a route's record in the survey. It then has no steps, and `links` has one typical request. */
  readonly computing?: readonly RouteComputing[];
  /** Present if the steps come from the calls that links have read, and not from the system's spans. */
  readonly links?: {
    /** Present if the requests were alone. Otherwise `requests` is empty, because nobody knows which request made which call. */
    readonly route?: string;
    /** The sample has only the requests and calls that took at least this long. */
    readonly minMs: number;
    readonly sent: readonly SentRequest[];
    readonly calls: readonly Call[];
    /** Returns the time that a request would have taken alone. */
    readonly aloneMs: (request: SentRequest) => number;
    /** Whether each route of `sent` also has a sample of its own. */
    readonly areRoutesKnown: boolean;
  };
}

/**
 * Requests that start within this time after the scenario begins are left out. The system compiles code, loads modules and opens
 * connections for them, which is not a lasting cause of slowness.
 */
export const COLD_MS = 1_000;

/** Whether a phase that ends at this time is long enough to do without its cold start. */
export function hasWarmPart(endMs: number): boolean {
  return endMs >= 3 * COLD_MS;
}

type Bucket = 'p99' | 'slowest' | 'p90' | 'p50';

function describeTime(bucket: Bucket, { noun }: Where): string {
  return bucket === 'slowest' ? `the slowest ${noun}s' time` : bucket;
}

/** Returns the samples of each load and phase after the warm-up. The sample of slow requests comes first. */
export function samplesOf(result: ScenarioResult, spans: ReadonlyMap<string, readonly ReceivedSpan[]>): Sample[] {
  const originMs = Date.parse(result.startedAt);
  const requests = (result.traces?.list ?? []).map((kept) => requestOf(kept, spans.get(kept.traceId) ?? [], originMs));
  const strata = Map.groupBy(result.statistics, ({ load, phase }) => `${load}\n${phase}`);
  return [...strata.values()].flatMap((statistics) => {
    const [{ load, phase } = { load: '', phase: 'warmup' as const }] = statistics;
    const windows = result.phases.filter((each) => each.phase === phase);
    if (phase === 'warmup' || windows.length === 0) return [];
    const during = extentOf(windows.map(({ startMs, endMs }) => ({ fromMs: startMs, toMs: endMs })));
    const own = requests.filter(({ kept, steps }) => kept.load === load && kept.phase === phase && steps.length > 0);
    const isFlow = result.subjects?.some((each) => each.kind === 'iteration' && each.load === load) === true;
    const where: Where = { load, phase, during, noun: isFlow ? 'iteration' : 'request' };
    const timed = timedSamples(own, where);
    const slowestMs = Math.max(...statistics.map(tailMs));
    const untraced: Sample = {
      ...where,
      group: 'tail',
      words: describeTime('slowest', where),
      requests: [],
      meanMs: slowestMs,
      cold: [],
    };
    return [...(timed.length > 0 ? timed : [untraced]), ...failedSamples(own, where, result)];
  });
}

/** Returns the highest percentile that enough operations support, or 0. A few slow operations need no explanation. */
function tailMs({ count, responseTime }: Statistic): number {
  const name = (['p99', 'p90'] as const).find((each) => !restsOnFewSamples(count, each) && responseTime[each] !== undefined);
  return name === undefined ? 0 : (responseTime[name] ?? 0);
}

type Where = Pick<Sample, 'load' | 'phase' | 'during' | 'noun'>;

function timedSamples(requests: readonly Request[], where: Where): Sample[] {
  const whole = requests.filter(({ kept }) => kept.missing === undefined);
  const keptFor = (bucket: Bucket): Request[] => whole.filter(({ kept }) => kept.keptFor.includes(bucket));
  const isCold = ({ fromMs }: Request): boolean => fromMs < COLD_MS && hasWarmPart(where.during.toMs);
  const warm = (bucket: Bucket): Request[] => keptFor(bucket).filter((each) => !isCold(each));
  const tail = (['p99', 'slowest', 'p90', 'p50'] as const).find((bucket) => warm(bucket).length > 0);
  if (tail === undefined) return [];
  const cold = keptFor(keptFor('p99').length > 0 ? 'p99' : 'slowest').filter(isCold);
  return [
    { ...where, ...sampled(warm(tail)), group: 'tail', words: describeTime(tail, where), cold },
    ...(warm('p50').length > 0 ? [{ ...where, ...sampled(warm('p50')), group: 'typical', words: 'p50', cold: [] } as const] : []),
  ];
}

function failedSamples(requests: readonly Request[], where: Where, { failures }: ScenarioResult): Sample[] {
  const codes = new Set(
    failures.filter(({ load, phase }) => load === where.load && phase === where.phase).map(({ code }) => code),
  );
  return [...codes].map((code) => ({
    ...where,
    ...sampled(requests.filter(({ kept }) => kept.code === code)),
    group: 'failed',
    words: `the failed ${where.noun}s' time`,
    code,
    cold: [],
  }));
}

function sampled(requests: readonly Request[]): Pick<Sample, 'requests' | 'meanMs'> {
  return { requests, meanMs: totalMs(requests.flatMap(({ steps }) => steps)) / (requests.length || 1) };
}

export function requestOf(kept: KeptTrace, spans: readonly ReceivedSpan[], originMs: number): Request {
  const trace = assemble(kept.traceId, spans);
  const rootMs = (trace.root?.startMs ?? 0) - originMs;
  const steps = responseSteps(trace).map(({ fromUs, toUs, ...step }): Step => {
    // For a wait in front of a service, use that service's clock, so that the wait lines up with the service's spans.
    const toMs = step.waitsFor === undefined ? rootMs + toUs / 1_000 : step.waitsFor.startMs - originMs;
    const process = processOf(step.waitsFor ?? step.span);
    return { ...step, traceId: kept.traceId, process, fromMs: toMs - (toUs - fromUs) / 1_000, toMs };
  });
  return { kept, trace, steps, fromMs: kept.startMs, toMs: kept.startMs + kept.responseMs };
}
