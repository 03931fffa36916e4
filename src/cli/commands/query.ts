// `windtunnel query 'SQL'`: runs SQL on a running cluster and prints a table or JSON.

import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { plural } from '../../runtime/numbers.ts';
import { createClient } from '../../reference/rpc/client.ts';
import type { SqlValue } from '../../reference/store/bytes.ts';
import type { ResultSet } from '../../reference/store/outcome.ts';
import { type CommandDefinition, flag, type OptionSpecs, text } from '../command.ts';
import { ACCESS_OPTIONS, clusterOf, DEFAULT_DATA_FOLDER } from '../cluster/running-cluster.ts';

const TIMEOUT = '5s';
const MIN_CONNECT_MS = 1_000;

const OPTIONS = {
  ...ACCESS_OPTIONS,
  data: {
    short: 'd',
    placeholder: 'DIR',
    description: 'the data folder of `cluster up`',
    defaultText: DEFAULT_DATA_FOLDER,
  },
  json: { description: 'print JSON' },
  timeout: { placeholder: 'D', description: 'how long to try', defaultText: TIMEOUT },
} satisfies OptionSpecs;

export const query: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `A parameter that looks like a number is sent as a number. All others are sent as text.

Examples:
  windtunnel query "create table t (k text primary key, v)"
  windtunnel query "insert into t values (?, ?)" answer 42
  windtunnel query --json "select * from t"`,
  async run(invocation) {
    const [sql, ...params] = invocation.positionals;
    if (sql === undefined) throw new UsageError("query takes SQL: npx --no-install windtunnel query 'select 1'");
    const timeoutMs = parseDuration(text(invocation, 'timeout') ?? TIMEOUT);
    if (timeoutMs <= 0) throw new UsageError('--timeout must be above 0');
    const cluster = await clusterOf(invocation);
    // The client tries the nodes in turn, so divide the timeout among them.
    const connectTimeoutMs = Math.max(MIN_CONNECT_MS, timeoutMs / cluster.endpoints.length);
    // A node has just accepted the connection, so a long wait means a slow statement. Trying it on other nodes would waste its time.
    const client = await createClient({ ...cluster, timeoutMs, attemptTimeoutMs: timeoutMs, connectTimeoutMs }).connect();
    try {
      const answer = await client.execute(sql, params.map(readParameter));
      const out = flag(invocation, 'json')
        ? `${JSON.stringify(answer, jsonValue)}\n`
        : answer.results.map(renderResult).join('\n');
      process.stdout.write(out);
      return EXIT.passed;
    } finally {
      await client.disconnect();
    }
  },
};

function readParameter(word: string): SqlValue {
  if (!/^[+-]?\d+(\.\d+)?([eE][+-]?\d+)?$/.test(word)) return word;
  const number = Number(word);
  return Number.isInteger(number) && !Number.isSafeInteger(number) && /^[+-]?\d+$/.test(word) ? BigInt(word) : number;
}

function jsonValue(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  // A Buffer arrives here as { type: 'Buffer', data }, because JSON.stringify has already called its toJSON.
  if (typeof value === 'object' && value !== null && (value as { type?: unknown }).type === 'Buffer') {
    return Buffer.from((value as unknown as { data: number[] }).data).toString('base64');
  }
  return value;
}

function renderResult({ columns, rows, rowsAffected }: ResultSet): string {
  if (columns.length === 0) return `${plural(rowsAffected, 'row')} affected\n`;
  const cells = rows.map((row) => row.map(renderValue));
  const widths = columns.map((column, at) => Math.max(column.length, ...cells.map((row) => (row[at] as string).length)));
  const line = (values: readonly string[], pad: (value: string, at: number) => string) => values.map(pad).join(' | ').trimEnd();
  const numeric = (at: number) =>
    rows.length > 0 && rows.every((row) => typeof row[at] === 'number' || typeof row[at] === 'bigint');
  const pad = (value: string, at: number) =>
    numeric(at) ? value.padStart(widths[at] as number) : value.padEnd(widths[at] as number);
  return [
    line(columns, pad),
    widths.map((width) => '-'.repeat(width)).join('-+-'),
    ...cells.map((row) => line(row, pad)),
    `(${plural(rows.length, 'row')})`,
    '',
  ].join('\n');
}

function renderValue(value: SqlValue): string {
  if (value === null) return 'NULL';
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString('hex')}'`;
  // Escape control characters, so that text from the database cannot control the terminal.
  // oxlint-disable-next-line no-control-regex
  return String(value).replaceAll(/[\u0000-\u001f\u007f-\u009f]/g, (character) => JSON.stringify(character).slice(1, -1));
}
