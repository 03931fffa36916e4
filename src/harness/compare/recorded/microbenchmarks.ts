import { isDeepStrictEqual } from 'node:util';
import { known } from '../../../runtime/assert.ts';
import { medianOf as medianOfAll } from '../../../runtime/median.ts';
import type { Allocation, CountComparison } from '../../result/documents/comparison.ts';
import { isCountOnly } from '../../result/parts/microbenchmarks.ts';
import { findSizedRatio, listSizedFigures, withoutNoise } from '../../result/parts/sized-benchmarks.ts';
import type { Environment, Microbenchmark } from '../../result/schema.ts';
import { countingFingerprintOf } from './environments.ts';
import { judgeInstructions } from '../figures/instructions.ts';
import { CLOSELY, type Compared, relate } from './judge.ts';
import type { Quantity, RecordedTimeRow, RecordedVerdict } from '../../result/documents/recorded-rows.ts';

type Pair = readonly [base: Microbenchmark, head: Microbenchmark];

type Counted = Pick<Microbenchmark, 'id' | 'counts'>;

export function compareMicrobenchmark([base, head]: Pair): RecordedTimeRow[] {
  if (isCountOnly(base) || isCountOnly(head)) return [];
  if (base.sized !== undefined || head.sized !== undefined) return [];
  const name = (metric: string) => ({ ...nameBenchmarkFigure(base.id, metric), unit: 'ns' as const });
  const median = { ...name('median'), ...sides(medianOf(base), medianOf(head)) };
  const quiet =
    base.quietTimes !== undefined && head.quietTimes !== undefined
      ? [{ ...name('quiet time'), base: describeQuietTime(base.quietTimes), head: describeQuietTime(head.quietTimes) }]
      : [];
  const failure = failureOf(base, 'BASE') ?? failureOf(head, 'HEAD');
  const [baseP99, headP99] = [p99Of(base), p99Of(head)];
  const p99 = { ...name('p99'), ...sides(baseP99, headP99) };
  // Compare p99 only if both results have one. Most benchmarks have too few samples for it.
  return [median, ...quiet, ...(baseP99 !== undefined && headP99 !== undefined ? [p99] : [])].map((each) =>
    relate(each, failure),
  );
}

export function nameBenchmarkFigure(benchmark: string, metric: string): Omit<Compared, 'unit'> {
  return { kind: 'microbenchmark', experiment: benchmark, metric, figure: metric === 'median' ? '' : metric, better: 'lower' };
}

export function sides(base: Quantity | undefined, head: Quantity | undefined): { base?: Quantity; head?: Quantity } {
  return { ...(base !== undefined && { base }), ...(head !== undefined && { head }) };
}

/** The interval reaches from the best repeat to the second best, as the spread that a run prints. */
function describeQuietTime(quietTimes: readonly number[]): Quantity {
  const value = Math.min(...quietTimes);
  const [, second = value] = quietTimes.toSorted((a, b) => a - b);
  return { value, interval95: [value, second] };
}

/**
 * Compares the figures of a sized benchmark. Each has one value, so only a large factor gives a verdict. The machine's speed is
 * left out of account, because it does not move a growth or a leak.
 */
export function compareSized([base, head]: Pair, clearly: number): RecordedTimeRow[] {
  if (base.sized === undefined && head.sized === undefined) return [];
  if (base.sized === undefined || head.sized === undefined) {
    const reason = failureOf(base, 'BASE') ?? failureOf(head, 'HEAD') ?? 'only one result has its sizes';
    return [relate({ ...nameBenchmarkFigure(base.id, 'CPU time'), unit: 'ns' }, reason)];
  }
  const isAlike = isDeepStrictEqual(base.sized.sizes, head.sized.sizes);
  const ofHead = listSizedFigures(head.sized);
  return listSizedFigures(base.sized).flatMap((before, at): RecordedTimeRow | [] => {
    const after = known(ofHead[at], 'both have all figures');
    const values = { base: { value: withoutNoise(before) }, head: { value: withoutNoise(after) } };
    if (values.base.value + values.head.value === 0) return [];
    const compared = { ...nameBenchmarkFigure(base.id, before.name), unit: before.unit, ...values };
    if (!isAlike) return relate(compared, 'its sizes differ');
    const ratio = findSizedRatio(before, after);
    return {
      type: 'recorded time',
      ...compared,
      ...(values.base.value * values.head.value > 0 && { ratio: after.value / before.value }),
      verdict: judgeRatio(ratio, clearly),
    };
  });
}

function judgeRatio(ratio: number, clearly: number): RecordedVerdict {
  if (ratio > clearly) return 'slower';
  if (ratio < 1 / clearly) return 'faster';
  return Math.max(ratio, 1 / ratio) < CLOSELY ? 'same' : 'undecided';
}

function medianOf({ nanoseconds }: Microbenchmark): Quantity | undefined {
  return nanoseconds && { value: nanoseconds.median, interval95: nanoseconds.interval95 };
}

