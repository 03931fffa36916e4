// Schema of gate.json, from which text and markdown are made.

import { z } from 'zod';
import { withoutFormerNames } from '../storage/migrations/former-names.ts';
import { cause, COUNTED_QUANTITIES, GATED_QUANTITIES } from './causes.ts';
import { countComparison } from './comparison.ts';
import { growth } from './growth.ts';
import { routeCpu } from './route-cpu.ts';
import { environment } from '../schema.ts';
import { plannedQuestion, questions } from '../parts/questions.ts';
import { dataGrowth, hottestFunction } from '../parts/data-growth.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const GATE_VERSION = 2;

export const GATE_FILE = 'gate.json';

/** Verdicts, with those that need attention first. */
export const GATE_WORDS = ['slower', 'accepted', 'faster', 'undecided', 'failed', 'same'] as const;

/** The quantities that only scenarios have. */
export const SERVICE_MEASURES = ['tail', 'failures', 'cpu', 'resident', 'leak', 'calls', 'traffic'] as const;

/** The quantities that the gate measures for a benchmark. Time is always shown, and the others only if they changed. */
const MEASURES = [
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

const tree = z.strictObject({
  ref: z.string().optional().describe('The git ref as the user gave it. Absent: the working tree'),
  commit: z.string(),
  dirty: z.boolean().describe('Whether uncommitted changes were measured with it'),
});

const ratios = z.strictObject({
  rounds: z
    .array(z.number())
    .describe('ln(HEAD / BASE) of each round, in their order: the data that everything is judged by, also later'),
  judged: z
    .int()
    .min(0)
    .describe(
      'Number of rounds on which the verdict is based: 10, 20, 30, or 60 and its doubles, fewer for a huge change or close agreement, 1 or 3 for counted instructions, or 0',
    ),
  ratio: z.number().positive().optional().describe('HEAD / BASE: the Hodges-Lehmann estimate. Absent without a round'),
  interval: z
    .tuple([z.number().positive(), z.number().positive()])
    .optional()
    .describe('Exact, from the signed-rank distribution'),
  confidence: z.number().min(0).max(1).optional().describe('Confidence level of the interval'),
  pSlower: z
    .number()
    .min(0)
    .max(1)
    .describe(
      'One-sided p-value, over all interim analyses and all benchmarks together. Counted instructions have no test: 0 or 1',
    ),
  pFaster: z.number().min(0).max(1),
});
export type GateRatios = z.infer<typeof ratios>;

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

const grownFunction = z.strictObject({
  name: z.string().describe('Name of the function, with its file'),
  base: z.number().min(0).describe('Nanoseconds per operation in the function itself'),
  head: z.number().min(0),
});
export type GrownFunction = z.infer<typeof grownFunction>;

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
});
export type RouteCount = z.infer<typeof routeCount>;

