// results/accepted.json lists intended slowdowns, reviewed like code. The file also lists the questions that may stay
// unanswered. entries-in-force.ts selects the entries that apply to a gate.

import { z } from 'zod';
import { type CountComparison, findCountRatio } from '../../result/documents/comparison.ts';
import { MIN_CHANGE } from '../../compare/rounds/gate-rule.ts';
import { MIN_COUNTED_CHANGE } from '../../compare/figures/instructions.ts';
import { readChecked } from '../../result/storage/checked-json.ts';
import { ResultError } from '../../result/storage/error.ts';
import {
  type Acceptance,
  acceptanceSchema,
  type GateRow,
  findRatioToAccept,
  isMeasured,
  type MeasuredRow,
} from '../../result/documents/rows.ts';
import { isNamedBy } from '../../result/routes/gate-names.ts';
import { parsePattern } from './list-pattern.ts';

const gapSchema = z.strictObject({
  benchmark: z.string().min(1).describe('The name of a route, a link, a benchmark or one figure, or a glob'),
  unanswered: z.literal(true),
  reason: z.string().min(1),
});
export type AcceptedGap = z.infer<typeof gapSchema>;

const entrySchema = z.discriminatedUnion(
  'unanswered',
  [acceptanceSchema.extend({ unanswered: z.undefined().optional() }), gapSchema],
  {
    error: ({ code }) => (code === 'invalid_union' ? 'write true, or leave it out' : undefined),
  },
);

/** Reads accepted.json. A missing file is an empty list, unless the user named it. @throws ResultError */
export function readAccepted(path: string, isNamed = false): Promise<z.infer<typeof entrySchema>[]> {
  return isNamed ? readChecked(path, z.array(entrySchema), 'list') : readReviewed(path, entrySchema);
}

/** Reads a hand-written JSON list. A missing file is an empty list. @throws ResultError */
export async function readReviewed<T>(path: string, schema: z.ZodType<T>): Promise<T[]> {
  try {
    return await readChecked(path, z.array(schema), 'list');
  } catch (error) {
    if (error instanceof ResultError && error.code === 'missing') return [];
    throw error;
  }
}

/**
 * Marks a slower metric as accepted if accepted.json lists its slowdown. The measured ratio may exceed the listed ratio by 3 %
 * (0.5 % for instruction counts), because no two runs agree exactly. The confidence interval is ignored; otherwise noisier
 * measurements would pass more easily.
 */
export function accept<Row extends GateRow>(subject: Row, acceptances: readonly Acceptance[]): Row {
  if (!isMeasured(subject) || !hasRisen(subject)) return subject;
  const { better } = subject;
  const measured = findRatioToAccept(subject);
  if (measured === undefined) return subject;
  const slowdown = slowdownOf(measured, better);
  const margin = subject.type === 'instructions' ? MIN_COUNTED_CHANGE : MIN_CHANGE;
  // One change often raises a cost in every account, so an entry for costs may have wildcards.
  const isNamed = (entry: string): boolean =>
    isNamedBy(entry, subject) || (subject.type === 'cost' && entry.includes(': ') && parsePattern(entry).matches(subject.id));
  const acceptance =
    acceptances.find(({ benchmark, ratio }) => isNamed(benchmark) && slowdown <= slowdownOf(ratio, better) + margin) ??
    acceptances.find((entry) => slowdown <= allowedByScenario(entry, subject) + margin);
  return acceptance === undefined ? subject : { ...subject, verdict: 'accepted', acceptance };
}

/** An undecided row without rounds is listed only if it has risen, so an entry can accept it too. */
function hasRisen({ type, verdict, notRequired }: MeasuredRow): boolean {
  if (verdict !== 'undecided') return verdict === 'slower';
  return (type === 'count' || type === 'cost' || type === 'plan') && notRequired !== true;
}

/** Marks the rise of a benchmark's count as accepted, if an entry such as 'raft/append bytes' allows it. */
export function acceptCount(compared: CountComparison, acceptances: readonly Acceptance[]): CountComparison {
  const { benchmark, count, verdict } = compared;
  if (verdict !== 'more') return compared;
  const measured = findCountRatio(compared);
  const entry = acceptances.find(
    (each) => each.benchmark === `${benchmark} ${count}` && Math.log(measured / each.ratio) <= MIN_CHANGE,
  );
  return entry === undefined ? compared : { ...compared, accepted: entry.reason };
}

/**
 * Returns ln of the slowdown that an entry for a whole scenario, such as 'shop p50', allows the times of its requests and its CPU
 * time. Those are parts of the accepted slowdown, and need no entries of their own. -Infinity if the entry does not apply.
 */
function allowedByScenario({ benchmark, ratio }: Acceptance, row: MeasuredRow): number {
  const { kind, experiment, measure, question } = row;
  const [, scenario, figure] = /^(\S+) (p\d+|throughput)$/.exec(benchmark) ?? [];
  const isPart =
    question?.topic === 'threshold' ||
    measure === 'cpu' ||
    measure === 'tail' ||
    (measure === 'time' && row.load !== undefined && row.figure === 'p50');
  if (kind !== 'scenario' || experiment !== scenario || !isPart) return -Infinity;
  return slowdownOf(ratio, figure === 'throughput' ? 'higher' : 'lower');
}

/**
 * Returns the natural logarithm of the slowdown. It is above 0 if HEAD is worse, whichever direction is better for the metric.
 */
function slowdownOf(ratio: number, better: MeasuredRow['better']): number {
  return better === 'lower' ? Math.log(ratio) : -Math.log(ratio);
}
