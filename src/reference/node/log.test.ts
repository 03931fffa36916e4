import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { LogWriteError, openLog, openLogIn } from './log.ts';
import { FRAME_HEADER_BYTES, HEADER_BYTES } from './log-format.ts';
import { MARK_FILE } from './log-mark.ts';
import { segmentName } from './log-replay.ts';
import { contentOf, describeLogContract, LogModel, randomBatch } from './testing/log-contract.ts';
import { fill, names, openDamaged } from './testing/log-damage.ts';
import { SimulatedLogFolder } from '../../simulate/simulated-log-folder.ts';
import type { DiskOperation } from '../../simulate/simulated-log-folder.ts';

const base = mkdtempSync(join(tmpdir(), 'windtunnel-log-'));
afterAll(() => rmSync(base, { recursive: true }));

let folder = '';
let disk = new SimulatedLogFolder();
describeLogContract('the file system', {
  open: () => openLog({ folder, segmentBytes: 3_072 }),
  reset: async () => {
    folder = join(mkdtempSync(join(base, 'contract-')), 'a', 'b');
  },
});
describeLogContract('a simulated disk', {
  open: () => openLogIn(disk, { segmentBytes: 3_072 }),
  reset: async () => {
    disk = new SimulatedLogFolder();
  },
});

describe('segments', () => {
  test('a new one is begun when the last is full, and a batch larger than a segment has one for itself', async () => {
    const target = new SimulatedLogFolder();
    const log = await openLogIn(target, { segmentBytes: 2_048 });
    const data = (bytes: number) => new Uint8Array(bytes);
    for (const [at, bytes] of [400, 400, 400, 5_000, 10].entries())
      await log.append([{ hardState: undefined, entries: [{ index: at + 1, term: 1, kind: 'command', data: data(bytes) }] }]);
    await log.close();
    expect(await names(target)).toEqual([1, 2, 3, 4].map(segmentName));
    const again = await openLogIn(target, { segmentBytes: 2_048 });
    expect(again.entries.map((entry) => entry.data.byteLength)).toEqual([400, 400, 400, 5_000, 10]);
    await again.close();
  });

  test('other files in the folder are left alone', async () => {
    const target = new SimulatedLogFolder();
    target.setContent('README', Buffer.from('hello'));
    const [model] = (await fill(target, 1, 5)).slice(-1);
    expect((await openDamaged(target)).content).toEqual(contentOf(model as LogModel));
    expect(target.contentOf('README').toString()).toBe('hello');
  });

  test('sizes below 2 KiB are refused', async () => {
    await expect(openLogIn(new SimulatedLogFolder(), { segmentBytes: 100 })).rejects.toThrow('100');
  });
});

describe('group commit', () => {
  test('appends that wait share one fsync, and each fsync is reported', async () => {
    const target = new SimulatedLogFolder();
    const reported: number[] = [];
    const log = await openLogIn(target, { onFsync: (seconds, bytes) => reported.push(seconds >= 0 ? bytes : Number.NaN) });
    const before = target.syncs;
    const append = (index: number) =>
      log.append([{ hardState: undefined, entries: [{ index, term: 1, kind: 'command', data: new Uint8Array(10) }] }]);
    const appends = Array.from({ length: 100 }, (_, at) => append(at + 1));
    await Promise.all(appends);
    expect(target.syncs - before).toBe(1);
    expect(reported.length).toBe(1);
    expect(reported[0]).toBe(target.contentOf(segmentName(1)).byteLength - HEADER_BYTES);
    await append(101);
    expect(reported.length).toBe(2);
    // Without anything to write, there is no fsync.
    await log.append([{ hardState: undefined, entries: [] }]);
    expect(reported.length).toBe(2);
    await log.close();
  });

  test('an append resolves only when it is durable', async () => {
    const target = new SimulatedLogFolder();
    const log = await openLogIn(target);
    let resolved = false;
    let resolvedBeforeSync = false;
    target.beforeEach = (operation) => {
      if (operation === 'sync') resolvedBeforeSync = resolved;
    };
    await log.append([{ hardState: { term: 1, votedFor: undefined }, entries: [] }]).then(() => (resolved = true));
    expect([resolved, resolvedBeforeSync]).toEqual([true, false]);
    const survivor = await openLogIn(target.crash(new Random(1)));
    expect(survivor.hardState.term).toBe(1);
    await log.close();
  });
});

