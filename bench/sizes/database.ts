// Makes the databases and the writes of the sized benchmarks.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { AppliedEntry } from '../../src/reference/store/applied.ts';
import { type Command, encodeCommand } from '../../src/reference/store/command.ts';
import type { StatementOutcome } from '../../src/reference/store/outcome.ts';
import { openStore, type Store } from '../../src/reference/store/store.ts';
import { assert } from '../../src/runtime/assert.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

export type Write = Pick<Command, 'sql'> & Partial<Command>;

export const SCHEMA: Write = { sql: 'CREATE TABLE kv (k INTEGER PRIMARY KEY, v)' };
export const UPSERT: Write = { sql: 'INSERT OR REPLACE INTO kv VALUES (?, ?)', params: [0, 'value'] };

/** Adds rows with the keys from 1 on. A write may not recurse, so the keys are made of digits. */
export function fillRows(rows: number, valueBytes: number): Write {
  const places = Array.from(String(rows - 1), (_, place) => place);
  const key = places.map((place) => `d${place}.n * ${10 ** place}`).join(' + ');
  const digits = 'WITH digits (n) AS (VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9))';
  const from = places.map((place) => `digits d${place}`).toReversed();
  return {
    sql: `${digits} INSERT INTO kv SELECT 1 + ${key}, zeroblob(${valueBytes}) FROM ${from.join(' CROSS JOIN ')} WHERE ${key} < ${rows}`,
  };
}

export function makeEntries(appliedIndex: number, writes: readonly Write[]): AppliedEntry[] {
  return writes.map((write, at) => ({
    index: appliedIndex + at + 1,
    data: encodeCommand({ clientId: '', sequence: 0, oldestPending: 0, params: [], ...write }),
  }));
}

/** @param expected 'ok', or the code of the failure */
export function expectOutcomes(outcomes: readonly (StatementOutcome | undefined)[], expected = 'ok'): number {
  for (const outcome of outcomes)
    if ((outcome?.ok === true ? 'ok' : outcome?.code) !== expected)
      assert(false, `the outcome should be '${expected}', not ${JSON.stringify(outcome?.ok === true ? 'ok' : outcome)}`);
  return outcomes.length;
}

export interface FilledStore {
  readonly store: Store;
  readonly folder: string;
  readonly write: () => Promise<number>;
  readonly close: () => Promise<void>;
}

/** Opens a real store, with its writer thread, in a temporary folder. */
export async function openFilledStore(rows: number, valueBytes: number): Promise<FilledStore> {
  const folder = makeTemporaryFolder('bench-store');
  const store = await openStore({ path: join(folder, 'store.db') });
  const apply = async (writes: readonly Write[]): Promise<number> =>
    expectOutcomes(await store.apply(makeEntries(store.appliedIndex, writes)));
  await apply([SCHEMA, fillRows(rows, valueBytes)]);
  const close = async (): Promise<void> => {
    await store.close();
    rmSync(folder, { recursive: true });
  };
  return { store, folder, write: () => apply([UPSERT]), close };
}