const subject = z.strictObject({
  kind: z.enum(['microbenchmark', 'scenario', 'command']),
  id: z.string().describe('suite/name, or scenario and metric'),
  measure: z
    .enum(MEASURES)
    .describe(
      'time: the median, or what a scenario has; mean: of all samples; allocated: bytes for an operation; prepared and retained: memory in use before the first and after the last operation. instructions: counted for an operation, instead of all these. For a sized benchmark, cpu, growth, retained, leak and stall: its figures at the limit. For a scenario, tail: the p95 of a request; failures: the share that failed; cpu, calls and traffic: CPU time, statements or calls, and bytes to a dependency for a request; resident: memory in use; leak: its growth for a request; cost: a figure of the costs of a cluster; limit: a threshold that only HEAD breaks; plan: the queries of a table that have lost an index or a bound. Others than time, instructions and cost are listed when they changed',
    ),
  unit: z.enum(['ns', 'ms', 'per second', 'bytes', 'per operation', 'instructions', 'percent', 'factor']),
  better: z.enum(['lower', 'higher']),
  verdict: z.enum(GATE_WORDS),
  reason: z.string().optional().describe('Why there is no clearer verdict, or why it does not count'),
  harmless: z
    .literal(true)
    .optional()
    .describe('The subject is undecided, but HEAD is not slower by more than 20 %, with 93 % confidence'),
  fewSamples: z.literal(true).optional().describe('The subject is undecided and has few samples in a round'),
  notRequired: z
    .literal(true)
    .optional()
    .describe('The subject is undecided, but the inputs ask no question about it. It fails the gate only with --strict'),
  suspected: z.literal(true).optional().describe('The subject is undecided, but its rounds point to a regression'),
  refuted: z.literal(true).optional().describe('The first rounds were slower, but the rerun speaks against that'),
  overtaken: z.literal(true).optional().describe('The subject is undecided, because another regression ended the measuring'),
  remedy: z.string().optional().describe('How to decide an undecided subject'),
  question: plannedQuestion.optional().describe('The entry of `questions` that it answers. Absent: the benchmark named `id`'),
  unaffected: z
    .literal(true)
    .optional()
    .describe('The benchmark uses no file that differs, so it is the same and was not measured'),
  edited: z.literal(true).optional().describe('The file of the benchmark differs between the commits'),
  violated: z.literal(true).optional().describe('The subject failed because a cluster violated correctness'),
  base: z.number().min(0).optional().describe('The median of all rounds, in its unit'),
  head: z.number().min(0).optional(),
  typical: z
    .strictObject({ base: z.number().positive(), head: z.number().positive() })
    .optional()
    .describe('The values that reports show: geometric means of the same rounds, the half whose ratios lie in the middle'),
  first: ratios,
  rerun: ratios.optional().describe('The fresh rounds that confirm a slowdown. Absent when there was none to confirm'),
  sizes: z
    .tuple([z.int(), z.int()])
    .optional()
    .describe(
      'Present for a figure of a sized benchmark. Its rounds have no test, and `base` and `head` are the best of them, or 0 for noise',
    ),
  callsPerSample: z.int().min(1).optional(),
  seconds: z.number().min(0).describe('How long it was measured'),
  grown: z.array(grownFunction).optional().describe('Functions that take more time in HEAD. Only with --cpu-profile'),
  growth: z.array(growth).optional().describe('For a slower scenario, the parts that grew, from one further round with traces'),
  counted: routeCount
    .optional()
    .describe(
      'Present for a count of single requests, which has no rounds and is listed only if it changed. A change within its limit has the verdict `same`',
    ),
  cost: z
    .strictObject({
      account: z.string().describe("Such as 'each write', as in `costs` of run.json"),
      figure: z.string().describe("Such as 'bytes to disk', or the name of a counter"),
      through: z.string().optional().describe('The role of the member that got the requests of these samples'),
      limit: z.number().min(0).describe('The highest value of HEAD that passes'),
      samples: z.strictObject({ base: z.array(z.number()), head: z.array(z.number()) }),
      atLeast: z
        .array(z.enum(['base', 'head']))
        .optional()
        .describe('The commits whose value is a lower bound, because the gate has stopped watching the recovery'),
    })
    .optional()
    .describe('Present for a cost of a cluster, which has no rounds'),
  brokenLimit: z
    .strictObject({ metric: z.string(), threshold: z.string(), base: z.string(), head: z.string() })
    .optional()
    .describe('Present for a threshold that BASE kept and HEAD broke in every round, with the values as `run` prints them'),
  plan: z
    .strictObject({ table: z.string(), lost: z.enum(['index', 'bound']) })
    .optional()
    .describe('Present for queries that have lost an index or a bound. `head` is their number, and `causes` has the first few'),
  withData: z
    .strictObject({ size: z.int().min(0), place: hottestFunction.optional() })
    .optional()
    .describe('Present for a figure of --grow, which has no rounds and is listed only if it changed'),
  singleRequests: z
    .int()
    .min(0)
    .optional()
    .describe(
      "The number of requests behind a route's CPU time or a count from spans. These have no rounds, and are listed only if they changed",
    ),
  causes: z.array(cause).optional().describe('The statements, calls or functions that account for the change, the largest first'),
  acceptance: acceptanceSchema.optional().describe('The entry of results/accepted.json that accepts the slowdown'),
});
export type GateSubject = z.infer<typeof subject>;

const brokenSuite = z.strictObject({
  side: z.enum(['base', 'head']),
  file: z.string(),
  error: z.string(),
  unchanged: z
    .literal(true)
    .optional()
    .describe('Only BASE cannot use it, though HEAD has the same file: nothing says that it was repaired'),
});
export type BrokenSuite = z.infer<typeof brokenSuite>;

