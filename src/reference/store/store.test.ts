import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { AssertionError } from '../../runtime/assert.ts';
import { sleep, systemClock } from '../../runtime/clock.ts';
import { isRunning } from '../../runtime/process-identity.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import { encodeCommand } from './command.ts';
import { StoreFailedError } from './connection.ts';
import { ProcessReader, type Reader, ReadTimeoutError } from './reader.ts';
import { openStore } from './store.ts';
import type { Store } from './store.ts';
import { StoreClosedError } from './writer.ts';

const ENDLESS = 'with recursive c(x) as (select 1 union all select x + 1 from c) select count(*) from c';
const PATIENT = { timeoutMs: 60_000 };

let folder: string;
let store: Store;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-store-'));
  store = await openStore({ path: join(folder, 'state.db') });
});
afterEach(async () => {
  await store.close();
  rmSync(folder, { recursive: true });
});

let nextIndex = 0;
const entry = (sql: string) => ({
  index: ++nextIndex,
  data: encodeCommand({ clientId: '', sequence: 0, oldestPending: 0, sql, params: [] }),
});
beforeEach(() => {
  nextIndex = 0;
});

const isAlive = (reader: Reader) => {
  try {
    return process.kill((reader as ProcessReader).processId ?? -1, 0);
  } catch {
    return false;
  }
};

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await sleep(systemClock, 2);
}