function p99Of({ nanoseconds }: Microbenchmark): Quantity | undefined {
  return nanoseconds?.p99 === undefined ? undefined : { value: nanoseconds.p99 };
}

/** A benchmark that sleeps for more than this share of its time is assumed to wait for a disk or another process. */
const MAX_ASLEEP = 0.1;

/** The machine counts as busy if the thread waits for a CPU for more than this share of its runnable time. */
const MAX_CROWDED = 0.2;

/**
 * A slowdown may be due to a busy machine if the slower side's fastest sample is below this multiple of the faster side's median.
 * The slower side's code may then be just as fast.
 */
const STILL_FAST = 1.5;

/**
 * Whether other load on the machine may explain the difference. Times exclude this thread's wait for a CPU. But they still grow
 * when a process that the benchmark depends on waits for a CPU, or when V8's compiler threads wait and so optimise the code
 * later.
 *
 * In ten recordings of one commit beside about ten programs on two CPUs (65 benchmarks, 5,850 comparisons), 40 were called slower
 * without this check, and none with it.
 */
export function mayBeNeighbours([base, head]: Pair): boolean {
  const crowded = [base, head].flatMap(({ thread }) => (thread !== undefined && thread.crowded > MAX_CROWDED ? [thread] : []));
  if (crowded.length === 0) return false;
  if (crowded.some(({ asleep }) => asleep > MAX_ASLEEP)) return true;
  const times = [base, head].flatMap(({ nanoseconds }) => nanoseconds ?? []).sort((a, b) => a.median - b.median);
  const [fast, slow] = times;
  return fast !== undefined && slow !== undefined && slow.min < STILL_FAST * fast.median;
}

function failureOf({ status, error = 'no reason given' }: Microbenchmark, side: string): string | undefined {
  return status === 'ok' ? undefined : `${status === 'failed' ? 'failed' : 'no work'} in ${side}: ${error}`;
}

/** Compares counts without statistics. The tolerances are those of BASE, so that a change cannot loosen its own limits. */
export function compareCounts([base, head]: readonly [Counted, Counted]): CountComparison[] {
  const [before, after] = [base.counts, head.counts];
  if (before === undefined || after === undefined) return [];
  return Object.entries(before.counted).flatMap(([count, counted]) => {
    const now = after.counted[count];
    if (now === undefined) return [];
    // Cross-multiply instead of dividing, so that nothing is rounded.
    const ofBase = counted * after.operations;
    const ofHead = now * before.operations;
    const tolerance = before.tolerances?.[count] ?? 0;
    return [
      {
        benchmark: base.id,
        count,
        base: { counted, operations: before.operations },
        head: { counted: now, operations: after.operations },
        verdict: judgeCount(ofBase, ofHead, tolerance),
        ...(tolerance > 0 && { tolerance }),
      },
    ];
  });
}

function judgeCount(base: number, head: number, tolerance: number): CountComparison['verdict'] {
  if (head > base * (1 + tolerance)) return 'more';
  if (base > head * (1 + tolerance)) return 'fewer';
  return 'same';
}

/** Compares instruction counts. They are comparable only with the same Node version and architecture. */
export function compareInstructions([base, head]: Pair, environments: readonly [Environment, Environment]): CountComparison[] {
  const [before, after] = [base.instructions, head.instructions];
  if (before === undefined || after === undefined) return [];
  const [one, other] = environments.map(describeCounter);
  const { verdict, reason } =
    one === other
      ? judgeInstructions(before, after)
      : { verdict: 'undecided' as const, reason: `counted on ${one}, and on ${other}` };
  const inTenths = (counts: readonly number[]) => ({ counted: Math.round(10 * medianOfAll(counts)), operations: 10 });
  const counts = { base: inTenths(before), head: inTenths(after) };
  return [{ benchmark: base.id, count: 'instructions', ...counts, verdict, ...(reason !== undefined && { reason }) }];
}

/** Lists the counts that `one` has and `other` lacks, such as 'raft/read-index-round messages'. They cannot be compared. */
export function countsMissing(one: Microbenchmark, other: Microbenchmark): string[] {
  return listCounts(one).flatMap((name) => (listCounts(other).includes(name) ? [] : `${one.id} ${name}`));
}

export function listCounts({ counts, instructions }: Microbenchmark): string[] {
  return [...Object.keys(counts?.counted ?? {}), ...(instructions === undefined ? [] : ['instructions'])];
}

/** Names what a count of instructions depends on, such as 'x64 with Node v26.1.0'. */
export function describeCounter(environment: Environment): string {
  return Object.values(countingFingerprintOf(environment)).join(' with Node ');
}

export function compareAllocations([base, head]: Pair): Allocation[] {
  const [before, after] = [base.heapBytesPerOperation, head.heapBytesPerOperation];
  return before === undefined || after === undefined ? [] : [{ benchmark: base.id, base: before, head: after }];
}