const addedRoute = z.strictObject({
  name: z.string(),
  counts: z
    .array(z.strictObject({ quantity: z.enum(COUNTED_QUANTITIES), median: z.number().positive() }))
    .describe('For one request. A quantity that was 0, or could not be read, is absent'),
  findings: z.array(cause).describe('Statements and calls that are repeated, return many rows, or are slow'),
});
export type AddedRoute = z.infer<typeof addedRoute>;

const gatedScenario = z.strictObject({
  name: z.string(),
  notCompared: z
    .enum(['unaffected', 'without BASE'])
    .optional()
    .describe('Present if both commits run the same, or if only HEAD runs'),
  addedRoutes: z.array(addedRoute).optional().describe('Routes that only HEAD has. They do not fail the gate'),
  removedRoutes: z
    .array(addedRoute.pick({ name: true }))
    .optional()
    .describe("Routes of BASE's load that HEAD's load does not send"),
  turnMs: z.number().positive().optional().describe('Length of a turn of load, if both systems kept running between rounds'),
  slicedRounds: z.int().min(1).optional().describe('Number of rounds whose turns alternated in slices of some 200 ms'),
  restartedBecause: z.string().optional().describe('Why each round started both systems anew, if it did'),
  measures: z.array(z.enum(MEASURES)).describe('The quantities that could be compared'),
  testRuns: z
    .int()
    .nonnegative()
    .optional()
    .describe("Present if the traffic was the project's own tests: their runs on both commits together"),
  countedRoutes: z.int().min(0).optional().describe('Number of routes whose single requests were compared'),
  countedCosts: z.int().min(1).optional().describe("Number of a cluster's costs that were compared"),
  dataGrowth: z.strictObject({ base: dataGrowth.optional(), head: dataGrowth }).optional().describe('Only with --grow'),
  routeCpu: z.array(routeCpu).optional().describe('The CPU time of each route in each service, the largest gain first'),
  countsOnly: z
    .literal(true)
    .optional()
    .describe('No times were measured, as with --counts-only, or if no load works in both commits'),
  notes: z.array(z.string()).optional().describe('Sentences on what was not counted or profiled, and on changes to the load'),
  omitted: z.int().min(1).optional().describe('Number of figures that are undecided, because the scenario has too many'),
});
export type GatedScenario = z.infer<typeof gatedScenario>;

const unhonouredFile = z.strictObject({ file: z.string(), reason: z.string() });
export type UnhonouredFile = z.infer<typeof unhonouredFile>;

