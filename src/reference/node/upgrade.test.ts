// The steps of an upgrade, without a running node. upgrade.long.test.ts starts real ones.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { startTimeOf } from '../../runtime/process-identity.ts';
import { encodeConfiguration } from '../raft/configuration.ts';
import { encodeCommand } from '../store/command.ts';
import { FORMAT, headOfStore, migrateStore } from '../store/format.ts';
import { StateMachine } from '../store/state-machine.ts';
import { openStore } from '../store/store.ts';
import { plain } from '../store/testing/edge-writes.ts';
import { openDataFolder } from './data-folder.ts';
import { openLog } from './log.ts';
import { CLUSTER_ID, filesOf, unpackFolder } from './testing/stored-folders.ts';
import { beginUpgrade, upgradeStore } from './upgrade.ts';

let [base, folder, store, segment] = ['', '', '', ''];
beforeEach(() => {
  base = mkdtempSync(join(tmpdir(), 'windtunnel-upgrade-'));
  folder = join(base, 'n1');
  store = join(folder, 'store.db');
  segment = join(folder, 'log/log-0000000001.wal');
});
afterEach(() => rmSync(base, { recursive: true }));

const openOwnLog = async () => openLog({ folder: join(folder, 'log'), hasFirstRules: await beginUpgrade(folder, store) });

async function readLog() {
  const log = await openOwnLog();
  await log.close();
  return log;
}

const versionsIn = async () => [...new Set((await readLog()).entries.flatMap(({ data }) => data[0] ?? []))];

function change(sql: string): void {
  const database = new DatabaseSync(store);
  database.exec(sql);
  database.close();
}

function removeStore(): void {
  for (const suffix of ['', '-wal', '-shm']) rmSync(store + suffix, { force: true });
}

test.each([
  ['b721629-stopped', 0],
  ['36c25bba-stopped', 1],
  ['both-releases', 1],
])('the commands of %s have version %i, with and without their store', async (name, version) => {
  for (const harm of [() => {}, removeStore, () => writeFileSync(store, 'not a database'.repeat(100))]) {
    rmSync(folder, { recursive: true, force: true });
    unpackFolder(name, base);
    harm();
    expect(await versionsIn()).toEqual([version]);
    expect(await versionsIn()).toEqual([version]);
  }
});

test('commands that are added to the log of the first release keep their own version', async () => {
  unpackFolder('b721629-stopped', base);
  const log = await openOwnLog();
  const entry = { index: log.entries.length + 1, term: 9, kind: 'command', data: encodeCommand(plain('select 1')) } as const;
  await log.append([{ hardState: undefined, entries: [entry] }]);
  await log.close();
  expect(await versionsIn()).toEqual([0, 1]);
});

test('a change of members in the segment of the first release is part of the log', async () => {
  unpackFolder('both-releases', base);
  const log = await openOwnLog();
  const data = encodeConfiguration({ voters: ['n1', 'n2'] });
  await log.append([
    { hardState: undefined, entries: [{ index: log.entries.length + 1, term: 9, kind: 'configuration', data }] },
  ]);
  await log.close();
  expect((await readLog()).configuration.voters).toEqual(['n1', 'n2']);
});

test.each([undefined, 2, 3])('an upgraded store equals one made from the log (failure in the step to %s)', async (failing) => {
  unpackFolder('b721629-stopped', base);
  const log = await readLog();
  if (failing !== undefined) {
    const fail = (format: number) => {
      if (format === failing) throw new Error('no space left');
    };
    expect(() => migrateStore(store, (index) => ({ index, term: 99, checksum: 99 }), fail)).toThrow('no space left');
    expect(headOfStore(store)?.format).toBe(failing - 1);
  }
  upgradeStore(store, log);
  const [upgraded, made] = [new StateMachine({ path: store }), new StateMachine({ path: ':memory:' })];
  made.apply(log.entries);
  const data = encodeCommand(plain('create table seen as select rowid, name, sql from sqlite_master'));
  const states = [upgraded, made].map((machine) => {
    const outcomes = machine.apply([{ index: log.entries.length + 1, term: 9, data }]);
    return { outcomes, applied: machine.applied, digest: machine.digest(), closed: machine.close() };
  });
  expect(states[0]).toEqual(states[1]);
  expect(states[0]?.outcomes).toMatchObject([{ ok: true }]);
});

test('openStore upgrades a store by itself, and its node still knows the rules of the log', async () => {
  unpackFolder('b721629-stopped', base);
  const { appliedIndex } = headOfStore(store) ?? {};
  const opened = await openStore({ path: store });
  await opened.close();
  expect(headOfStore(store)).toMatchObject({ format: FORMAT, appliedIndex });
  expect(await versionsIn()).toEqual([0]);
  change(`update _windtunnel_meta set format = ${FORMAT + 1}`);
  await expect(openStore({ path: store })).rejects.toThrow(`has format ${FORMAT + 1}`);
});

test('a store that is ahead of its log stays as it is', async () => {
  unpackFolder('b721629-stopped', base);
  const log = await readLog();
  expect(upgradeStore(store, { ...log, entries: log.entries.slice(0, -1) })).toBe(log.entries.length);
  expect(headOfStore(store)?.format).toBe(1);
});

/** A newer header need not have our checksum, and nothing need follow it. */
const newerSegment = () => Buffer.concat([Buffer.from('WTRL'), Buffer.from([4, 0, 0, 0]), Buffer.alloc(100, 7)]);

test.each([
  [`store.db has format ${FORMAT + 1}`, () => change(`update _windtunnel_meta set format = ${FORMAT + 1}`)],
  ['store.db has format 0', () => change('update _windtunnel_meta set format = 0')],
  ['store.db has no format', () => change('drop table _windtunnel_meta')],
  ['02.wal has version 4', () => writeFileSync(segment.replace('1.wal', '2.wal'), newerSegment())],
])('a folder is refused and left alone: %s', async (message, makeForeign) => {
  unpackFolder('36c25bba-stopped', base);
  makeForeign();
  const before = filesOf(folder);
  await expect(openOwnLog()).rejects.toMatchObject({ code: 'other-format', message: expect.stringContaining(message) as string });
  expect(filesOf(folder)).toEqual(before);
});

test('a changed byte in the version of a segment is damage', async () => {
  unpackFolder('36c25bba-stopped', base);
  writeFileSync(segment, readFileSync(segment).fill(7, 4, 5));
  await expect(openOwnLog()).rejects.toMatchObject({ code: 'log-damaged' });
});

test('a folder that a node of the first release still uses is refused', async () => {
  unpackFolder('b721629-stopped', base);
  writeFileSync(join(folder, `lock-${process.pid}-${startTimeOf(process.pid) ?? 0}`), '');
  await expect(openDataFolder({ path: folder, clusterId: CLUSTER_ID, nodeId: 'n1' })).rejects.toMatchObject({ code: 'in-use' });
});
