// Schema of a row: one figure of BASE and HEAD with its verdict. `type` says how the figure was measured and judged.

import { z } from 'zod';
import { hottestFunction } from '../parts/data-growth.ts';
import { plannedQuestion } from '../parts/questions.ts';
import { cause, GATED_QUANTITIES } from './causes.ts';
import { growth } from './growth.ts';

/** The verdicts, with those that need attention first. A row is `slower` if it got worse, whatever it measures. */
export const ROW_VERDICTS = ['slower', 'accepted', 'faster', 'undecided', 'failed', 'same', 'skipped'] as const;
export type RowVerdict = (typeof ROW_VERDICTS)[number];

/** The measures that only scenarios have. */
export const SERVICE_MEASURES = ['tail', 'failures', 'cpu', 'resident', 'leak', 'calls', 'traffic'] as const;

export const MEASURES = [
  'time',
  'mean',
  'allocated',
  'prepared',
  'retained',
  'instructions',
  'growth',
  'stall',
  ...SERVICE_MEASURES,
  'cost',
  'limit',
  'plan',
] as const;
export type Measure = (typeof MEASURES)[number];

export const acceptanceSchema = z.strictObject({
  benchmark: z.string().describe('The id of the benchmark, or scenario and metric as the gate prints them'),
  ratio: z.number().positive().describe('HEAD / BASE up to which it is accepted, and 3 % beyond it'),
  reason: z.string().min(1),
  commit: z
    .string()
    .regex(/^[0-9a-f]{7,40}$/, 'a commit is 7 to 40 hexadecimal digits')
    .optional()
    .describe('The commit that made it slower. The entry applies while HEAD has that commit and BASE does not'),
});
export type Acceptance = z.infer<typeof acceptanceSchema>;

const rowName = z.strictObject({
  kind: z.enum(['microbenchmark', 'scenario', 'command']),
  id: z.string().describe('The name by which accepted.json and thresholds.json list the row'),
  experiment: z.string().describe('The benchmark or the scenario'),
  load: z.string().optional().describe('The load that `part` belongs to'),
  part: z.string().optional().describe("A part of the scenario, such as 'GET /orders' or a service. Absent for the whole"),
  figure: z.string().describe("Such as 'p50' or 'statements'. Empty for the time of a benchmark"),
  question: plannedQuestion.optional().describe('The entry of `questions` that the row answers. Absent: the benchmark `id`'),
});
export type RowName = z.infer<typeof rowName>;
/** The fields from which reports name a row. */
export type RowLabel = Pick<RowName, 'experiment' | 'load' | 'part' | 'figure'>;

const flag = (meaning: string) => z.literal(true).optional().describe(meaning);

const judgedRow = rowName.extend({
  verdict: z.enum(ROW_VERDICTS).exclude(['skipped']),
  reason: z.string().optional().describe('Why there is no clearer verdict, or why it does not count'),
  remedy: z.string().optional().describe('How to decide an undecided row'),
  harmless: flag('The row is undecided, but HEAD is not slower by more than 20 %, with 93 % confidence'),
  fewSamples: flag('The row is undecided, and has few samples'),
  notRequired: flag('The row is undecided, but the inputs ask no question about it. It fails the gate only with --strict'),
  suspected: flag('The row is undecided, but its samples point to a regression'),
  overtaken: flag('The row is undecided, because another regression ended the measuring'),
  edited: flag('The file of the benchmark differs between the commits'),
  violated: flag('The row failed because a cluster violated correctness'),
});

const measuredRow = judgedRow.extend({
  measure: z
    .enum(MEASURES)
    .describe(
      'time: the median, or what a scenario has; mean: of all samples; allocated: bytes for an operation; prepared and retained: memory in use before the first and after the last operation. For a sized benchmark, cpu, growth, retained, leak and stall: its figures at the limit. For a scenario, tail: the p95 of a request; failures: the share that failed; cpu, calls and traffic: CPU time, statements or calls, and bytes to a dependency for a request; resident: memory in use; leak: its growth for a request. Others than time, instructions and cost are listed when they changed',
    ),
  unit: z.enum(['ns', 'ms', 'per second', 'bytes', 'per operation', 'instructions', 'percent', 'factor']),
  better: z.enum(['lower', 'higher']),
  causes: z.array(cause).optional().describe('The statements, calls or functions that account for the change, the largest first'),
  growth: z.array(growth).optional().describe('For a slower scenario, the parts that grew, from one further round with traces'),
  acceptance: acceptanceSchema.optional().describe('The entry of results/accepted.json that accepts the slowdown'),
});

