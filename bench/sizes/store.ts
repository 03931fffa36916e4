// The store at its limits of sessions, rows, tables, statements and results, and every outcome of a write.

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { SizedBenchmark, SizedState } from '../../src/harness/benchmarks/micro/benchmark.ts';
import type { StatementOutcome } from '../../src/reference/store/outcome.ts';
import { StateMachine } from '../../src/reference/store/state-machine.ts';
import { expectOutcomes, fillRows, makeEntries, openFilledStore, SCHEMA, UPSERT, type Write } from './database.ts';
import { FOREVER_MS, repeat, sized } from './sized-benchmark.ts';

const SESSIONS = [10, 10_000] as const;
const ROWS = [100, 50_000] as const;
const TABLES = [1, 100] as const;

/** Applies writes in one transaction. @param expected 'ok', or the code of their failure */
type Apply = (writes: readonly Write[], expected?: string) => number;

/** The state machine runs in this thread and in memory, so that its heap is measured, and no disk hides its work. */
function onMachine(
  name: string,
  sizes: SizedBenchmark['sizes'],
  start: (apply: Apply, size: number, machine: StateMachine) => SizedState,
): SizedBenchmark {
  return sized(name, sizes, (size) => {
    const machine = new StateMachine({ path: ':memory:', ...(sizes === SESSIONS && { maxSessions: size }) });
    const apply: Apply = (writes, expected) => expectOutcomes(machine.apply(makeEntries(machine.appliedIndex, writes)), expected);
    apply([SCHEMA, UPSERT]);
    return { ...start(apply, size, machine), close: () => machine.close() };
  });
}

function ofClient(client: number, sequence: number, write = UPSERT): Write {
  return { ...write, clientId: `client-${client}`, sequence, oldestPending: sequence };
}

/** The store remembers as many sessions as it can. `call` counts from 0. */
function amongSessions(name: string, operate: (apply: Apply, call: number, sessions: number) => number): SizedBenchmark {
  return onMachine(name, SESSIONS, (apply, sessions) => {
    apply(repeat(sessions, (client) => ofClient(client, 1)));
    let calls = 0;
    return { operation: () => operate(apply, calls++, sessions) };
  });
}

const FAILING_WRITES = {
  constraint: 'INSERT INTO kv VALUES (0, 0)',
  'sql-error': 'INSERT INTO missing VALUES (0)',
  'forbidden-sql': 'DELETE FROM _windtunnel_meta',
  'not-deterministic': 'UPDATE kv SET v = random()',
};