// The mark is missing, as after a crash before it was written.
test('what a log finds when it opens is durable from then on, whatever syncs had failed before', async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const target = new SimulatedLogFolder();
    const killed = await openLogIn(target);
    const record = (term: number) => [
      {
        hardState: { term, votedFor: 'n3' },
        entries: [{ index: term, term, kind: 'command' as const, data: Buffer.alloc(99, term) }],
      },
    ];
    await killed.append(record(1));
    target.failNextSync();
    await killed.append(record(2)).catch(() => {});
    const reopened = await openLogIn(target);
    const afterPowerFailure = await openLogIn(target.crash(new Random(seed)));
    expect(contentOf(afterPowerFailure), `seed ${seed}`).toEqual(contentOf(reopened));
  }
});

describe('a compacted log', () => {
  /** A log whose oldest segments are gone. */
  async function compacted(): Promise<SimulatedLogFolder> {
    const target = new SimulatedLogFolder();
    const log = await openLogIn(target, { segmentBytes: 2_048 });
    for (let index = 1; index <= 8; index++) {
      await log.append([
        { hardState: undefined, entries: [{ index, term: 1, kind: 'command', data: new Uint8Array(800).fill(index) }] },
      ]);
      log.compact(index - 2);
    }
    await log.close();
    return target;
  }

  test('has only segments with entries that are needed, and the one before', async () => {
    const target = await compacted();
    expect(await names(target)).toEqual([6, 7, 8].map(segmentName));
    const { content } = await openDamaged(target);
    expect(content?.base).toMatchObject({ index: 5, term: 1 });
    expect(content?.entries.map(({ index }) => index)).toEqual([6, 7, 8]);
  });

  test('takes no notice of older segments that a crash has brought back, and deletes them', async () => {
    const target = await compacted();
    const before = await openDamaged(target.clone());
    target.setContent(segmentName(4), Buffer.from('anything'));
    target.setContent(segmentName(2), target.contentOf(segmentName(6)));
    expect(await openDamaged(target)).toEqual(before);
    expect(await names(target)).toEqual([6, 7, 8].map(segmentName));
  });

  test('is damaged when its first segment is missing', async () => {
    const target = await compacted();
    await target.remove(segmentName(6));
    expect((await openDamaged(target)).refused?.message).toContain(`${segmentName(6)} at byte 0: the segment is missing`);
  });
});

test('a log of version 1 is read, goes on, and loses its old segments in time', async () => {
  const target = new SimulatedLogFolder();
  const files = JSON.parse(readFileSync(join(import.meta.dirname, 'testdata/log-version-1.json'), 'utf8')) as object;
  for (const [name, content] of Object.entries(files)) target.setContent(name, Buffer.from(content as string, 'base64'));
  const configuration = { voters: ['n1', 'n2', 'n3'] };
  const log = await openLogIn(target, { segmentBytes: 2_048, configuration });
  expect(log).toMatchObject({ hardState: { term: 2, votedFor: 'n2' }, base: { index: 0, term: 0, configuration } });
  expect(log.entries.map(({ term, data }) => [term, data.byteLength, data.at(-1)])).toEqual([
    [1, 0, undefined],
    ...[2, 3, 4, 5, 6, 7, 8].map((index) => [1, 300, index]),
    [2, 300, 9],
    [2, 300, 10],
  ]);
  for (let index = 11; index <= 20; index++) {
    log.compact(index - 1);
    await log.append([{ hardState: undefined, entries: [{ index, term: 2, kind: 'command', data: new Uint8Array(700) }] }]);
  }
  await log.close();
  const again = await openLogIn(target, { segmentBytes: 2_048 });
  expect(again).toMatchObject({ hardState: { term: 2, votedFor: 'n2' }, base: { term: 2, configuration } });
  expect(again.base.index).toBeGreaterThan(10);
  expect(again.entries.at(-1)?.index).toBe(20);
  await again.close();
});

test.each(Array.from({ length: 40 }, (_, seed) => seed + 1))(
  'power failures at any moment lose nothing acknowledged (seed %d)',
  async (seed) => {
    const random = new Random(seed);
    let target = new SimulatedLogFolder();
    /** What is certainly durable. */
    let acknowledged = new LogModel();
    let committedIndex = 0;
    for (let life = 0; life < 8; life++) {
      const log = await openLogIn(target, { segmentBytes: 2_048 });
      let model = acknowledged.copy();
      const survivors: SimulatedLogFolder[] = [];
      let operationsLeft = random.integer(0, 40);
      target.beforeEach = () => {
        if (operationsLeft-- > 0) return;
        survivors.push(target.crash(random));
        throw new Error('the power failed');
      };
      let pending = model;
      for (let working = true; working;) {
        let batch = randomBatch(random, model, committedIndex);
        const { configuration } = model.base;
        const anew = { index: model.lastIndex + 3, term: Math.max(1, model.hardState.term), configuration };
        if (random.chance(0.05)) batch = [{ hardState: undefined, base: anew, entries: [] }];
        pending = model.copy();
        pending.apply(batch);
        working = await log.append(batch).then(
          () => true,
          () => false,
        );
        if (!working) break;
        model = pending;
        committedIndex = random.integer(Math.max(committedIndex, model.base.index), model.lastIndex);
        log.compact(committedIndex - random.integer(0, 5));
      }
      const [survivor] = survivors;
      if (survivor === undefined) throw new Error('an append failed while there was power');
      target = survivor;
      acknowledged = model;
      const reopened = await openLogIn(target.clone(), { segmentBytes: 2_048 });
      const found = contentOf(reopened);
      // The append under way may have become durable as a whole. Then it counts from now on.
      const isFound = (held: LogModel) => JSON.stringify(found) === JSON.stringify(contentOf(held.after(reopened.base.index)));
      if (isFound(pending)) acknowledged = pending;
      expect(found).toEqual(contentOf(acknowledged.after(reopened.base.index)));
      committedIndex = Math.max(committedIndex, acknowledged.base.index);
      expect(reopened.base.index).toBeLessThanOrEqual(committedIndex);
      await reopened.close();
    }
  },
);