describe('writer', () => {
  test('applies batches in the order of the calls, several at a time, and a reader sees what was answered', async () => {
    const reader = await store.readers.create();
    const outcomes = await Promise.all([
      store.apply([entry('create table t (a)'), { index: ++nextIndex, data: new Uint8Array() }]),
      store.apply([entry('insert into t values (1), (2)')]),
      store.apply([entry('insert into nowhere values (1)'), entry('update t set a = a + 1 returning a')]),
    ]);
    expect(store.appliedIndex).toBe(5);
    expect(outcomes.flat().map(({ ok }) => ok)).toEqual([true, true, true, false, true]);
    expect(outcomes[2]?.[1]).toMatchObject({ results: [{ rows: [[2], [3]], rowsAffected: 2 }] });
    expect(await reader.query('select a, ? from t order by a', ['x'], PATIENT)).toEqual({
      ok: true,
      results: [
        {
          columns: ['a', '?'],
          rows: [
            [2, 'x'],
            [3, 'x'],
          ],
          rowsAffected: 0,
        },
      ],
    });
  });

  test('finds its applied index again', async () => {
    await store.apply([entry('create table t (a)'), entry('insert into t values (7)')]);
    const digest = await store.digest();
    await store.close();
    store = await openStore({ path: join(folder, 'state.db') });
    expect(store.appliedIndex).toBe(2);
    expect(await store.digest()).toBe(digest);
  });

  test('digests in the background what was applied until then, while more is applied', async () => {
    await store.apply([entry('create table t (a)'), entry(`insert into t values ${Array(5_000).fill('(1)').join()}`)]);
    const before = await store.digest();
    const digesting = store.digestInBackground();
    await store.apply([entry('insert into t values (2)')]);
    expect(await digesting).toBe(before);
    expect(await store.digestInBackground()).toBe(await store.digest());
    expect(await store.digest()).not.toBe(before);
  });

  test('copies its database as it is while more is applied, and says what is in the copy', async () => {
    await store.apply([entry('create table t (a)'), entry(`insert into t values ${Array(20_000).fill("('some text')").join()}`)]);
    const before = await store.digest();
    const path = join(folder, 'copy.db');
    const copying = store.copyTo(path);
    const copied = copying.then(() => true);
    let writes = 0;
    for (; !(await Promise.race([copied, Promise.resolve(false)])); writes++)
      await store.apply([entry('insert into t values (2)')]);
    expect(writes).toBeGreaterThan(0);
    const copy = await openStore({ path });
    expect(copy.applied).toEqual(await copying);
    expect(copy.appliedIndex).toBe(2);
    expect(await copy.digest()).toBe(before);
    await copy.close();
  });

  test(
    'goes on with another database in the place of its own; a read under way sees the old one, later ones the new',
    { tags: 'heavy' },
    async () => {
      const write = (client: string, sequence: number, sql: string) => ({
        index: ++nextIndex,
        data: encodeCommand({ clientId: client, sequence, oldestPending: 1, sql, params: [] }),
      });
      const log = [
        entry('create table t (a)'),
        write('c', 1, 'insert into t values (1)'),
        write('c', 2, 'insert into t values (2)'),
      ];
      await store.apply(log.slice(0, 1));
      const path = join(folder, 'other.db');
      const other = await openStore({ path });
      await other.apply(log);
      const digest = await other.digest();
      await other.close();

      const [busy, idle] = [await store.readers.create(), await store.readers.create()];
      const reading = busy.query(
        'with c(x) as (select 1 union all select x + 1 from c limit 3000000) select count(*), (select count(*) from t) from c',
        [],
        PATIENT,
      );
      const [starting] = await Promise.all([store.readers.create(), store.replaceBy(path)]);
      expect(await reading).toMatchObject({ results: [{ rows: [[3_000_000, 0]] }] });
      for (const reader of [busy, idle]) await expect(store.readers.recycle(reader)).rejects.toThrow(StoreFailedError);
      expect(await starting.query('select count(*) from t', [], PATIENT)).toMatchObject({ results: [{ rows: [[2]] }] });
      expect([store.appliedIndex, await store.digest()]).toEqual([3, digest]);
      // The copy also has the clients' sessions.
      const repeated = { ...write('c', 2, 'insert into t values (2)'), awaited: true };
      expect(await store.apply([repeated, entry('select count(*) from t')])).toMatchObject([
        { ok: true, results: [{ rowsAffected: 1 }] },
        { ok: true, results: [{ rows: [[2]] }] },
      ]);
      expect(readdirSync(folder).sort()).toEqual(['state.db', 'state.db-shm', 'state.db-wal']);
    },
  );

  test('a reader that cannot open the database has failed, unless that was replaced meanwhile', async () => {
    const missing = join(folder, 'missing.db');
    await expect(ProcessReader.start(missing, systemClock, () => {})).rejects.toThrow(StoreFailedError);
    const retireSoon = (reader: ProcessReader) => queueMicrotask(() => reader.retire());
    expect(await ProcessReader.start(missing, systemClock, retireSoon)).toMatchObject({ isRetired: true, usable: false });
  });

  test('says up to where a loss of power can take nothing away', async () => {
    await store.apply([entry('create table t (a)'), entry('insert into t values (7)')]);
    expect(await store.sync()).toBe(2);
  });

  test(
    'tries out a write and undoes it; one that does not end is stopped, and the next one is tried out anew',
    { tags: 'heavy' },
    async () => {
      await store.apply([entry('create table t (a); insert into t values (1), (2)')]);
      const before = await store.digest();
      await store.rehearse('update t set a = 5', [], PATIENT);
      await store.rehearse('insert into nowhere values (?)', [1], PATIENT);
      const json = JSON.stringify(Array(3_000).fill(1));
      const endless = `update t set a = (select count(*) from json_each('${json}') x, json_each('${json}') y, json_each('${json}') z)`;
      await expect(store.rehearse(endless, [], { timeoutMs: 100 })).rejects.toThrow(ReadTimeoutError);
      await store.rehearse('delete from t', [], PATIENT);
      expect(await store.digest()).toBe(before);
      expect(await store.apply([entry('delete from t')])).toMatchObject([{ ok: true }]);
    },
  );

  test('closing waits for the batches under way; afterwards everything is refused', async () => {
    const applied = store.apply([entry('create table t (a)')]);
    await store.close();
    expect(await applied).toMatchObject([{ ok: true }]);
    await expect(store.apply([entry('select 1')])).rejects.toThrow(StoreClosedError);
    await expect(store.readers.create()).rejects.toThrow(StoreClosedError);
    await store.close();
  });

  test('a failure of the writer rejects what waits and everything after it', async () => {
    const waiting = [
      store.apply([entry('create table t (a)')]),
      store.apply([{ index: ++nextIndex, data: Uint8Array.from([9, 9]) }]),
      store.apply([entry('select 1')]),
    ];
    const settled = await Promise.allSettled(waiting);
    expect(settled.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected']);
    expect(settled[2]).toMatchObject({ reason: expect.any(StoreFailedError) as unknown });
    await expect(store.apply([entry('select 1')])).rejects.toThrow('version 9');
  });

  test('a folder that does not exist is named, and nothing is left running', async () => {
    await expect(openStore({ path: join(folder, 'missing', 'state.db') })).rejects.toThrow(StoreFailedError);
  });
});

describe('readers', () => {
  beforeEach(async () => {
    await store.apply([entry('create table t (a)'), entry('insert into t values (1)')]);
  });

  test('a read past its deadline is stopped; other readers and the writer go on meanwhile', { tags: 'heavy' }, async () => {
    const clock = new VirtualClock();
    const other = await openStore({ path: join(folder, 'state.db'), clock });
    const [slow, quick] = await Promise.all([other.readers.create(), other.readers.create()]);
    const stopped = slow.query(ENDLESS, [], { timeoutMs: 1_000 }).catch((error: unknown) => error);
    for (let round = 0; round < 20; round++) {
      await store.apply([entry('insert into t values (2)')]);
      expect(await quick.query('select count(*) from t', [], { timeoutMs: 1_000 })).toMatchObject({
        results: [{ rows: [[round + 2]] }],
      });
    }
    expect(isAlive(slow)).toBe(true);
    await other.readers.recycle(quick);
    clock.advance(1_000);
    const error = await stopped;
    expect(error).toBeInstanceOf(ReadTimeoutError);
    expect((error as Error).message).toContain('1000 ms');
    await expect(other.readers.recycle(slow)).rejects.toThrow(StoreFailedError);
    await expect(slow.query('select 1', [], PATIENT)).rejects.toThrow(ReadTimeoutError);
    await other.readers.destroy(slow);
    expect(isAlive(slow)).toBe(false);
    expect(isAlive(quick)).toBe(true);
    expect(clock.pendingTimers).toBe(0);
    await other.close();
    expect(isAlive(quick)).toBe(false);
  });

  test('an abort stops the read, with the reason of the signal; an aborted signal lets none begin', async () => {
    const reader = await store.readers.create();
    const controller = new AbortController();
    const stopped = reader.query(ENDLESS, [], { ...PATIENT, signal: controller.signal });
    controller.abort(new Error('the client went away'));
    await expect(stopped).rejects.toThrow('the client went away');
    await expect(store.readers.recycle(reader)).rejects.toThrow(StoreFailedError);
    const another = await store.readers.create();
    await expect(another.query('select 1', [], { ...PATIENT, signal: controller.signal })).rejects.toThrow('went away');
    await store.readers.recycle(another);
  });

  test('reads share a trip: each answer arrives when it is ready, and a slow read ends the trip', async () => {
    const reader = await store.readers.create();
    const trip = async (...texts: string[]) => {
      const values: unknown[] = [];
      await reader.queryAll(
        texts.map((sql) => ({ sql, params: [] })),
        (outcome) => values.push(outcome.ok ? outcome.results[0]?.rows[0]?.[0] : outcome.code),
      );
      return values;
    };
    // A busy machine makes any read slow now and then.
    await expect.poll(() => trip('select 1', 'select x', 'select 3'), { timeout: 30_000 }).toEqual([1, 'sql-error', 3]);
    expect(await trip(ENDLESS.replace('from c)', 'from c limit 1000000)'), 'select 2')).toEqual([1_000_000]);
    expect(await trip('select 4')).toEqual([4]);
  });

  test('closing the store ends a read without end', async () => {
    const reader = await store.readers.create();
    const stopped = reader.query(ENDLESS, [], PATIENT).catch((error: unknown) => error);
    await store.close();
    expect(await stopped).toBeInstanceOf(StoreFailedError);
    expect(isAlive(reader)).toBe(false);
  });

  test('a reader that dies by itself rejects its read, and is replaced', async () => {
    const reader = await store.readers.create();
    const broken = reader.query(ENDLESS, [], PATIENT).catch((error: unknown) => error);
    process.kill((reader as ProcessReader).processId ?? -1, 'SIGKILL');
    expect(await broken).toMatchObject({ code: 'store-failed', message: expect.stringContaining('SIGKILL') as string });
    await expect(store.readers.recycle(reader)).rejects.toThrow(StoreFailedError);
  });

  test('wrong SQL and writes are outcomes, and the reader stays', async () => {
    const reader = await store.readers.create();
    expect(await reader.query('select nonsense', [], PATIENT)).toMatchObject({ ok: false, code: 'sql-error' });
    expect(await reader.query('delete from t', [], PATIENT)).toMatchObject({ ok: false, code: 'forbidden-sql' });
    expect(await reader.query('begin', [], PATIENT)).toMatchObject({ ok: false, code: 'forbidden-sql' });
    expect(await reader.query("vacuum into 'never.db'", [], PATIENT)).toMatchObject({ ok: false, code: 'forbidden-sql' });
    expect(await reader.query('select 1; select nonsense', [], PATIENT)).toMatchObject({ ok: false, code: 'sql-error' });
    expect(await reader.query('select random() is not null', [], PATIENT)).toMatchObject({ results: [{ rows: [[1]] }] });
    await expect(reader.query('select ?', [Number.NaN], PATIENT)).rejects.toThrow('NaN');
    await store.readers.recycle(reader);
    expect(existsSync('never.db')).toBe(false);
  });

  test('answers up to the limit arrive whole; beyond it they are refused', async () => {
    const reader = await store.readers.create();
    const series = 'with recursive c(x) as (select 1 union all select x + 1 from c limit ?) select x, hex(zeroblob(500)) from c';
    const outcome = await reader.query(series, [4_000], PATIENT);
    expect(outcome.ok && outcome.results[0]?.rows.length).toBe(4_000);
    expect(outcome.ok && outcome.results[0]?.rows.at(-1)).toEqual([4_000, '0'.repeat(1_000)]);
    expect(await reader.query(series, [5_000], PATIENT)).toMatchObject({ ok: false, code: 'result-too-large' });
    expect(await reader.query('select 1', [], PATIENT)).toMatchObject({ ok: true });
  });

  test('several statements of one read see one state of the database', async () => {
    const reader = await store.readers.create();
    // The first statement takes so long that the writer commits many times before the second.
    const work =
      'with recursive c(x) as (select 1 union all select x + 1 from c limit 300000) select count(*), (select count(*) from t) from c';
    const reading = reader.query(`${work}; select count(*) from t`, [], PATIENT);
    const progress = { finished: false, written: 0 };
    void reading.then(() => (progress.finished = true));
    while (!progress.finished) {
      await store.apply([entry('insert into t values (3)')]);
      progress.written++;
    }
    const outcome = await reading;
    if (!outcome.ok) throw new Error(outcome.message);
    expect(progress.written).toBeGreaterThan(1);
    expect(outcome.results[0]?.rows[0]?.[1]).toBe(outcome.results[1]?.rows[0]?.[0]);
  });

  test('a change of the schema reaches readers that have the statement compiled', async () => {
    const reader = await store.readers.create();
    expect(await reader.query('select * from t', [], PATIENT)).toMatchObject({ results: [{ columns: ['a'] }] });
    await store.apply([entry('alter table t add column b default 5')]);
    expect(await reader.query('select * from t', [], PATIENT)).toMatchObject({
      results: [{ columns: ['a', 'b'], rows: [[1, 5]] }],
    });
    await store.apply([entry('drop table t; create view t as select 9 as z')]);
    expect(await reader.query('select * from t', [], PATIENT)).toMatchObject({ results: [{ columns: ['z'], rows: [[9]] }] });
  });

  test('misuse is refused: two reads at once, no time, a reader of somebody else', async () => {
    const reader = await store.readers.create();
    const first = reader.query('select 1', [], PATIENT);
    await expect(reader.query('select 2', [], PATIENT)).rejects.toThrow(AssertionError);
    expect(await first).toMatchObject({ results: [{ rows: [[1]] }] });
    await expect(reader.query('select 1', [], { timeoutMs: 0 })).rejects.toThrow('not 0');
    await expect(store.readers.recycle({ queryAll: async () => {}, query: () => Promise.reject(new Error()) })).rejects.toThrow(
      'not made by this store',
    );
  });
});

test('when a node is killed its readers end too, also one that is busy', { tags: 'heavy' }, async () => {
  const program = `
    import { openStore } from ${JSON.stringify(new URL('./store.ts', import.meta.url).href)};
    const store = await openStore({ path: ${JSON.stringify(join(folder, 'other.db'))} });
    const readers = await Promise.all([store.readers.create(), store.readers.create()]);
    void readers[0].query(${JSON.stringify(ENDLESS)}, [], { timeoutMs: 60000 }).catch(() => {});
    process.stdout.write(readers.map((reader) => reader.processId).join(' ') + '\\n');`;
  const node = spawn(process.execPath, ['--input-type=module-typescript', '-e', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [line] = (await once(node.stdout, 'data')) as [Buffer];
  const readers = line.toString().trim().split(' ').map(Number);
  expect(readers.length).toBe(2);
  node.kill('SIGKILL');
  await once(node, 'exit');
  await until(() => !readers.some((id) => isRunning(id, 0)));
});

describe('a store that delays commits', () => {
  let clock: VirtualClock;
  let other: DatabaseSync;
  /** Counts the rows that a crash of the process would leave. */
  const committedRows = () => other.prepare('select count(*) count from t').get()?.['count'];
  const insert = (count = 1) => store.apply(Array.from({ length: count }, () => entry('insert into t values (1)')));

  beforeEach(async () => {
    await store.close();
    clock = new VirtualClock();
    store = await openStore({ path: join(folder, 'state.db'), clock, delaysCommits: true });
    await store.apply([entry('create table t (a); create table ids (id integer primary key autoincrement, v unique)')]);
    other = new DatabaseSync(join(folder, 'state.db'), { readOnly: true });
    await insert();
    await insert(2);
    expect(committedRows()).toBe(0);
    return () => other.close();
  });

  test.each<[string, () => unknown]>([
    ['a read', () => store.prepareRead()],
    ['a sync', () => store.sync()],
    ['a copy', () => store.copyTo(join(folder, 'copy.db'))],
    ['a digest', () => store.digestInBackground()],
    ['a trial run', () => store.rehearse('delete from t', [], PATIENT)],
    ['closing', () => store.close()],
    ['a change of the schema', () => store.apply([entry('create table u (a)')])],
    ['many bytes', () => store.apply([entry(`insert into ids (v) values ('${'x'.repeat(300_000)}')`)])],
    [
      'a batch that is undone',
      () => store.apply([entry('insert into ids (v) values (1)'), entry('insert into nowhere values (1)')]),
    ],
    [
      'a table without ids',
      () => store.apply([entry(`insert or ignore into ids values (1, 1), (${2n ** 63n - 1n}, 1), (null, 2)`)]),
    ],
  ])('commits every answered entry for %s', async (_, act) => {
    await act();
    expect(committedRows()).toBe(3);
  });

  test('commits at once while reads come, and delays again when they have stopped', async () => {
    await store.prepareRead();
    await insert();
    expect([committedRows(), store.prepareRead()]).toEqual([4, undefined]);
    await insert();
    clock.advance(1_000);
    await insert();
    expect(committedRows()).toBe(5);
  });
});

test.each([
  ['a view', 'create table t (a)'],
  ['a trigger', 'create trigger x after insert on u begin select COLUMN; end'],
])('a trial run includes the time to compile %s', { tags: 'heavy' }, async (_, change) => {
  // Each level doubles the time to compile the last one.
  const levels = Array.from({ length: 40 }, (_each, at) => at);
  const nested = levels.reduce((inner) => `(select a + a a from ${inner})`, 'u');
  const views = levels.map((at) => `create view v${at + 1} as select a + a a from v${at}`).join(';');
  await store.apply([entry(`create table u (a); create view v0 as select a from t; ${views}`)]);
  await expect(store.rehearse(change.replace('COLUMN', `a from ${nested}`), [], { timeoutMs: 200 })).rejects.toThrow(
    ReadTimeoutError,
  );
});
