// What the store asks of SQLite, on a real file, and how often a request misses its fast path.

import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync, StatementSync } from 'node:sqlite';
import { encodeCommand } from '../../src/reference/store/command.ts';
import { Lookups } from '../../src/reference/store/lookups.ts';
import { Scales } from '../../src/reference/store/scales.ts';
import { StateMachine } from '../../src/reference/store/state-machine.ts';
import { assert } from '../../src/runtime/assert.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';
import type { Trial } from '../../src/simulate/costs/virtual-time.ts';
import { countedBenchmark } from './counted-benchmark.ts';

const OPERATIONS = 64;

/** An application has many statements, and all should stay compiled. */
const STATEMENTS = 32;

const writeSql = (index: number): string => `INSERT OR REPLACE INTO kv (k, v) VALUES (${index % STATEMENTS}, ?)`;
const readSql = (index: number): string => `SELECT v FROM kv WHERE k = ${index % STATEMENTS}`;
const INDEXES = Array.from({ length: OPERATIONS }, (_, index) => index);

interface OpenStore {
  readonly machine: StateMachine;
  readonly lookups: Lookups;
  readonly scales: Scales;
  readonly apply: (statements: readonly string[]) => void;
  readonly walBytes: () => number;
}

/** `work` must be synchronous, so that no other code meets the wrapped methods. */
function withSqliteCalls(work: () => Record<string, number>): Record<string, number> {
  const calls = { statements: 0, compilations: 0 };
  using restore = new DisposableStack();
  const watch = (prototype: object, method: string, name: keyof typeof calls): void => {
    const real = Reflect.get(prototype, method) as () => unknown;
    restore.defer(() => void Reflect.set(prototype, method, real));
    Reflect.set(prototype, method, function (this: unknown, ...args: unknown[]): unknown {
      calls[name]++;
      return Reflect.apply(real, this, args);
    });
  };
  for (const method of ['run', 'get', 'all', 'iterate']) watch(StatementSync.prototype, method, 'statements');
  for (const method of ['prepare', 'exec']) watch(DatabaseSync.prototype, method, 'compilations');
  return { ...work(), ...calls };
}

/** Does the work twice, and counts the second time, when the caches are full. */
function onStore(work: (store: OpenStore) => Record<string, number>): Trial {
  return async () => {
    using cleanup = new DisposableStack();
    const folder = cleanup.adopt(makeTemporaryFolder('bench-store'), (made) => rmSync(made, { recursive: true }));
    const closeLater = <T extends { close(): void }>(part: T): T => cleanup.adopt(part, () => part.close());
    const path = join(folder, 'store.db');
    const machine = closeLater(new StateMachine({ path }));
    const apply = (statements: readonly string[]): void => {
      const entries = statements.map((sql, at) => {
        const index = machine.appliedIndex + 1 + at;
        const params = sql.includes('?') ? [String(index).padEnd(100)] : [];
        const session = { clientId: 'client-1', sequence: index, oldestPending: machine.appliedIndex + 1 };
        return { index, data: encodeCommand({ ...session, sql, params }) };
      });
      for (const outcome of machine.apply(entries)) assert(outcome.ok, 'a write failed');
    };
    apply(['CREATE TABLE kv (k INTEGER PRIMARY KEY, v TEXT)']);
    apply(INDEXES.map(writeSql));
    const walBytes = (): number => statSync(`${path}-wal`).size;
    const store = { machine, apply, walBytes, lookups: closeLater(new Lookups(path)), scales: closeLater(new Scales(path)) };
    work(store);
    return { operations: OPERATIONS, counted: withSqliteCalls(() => work(store)) };
  };
}

function applyBatches(size: number): Trial {
  return onStore(({ apply, walBytes, scales }) => {
    const statements = INDEXES.map(writeSql);
    const heavy = statements.filter((sql) => scales.weigh(sql) !== 'light');
    const before = walBytes();
    for (let from = 0; from < OPERATIONS; from += size) apply(statements.slice(from, from + size));
    return { 'WAL bytes': walBytes() - before, 'trial runs': heavy.length };
  });
}

const lookUpRows = onStore(({ lookups }) => {
  let declined = 0;
  lookups.together((lookUp) => (declined = INDEXES.filter((index) => lookUp(readSql(index), []) === undefined).length));
  return { 'reads for a reader process': declined };
});

const queryRows = onStore(({ machine }) => ({
  failures: INDEXES.filter((index) => !machine.query(readSql(index), []).ok).length,
}));

export const STORE_COUNTS = [
  countedBenchmark({ name: 'sqlite-single-writes' }, applyBatches(1)),
  countedBenchmark({ name: 'sqlite-batched-writes' }, applyBatches(16)),
  countedBenchmark({ name: 'sqlite-lookups' }, lookUpRows),
  countedBenchmark({ name: 'sqlite-queries' }, queryRows),
];