export const STORE_SIZES: readonly SizedBenchmark[] = [
  amongSessions('many-sessions', (apply, call, sessions) => apply([ofClient(call % sessions, 2 + Math.floor(call / sessions))])),
  amongSessions('sessions-are-evicted', (apply, call, sessions) => apply([ofClient(sessions + call, 1)])),
  amongSessions('write-is-repeated', (apply, call, sessions) => apply([ofClient(call % sessions, 1)])),
  amongSessions('write-is-refused', (apply, call) => {
    apply([ofClient(-1 - call, 2)], 'session-expired');
    apply([ofClient(0, call + 2)]);
    apply([ofClient(0, 1)], 'already-answered');
    return apply([{ ...ofClient(0, call + 2), sequence: call + 2_000 }], 'session-window');
  }),
  amongSessions('write-fails', (apply, call) => {
    let sequence = 1 + 4 * call;
    // A batch of one always has a savepoint. In a batch of two, a failure may undo and repeat the whole batch.
    for (const [code, sql] of Object.entries(FAILING_WRITES)) {
      sequence++;
      apply([ofClient(0, sequence, { sql }), ofClient(1, sequence, { sql })], code);
    }
    return sequence;
  }),
  onMachine('full-session-window', [10, 1_024], (apply, window) => {
    let sequence = 0;
    const next = (): Write => ({ ...ofClient(0, ++sequence), oldestPending: Math.max(1, sequence - window + 1) });
    apply(repeat(window, next));
    return { operation: () => apply([next()]) };
  }),
  onMachine('large-batch', [16, 1_024], (apply, size) => {
    let sequence = 0;
    const operation = (): number => {
      sequence++;
      return apply(repeat(size, (client) => ofClient(client, sequence)));
    };
    return { operationsPerCall: size, operation };
  }),
  onMachine('many-rows', ROWS, (apply, rows, machine) => {
    apply([fillRows(rows, 16)]);
    return { operation: () => apply([UPSERT]) + expectOutcomes([machine.query('SELECT v FROM kv WHERE k = ?', [rows])]) };
  }),
  onMachine('many-tables', TABLES, (apply, tables) => {
    apply([{ sql: repeat(tables, (at) => `CREATE TABLE t${at} (k PRIMARY KEY)`).join(';') }]);
    return { operation: () => apply([UPSERT]) };
  }),
  onMachine('schema-changes', TABLES, (apply, tables) => {
    apply([{ sql: repeat(tables, (at) => `CREATE TABLE t${at} (k PRIMARY KEY)`).join(';') }]);
    return { operation: () => apply([{ sql: 'CREATE TABLE added (k)' }, UPSERT, { sql: 'DROP TABLE added' }]) };
  }),
  // No statement is sent twice, so every cache of statements is full and evicts.
  onMachine('statements-never-repeat', [10, 1_100], (apply, earlier) => {
    let number = 0;
    const next = (): Write => ({ sql: `UPDATE kv SET v = ${++number} WHERE k = 0` });
    apply(repeat(earlier, next));
    return { operation: () => apply([next()]) };
  }),
  onMachine('many-parameters', [100, 32_766], (apply, size) => {
    const write = { sql: `DELETE FROM kv WHERE k IN (${repeat(size, () => '?').join()})`, params: repeat(size, (at) => at + 1) };
    return { operationsPerCall: size, operation: () => apply([write]) };
  }),
  onMachine('long-sql', [100, 5_000], (apply, statements) => {
    const write = { sql: "UPDATE kv SET v = 'a; b' WHERE k = 0; -- a comment\n".repeat(statements) };
    return { operationsPerCall: statements, operation: () => apply([write]) };
  }),
  onMachine('large-value', [16, 2_000], (apply, kibibytes) => {
    const write = { ...UPSERT, params: [0, 'v'.repeat(kibibytes * 1_024)] };
    return { operationsPerCall: kibibytes, operation: () => apply([write]) };
  }),
  onMachine('large-result-of-a-write', [100, 10_000], (apply, rows) => {
    apply([fillRows(rows, 16)]);
    let sequence = 0;
    return {
      operationsPerCall: rows,
      operation: () => apply([ofClient(0, ++sequence, { sql: 'UPDATE kv SET v = v RETURNING *' })]),
    };
  }),
  onMachine('result-is-too-large', [5, 64], (apply, rows, machine) => {
    apply([fillRows(rows, 1)]);
    return { operation: () => expectOutcomes([machine.query('SELECT zeroblob(1 << 20) FROM kv', [])], 'result-too-large') };
  }),
  sized('large-result-of-a-read', [100, 20_000], async (rows) => {
    const { store, close } = await openFilledStore(rows, 16);
    const reader = await store.readers.create();
    const operation = async (): Promise<number> =>
      expectOutcomes([await reader.query('SELECT * FROM kv', [], { timeoutMs: FOREVER_MS })]);
    return { operationsPerCall: rows, operation, close };
  }),
  sized('lookups-never-repeat', ROWS, async (rows) => {
    const { store, close } = await openFilledStore(rows, 16);
    let key = 0;
    const operation = (): number => {
      const outcomes: (StatementOutcome | undefined)[] = [];
      store.lookups.together((lookUp) => outcomes.push(lookUp(`SELECT v FROM kv WHERE k = ${++key}`, [])));
      store.scales.weigh(`UPDATE kv SET v = 1 WHERE k = ${key}`);
      return expectOutcomes(outcomes);
    };
    for (let call = 0; call < 1_100; call++) operation();
    return { operation, close };
  }),
  // The size of a database is in MiB. Writes must go on while it is copied or hashed.
  sized('copy-beside-writes', [1, 32], async (mebibytes) => {
    const { store, folder, write, close } = await openFilledStore(16 * mebibytes, 64 << 10);
    const operation = async (): Promise<unknown> => {
      const applied = await store.copyTo(join(folder, 'copy.db'));
      await rm(join(folder, 'copy.db'));
      return applied;
    };
    return { operationsPerCall: mebibytes, operation, probe: write, close };
  }),
  sized('digest-beside-writes', [500, 10_000], async (rows) => {
    const { store, write, close } = await openFilledStore(rows, 1_000);
    return { operationsPerCall: rows, operation: () => store.digestInBackground(), probe: write, close };
  }),
];
