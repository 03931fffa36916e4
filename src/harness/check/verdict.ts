// Defines the result of a checker.

import type { ViolationPicture } from '../result/documents/checked-history.ts';
import { describeValue } from './models/model.ts';
import type { Operation } from './operation.ts';
import { lineOf } from './output/operation-line.ts';
import { conclude, type Conclusion } from './conclude.ts';

/** Operations that contradict one another, for a drawing. */
export interface Contradiction {
  /** Name of the anomaly, such as 'G-single (read skew)'. */
  readonly title: string;
  readonly operations: readonly { readonly name?: string; readonly operation: Operation; readonly text: string }[];
  /** Dependencies of a cycle, by the names of operations. Empty if there is no cycle. */
  readonly dependencies: Readonly<ViolationPicture['dependencies']>;
}

interface Examined {
  /** Name of the checked property: 'bank', 'monotonic-reads', ... */
  readonly checker: string;
  /** Counts of checked items, such as { reads: 812, keys: 5 }. */
  readonly counts: Readonly<Record<string, number>>;
  /** Consistency models that hold, strongest first. Absent if the checker does not know. */
  readonly satisfies?: readonly string[];
}

export interface Violation {
  /** The violation in one sentence. */
  readonly reason: string;
  /** Kinds of violations that were found, such as 'lost' or 'G-single', the gravest first. */
  readonly symptoms?: readonly string[];
  /** The shortest explanation found, with times. */
  readonly explanation: readonly string[];
  readonly contradictions?: readonly Contradiction[];
  /** Operation that shows when the error happened, if any does. */
  readonly culprit?: Operation | undefined;
}

export type CheckerVerdict = Examined & Conclusion<Violation>;

/** Returns a `violated` verdict that lists the involved operations, each formatted by `describe`. */
export function contradicted(reason: string, involved: readonly Operation[], describe: (operation: Operation) => string) {
  const explanation = involved.map((operation) => lineOf(operation, describe(operation)));
  return { verdict: 'violated', reason, explanation, culprit: culpritOf(involved) } as const;
}

/** Returns the operation that began last. A `read-all` counts only if no other operation is involved. */
export function culpritOf(involved: readonly Operation[]): Operation | undefined {
  const others = involved.filter(({ f }) => f !== 'read-all');
  return (others.length > 0 ? others : involved).toSorted((a, b) => b.calledAt - a.calledAt)[0];
}

const SAMPLES = 10;

/** Returns the first values, as '(1, 2, ...)'. */
export function sampleOf(values: readonly unknown[]): string {
  const shown = values.slice(0, SAMPLES).map((value) => describeValue(value));
  return `(${shown.join(', ')}${values.length > SAMPLES ? ', ...' : ''})`;
}

/** An observation that breaks some guarantees (`breaks`), or leaves them undecided (`doubts`). */
export interface Finding {
  readonly breaks?: readonly string[];
  readonly doubts?: readonly string[];
  /** Kind of the violation, such as 'lost'. */
  readonly symptom?: string;
  readonly reason: string;
  /** How to remove a doubt. Absent if `reason` says that. */
  readonly remedy?: string;
  /** Number of operations that a doubt leaves unexamined. Default: 0, for a history that has nothing to examine. */
  readonly unexamined?: number;
  readonly involved?: readonly Operation[];
  /** Default: the involved operation that began last. */
  readonly culprit?: Operation | undefined;
}

/**
 * Returns the verdict on one guarantee (`promise`), with all findings that break it.
 * @param among all guarantees that the model can have, strongest first
 */
export function judged(
  examined: Pick<Examined, 'checker' | 'counts'>,
  findings: readonly Finding[],
  { promise, among }: { readonly promise: string; readonly among: readonly string[] },
  describe: (operation: Operation) => string,
): CheckerVerdict {
  const satisfies = among.filter(
    (each) => !findings.some(({ breaks, doubts }) => breaks?.includes(each) || doubts?.includes(each)),
  );
  const broken = findings.filter(({ breaks }) => breaks?.includes(promise));
  const [first] = broken;
  if (first === undefined) {
    const gaps = findings.filter(({ doubts }) => doubts?.includes(promise)).map((doubt) => ({ unexamined: 0, ...doubt }));
    return { ...examined, satisfies, ...conclude(undefined, gaps) };
  }
  const contradictions = broken.map(({ reason, involved = [] }) => ({
    title: reason,
    operations: involved.slice(0, SAMPLES).map((operation) => ({ operation, text: describe(operation) })),
    dependencies: [],
  }));
  const explanation = contradictions.flatMap(({ title, operations }) => {
    const lines = operations.map(({ operation, text }) => lineOf(operation, text));
    return broken.length === 1 ? lines : [`${title}:`, ...lines.map((line) => `  ${line}`)];
  });
  const reason = broken.map((finding) => finding.reason).join('; ');
  const culprit = first.culprit ?? culpritOf(first.involved ?? []);
  const symptoms = broken.flatMap(({ symptom }) => symptom ?? []);
  return { ...examined, satisfies, ...conclude({ reason, symptoms, explanation, contradictions, culprit }, []) };
}