describe('a failing disk', () => {
  const failing = (operation: DiskOperation, code: string) => (actual: DiskOperation) => {
    if (actual === operation) throw Object.assign(new Error(`${code}: no luck`), { code });
  };

  test.each<[DiskOperation, string, string]>([
    ['sync', 'EIO', 'log-write-failed'],
    ['append', 'ENOSPC', 'disk-full'],
    ['append', 'EDQUOT', 'disk-full'],
    ['create', 'EMFILE', 'log-write-failed'],
    ['sync-folder', 'EIO', 'log-write-failed'],
  ])(
    'when %s fails with %s, that append and all later ones reject, also when the disk is well again',
    async (operation, code, expected) => {
      const target = new SimulatedLogFolder();
      const log = await openLogIn(target, { segmentBytes: 2_048 });
      const append = (index: number) =>
        log.append([{ hardState: undefined, entries: [{ index, term: 1, kind: 'command', data: new Uint8Array(800) }] }]);
      await append(1);
      target.beforeEach = failing(operation, code);
      const failed = await Promise.all([append(2), append(3)].map((appended) => appended.catch((error: unknown) => error)));
      for (const error of failed)
        expect(error).toMatchObject({ code: expected, message: expect.stringContaining(code) as string });
      target.beforeEach = () => {};
      const { syncs } = target;
      await expect(append(4)).rejects.toThrow(LogWriteError);
      expect(target.syncs).toBe(syncs);
      await log.close();
      const again = await openLogIn(target, { segmentBytes: 2_048 });
      expect(again.entries[0]?.data.byteLength).toBe(800);
      await again.close();
    },
  );
});

test('on the file system the segments are files of the folder, and a torn one is cut there too', async () => {
  const path = mkdtempSync(join(base, 'files-'));
  const log = await openLog({ folder: path });
  await log.append([{ hardState: { term: 3, votedFor: 'me' }, entries: [] }]);
  await log.close();
  expect(readdirSync(path)).toEqual([MARK_FILE, segmentName(1)]);
  const { appendFileSync, statSync } = await import('node:fs');
  const file = join(path, segmentName(1));
  const { size } = statSync(file);
  appendFileSync(file, Buffer.alloc(FRAME_HEADER_BYTES + 3, 7));
  const again = await openLog({ folder: path });
  expect(again.cut).toEqual({ file: segmentName(1), offset: size, bytes: FRAME_HEADER_BYTES + 3 });
  expect(again.hardState).toEqual({ term: 3, votedFor: 'me' });
  expect(statSync(file).size).toBe(size);
  await again.close();
});

test('small appends leave the size of the file alone, and the log continues after a crash', async () => {
  const [live, crashed] = [join(base, 'live'), join(base, 'crashed')];
  const entries = [100_000, 10, 10, 10].map((bytes, at) => ({
    index: at + 1,
    term: 1,
    kind: 'command' as const,
    data: new Uint8Array(bytes).fill(7),
  }));
  const record = (at: number) => [{ hardState: undefined, entries: entries.slice(at, at + 1) }];
  const size = () => readFileSync(join(live, segmentName(1))).length;
  const log = await openLog({ folder: live });
  for (const at of [0, 1]) await log.append(record(at));
  const reserved = size();
  await log.append(record(2));
  expect(size()).toBe(reserved);
  cpSync(live, crashed, { recursive: true });
  await log.close();
  expect(size()).toBeLessThan(reserved);

  const restarted = await openLog({ folder: crashed });
  expect(restarted.cut).toBeUndefined();
  await restarted.append(record(3));
  await restarted.close();
  const again = await openLog({ folder: crashed });
  await again.close();
  expect(again.entries.map(({ data }) => data.length)).toEqual([100_000, 10, 10, 10]);
});
