import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { known } from '../../../runtime/assert.ts';
import { sum } from '../../../runtime/sum.ts';
import { options, positive, text } from '../../options/options.ts';
import type { PlainAction } from '../action.ts';
import type { ErrorCodes, WorkloadKind } from '../workload-kind.ts';
import type { SqlParameter, SqlStatement, SqlWorkload } from './inputs.ts';

export interface ValidSql extends Required<SqlWorkload> {
  readonly statements: readonly Required<SqlStatement>[];
}

export interface SqlAction extends PlainAction {
  readonly sql: string;
  readonly params: readonly (number | string | null)[];
}

const parameter = deferred(() =>
  z.custom<SqlParameter>(isParameter, 'must be a number, text, null, { integer: [low, high] } or { unique: true }'),
);
const statement = deferred(() =>
  options(
    {
      name: text("a name such as 'lookup'").optional(),
      sql: text('an SQL statement'),
      params: z.array(parameter).default([]),
      weight: positive().default(1),
    },
    "a statement such as { sql: 'select 1' }",
  ),
);
const schema = deferred(() =>
  options({
    kind: z.literal('sql'),
    setup: z.array(text('an SQL statement'), 'must be a list of SQL statements').default([]),
    statements: z.array(statement, 'must be a list of statements').min(1, 'must be a list of at least one statement'),
  }),
);

export const sql: WorkloadKind<SqlWorkload, z.output<typeof schema>, ValidSql, SqlAction> = {
  describes: 'workload',
  kind: 'sql',
  summary: 'SQL statements of your own; their speed is measured, their results are not checked',
  schema,
  valid: (input) => ({
    ...input,
    statements: input.statements.map(({ name, ...rest }, at) => ({ ...rest, name: name ?? `sql${at + 1}` })),
  }),
  operationNames: ({ statements }) => statements.map(({ name }) => name),
  hasFunctions: () => false,
  keepsData: () => true,
  problems: (path, _workload, { store }) =>
    store?.protocol === 'sql'
      ? []
      : [
          `${path} of the kind 'sql' needs the reference cluster (--endpoint host:port, or external({ protocol: 'windtunnel' })): nothing else speaks its SQL`,
        ],
  files: undefined,
  secretOptions: ['params'],
  errorCodes: sqlErrorCodes,
  requestSpan: undefined,
  plan({ statements }, { random, freshValue }) {
    const total = sum(statements, ({ weight }) => weight);
    const pick = (): Required<SqlStatement> => {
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
        return {
          operation: name,
          isRead: /^\s*(select|values|with|explain)\b/i.test(statementText),
          sql: statementText,
          params: values,
        };
      },
    };
  },
  async connect({ setup }, { shared }) {
    const store = await shared((await import('./driver.ts')).connectSql);
    await store.setUp(setup);
    return { invoke: store.invoke };
  },
};

export async function sqlErrorCodes(): Promise<ErrorCodes> {
  return { listed: Object.keys((await import('../../../reference/rpc/errors.ts')).ERRORS) };
}

function isParameter(value: unknown): value is SqlParameter {
  if (typeof value !== 'object' || value === null) return value === null || typeof value === 'string' || Number.isFinite(value);
  const [[option, given] = [], ...others] = Object.entries(value) as [string, unknown][];
  if (others.length > 0) return false;
  if (option === 'unique') return given === true;
  if (option !== 'integer' || !Array.isArray(given) || given.length !== 2) return false;
  const [low, high] = given as unknown[];
  return Number.isSafeInteger(low) && Number.isSafeInteger(high) && (low as number) <= (high as number);
}
