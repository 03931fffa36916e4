// A small HTTP server that keeps numbers, lists and accounts, correctly or with a bug that real
// servers have had. The checkers must find each bug through clients that a user could have written.

import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { sleep, systemClock } from '../../runtime/clock.ts';
import { httpServer, type TestServer } from '../workloads/testing/servers.ts';

/**
 * `lost-update`: it reads, then writes, and others write in between.
 * `stale-read`: reads go to a replica that is one change behind.
 * `lost-write`: some changes are acknowledged and forgotten.
 */
export type Bug = 'lost-update' | 'stale-read' | 'lost-write';

/** With `lost-update`, between reading and writing. */
const GAP_MS = 5;
/** With `lost-write`, of the changes of each value. */
const FORGETS_EVERY = 10;

type Accounts = Readonly<Record<string, number>>;

/** What each change makes of a value, and what it answers. */
const CHANGES: Readonly<Record<string, (held: never, argument: never) => readonly [after: unknown, answer: unknown]>> = {
  write: (_held: unknown, value: number) => [value, true],
  cas: (held: unknown, [from, to]: readonly [number, number]) => (held === from ? [to, true] : [held, false]),
  append: (held: readonly number[] | undefined, value: number) => [[...(held ?? []), value], true],
  take: (held: readonly number[] | undefined) => [held?.slice(1), held?.[0] ?? null],
  next: (held: number | undefined) => [(held ?? 0) + 1, (held ?? 0) + 1],
  add: (held: number | undefined, delta: number) => [(held ?? 0) + delta, true],
  open: (held: Accounts | undefined, [name, balance]: readonly [string, number]) => [{ [name]: balance, ...held }, true],
  transfer(held: Accounts, [from, to, amount]: readonly [string, string, number]) {
    const [source = 0, destination = 0] = [held[from], held[to]];
    return source < amount ? [held, false] : [{ ...held, [from]: source - amount, [to]: destination + amount }, true];
  },
};

/** GET /NAME answers the value, POST /NAME/CHANGE changes it; both as JSON. */
export function smallStore(bug?: Bug): Promise<TestServer> {
  const values = new Map<string, unknown>();
  const replica = new Map<string, unknown>();
  const changes = new Map<string, number>();

  async function change(name: string, kind: string, argument: unknown): Promise<unknown> {
    const held = values.get(name);
    if (bug === 'lost-update') await sleep(systemClock, GAP_MS);
    const [after, answer] = (CHANGES[kind] as (...values: unknown[]) => readonly [unknown, unknown])(held, argument);
    const count = (changes.get(name) ?? 0) + 1;
    changes.set(name, count);
    if (bug === 'lost-write' && count % FORGETS_EVERY === 0) return answer;
    replica.set(name, held);
    values.set(name, after);
    return answer;
  }

  async function answerTo({ method, url = '' }: IncomingMessage, argument: () => Promise<unknown>): Promise<unknown> {
    const [, name = '', kind = ''] = url.split('/');
    if (method === 'POST') return change(name, kind, await argument());
    return (bug === 'stale-read' ? replica : values).get(name) ?? null;
  }

  return httpServer((request, response) => {
    void answerTo(request, () => json(request)).then((answer) => response.end(JSON.stringify(answer)));
  });
}