/** A row that two values decide, without a test of rounds. */
const valuedRow = measuredRow.extend({
  base: z.number().min(0),
  head: z.number().min(0),
  ratio: z
    .number()
    .positive()
    .optional()
    .describe('HEAD / BASE, which an entry of accepted.json limits. A value of 0 has a floor'),
});

const rounds = z.array(z.number()).describe('ln(HEAD / BASE) of each round, in their order');

const seconds = z.number().min(0).describe('How long it was measured');

const ratios = z.strictObject({
  rounds,
  judged: z
    .int()
    .min(0)
    .describe(
      'Number of rounds on which the verdict is based: 10, 20, 30, or 60 and its doubles, fewer for a huge change or close agreement, or 0',
    ),
  ratio: z.number().positive().optional().describe('HEAD / BASE: the Hodges-Lehmann estimate. Absent without a round'),
  interval: z
    .tuple([z.number().positive(), z.number().positive()])
    .optional()
    .describe('Exact, from the signed-rank distribution'),
  confidence: z.number().min(0).max(1).optional().describe('Confidence level of the interval'),
  pSlower: z.number().min(0).max(1).describe('One-sided p-value, over all interim analyses and all benchmarks together'),
  pFaster: z.number().min(0).max(1),
});
export type GateRatios = z.infer<typeof ratios>;

const grownFunction = z.strictObject({
  name: z.string().describe('Name of the function, with its file'),
  base: z.number().min(0).describe('Nanoseconds per operation in the function itself'),
  head: z.number().min(0),
});
export type GrownFunction = z.infer<typeof grownFunction>;

const timedRow = measuredRow
  .extend({
    type: z.literal('timed'),
    isTotal: flag('The figure spans several requests, whose own rows say more exactly what changed'),
    base: z.number().min(0).optional().describe('The median of all rounds, in its unit. Absent without a round'),
    head: z.number().min(0).optional(),
    typical: z
      .strictObject({ base: z.number().positive(), head: z.number().positive() })
      .optional()
      .describe('The values that reports show: geometric means of the same rounds, the half whose ratios lie in the middle'),
    first: ratios,
    rerun: ratios.optional().describe('The fresh rounds that confirm a slowdown. Absent when there was none to confirm'),
    refuted: flag('The first rounds were slower, but the rerun speaks against that'),
    callsPerSample: z.int().min(1).optional(),
    seconds,
    grown: z.array(grownFunction).optional().describe('Functions that take more time in HEAD'),
  })
  .describe('A figure that both commits got in rounds, in turns');
export type TimedRow = z.infer<typeof timedRow>;

const instructionsRow = valuedRow
  .extend({ type: z.literal('instructions'), rounds, seconds })
  .describe('The CPU instructions of one operation');
export type InstructionsRow = z.infer<typeof instructionsRow>;

const sizedRow = valuedRow
  .extend({ type: z.literal('sized'), rounds, sizes: z.tuple([z.int(), z.int()]) })
  .describe('A figure of a sized benchmark. `base` and `head` are the best of its rounds, or 0 for noise');
export type SizedRow = z.infer<typeof sizedRow>;

const routeCount = z.strictObject({
  route: z.string().describe("The name of the request, such as 'GET /orders'"),
  quantity: z.enum(GATED_QUANTITIES),
  service: z.string().optional().describe('The called service, for the round trips and bytes of a link'),
  requests: z.int().min(1).describe('Single requests on the side that had fewer'),
  risen: z.int().min(1).optional().describe('Present if only this many requests of HEAD have risen. `head` is then their median'),
  causedBy: z.string().optional().describe('For a count of a worker, the route whose jobs these are'),
  limit: z.number().min(0).describe('The highest value of HEAD that passes'),
  atMost: z
    .strictObject({ base: z.number(), head: z.number() })
    .optional()
    .describe(
      "Present if the counts are not exact. They include the calls that may be a timer's, which `base` and `head` leave out",
    ),
  isOpen: flag("The row is undecided, because a timer may have made some calls. It shows BASE's lowest and HEAD's highest value"),
});
export type RouteCount = z.infer<typeof routeCount>;

const countRow = valuedRow
  .extend({ type: z.literal('count'), counted: routeCount })
  .describe('A count of single requests, which is listed only if it changed. A change within its limit has the verdict `same`');
export type CountRow = z.infer<typeof countRow>;

const requestsRow = valuedRow
  .extend({ type: z.literal('requests'), singleRequests: z.int().min(0).describe('The number of requests behind the values') })
  .describe("A route's CPU time or failures, or a count from spans. It is listed only if it changed");
