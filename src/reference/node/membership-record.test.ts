import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openMembershipRecord, recordFilesOf } from './membership-record.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-membership-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const open = (hasTerm = false) => openMembershipRecord(recordFilesOf(folder), hasTerm);

test('an empty folder is of a new node, one with a term of a member', async () => {
  expect(await open()).toMatchObject({ stage: 'new', recovery: undefined });
  expect(await open(true)).toMatchObject({ stage: 'member', recovery: undefined });
});

test('a node that was ready to found the cluster still is after a restart', async () => {
  await (await open()).recordReady();
  expect(await open()).toMatchObject({ stage: 'ready' });
  expect(await open(true)).toMatchObject({ stage: 'member' });
});

test('a loss is remembered until it is over, and then as one that is', async () => {
  await (await open()).beginRecovery(5);
  const again = await open();
  expect(again).toMatchObject({ stage: 'member', recovery: { incarnation: 5, over: false } });
  await again.finishRecovery();
  expect(again.recovery).toEqual({ incarnation: 5, over: true });
  expect((await open(true)).recovery).toEqual({ incarnation: 5, over: true });
});

test.each(['', 'null', '{"incarnation":5}', '{"incarnation":"5","over":true}'])(
  'a record %j is damage, not a guess',
  async (text) => {
    writeFileSync(join(folder, 'recovery.json'), text);
    await expect(open()).rejects.toMatchObject({ code: 'damaged-record' });
  },
);
