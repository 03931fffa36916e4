import { medianOf as medianOfAll } from '../../../runtime/median.ts';
import type { Allocation, CountComparison, Measurement, Quantity } from '../../result/comparison.ts';
import type { Environment, Microbenchmark } from '../../result/schema.ts';
import { countingFingerprintOf } from './environments.ts';
import { judgeInstructions } from './instructions.ts';
import { relate } from './judge.ts';

type Pair = readonly [base: Microbenchmark, head: Microbenchmark];

type Counted = Pick<Microbenchmark, 'id' | 'counts'>;

export function compareMicrobenchmark([base, head]: Pair): Measurement[] {
  const common = { kind: 'microbenchmark', name: base.id, unit: 'ns', better: 'lower' } as const;
  const median = { ...common, metric: 'median', ...sides(medianOf(base), medianOf(head)) };
  const failure = failureOf(base, 'BASE') ?? failureOf(head, 'HEAD');
  const [baseP99, headP99] = [p99Of(base), p99Of(head)];
  const p99 = { ...common, metric: 'p99', ...sides(baseP99, headP99) };
  // Most have too few samples for a p99.
  return [relate(median, failure), ...(baseP99 !== undefined && headP99 !== undefined ? [relate(p99, failure)] : [])];
}

export function sides(base: Quantity | undefined, head: Quantity | undefined): { base?: Quantity; head?: Quantity } {
  return { ...(base !== undefined && { base }), ...(head !== undefined && { head }) };
}

function medianOf({ nanoseconds }: Microbenchmark): Quantity | undefined {
  return nanoseconds && { value: nanoseconds.median, interval95: nanoseconds.interval95 };
}

function p99Of({ nanoseconds }: Microbenchmark): Quantity | undefined {
  return nanoseconds?.p99 === undefined ? undefined : { value: nanoseconds.p99 };
}

/** A benchmark that sleeps for a larger share of its time waits for a disk or for others. */
const MAX_ASLEEP = 0.1;

/** On a quiet machine, a thread waits for a smaller share of the time that it wants to run. */
const MAX_CROWDED = 0.2;

/** Code that got much slower has no sample below this many times the earlier median. */
const STILL_FAST = 1.5;

/**
 * Whether a busy neighbour may have made the difference. Times exclude this thread's wait for a
 * processor, but include the waits of others: processes that the benchmark waits for, and V8's own
 * threads, without which code stays slow for longer.
 *
 * In ten recordings of one commit beside some ten programs on two processors (65 benchmarks, 5,850
 * comparisons), 40 were called slower without this check, and none with it.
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

/** Compares counts exactly, because they do not depend on the machine. */
export function compareCounts([base, head]: readonly [Counted, Counted]): CountComparison[] {
  const [before, after] = [base.counts, head.counts];
  if (before === undefined || after === undefined) return [];
  return Object.entries(before.counted).flatMap(([count, counted]) => {
    const now = after.counted[count];
    if (now === undefined) return [];
    // Multiplied instead of divided, so that nothing is rounded.
    const excess = now * before.operations - counted * after.operations;
    return [
      {
        benchmark: base.id,
        count,
        base: { counted, operations: before.operations },
        head: { counted: now, operations: after.operations },
        verdict: excess > 0 ? ('more' as const) : excess < 0 ? ('fewer' as const) : ('same' as const),
      },
    ];
  });
}

/** Compares counted instructions, which mean the same only for one Node on one architecture. */
export function compareInstructions([base, head]: Pair, environments: readonly [Environment, Environment]): CountComparison[] {
  const [before, after] = [base.instructions, head.instructions];
  if (before === undefined || after === undefined) return [];
  const [one, other] = environments.map((each) => Object.values(countingFingerprintOf(each)).join(' with Node '));
  const { verdict, reason } =
    one === other
      ? judgeInstructions(before, after)
      : { verdict: 'undecided' as const, reason: `counted on ${one}, and on ${other}` };
  const inTenths = (counts: readonly number[]) => ({ counted: Math.round(10 * medianOfAll(counts)), operations: 10 });
  const counts = { base: inTenths(before), head: inTenths(after) };
  return [{ benchmark: base.id, count: 'instructions', ...counts, verdict, ...(reason !== undefined && { reason }) }];
}

/** Counts that `other` lacks, such as 'raft/read-index-round messages'. They cannot be gated. */
export function countsMissing(one: Microbenchmark, other: Microbenchmark): string[] {
  const names = Object.keys(one.counts?.counted ?? {});
  const missing = names.filter((name) => other.counts?.counted[name] === undefined);
  if (one.instructions !== undefined && other.instructions === undefined) missing.push('instructions');
  return missing.map((name) => `${one.id} ${name}`);
}

export function compareAllocations([base, head]: Pair): Allocation[] {
  const [before, after] = [base.heapBytesPerOperation, head.heapBytesPerOperation];
  return before === undefined || after === undefined ? [] : [{ benchmark: base.id, base: before, head: after }];
}