export type RequestsRow = z.infer<typeof requestsRow>;

const costRow = valuedRow
  .extend({
    type: z.literal('cost'),
    pSlower: z.number().min(0).max(1).describe('One-sided p-value of the rise'),
    cost: z.strictObject({
      account: z.string().describe("Such as 'each write', as in `costs` of run.json"),
      figure: z.string().describe("Such as 'bytes to disk', or the name of a counter"),
      through: z.string().optional().describe('The role of the member that got the requests of these samples'),
      limit: z.number().min(0).describe('The highest value of HEAD that passes'),
      samples: z.strictObject({ base: z.array(z.number()), head: z.array(z.number()) }),
      atLeast: z
        .array(z.enum(['base', 'head']))
        .optional()
        .describe('The commits whose value is a lower bound, because the gate has stopped watching the recovery'),
    }),
  })
  .describe('A cost of a cluster');
export type ClusterCostRow = z.infer<typeof costRow>;

const limitRow = valuedRow
  .extend({
    type: z.literal('limit'),
    brokenLimit: z.strictObject({ metric: z.string(), threshold: z.string(), base: z.string(), head: z.string() }),
  })
  .describe('A threshold that BASE kept and HEAD broke in every round, with the values as `run` prints them');
export type LimitRow = z.infer<typeof limitRow>;

const planRow = valuedRow
  .extend({ type: z.literal('plan'), plan: z.strictObject({ table: z.string(), lost: z.enum(['index', 'bound']) }) })
  .describe('The queries of a table that have lost an index or a bound. `head` is their number, and `causes` has the first few');
export type PlanRow = z.infer<typeof planRow>;

const growthRow = valuedRow
  .extend({ type: z.literal('growth'), withData: z.strictObject({ size: z.int().min(0), place: hottestFunction.optional() }) })
  .describe('A figure of --grow, which is listed only if it changed');
export type GrowthRow = z.infer<typeof growthRow>;

const unmeasuredRow = judgedRow
  .extend({ type: z.literal('unmeasured'), verdict: z.enum(['undecided', 'failed', 'same']) })
  .describe('A row without values. `reason` says why');
export type UnmeasuredRow = z.infer<typeof unmeasuredRow>;

const skippedRow = rowName
  .extend({ type: z.literal('skipped'), verdict: z.literal('skipped'), unaffected: z.literal(true) })
  .describe('A benchmark that was not measured, because it uses no file that differs');
export type SkippedRow = z.infer<typeof skippedRow>;

export const measuredGateRow = z.discriminatedUnion('type', [
  timedRow,
  instructionsRow,
  sizedRow,
  countRow,
  requestsRow,
  costRow,
  limitRow,
  planRow,
  growthRow,
]);

export const gateRow = z.discriminatedUnion('type', [...measuredGateRow.options, unmeasuredRow, skippedRow]);
export type GateRow = z.infer<typeof gateRow>;
export type JudgedRow = Exclude<GateRow, SkippedRow>;
export type MeasuredRow = Exclude<JudgedRow, UnmeasuredRow>;

export function isJudged(row: GateRow): row is JudgedRow {
  return row.type !== 'skipped';
}

export function isMeasured(row: GateRow): row is MeasuredRow {
  return row.type !== 'skipped' && row.type !== 'unmeasured';
}

/** Returns the ratio that a row was judged by. */
export function findRatio(row: MeasuredRow): number | undefined {
  return row.type === 'timed' ? row.first.ratio : row.ratio;
}

/** Returns the two values of a row, and their ratio. Without a value for BASE, the judged ratio only ranks the row. */
export function shownValues(row: MeasuredRow): Record<'base' | 'head' | 'ratio', number | undefined> {
  const { base, head } = row.type === 'timed' ? (row.typical ?? row) : row;
  return { base, head, ratio: base && head !== undefined ? head / base : findRatio(row) };
}

/** Returns the number that the `ratio` of an entry in accepted.json limits. Growth from 0 has no ratio, so that is HEAD's value. */
export function findRatioToAccept(row: MeasuredRow): number | undefined {
  if (row.type === 'growth' && row.measure !== 'failures') return row.ratio ?? row.head;
  return findRatio(row);
}

/** Puts 'at least' before the text of a cost that was cut off. */
export function markLowerBound({ cost }: ClusterCostRow, side: 'base' | 'head', text: string): string {
  return cost.atLeast?.includes(side) === true ? `at least ${text}` : text;
}
