import { z } from 'zod';
import { known } from '../../../runtime/assert.ts';
import { options, positive, text } from '../../options/options.ts';
import type { SqlParameter, ValidSql, ValidSqlStatement } from '../valid-requests.ts';
import type { WorkloadKind } from '../workload-kind.ts';

const parameter = z.custom<SqlParameter>(
  isParameter,
  'must be a number, text, null, { integer: [low, high] } or { unique: true }',
);
const statement = options(
  {
    name: text("a name such as 'lookup'").optional(),
    sql: text('an SQL statement'),
    params: z.array(parameter).default([]),
    weight: positive().default(1),
  },
  "a statement such as { sql: 'select 1' }",
);
const schema = options({
  kind: z.literal('sql'),
  setup: z.array(text('an SQL statement'), 'must be a list of SQL statements').default([]),
  statements: z.array(statement, 'must be a list of statements').min(1, 'must be a list of at least one statement'),
});

export const sql: WorkloadKind<z.output<typeof schema>, ValidSql> = {
  describes: 'workload',
  kind: 'sql',
  summary: 'SQL statements of your own; their speed is measured, their answers are not checked',
  schema,
  valid: (input) => ({
    ...input,
    statements: input.statements.map(({ name, ...rest }, at) => ({ ...rest, name: name ?? `sql${at + 1}` })),
  }),
  operationNames: ({ statements }) => statements.map(({ name }) => name),
  hasFunctions: () => false,
  problems: (path, _workload, { store }) =>
    store?.protocol === 'sql'
      ? []
      : [
          `${path} of the kind 'sql' needs Windtunnel's own nodes (--endpoint host:port, or external({ protocol: 'windtunnel' })): nothing else speaks its SQL`,
        ],
  plan({ statements }, { random, freshValue }) {
    const total = statements.reduce((sum, { weight }) => sum + weight, 0);
    const pick = (): ValidSqlStatement => {
      let draw = random.float() * total;
      return statements.find(({ weight }) => (draw -= weight) < 0) ?? known(statements.at(-1), 'a statement');
    };
    return {
      next() {
        const { name, sql: statementText, params } = pick();
        const values = params.map((given) => {
          if (typeof given !== 'object' || given === null) return given;
          return 'unique' in given ? freshValue() : random.integer(...given.integer);
        });
        return { kind: 'sql', operation: name, sql: statementText, params: values };
      },
    };
  },
};

function isParameter(value: unknown): value is SqlParameter {
  if (typeof value !== 'object' || value === null) return value === null || typeof value === 'string' || Number.isFinite(value);
  const [[option, given] = [], ...others] = Object.entries(value) as [string, unknown][];
  if (others.length > 0) return false;
  if (option === 'unique') return given === true;
  if (option !== 'integer' || !Array.isArray(given) || given.length !== 2) return false;
  const [low, high] = given as unknown[];
  return Number.isSafeInteger(low) && Number.isSafeInteger(high) && (low as number) <= (high as number);
}
