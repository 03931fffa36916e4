import { AssertionError } from '../../../../runtime/assert.ts';
import { Distribution } from '../../../result/statistics/distribution.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { PERCENTILES } from '../../../result/parts/latency.ts';
import type { Outcome, Phase, Second } from '../../../result/schema.ts';
import { PercentileWindows } from './percentile-windows.ts';

interface OpenSecond {
  scheduled: number;
  started: number;
  ok: number;
  fail: number;
  info: number;
  dropped: number;
  lagMaxMs: number | undefined;
  responseTime: LatencyHistogram | undefined;
  distribution: Distribution | undefined;
  /** Summary that replaces the histograms once the second is closed. */
  latencies: Latencies | undefined;
}

type Latencies = Pick<Second, 'p50' | 'p95' | 'p99' | 'windows' | 'max' | 'distribution'>;

/** The figures of each second. An operation's schedule, start and end each count in the second in which they occur. */
export class Timeline {
  readonly #seconds: OpenSecond[] = [];
  readonly #phaseAt: (ms: number) => Phase;
  readonly #percentiles = (['p50', 'p95', 'p99'] as const).map((name) => ({
    name,
    windows: new PercentileWindows(PERCENTILES[name]),
  }));
  #finished = 0;

  constructor(phaseAt: (ms: number) => Phase) {
    this.#phaseAt = phaseAt;
  }

  scheduled(atMs: number): void {
    this.#at(atMs).scheduled++;
  }

  dropped(atMs: number): void {
    this.#at(atMs).dropped++;
  }

  started(atMs: number, lagMs: number): void {
    const second = this.#at(atMs);
    second.started++;
    if (second.lagMaxMs === undefined || lagMs > second.lagMaxMs) second.lagMaxMs = lagMs;
  }

  ended(atMs: number, outcome: Outcome, responseUs: number): void {
    const second = this.#at(atMs);
    if (second.latencies !== undefined)
      throw new AssertionError(
        `an operation that ended at ${atMs} ms cannot be recorded, because the statistics of that second are already final`,
      );
    second[outcome]++;
    // Only successes are timed, because an immediate refusal would look like a fast response.
    if (outcome !== 'ok') return;
    (second.responseTime ??= new LatencyHistogram()).record(responseUs);
    (second.distribution ??= new Distribution()).record(responseUs);
  }

  /** Closes and returns the next second. Operations that end later must belong to a later second. */
  finishNext(): Second {
    const at = this.#finished++;
    const second = this.#at(at * 1_000);
    second.latencies = latenciesOf(second);
    this.#takePercentiles(at, second.responseTime);
    second.responseTime = undefined;
    second.distribution = undefined;
    return this.#second(second, at);
  }

  /** Number of open seconds in which something happened. */
  get unfinished(): number {
    return Math.max(0, this.#seconds.length - this.#finished);
  }

  get last(): Second | undefined {
    const at = this.#finished - 1;
    const second = this.#seconds[at];
    return second && this.#second(second, at);
  }

  /** Every second up to the last one in which something happened. */
  seconds(): Second[] {
    return this.#seconds.map((second, at) => this.#second(second, at));
  }

  /**
   * Sets the percentiles of the seconds in a window. A second without a success gets no percentiles, because values from its
   * neighbours would hide the outage.
   */
  #takePercentiles(at: number, times: LatencyHistogram | undefined): void {
    for (const { name, windows } of this.#percentiles) {
      const window = windows.add(at, this.#phaseOf(at), times);
      if (window === undefined) continue;
      for (const { latencies } of this.#seconds.slice(window.fromS, window.toS)) {
        if (latencies?.max === undefined) continue;
        // Cap the value at this second's maximum, so that a slow second in the same window does not make this second look slow.
        latencies[name] = Math.min(latencies.max, window.us / 1_000);
        latencies.windows = { ...latencies.windows, [name]: window.seconds };
      }
    }
  }

  /** Returns the phase of a second: the phase at its middle. */
  #phaseOf(at: number): Phase {
    return this.#phaseAt(at * 1_000 + 500);
  }

  #at(atMs: number): OpenSecond {
    const at = Math.floor(atMs / 1_000);
    while (this.#seconds.length <= at) {
      this.#seconds.push({
        scheduled: 0,
        started: 0,
        ok: 0,
        fail: 0,
        info: 0,
        dropped: 0,
        lagMaxMs: undefined,
        responseTime: undefined,
        distribution: undefined,
        latencies: undefined,
      });
    }
    return this.#seconds[at] as OpenSecond;
  }

  #second(second: OpenSecond, at: number): Second {
    const { scheduled, started, ok, fail, info, dropped, lagMaxMs } = second;
    return {
      atMs: at * 1_000,
      phase: this.#phaseOf(at),
      scheduled,
      started,
      ok,
      fail,
      info,
      dropped,
      ...(second.latencies ?? latenciesOf(second)),
      ...(lagMaxMs === undefined ? {} : { lagMax: lagMaxMs }),
    };
  }
}

function latenciesOf({ responseTime, distribution }: OpenSecond): Latencies {
  const counts = distribution?.encode();
  return {
    ...(responseTime !== undefined && { max: responseTime.max / 1_000 }),
    ...(counts !== undefined && { distribution: counts }),
  };
}
