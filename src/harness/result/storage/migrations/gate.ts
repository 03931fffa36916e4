// Migrates gate.json. Up to version 2, all rows had the same optional fields, and only the id named a row.

import { z } from 'zod';
import { type Gate, GATE_VERSION, gateSchema } from '../../documents/gate.ts';
import type { GateRow, RowLabel } from '../../documents/rows.ts';
import { nameQuestion, plannedQuestion } from '../../parts/questions.ts';
import { withoutFormerNames } from './former-names.ts';

const storedRow = z.looseObject({
  kind: z.enum(['microbenchmark', 'scenario', 'command']),
  id: z.string(),
  // Version 1 measured only times, and had another word for 'undecided'.
  measure: z.string().default('time'),
  verdict: z.string().transform((word) => (word === 'inconclusive' ? 'undecided' : word)),
  question: plannedQuestion.optional(),
  first: z.looseObject({ rounds: z.array(z.number()), ratio: z.number().optional() }),
  seconds: z.number(),
  counted: z.looseObject({ route: z.string(), quantity: z.string() }).optional(),
  cost: z.looseObject({ account: z.string(), figure: z.string() }).optional(),
  plan: z.looseObject({ table: z.string(), lost: z.string() }).optional(),
  brokenLimit: z.looseObject({ metric: z.string(), threshold: z.string() }).optional(),
});
type StoredRow = z.infer<typeof storedRow>;

const FIGURE_OF_ROUTE =
  /^(\S+): (.+?) (p\d+|growth of .+|CPU time of \S+|failures(?: with more data)?|(?:repeated )?(?:statements|calls)|rows|response bytes|(?:round trips to|bytes to and from) \S+)$/s;

const earlierGate = z
  .looseObject({ schemaVersion: z.literal([1, 2]), subjects: z.array(storedRow) })
  .transform((gate): unknown => ({
    // The first releases recorded neither.
    broken: [],
    questions: [],
    ...gate,
    schemaVersion: GATE_VERSION,
    subjects: gate.subjects.map(migrateRow),
  }))
  .pipe(gateSchema);

/** Reads the gate.json of any release as today's type. */
export const storedGateSchema: z.ZodType<Gate> = z.preprocess(
  withoutFormerNames,
  z.discriminatedUnion('schemaVersion', [gateSchema, earlierGate]),
);

function migrateRow(stored: StoredRow): unknown {
  const type = findType(stored);
  const { first, seconds, ...fields } = stored;
  const row: Record<string, unknown> & RowLabel = { ...fields, ...splitId(stored, type), type };
  const { measure: _measure, unit: _unit, better: _better, singleRequests: _requests, ...withoutValues } = row;
  switch (type) {
    case 'skipped':
      return { ...withoutValues, verdict: 'skipped' };
    case 'unmeasured':
      return withoutValues;
    case 'timed':
      return { ...row, first, seconds, ...(stored.kind === 'scenario' && isTotal(row) && { isTotal: true }) };
    case 'instructions':
      return { ...row, ratio: first.ratio, rounds: first.rounds, seconds };
    case 'sized':
      return { ...row, ratio: first.ratio, rounds: first.rounds };
    case 'cost':
      return { ...row, ratio: first.ratio, pSlower: first['pSlower'] };
    default:
      return { ...row, ratio: first.ratio };
  }
}

function findType(row: StoredRow): GateRow['type'] {
  if (row['unaffected'] === true) return 'skipped';
  if (row['base'] === undefined) return row['singleRequests'] === undefined ? 'timed' : 'unmeasured';
  if (row.measure === 'instructions') return 'instructions';
  if (row['sizes'] !== undefined) return 'sized';
  if (row.counted !== undefined) return 'count';
  if (row.cost !== undefined) return 'cost';
  if (row.brokenLimit !== undefined) return 'limit';
  if (row.plan !== undefined) return 'plan';
  if (row['withData'] !== undefined) return 'growth';
  return row['singleRequests'] === undefined ? 'timed' : 'requests';
}

function splitId(row: StoredRow, type: GateRow['type']): RowLabel {
  const { kind, id, question, counted, cost, plan, brokenLimit } = row;
  // The names of other runners may have spaces.
  const experiment = kind === 'command' ? id.replace(/ (\S+\/(s|op)|bytes)$/, '') : id.replace(/ .*/s, '');
  const rest = (question?.topic === 'route' ? nameQuestion(question) : id).slice(experiment.length).trim();
  if (kind !== 'scenario') return { experiment, figure: rest };
  if (cost !== undefined) return { experiment, part: cost.account, figure: cost.figure };
  if (plan !== undefined) return { experiment, part: `table ${plan.table}`, figure: `queries without ${plan.lost}` };
  if (brokenLimit !== undefined) return { experiment, part: brokenLimit.metric, figure: brokenLimit.threshold };
  if (question?.topic === 'worker' && counted !== undefined) return { experiment, part: counted.route, figure: counted.quantity };
  // Calls that spans have counted begin with the name of a service, and not of a load.
  const isOfSpans = row.measure === 'calls' && type !== 'count' && type !== 'growth';
  const [, load, route, ofRoute] = FIGURE_OF_ROUTE.exec(rest) ?? [];
  if (ofRoute !== undefined && !isOfSpans) return { experiment, load, part: route, figure: ofRoute };
  const [, part, figure = rest] = (question?.topic === 'threshold' ? /^(.+) (\S+)$/s : /^([^:]+): (.+)$/s).exec(rest) ?? [];
  return { experiment, part, figure };
}

function isTotal({ load, part = '' }: RowLabel): boolean {
  return load === undefined || /^(iteration|step) /.test(part);
}
