// Ranks the benchmarks of each group in one run. The same code differs from process to process, so a benchmark is slower than
// another only if their repeats lie well apart.

import { findQuietSpread, type Microbenchmark } from '../../result/parts/microbenchmarks.ts';

/**
 * A factor must exceed this, multiplied by the spreads of both benchmarks. Three repeats can agree by chance, and V8 compiles two
 * copies of one function differently. A lower value would name winners among equal benchmarks.
 */
const MIN_FACTOR = 1.1;

/** unsettled: this benchmark or the first has one repeat only, or was still warming up. So its noise is not known. */
export type Standing = 'fastest' | 'slower' | 'within noise' | 'unsettled';

export interface RankedBenchmark {
  readonly benchmark: Microbenchmark;
  /** The benchmark's time divided by that of the group's first. */
  readonly factor: number;
  readonly standing: Standing;
}

export interface RankedGroup {
  readonly suite: string;
  readonly name: string;
  /** At least two, the shortest time first. */
  readonly ranked: readonly RankedBenchmark[];
}

interface Timing {
  readonly benchmark: Microbenchmark;
  /** The time that reports show. */
  readonly nanoseconds: number;
  /** The time of each repeat. */
  readonly repeats: readonly number[];
  /** The spread of `nanoseconds`, as a share of it. */
  readonly spread: number;
}

/** The start of a process is not ranked among the calls of functions. Benchmarks without a time are left out. */
export function rankGroups(benchmarks: readonly Microbenchmark[]): RankedGroup[] {
  const members = Map.groupBy(benchmarks, ({ id, group }) => JSON.stringify([nameSuite(id), group?.name, group?.unit]));
  const groups: RankedGroup[] = [];
  for (const own of members.values()) {
    const [first, ...others] = own.flatMap((each) => readTiming(each) ?? []).toSorted((a, b) => a.nanoseconds - b.nanoseconds);
    if (first?.benchmark.group === undefined || others.length === 0) continue;
    groups.push({ suite: nameSuite(first.benchmark.id), name: first.benchmark.group.name, ranked: rank(first, others) });
  }
  return groups;
}

function nameSuite(id: string): string {
  return id.slice(0, id.indexOf('/'));
}

function readTiming(benchmark: Microbenchmark): Timing | undefined {
  const { status, nanoseconds: times, quietTimes, repeatMedians = [] } = benchmark;
  if (status !== 'ok' || times === undefined) return undefined;
  const nanoseconds = quietTimes === undefined ? times.median : Math.min(...quietTimes);
  if (nanoseconds === 0) return undefined;
  const spread = findQuietSpread(benchmark) ?? times.interval95[1] / times.median - 1;
  return { benchmark, nanoseconds, repeats: quietTimes ?? repeatMedians, spread };
}

function rank(first: Timing, others: readonly Timing[]): RankedBenchmark[] {
  const rest = others.map((each) => ({
    benchmark: each.benchmark,
    factor: each.nanoseconds / first.nanoseconds,
    standing: judgeBeside(first, each),
  }));
  return [{ benchmark: first.benchmark, factor: 1, standing: judgeFirst(rest.map(({ standing }) => standing)) }, ...rest];
}

function judgeBeside(first: Timing, other: Timing): Standing {
  if (!isNoiseKnown(first) || !isNoiseKnown(other)) return 'unsettled';
  if (Math.min(...other.repeats) <= Math.max(...first.repeats)) return 'within noise';
  const noise = MIN_FACTOR * (1 + first.spread) * (1 + other.spread);
  return other.nanoseconds > noise * first.nanoseconds ? 'slower' : 'within noise';
}

function isNoiseKnown({ repeats, benchmark }: Timing): boolean {
  return repeats.length > 1 && benchmark.unsettled !== 'warming up';
}

function judgeFirst(others: readonly Standing[]): Standing {
  if (others.includes('within noise')) return 'within noise';
  return others.includes('unsettled') ? 'unsettled' : 'fastest';
}
