// Gives two replicas the same commands, in different batches and with restarts. They must agree on
// every outcome and on the whole database. The commands are random and often wrong. STORE_SEED=n
// repeats one search. STORE_SEEDS=n makes n searches from a fresh seed.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freshSeed, Random } from '../../runtime/random.ts';
import { nightly } from '../../runtime/testing/nightly.ts';
import { encodeCommand } from './command.ts';
import type { StatementOutcome } from './outcome.ts';
import { StateMachine } from './state-machine.ts';
import { randomSql } from './testing/random-sql.ts';

const COMMANDS = 1_500;

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-determinism-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** A log of commands from several sessions, with retries. */
function randomLog(random: Random): Uint8Array[] {
  const clients = Array.from({ length: 10 }, (_, at) => ({
    clientId: at < 2 ? '' : `client-${at}`,
    sequence: 0,
    oldestPending: 1,
  }));
  const log: Uint8Array[] = [];
  while (log.length < COMMANDS) {
    if (random.chance(0.1) && log.length > 0) log.push(random.pick(log.slice(-20)));
    if (random.chance(0.03)) log.push(new Uint8Array());
    const client = random.pick(clients);
    client.sequence++;
    client.oldestPending = Math.min(client.sequence, client.oldestPending + random.integer(0, 2));
    log.push(encodeCommand({ ...client, sql: randomSql(random), params: [] }));
  }
  return log;
}

/**
 * Joins whose row order, and thus the ids of inserted rows, depends on the query plan, together
 * with everything that could change a plan.
 */
function planningLog(random: Random): Uint8Array[] {
  const table = () => random.pick(['p', 'q']);
  const column = () => random.pick(['a', 'b', 'c']);
  const rows = (count: number) =>
    Array.from({ length: count }, () => `(${random.integer(0, 6)}, ${random.integer(0, 50)}, ${random.integer(0, 9)})`).join();
  const statement = () =>
    random.pick<() => string>([
      () => `create index i${random.integer(0, 3)} on ${table()} (${column()}, ${column()})`,
      () => `drop index i${random.integer(0, 3)}`,
      () => `analyze ${table()}`,
      () => `update sqlite_stat1 set stat = '60 ${random.integer(1, 60)}'`,
      () => `delete from sqlite_stat1`,
      () => `insert into ${table()} values ${rows(5)}`,
      () =>
        `insert into copy (v) select x.b from p x join q y on x.${column()} = y.${column()} where x.a > ${random.integer(0, 6)} limit 9`,
      () => `insert into copy (v) select c from ${table()} where a = ${random.integer(0, 6)} and b > 1 and b < 40`,
      () => `delete from ${table()} where b = ${random.integer(0, 50)}`,
    ])();
  const setUp = ['p', 'q'].map((name) => `create table ${name} (a, b, c); insert into ${name} values ${rows(60)}`);
  const log = [...setUp, 'create table copy (id integer primary key, v)', ...Array.from({ length: 300 }, statement)];
  return log.map((sql) => encodeCommand({ clientId: '', sequence: 0, oldestPending: 0, sql, params: [] }));
}

function replay(
  path: string,
  log: readonly Uint8Array[],
  random: Random,
  restarts: number,
): { outcomes: StatementOutcome[]; digest: string } {
  const options = { path, maxSessions: 5 };
  let machine = new StateMachine(options);
  const outcomes: StatementOutcome[] = [];
  while (machine.appliedIndex < log.length) {
    const from = machine.appliedIndex;
    const batch = log.slice(from, from + random.pick([1, 2, 7, 64, 300]));
    outcomes.push(
      ...machine.apply(
        batch.map((data, at) => ({ index: from + 1 + at, data })),
        random.chance(0.7),
      ),
    );
    if (!random.chance(restarts)) continue;
    machine.commit();
    machine.close();
    machine = new StateMachine(options);
  }
  const digest = machine.digest();
  machine.close();
  return { outcomes, digest };
}

const { STORE_SEED, STORE_SEEDS } = process.env;
const FIXED_SEEDS = [1, ...nightly(2, 3, 4, 5)];
const fresh = () => Array.from({ length: Number(STORE_SEEDS) }, (_, at) => (freshSeed() + at) % 2 ** 31);
const seeds = STORE_SEED !== undefined ? [Number(STORE_SEED)] : STORE_SEEDS !== undefined ? fresh() : FIXED_SEEDS;

test.each(seeds)('replicas agree on random commands (STORE_SEED=%d)', { tags: 'heavy' }, (seed) => {
  const log = randomLog(new Random(seed));
  const one = replay(join(folder, 'one.db'), log, new Random(seed + 100), 0);
  const two = replay(':memory:', log, new Random(seed + 200), 0);
  const three = replay(join(folder, 'three.db'), log, new Random(seed + 300), 0.3);
  expect(two.outcomes).toEqual(one.outcomes);
  expect(three.outcomes).toEqual(one.outcomes);
  expect(two.digest).toBe(one.digest);
  expect(three.digest).toBe(one.digest);
  expect(one.outcomes.filter((outcome) => outcome.ok).length).toBeGreaterThan(COMMANDS / 10);
  if (!FIXED_SEEDS.includes(seed)) return;
  // The commands must succeed as well as fail in every way.
  const codes = new Set(one.outcomes.map((outcome) => (outcome.ok ? 'ok' : outcome.code)));
  for (const code of [
    'ok',
    'sql-error',
    'constraint',
    'not-deterministic',
    'forbidden-sql',
    'session-expired',
    'already-answered',
  ] as const)
    expect(codes, `seed ${seed}`).toContain(code);
});

test.each(seeds)('replicas number the rows of a join alike, whenever they were started (STORE_SEED=%d)', (seed) => {
  const log = planningLog(new Random(seed));
  const one = replay(':memory:', log, new Random(seed + 100), 0);
  const two = replay(join(folder, 'two.db'), log, new Random(seed + 200), 0.3);
  expect(two.outcomes).toEqual(one.outcomes);
  expect(two.digest).toBe(one.digest);
  expect(one.outcomes.filter((outcome) => outcome.ok).length).toBeGreaterThan(log.length / 3);
});
