import { expect, test } from 'vitest';
import { settle, VirtualClock } from '../../runtime/virtual-clock.ts';
import { Pool } from '../pool/pool.ts';
import type { StatementOutcome } from '../store/outcome.ts';
import { type LocalRead, LocalReads, type TripReader } from './local-reads.ts';

const OK: StatementOutcome = { ok: true, results: [] };

/** Reads named 'key' are lookups of one millisecond. The test plays the two readers. */
function readsOf(create = (reader: TripReader) => Promise.resolve(reader)) {
  const clock = new VirtualClock();
  const trips: { reads: string; answer: () => void; end: () => void; signal: AbortSignal | undefined }[] = [];
  const ended: string[] = [];
  const queryAll: TripReader['queryAll'] = (reads, onOutcome, signal) =>
    new Promise((end, reject) => {
      signal?.addEventListener('abort', () => reject(new Error('killed')));
      trips.push({ reads: reads.map(({ sql }) => sql).join(' '), answer: () => onOutcome(OK), end, signal });
    });
  const lookUp = (sql: string) => {
    if (sql !== 'key') return undefined;
    clock.advance(1);
    return OK;
  };
  const reads = new LocalReads({
    store: { lookups: { together: (work) => work(lookUp) } },
    readers: new Pool({ create: () => create({ queryAll }), recycle() {}, destroy() {} }, { max: 2, clock }),
    clock,
    onRead() {},
  });
  const add = (sql: string, room?: LocalRead['room']) => {
    const read = { sql, params: [], room, resolve: () => ended.push(sql), reject: () => ended.push(`${sql} failed`) };
    reads.add(read);
    return read;
  };
  const pass = async (ms: number) => {
    await settle();
    clock.advance(ms);
    await settle();
  };
  return { reads, add, pass, trips, ended };
}

test('lookups need no reader, and many of them let the event loop turn', async () => {
  const { add, trips, ended, pass } = readsOf();
  for (let count = 0; count < 4; count++) add('key');
  await settle();
  expect(ended).toHaveLength(2);
  await pass(1);
  expect(ended).toHaveLength(4);
  expect(trips).toEqual([]);
});

test('reads that wait together share a trip, and what the reader leaves undone takes the next one', async () => {
  const { add, trips, ended } = readsOf();
  for (const sql of ['a', 'b', 'c']) add(sql);
  await settle();
  trips[0]?.answer();
  trips[0]?.end();
  await settle();
  expect(trips.map(({ reads }) => reads)).toEqual(['a b c', 'b c']);
  expect(ended).toEqual(['a']);
});

test('a slow read holds up no other, and its reader is killed only when its caller has gone', async () => {
  const { reads, add, pass, trips, ended } = readsOf();
  const [, slow] = [add('a'), add('slow'), add('c')];
  await settle();
  trips[0]?.answer();
  await pass(20);
  expect(trips[1]?.reads).toBe('c');
  trips[1]?.answer();
  trips[1]?.end();
  await pass(1_000);
  expect(ended).toEqual(['a', 'c']);
  expect(trips[0]?.signal?.aborted).toBe(false);
  reads.drop(slow);
  await pass(20);
  expect(trips.map(({ signal }) => signal?.aborted)).toEqual([true, false]);
});

test('of two long reads, one gives way to a read that waits, and starts again when the other has ended', async () => {
  const { add, pass, trips, ended } = readsOf();
  for (const sql of ['first', 'second']) add(sql);
  await pass(20);
  await pass(2_000);
  expect(trips.map(({ signal }) => signal?.aborted)).toEqual([false, false]);
  add('quick');
  await pass(20);
  expect(trips.map(({ signal }) => signal?.aborted)).toEqual([false, true, false]);
  for (const at of [2, 0, 3]) {
    trips[at]?.answer();
    trips[at]?.end();
    await pass(20);
  }
  expect(trips.map(({ reads }) => reads)).toEqual(['first second', 'second', 'quick', 'second']);
  expect(ended).toEqual(['quick', 'first', 'second']);
});

test('a read does not wait behind many long ones', async () => {
  const { add, pass, trips } = readsOf();
  for (let count = 0; count < 200; count++) add('long');
  await pass(20);
  await pass(100);
  add('quick');
  await pass(420);
  expect(trips.at(-1)?.reads).toMatch(/^quick long/);
});

test('a read waits while its caller takes no answers, and one that was given up never runs', async () => {
  const { reads, add, trips, ended } = readsOf();
  const taken = Promise.withResolvers<void>();
  let room: Promise<void> | undefined = taken.promise;
  add('key', () => room);
  const gone = add('gone', () => room);
  await settle();
  expect(ended).toEqual([]);
  reads.drop(gone);
  room = undefined;
  taken.resolve();
  await settle();
  expect([ended, trips]).toEqual([['key'], []]);
});

test('if no reader starts, the reads that need one fail', async () => {
  const { add, ended } = readsOf(() => Promise.reject(new Error('no process')));
  for (const sql of ['a', 'key', 'b']) add(sql);
  await settle();
  expect(ended).toEqual(['key', 'a failed', 'b failed']);
});
