// Every checker says "lost" or "stale read" only if the history proves it.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { HistoryHeader } from '../history/event.ts';
import { boundOfLosses } from '../result/evidence.ts';
import type { CheckResult } from '../result/schema.ts';
import { checkFile, countsOf } from './check-file.ts';
import { operationsLost } from './verdicts.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-missing-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns the events of an operation that overlaps no other. */
function done(f: string, input: unknown, output: unknown = input, more: object = {}): object[] {
  return [
    { process: 0, type: 'invoke', f, value: input, ...more },
    { process: 0, type: 'ok', f, value: output, ...more },
  ];
}

function heldBy(f: string, values: readonly unknown[], more: object = {}): object[] {
  return values.map((value, at) => ({ process: 'replica', type: 'ok', f, node: `n${at + 1}`, value, ...more }));
}

/** Returns the reasons of all violations but that of `replicas`, and the count of a run's `operationsLost`. */
async function check(header: HistoryHeader, events: readonly object[][]): Promise<{ reason: string; lost: number | undefined }> {
  const path = join(folder, 'history.jsonl');
  const lines = [{ windtunnel: 'history', version: 1, ...header }, ...events.flat()];
  writeFileSync(path, lines.map((line) => JSON.stringify(line)).join('\n'));
  const results = (await checkFile(path)).results.filter(({ checker }) => checker !== 'replicas');
  const checks = results.map((result) => ({ verdict: result.verdict, counts: countsOf(result) }) as CheckResult);
  const reasons = results.flatMap((result) => (result.verdict === 'violated' ? [result.reason] : []));
  return { reason: reasons.join('\n'), lost: operationsLost(checks) };
}

const FINAL = { final: true };

describe('a register', () => {
  const write = (value: number): object[] => done('write', value);
  const read = (value: number, more?: object): object[] => done('read', null, value, more);
  const cas = (from: number, to: number): object[] => done('cas', [from, to]);
  const deposed = [write(1), write(2), write(3), read(3), read(1), read(1)];

  test.each([
    ['is overwritten after the old reads', [write(4), read(4)], 'a lost write or a stale read: ', undefined],
    ['shows the write again', [read(3)], 'a stale read: read -> 1 began after write 3 ', undefined],
    ['builds on the write', [cas(3, 4), read(4)], 'a stale read: ', undefined],
    ['shows the next missed write', [write(4), read(1), read(4)], 'a stale read: ', undefined],
    ['shows the same value from another write', [write(3), read(3)], 'a lost write or a stale read: ', undefined],
    ['builds on the old value', [cas(1, 4)], 'a lost write: ', 1],
    ['ends with the old value', [heldBy('read', [1, 1, 1]), read(1, FINAL)], 'a lost write: ', 1],
    ['ends with the old value on one member', [heldBy('read', [1, 3, 3]), read(1, FINAL)], 'a stale read: ', undefined],
  ])('that %s', async (_, rest, reason, lost) => {
    expect(await check({ model: 'register' }, [...deposed, ...rest])).toEqual({
      reason: expect.stringMatching(`^${reason}`),
      lost,
    });
  });

  test('is judged by any read of the old value that is proven to be stale', async () => {
    const events = [write(1), write(2), read(1), write(3), read(1), read(3), write(4), read(1)];
    expect((await check({ model: 'register' }, events)).reason).toMatch(/^a stale read: /);
  });
});

describe('a final read that lacks an acknowledged write', () => {
  const key = { key: '0' };
  const appends = [done('append', 1, 1, key), done('append', 2, 2, key)];
  const same = (list: number[]): unknown => list;
  const subjects = [
    { header: { model: 'set' }, writes: [done('add', 1), done('add', 2)], f: 'read-all', more: {}, show: same },
    {
      header: { model: 'set', consistency: 'read-committed' },
      writes: [done('add', 1), done('add', 2)],
      f: 'read-all',
      more: {},
      show: same,
    },
    { header: { model: 'append' }, writes: appends, f: 'read', more: key, show: same },
    { header: { model: 'append', consistency: 'read-committed' }, writes: appends, f: 'read', more: key, show: same },
    {
      header: { model: 'list-append', consistency: 'read-committed' },
      writes: [done('txn', [['append', 0, 1]]), done('txn', [['append', 0, 2]])],
      f: 'txn',
      more: key,
      input: [['r', 0, null]],
      show: (list: number[]) => [['r', 0, list]],
    },
    {
      header: { model: 'log' },
      writes: appends,
      f: 'read-all',
      more: key,
      show: (list: number[]) => list.map((value) => [value, value]),
    },
  ];

  describe.each(subjects)('of $header', ({ header, writes, f, more, input = null, show }) => {
    test.each([
      [0, /^(1 lost[ :](?!or)|a lost write:)/, 1],
      [1, /^(1 lost or stale|a lost write or a stale read:)/, undefined],
      [2, /^(1 missed by a stale read|a stale read:)/, 0],
    ])('which %i of 3 members hold', async (holders, reason, lost) => {
      const held = [0, 1, 2].map((at) => show(at < holders ? [1, 2] : [1]));
      const events = [...writes, heldBy(f, held, more), done(f, input, show([1]), { ...more, ...FINAL })];
      expect(await check(header as HistoryHeader, events)).toEqual({ reason: expect.stringMatching(reason), lost });
    });
  });
});

test.each([
  [
    'a set that a read had shown',
    'set',
    [done('add', 1), done('read-all', null, [1]), done('read-all', null, [])],
    '1 lost or stale (1)',
    undefined,
  ],
  [
    'a set whose load went on',
    'set',
    [done('add', 1), done('read-all', null, []), done('add', 2)],
    '1 lost or stale (1)',
    undefined,
  ],
  [
    'a list that shows it later',
    'append',
    [done('append', 1), done('read', null, []), done('read', null, [1])],
    'a stale read: ',
    0,
  ],
  [
    'a list that had shown it before the final read',
    'append',
    [done('append', 1), done('read', null, [1]), done('read', null, [], FINAL)],
    'a lost write: ',
    1,
  ],
  [
    'a log that a later poll reads',
    'log',
    [done('append', 1, 1), done('append', 2, 2), done('read-all', null, [[1, 1]]), done('poll', { after: 1 }, [[2, 2]])],
    '1 missed by a stale read: ',
    0,
  ],
  [
    'a queue that was not emptied',
    'queue',
    [done('enqueue', 1), done('enqueue', 2), done('dequeue', null), done('dequeue', null, 1)],
    '1 lost or stale: ',
    undefined,
  ],
] as const)('a write is missing from %s', async (_, model, events, reason, lost) => {
  const found = await check({ model }, events);
  expect({ ...found, reason: found.reason.slice(0, reason.length) }).toEqual({ reason, lost });
});

test('a write that may be lost forbids a total of 0, and makes another total a lower bound', () => {
  const counted = (counts: object): CheckResult => ({ verdict: 'violated', counts }) as CheckResult;
  const unclear = counted({ 'lost or stale': 1 });
  expect(operationsLost([counted({ lost: 0 }), unclear])).toBeUndefined();
  expect(operationsLost([counted({ lost: 2 }), unclear])).toBe(2);
  expect(boundOfLosses([counted({ lost: 2 }), unclear])).toBe('at least ');
  expect(boundOfLosses([counted({ lost: 0, 'lost or stale': 1 })])).toBe('');
});
