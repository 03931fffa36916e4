// Schema of gate.json, from which text and markdown are made.

import { z } from 'zod';
import { cause, COUNTED_QUANTITIES } from './causes.ts';
import { countComparison } from './comparison.ts';
import { routeCpu } from './route-cpu.ts';
import { acceptanceSchema, gateRow, MEASURES } from './rows.ts';
import { environment } from '../schema.ts';
import { question } from '../parts/questions.ts';
import { dataGrowth } from '../parts/data-growth.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const GATE_VERSION = 3;

export const GATE_FILE = 'gate.json';

const tree = z.strictObject({
  ref: z.string().optional().describe('The git ref as the user gave it. Absent: the working tree'),
  commit: z.string(),
  dirty: z.boolean().describe('Whether uncommitted changes were measured with it'),
});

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
  scenarios: z.array(gatedScenario).optional().describe('How each scenario was measured. Absent without any'),
  subjects: z.array(gateRow),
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
  questions: z.array(question).describe('The questions of the gate with their answers, from which the exit code follows'),
  exit: z.strictObject({
    code: z.int().describe('0, 94 slower, 96 undecided, 105 interrupted, 1 failed'),
    reasons: z.array(z.string()),
  }),
});
export type Gate = z.infer<typeof gateSchema>;
