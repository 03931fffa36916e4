// What the store costs: encoding a command, applying batches of upserts, and reading.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Benchmark, Suite } from '../src/harness/benchmarks/micro/benchmark.ts';
import { assert, known } from '../src/runtime/assert.ts';
import { makeTemporaryFolder } from '../src/runtime/temporary-folder.ts';
import { decodeCommand, encodeCommand } from '../src/reference/store/command.ts';
import type { Command } from '../src/reference/store/command.ts';
import type { StatementOutcome } from '../src/reference/store/outcome.ts';
import { StateMachine } from '../src/reference/store/state-machine.ts';
import { openStore, type Reader, type Store } from '../src/reference/store/store.ts';
import { STORE_COUNTS } from './counts/store.ts';
import { STORE_SIZES } from './sizes/store.ts';

const KEYS = 1_000;
const UPSERT = 'INSERT INTO kv (k, v) VALUES (?, ?) ON CONFLICT (k) DO UPDATE SET v = excluded.v';
const POINT_READ = 'SELECT v FROM kv WHERE k = ?';
const VALUE = 'v'.repeat(128);

const schema: Command = {
  clientId: '',
  sequence: 0,
  oldestPending: 0,
  sql: 'CREATE TABLE kv (k TEXT PRIMARY KEY, v TEXT NOT NULL)',
  params: [],
};

/** Makes batches of upserts for one machine, with consecutive indices. */
function upserts(startIndex: number, session: boolean) {
  let index = startIndex;
  let sequence = 0;
  return (size: number) =>
    Array.from({ length: size }, () => {
      sequence++;
      const position = session
        ? { clientId: 'client-1', sequence, oldestPending: Math.max(1, sequence - 64) }
        : { clientId: '', sequence: 0, oldestPending: 0 };
      return { index: ++index, data: encodeCommand({ ...position, sql: UPSERT, params: [`key-${index % KEYS}`, VALUE] }) };
    });
}

function demandOk(outcomes: readonly StatementOutcome[]): number {
  for (const outcome of outcomes) assert(outcome.ok, outcome.ok ? '' : outcome.message);
  return outcomes.length;
}

function encodingBenchmarks(): Benchmark[] {
  const command: Command = {
    clientId: 'client-1',
    sequence: 12_345,
    oldestPending: 12_300,
    sql: UPSERT,
    params: ['key-17', VALUE],
  };
  const encoded = encodeCommand(command);
  return [
    {
      name: 'encode-command',
      kind: 'sync',
      operation: () => encodeCommand(command).byteLength,
      count: () => ({ operations: 1, counted: { bytes: encodeCommand(command).byteLength } }),
    },
    { name: 'decode-command', kind: 'sync', operation: () => decodeCommand(encoded).sequence },
  ];
}

export default {
  name: 'store',
  async prepare() {
    const folder = makeTemporaryFolder('bench-store');
    const plain = new StateMachine({ path: join(folder, 'plain.db') });
    const withSession = new StateMachine({ path: join(folder, 'session.db') });
    for (const machine of [plain, withSession]) demandOk(machine.apply([{ index: 1, data: encodeCommand(schema) }]));
    const plainBatch = upserts(1, false);
    const sessionBatch = upserts(1, true);
    demandOk(plain.apply(plainBatch(KEYS)));

    // The thread and the process take long to start, and only one benchmark needs each.
    let store: Store | undefined;
    let reader: Reader | undefined;
    const storeBatch = upserts(1, true);
    const theStore = async (): Promise<Store> => {
      if (store !== undefined) return store;
      store = await openStore({ path: join(folder, 'store.db') });
      demandOk(await store.apply([{ index: 1, data: encodeCommand(schema) }]));
      demandOk(await store.apply(storeBatch(KEYS)));
      return store;
    };

    let key = 0;
    return {
      benchmarks: [
        ...encodingBenchmarks(),
        { name: 'apply-1', kind: 'sync', operation: () => demandOk(withSession.apply(sessionBatch(1))) },
        { name: 'apply-16', kind: 'sync', operationsPerCall: 16, operation: () => demandOk(withSession.apply(sessionBatch(16))) },
        {
          name: 'apply-256',
          kind: 'sync',
          operationsPerCall: 256,
          operation: () => demandOk(withSession.apply(sessionBatch(256))),
        },
        {
          name: 'apply-256-no-session',
          kind: 'sync',
          operationsPerCall: 256,
          operation: () => demandOk(plain.apply(plainBatch(256))),
        },
        { name: 'point-read', kind: 'sync', operation: () => demandOk([plain.query(POINT_READ, [`key-${key++ % KEYS}`])]) },
        {
          name: 'writer-thread-apply-64',
          kind: 'async',
          operationsPerCall: 64,
          setUp: async () => void (await theStore()),
          operation: async () => demandOk(await known(store, 'it was set up').apply(storeBatch(64))),
        },
        {
          name: 'reader-process-point-read',
          kind: 'async',
          setUp: async () => void (reader ??= await (await theStore()).readers.create()),
          operation: async () =>
            demandOk([await known(reader, 'it was set up').query(POINT_READ, [`key-${key++ % KEYS}`], { timeoutMs: 60_000 })]),
        },
        ...STORE_COUNTS,
        ...STORE_SIZES,
      ],
      async close() {
        plain.close();
        withSession.close();
        await store?.close();
        rmSync(folder, { recursive: true });
      },
    };
  },
} satisfies Suite;
