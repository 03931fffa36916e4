// Turns two recordings of a quantity into a verdict. Recordings of the same code differ by far more than their intervals suggest,
// because the intervals ignore other load on the machine. In 896 comparisons of one commit (32 benchmarks, some on a busy
// machine), four had their whole interval beyond a factor of 2, with and without the correction for the machine's speed; the
// largest was 2.3. The factor for a verdict is set above that, to avoid false alarms.

import { medianOf } from '../../../runtime/median.ts';
import type { Quantity, RecordedTimeRow, RecordedVerdict } from '../../result/documents/recorded-rows.ts';

/** The verdicts 'slower' and 'faster' need the whole confidence interval of HEAD / BASE beyond this factor. */
export const CLEARLY = 2.5;

/**
 * Replaces `CLEARLY` for results that did not measure the machine's speed (yardstick.ts). Two such runs of one commit differed by
 * a factor of 2.5.
 */
export const CLEARLY_WITHOUT_YARDSTICK = 3;

/** The verdict 'same' needs the whole confidence interval of HEAD / BASE within this factor. */
export const CLOSELY = 1.25;

/**
 * A change in the machine's speed (drift) can be estimated from the median ratio of the benchmarks. That needs at least this many
 * benchmarks. With fewer, a single benchmark could move the median.
 */
const MIN_FOR_DRIFT = 5;

export type Compared = Omit<RecordedTimeRow, 'type' | 'ratio' | 'corrected' | 'ratioInterval' | 'verdict' | 'reason'>;

/** Computes ratio and interval without judging them. @param reason why the two cannot be compared */
export function relate(compared: Compared, reason: string | undefined): RecordedTimeRow {
  const { base, head } = compared;
  const open = { type: 'recorded time', ...compared, verdict: 'undecided', isIncomparable: reason !== undefined } as const;
  if (base === undefined || head === undefined)
    return { ...open, reason: reason ?? `too few samples in ${base === undefined ? 'BASE' : 'HEAD'}` };
  if (base.value === 0 || head.value === 0) return { ...open, reason: reason ?? 'one of them is 0' };
  const ratio = head.value / base.value;
  if (reason !== undefined) return { ...open, ratio, reason };
  const interval = divide(head, base);
  if (interval === undefined && compared.part !== undefined)
    return { ...open, ratio, reason: `too few samples in ${base.interval95 === undefined ? 'BASE' : 'HEAD'}` };
  if (interval === undefined)
    return { ...open, ratio, reason: 'each run has only one value, so there is no confidence interval' };
  return { ...open, ratio, ratioInterval: interval };
}

function divide(head: Quantity, base: Quantity): [number, number] | undefined {
  if (head.interval95 === undefined || base.interval95 === undefined || base.interval95[0] === 0) return undefined;
  return [head.interval95[0] / base.interval95[1], head.interval95[1] / base.interval95[0]];
}

export function driftOf(measurements: readonly RecordedTimeRow[]): { ratio: number; measurements: number } | undefined {
  const logarithms = measurements.flatMap(({ ratio }) => (ratio === undefined ? [] : [Math.log(ratio)]));
  if (logarithms.length < MIN_FOR_DRIFT) return undefined;
  return { ratio: Math.exp(medianOf(logarithms)), measurements: logarithms.length };
}

export interface MachineSpeed {
  /** HEAD / BASE of the time for the same work, above 1 if the machine was slower. */
  readonly ratio: number;
  /**
   * Source of the ratio: the fixed reference work of yardstick.ts, or the change that all benchmarks have in common. Such a
   * common change may also be due to the code.
   */
  readonly by: 'yardstick' | 'benchmarks';
}

/**
 * Sets the verdict. A change must show both with and without the correction for the machine's speed. That speed never
 * makes a scenario's change 'same'.
 */
export function judge(measurement: RecordedTimeRow, machine: MachineSpeed | undefined, clearly = CLEARLY): RecordedTimeRow {
  const { kind, ratio, ratioInterval, better, isIncomparable } = measurement;
  // Where higher is better, a slow machine lowers the value.
  const correction = better === 'lower' ? (machine?.ratio ?? 1) : 1 / (machine?.ratio ?? 1);
  // A scenario spends part of its time waiting for timers or other machines. A faster machine does not shorten those waits, so
  // the correction may only weaken a scenario's change.
  const mayWait = kind === 'scenario';
  const correct = (raw: number): number => (mayWait ? weakened(raw, correction) : raw / correction);
  const judged = { ...measurement, ...(machine !== undefined && ratio !== undefined && { corrected: correct(ratio) }) };
  if (ratioInterval === undefined || isIncomparable === true) return judged;
  const [low, high] = ratioInterval;
  if (Math.min(low, low / correction) > clearly) return { ...judged, verdict: wordFor('more', better) };
  if (Math.max(high, high / correction) < 1 / clearly) return { ...judged, verdict: wordFor('less', better) };
  const known = machine?.by === 'yardstick' ? correction : 1;
  const isCloseTo = (expected: number): boolean => low / expected > 1 / CLOSELY && high / expected < CLOSELY;
  if (isCloseTo(1) && (mayWait || isCloseTo(known))) return { ...judged, verdict: 'same' };
  const reason = "the machine's speed differed, which may explain the change";
  if (isCloseTo(known)) return { ...judged, verdict: mayWait ? 'undecided' : 'same', reason };
  return low > clearly || high < 1 / clearly ? { ...judged, reason } : judged;
}

/** Divides `ratio` by the correction for the machine's speed, but moves it only towards 1, and not past 1. */
function weakened(ratio: number, correction: number): number {
  return medianOf([1, ratio, ratio / correction]);
}

export function withoutChange(measurement: RecordedTimeRow): RecordedTimeRow {
  if (measurement.verdict !== 'slower' && measurement.verdict !== 'faster') return measurement;
  const reason = 'the machine was busy, which may have made the difference: record it again on an idle machine';
  return { ...measurement, verdict: 'undecided', reason };
}

function wordFor(change: 'more' | 'less', better: RecordedTimeRow['better']): RecordedVerdict {
  return (change === 'more') === (better === 'lower') ? 'slower' : 'faster';
}
