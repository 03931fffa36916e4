// Asks a node of any release over HTTP, which all of them understand.

import { sleep, systemClock } from '../../../runtime/clock.ts';
import type { Command } from '../../store/command.ts';

/** The rows of each statement, or the code of an error. */
export type Answer = unknown[][][] | string;

const PASSING = new Set(['not-leader', 'no-leader', 'unreachable']);

/** Asks the nodes in turn until one leads. */
export async function ask(httpPorts: readonly number[], request: string | Command): Promise<Answer> {
  const { sql, clientId, ...command } = typeof request === 'string' ? { sql: request, clientId: '' } : request;
  const body = JSON.stringify({ query: sql, timeoutMs: 60_000, ...(clientId !== '' && { clientId, ...command }) });
  for (const endMs = systemClock.now() + 60_000; systemClock.now() < endMs; await sleep(systemClock, 20)) {
    for (const port of httpPorts) {
      const answer = await post(port, body);
      if (typeof answer !== 'string' || !PASSING.has(answer)) return answer;
    }
  }
  throw new Error(`no node leads, so nobody answers ${sql}`);
}

async function post(port: number, body: string): Promise<Answer> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`http://127.0.0.1:${port}/query`, { method: 'POST', headers, body }).catch(() => undefined);
  if (response === undefined) return 'unreachable';
  const { results, error } = (await response.json()) as { results: { rows: unknown[][] }[]; error?: { code: string } };
  return error?.code ?? results.map(({ rows }) => rows);
}

const SCHEMA = "select type, name, sql from sqlite_master where name not glob '_windtunnel_*' and name not glob 'sqlite_stat*'";

/** The users' schema, and the rows of their tables with their ids. */
export async function contentOf(httpPorts: readonly number[]): Promise<Record<string, Answer>> {
  const schema = await ask(httpPorts, SCHEMA);
  if (typeof schema === 'string') throw new Error(`cannot read the schema: ${schema}`);
  const content: Record<string, Answer> = { sqlite_master: schema };
  for (const [type, name, sql] of schema.flat() as [string, string, string][])
    if (type === 'table')
      content[name] = await ask(httpPorts, `select ${/without rowid/.test(sql) ? '' : 'rowid, '}* from ${name}`);
  return content;
}