export const gateSchema = z.strictObject({
  schema: z.literal('windtunnel-gate'),
  schemaVersion: z.literal(GATE_VERSION),
  id: z.string(),
  status: z.enum(['complete', 'interrupted']),
  startedAt: z.string(),
  finishedAt: z.string(),
  command: z.array(z.string()),
  environment,
  base: tree,
  head: tree,
  seed: z.int().min(0),
  budgetSeconds: z.number().positive(),
  setUpSeconds: z
    .number()
    .min(0)
    .optional()
    .describe('Time of the set-up, which does not count against the budget. The trial runs of benchmarks are no part of it'),
  pinnedTo: z.array(z.int().min(0)).describe('The cores that rounds took turns on; empty where nothing can be pinned'),
  injected: z
    .strictObject({ kind: z.string(), share: z.number().positive() })
    .optional()
    .describe('The slowdown that HEAD was given on purpose, to prove the gate'),
  shard: z
    .strictObject({ index: z.int().min(1), of: z.int().min(1) })
    .optional()
    .describe('The part of the benchmarks and scenarios that this gate had. Absent: all'),
  counting: z
    .strictObject({
      valgrind: z.string().describe('Its version'),
      timed: z.array(z.string()).describe('Benchmarks that were timed instead, because they are not synchronous functions'),
    })
    .optional()
    .describe('Present if instructions were counted'),
  scenarios: z
    .array(gatedScenario)
    .optional()
    .describe('How each scenario was measured; absent without any, and in older results'),
  subjects: z.array(subject),
  counts: z.array(countComparison).describe('Deterministic, compared exactly or within their tolerance'),
  untimed: z.array(z.string()).optional().describe('Benchmarks that were not timed because of --timed'),
  unreached: z
    .array(z.string())
    .optional()
    .describe('Changed functions and branches that no timed or sized benchmark was seen to run'),
  added: z.array(z.string()).describe('In HEAD only'),
  removed: z.array(z.string()).describe('In BASE only'),
  broken: z.array(brokenSuite).describe('Files of benchmarks that cannot be loaded or prepared'),
  skipped: z
    .array(z.strictObject({ file: z.string(), reason: z.string() }))
    .optional()
    .describe(
      'Files of HEAD that look like benchmarks and were not run, or not as their runner would. They do not fail the gate',
    ),
  unread: z
    .array(z.string())
    .optional()
    .describe('If no benchmark is affected: the changed source files, none of which was read'),
  packages: z
    .array(z.strictObject({ name: z.string(), base: z.string().optional(), head: z.string().optional() }))
    .optional()
    .describe('Python packages whose installed versions differ. A side that lacks the package has no version'),
  unhonoured: z
    .array(unhonouredFile)
    .optional()
    .describe('Manifests and lock files that differ, although both sides may have run the same packages. The gate does not pass'),
  warnings: z.array(z.string()).optional().describe('Sentences on what both sides may share, such as a database'),
  minChangeMs: z.number().positive().optional().describe('The duration of --min-change, by which a request may get slower'),
  minChange: z.number().positive().optional().describe('The share of --min-change. Smaller changes have the verdict `same`'),
  lapsed: z.array(acceptanceSchema).optional().describe('Acceptances whose commit is not part of HEAD, as after a rebase'),
  unmatched: z
    .array(
      z.strictObject({
        file: z.string(),
        benchmark: z.string(),
        nearest: z.string().optional().describe('The most similar name in this gate'),
      }),
    )
    .optional()
    .describe(
      'Entries of thresholds.json and accepted.json that name nothing in this gate. One with a `ratio` is listed only if it has a `nearest`',
    ),
  unused: z
    .array(acceptanceSchema)
    .describe('Entries of results/accepted.json that accepted nothing. One whose subject is undecided may still be needed'),
  questions,
  exit: z.strictObject({
    code: z.int().describe('0, 94 slower, 96 undecided, 105 interrupted, 1 failed'),
    reasons: z.array(z.string()),
  }),
});
export type Gate = z.infer<typeof gateSchema>;

/** Version 1 measured only times, said 'inconclusive' for 'undecided', and had no `broken`. */
const gateVersion1 = gateSchema
  .omit({ broken: true })
  .extend({
    schemaVersion: z.literal(1),
    subjects: z.array(subject.omit({ measure: true }).extend({ verdict: z.enum([...GATE_WORDS, 'inconclusive']) })),
  })
  .transform((gate): Gate => ({
    ...gate,
    schemaVersion: GATE_VERSION,
    subjects: gate.subjects.map(({ verdict, ...same }) => ({
      ...same,
      measure: 'time',
      verdict: verdict === 'inconclusive' ? 'undecided' : verdict,
    })),
    broken: [],
  }));

/** Reads the gate.json of any release, in today's shape. */
export const storedGateSchema: z.ZodType<Gate> = z.preprocess(
  withoutFormerNames,
  z.discriminatedUnion('schemaVersion', [gateSchema, gateVersion1]),
);

/** Returns the two values of a row, and their ratio. Without a value for BASE, the ratio of the rounds only ranks the row. */
export function shownValues(subject: GateSubject): Record<'base' | 'head' | 'ratio', number | undefined> {
  const { base, head } = subject.typical ?? subject;
  return { base, head, ratio: base && head !== undefined ? head / base : subject.first.ratio };
}

/** Returns the number that the `ratio` of an entry in accepted.json limits. Growth from 0 has no ratio, so that is HEAD's value. */
export function findRatioToAccept({ first, withData, measure, head }: GateSubject): number | undefined {
  return first.ratio ?? (withData !== undefined && measure !== 'failures' ? head : undefined);
}

/** Puts 'at least' before the text of a cost that was cut off. */
export function markLowerBound({ cost }: Pick<GateSubject, 'cost'>, side: 'base' | 'head', text: string): string {
  return cost?.atLeast?.includes(side) === true ? `at least ${text}` : text;
}
