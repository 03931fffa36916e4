// Watches the load generator: if it is saturated, the numbers measure the generator and not the system.

import { type EventLoopUtilization, monitorEventLoopDelay, performance } from 'node:perf_hooks';
import type { Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import type { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { GeneratorInstrument, GeneratorMoment, Instrument } from '../../result/schema.ts';
import { SCRIPT_TIMEOUT_MS } from '../../k6/valid-script.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';

/**
 * Sampling period of the event loop's delay. Each delay in Node's histogram includes this period, so the period is subtracted.
 */
const DELAY_RESOLUTION_MS = 10;

/** Event loop delay in ms, and CPU time in us, of the thread that generates load. */
export interface InstrumentSources {
  readonly delays: EventLoopDelays;
  /** Event loop delays since the last sample. They have their own histogram, because Node's histograms cannot be subtracted. */
  readonly recentDelays: EventLoopDelays;
  /** CPU time of this thread. The process may use more, because it has workers. */
  cpuMicros(): number;
  /** Returns the share of time since `since` in which the event loop was busy, and the value to pass as `since` next time. */
  utilization(since?: EventLoopUtilization): readonly [share: number, now: EventLoopUtilization];
}

export interface EventLoopDelays {
  percentile(p: number): number;
  readonly max: number;
  readonly count: number;
  enable(): void;
  disable(): void;
  reset(): void;
}

export function nodeSources(): InstrumentSources {
  return {
    delays: monitorEventLoopDelay({ resolution: DELAY_RESOLUTION_MS }),
    recentDelays: monitorEventLoopDelay({ resolution: DELAY_RESOLUTION_MS }),
    cpuMicros() {
      const { user, system } = process.threadCpuUsage();
      return user + system;
    },
    utilization(since) {
      const now = performance.eventLoopUtilization();
      return [performance.eventLoopUtilization(now, since).utilization, now];
    },
  };
}

/**
 * A generator thread's measurements of its own load. The schedule lag is not among them, because the operations' events carry it.
 */
export type ThreadLoad = Pick<Instrument, 'eventLoopDelay' | 'utilization' | 'cpu'>;

/** Measures from construction, or from the last `begin`, until `stop`. */
export class InstrumentProbe {
  readonly #clock: Clock;
  readonly #sources: InstrumentSources;
  #startedAtMs = 0;
  #cpuAtStart = 0;
  #busyAtStart: EventLoopUtilization | undefined;
  #busyAtSample: EventLoopUtilization | undefined;
  #sampledAtMs: number;
  #cpuAtSample: number;

  constructor(clock: Clock, sources: InstrumentSources = nodeSources()) {
    this.#clock = clock;
    this.#sources = sources;
    this.begin();
    this.#sampledAtMs = this.#startedAtMs;
    this.#cpuAtSample = this.#cpuAtStart;
    this.#busyAtSample = this.#busyAtStart;
    sources.delays.enable();
    sources.recentDelays.enable();
  }

  /** Forgets earlier measurements: the generator's warm-up must not make the generator look overloaded. */
  begin(): void {
    this.#startedAtMs = this.#clock.now();
    this.#cpuAtStart = this.#sources.cpuMicros();
    [, this.#busyAtStart] = this.#sources.utilization();
    this.#sources.delays.reset();
  }

  stop(lag: LatencyHistogram, dropped: number): Instrument {
    const soFar = this.soFar();
    this.close();
    return { lag: lagOf(lag), ...soFar, dropped };
  }

  /** Stops the timers that sample the event loop. */
  close(): void {
    this.#sources.delays.disable();
    this.#sources.recentDelays.disable();
  }

  soFar(): ThreadLoad {
    const [utilization] = this.#sources.utilization(this.#busyAtStart);
    const cpuMicros = this.#sources.cpuMicros() - this.#cpuAtStart;
    return threadLoad(this.#sources.delays, this.#clock.now() - this.#startedAtMs, cpuMicros, utilization);
  }

  /** Returns the measurements since the last sample, or since construction. */
  sample(): ThreadLoad {
    const [nowMs, cpuMicros] = [this.#clock.now(), this.#sources.cpuMicros()];
    const [utilization, busy] = this.#sources.utilization(this.#busyAtSample);
    const sample = threadLoad(this.#sources.recentDelays, nowMs - this.#sampledAtMs, cpuMicros - this.#cpuAtSample, utilization);
    this.#busyAtSample = busy;
    this.#sampledAtMs = nowMs;
    this.#cpuAtSample = cpuMicros;
    this.#sources.recentDelays.reset();
    return sample;
  }
}

function threadLoad(delays: EventLoopDelays, elapsedMs: number, cpuMicros: number, utilization: number): ThreadLoad {
  return {
    eventLoopDelay: delays.count === 0 ? { p99: 0, max: 0 } : { p99: delayMs(delays.percentile(99)), max: delayMs(delays.max) },
    // Clamp the share to 0..1, because Node computes it from two clocks that may differ slightly.
    utilization: Math.min(1, Math.max(0, utilization)),
    cpu: elapsedMs > 0 ? cpuMicros / 1_000 / elapsedMs : 0,
  };
}

export function lagOf(lag: LatencyHistogram): Instrument['lag'] {
  const [p50, p99] = [lag.percentile(50), lag.percentile(99)];
  return {
    ...(p50 === undefined ? {} : { p50: p50 / 1_000 }),
    ...(p99 === undefined ? {} : { p99: p99 / 1_000 }),
    max: lag.max / 1_000,
  };
}

function delayMs(nanoseconds: number): number {
  return Math.max(0, nanoseconds / 1e6 - DELAY_RESOLUTION_MS);
}

export interface InstrumentLimits {
  /** Limit for the p99 of schedule lag and event loop delay, in milliseconds. */
  readonly latenessMs: number;
  /** Limit for CPU use, as a share of one core. */
  readonly cpu: number;
}

export const MIN_LATENESS_MS = 10;
const TIMEOUT_PARTS = 40;
/** The limit of a flow with the default timeout. */
const SCRIPT_LATENESS_MS = 50;

/**
 * Allows a lateness of 1/40 of an operation's timeout (50 ms by default). That is still far below what the scenario itself calls
 * slow. The limit is never below 10 ms, because such lateness is normal on any busy machine.
 *
 * The limit is generous on purpose. On a CI machine with 2 cores, the cluster runs beside the generator, and all processes wait
 * for 10-25 ms while a node restarts. This hides nothing, because response times count from the schedule, and the lag is
 * reported.
 */
export function defaultLimits({
  operationTimeoutMs,
  script,
}: Pick<ValidScenario, 'operationTimeoutMs' | 'script'>): InstrumentLimits {
  // The default timeout of k6 says nothing about what a script calls slow.
  const isOfK6 = script !== undefined && operationTimeoutMs === SCRIPT_TIMEOUT_MS;
  return { latenessMs: isOfK6 ? SCRIPT_LATENESS_MS : Math.max(MIN_LATENESS_MS, operationTimeoutMs / TIMEOUT_PARTS), cpu: 0.95 };
}

/**
 * Returns why a generator's times are unreliable. Dropped iterations count here only if the generator was late as well: the
 * generator may have been too slow to free its users. Otherwise, dropped-arrivals.ts judges them.
 * @param who name of the generator
 */
export function instrumentProblems(
  {
    lag,
    eventLoopDelay,
    cpu,
    dropped,
    moments = [],
  }: Omit<Instrument, 'generators'> & Partial<Pick<GeneratorInstrument, 'moments'>>,
  scenario: Pick<ValidScenario, 'operationTimeoutMs'>,
  limits: InstrumentLimits = defaultLimits(scenario),
  who = 'the generator',
): string[] {
  const origin =
    limits.latenessMs === scenario.operationTimeoutMs / TIMEOUT_PARTS ? ` (operationTimeout / ${TIMEOUT_PARTS})` : '';
  const limit = `${formatDuration(limits.latenessMs)}${origin}`;
  const problems: string[] = [];
  // With too few operations for a p99, the median decides, because the maximum is too noisy.
  const [name, lateMs] = lag.p99 === undefined ? (['p50', lag.p50 ?? 0] as const) : (['p99', lag.p99] as const);
  if (lateMs > limits.latenessMs) {
    problems.push(
      `${who} started operations late: schedule lag ${name} ${formatDuration(lateMs)}, limit ${limit}${worst(moments, ({ lagMax = 0 }) => lagMax)}`,
    );
    if (dropped > 0)
      problems.push(
        `${dropped} iterations were dropped while ${who} was late: it is unknown whether the generator or the system caused that. Run again on a quieter machine, or at a lower rate`,
      );
  }
  if (eventLoopDelay.p99 > limits.latenessMs)
    problems.push(
      `${who}'s event loop was blocked: delay p99 ${formatDuration(eventLoopDelay.p99)}, limit ${limit}${worst(moments, (moment) => moment.eventLoopDelay.max)}`,
    );
  if (cpu > limits.cpu)
    problems.push(
      `${who} was saturated: ${cpu.toFixed(2)} of a core, limit ${limits.cpu}${worst(moments, (moment) => moment.cpu)}`,
    );
  return problems;
}

/** Returns text that names the time at which `measure` was highest, so that users can find it in the timeline. */
function worst(moments: readonly GeneratorMoment[], measure: (moment: GeneratorMoment) => number): string {
  const [first, ...others] = moments;
  if (first === undefined) return '';
  const { atMs } = others.reduce((found, moment) => (measure(moment) > measure(found) ? moment : found), first);
  return `, worst at ${atMs === 0 ? '0s' : formatDuration(atMs)}`;
}
