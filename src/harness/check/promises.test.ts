// A verdict is about what the system promised, and names the strongest promise that held.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import type { HistoryHeader } from '../history/event.ts';
import { DELIVERIES } from '../history/promises.ts';
import { countedWords } from '../report/text/sections/checks.ts';
import { checkFile } from './check-file.ts';
import { promiseOf } from './strongest.ts';
import { verdictOn } from './testing/interleave.ts';
import { transcript } from './testing/transcript.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-promises-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** The operations of process 9 are the final reads. */
async function check(header: HistoryHeader, history: string, ...more: object[]) {
  const events = transcript(history).map((event) => (event.process === 9 ? { ...event, final: true } : event));
  const path = join(folder, 'history.jsonl');
  writeFileSync(
    path,
    [{ windtunnel: 'history', version: 1, ...header }, ...events, ...more].map((line) => JSON.stringify(line)).join('\n'),
  );
  const checked = await checkFile(path);
  return { ...checked, ...(await promiseOf(checked, { clock: systemClock, timeLimitMs: 60_000 })) };
}

describe('a queue', () => {
  /** '+1' enqueues, '-1' dequeues, '-' finds it empty, and '?' gets no answer. */
  const queue = (words: string) =>
    words
      .split(' ')
      .map((word, at) => {
        if (word.startsWith('+')) return `0 invoke enqueue ${word.slice(1)}\n0 ok`;
        return word === '?' ? `${at + 10} invoke dequeue\n${at + 10} info` : `1 invoke dequeue\n1 ok ${word.slice(1) || 'null'}`;
      })
      .join('\n');

  // Linearizable, exactly once, at least once, at most once.
  test.each([
    ['+1 -1 -', 'valid valid valid valid'],
    ['+1 - -1 -', 'violated valid valid valid'],
    ['+1 -1 -1 -', 'violated violated valid violated'],
    ['+1 +2 -1 -', 'violated violated violated valid'],
    ['+1 +2 -1 -1 -', 'violated violated violated violated'],
    ['+1 +2 ? -1 -', 'valid unknown unknown valid'],
    ['+1 +2 +3 ? -1 -', 'violated violated violated valid'],
    ['+1 +2 -1 - ?', 'violated violated violated valid'],
    ['+1 +2 -1', 'valid unknown unknown valid'],
    ['+1 -2 -1 -', 'violated violated violated violated'],
  ])('with %s is %s', async (words, verdicts) => {
    const promises = ['strict-serializable', ...DELIVERIES] as const;
    const results = await Promise.all(promises.map((promise) => verdictOn(transcript(queue(words)), 'queue', promise)));
    expect(results.map(({ verdict }) => verdict).join(' ')).toBe(verdicts);
  });

  test('has its losses counted despite a duplicate', async () => {
    expect((await check({ model: 'queue' }, queue('+1 +2 +3 -1 -1 -'))).results).toMatchObject([
      {
        reason: '2 lost: 2 acknowledged but never dequeued (2, 3); 1 came out 2 times and went in 1 times',
        counts: { lost: 2, duplicated: 1 },
      },
    ]);
  });

  test('gives a lower bound of its losses if dequeues were not answered', async () => {
    expect((await check({ model: 'queue' }, queue('+1 +2 +3 ? ? -'))).summary).toContain(
      'at least 1 lost: 3 acknowledged but never dequeued (1, 2, 3), and 2 unanswered dequeues may have taken up to 2 of them',
    );
    expect(countedWords({ missing: 3, lost: 1 })).toEqual(['3 missing', 'at least 1 lost']);
    expect(countedWords({ missing: 3, lost: 3 })).toEqual(['3 missing', '3 lost']);
  });

  test('is not called at-most-once if nothing ever came out', async () => {
    expect(await verdictOn(transcript(queue('+1 +2 - -')), 'queue', 'at-most-once')).toMatchObject({ verdict: 'unknown' });
  });

  test('says how much only unanswered dequeues explain', async () => {
    expect((await check({ model: 'queue' }, queue('+1 +2 ? ? ? -'))).summary).toContain(
      'undecided: 2 acknowledged but never dequeued (1, 2); the 3 dequeues that got no response may have taken them',
    );
  });

  test('that is read to its end does not pass while unanswered dequeues may have taken values', async () => {
    const history = queue('+1 +2 ? -1');
    expect(await check({ model: 'queue' }, `${history}\n9 invoke dequeue\n9 ok null`)).toMatchObject({ verdict: 'unknown' });
    expect(await check({ model: 'queue' }, `${history}\n9 invoke dequeue\n9 fail`)).toMatchObject({ verdict: 'unknown' });
  });

  test('is not excused by another one', async () => {
    const keyed = (key: string, words: string) => queue(words).replaceAll(/invoke \w+/g, `$& @${key}`);
    expect(await check({ model: 'queue' }, `${keyed('a', '+1 -1 -')}\n${keyed('b', '+2 ? -')}`)).toMatchObject({
      verdict: 'unknown',
    });
  });

  test('that kept more than it promised says so', async () => {
    const checked = await check({ model: 'queue', consistency: 'at-least-once' }, queue('+1 - -1 -'));
    expect(checked).toMatchObject({ verdict: 'valid', promised: 'at-least-once', strongest: 'exactly-once' });
  });
});

describe('lists', () => {
  const stale = '0 invoke append 1 @a\n0 ok\n1 invoke read @a\n1 ok []\n';

  test('with a stale read are not linearizable, but keep a weaker promise', async () => {
    const history = `${stale}9 invoke read @a\n9 ok [1]`;
    const strongest = 'strong-session-serializable';
    expect(await check({ model: 'append' }, history)).toMatchObject({ verdict: 'violated', promised: 'linearizable', strongest });
    expect(await check({ model: 'append', consistency: 'read-committed' }, history)).toMatchObject({
      verdict: 'valid',
      strongest,
    });
  });

  test.each([
    ['append', `${stale}9 invoke read @a\n9 ok []`],
    ['set', '0 invoke add 1\n0 ok\n9 invoke read-all\n9 ok []'],
    ['list-append', '0 invoke txn [["append",0,1]]\n0 ok\n9 invoke txn [["r",0,null]]\n9 ok [["r",0,[]]]'],
  ] as const)('of the model %s may lose nothing under any promise', async (model, history) => {
    expect((await check({ model, consistency: 'read-committed' }, history)).results).toMatchObject([
      { verdict: 'valid' },
      { checker: 'acknowledged-writes', verdict: 'violated', reason: '1 lost (1)' },
    ]);
  });

  test('that lose an append hold no model', async () => {
    expect(await check({ model: 'append' }, `${stale}9 invoke read @a\n9 ok []`)).toMatchObject({ strongest: 'none' });
  });
});

test('a bank with snapshots may show old balances, but not at the end, and no wrong total', async () => {
  const verdictOf = async (consistency: 'strict-serializable' | 'snapshot-isolation', during: string, last: string) => {
    const history = `0 invoke transfer {"from":0,"to":1,"amount":1}\n0 ok\n1 invoke read-all\n1 ok ${during}\n9 invoke read-all\n9 ok ${last}`;
    return (await check({ model: 'bank', initial: { accounts: 2, balance: 5 }, consistency }, history)).verdict;
  };
  expect(await verdictOf('strict-serializable', '[5,5]', '[4,6]')).toBe('violated');
  expect(await verdictOf('snapshot-isolation', '[5,5]', '[4,6]')).toBe('valid');
  expect(await verdictOf('snapshot-isolation', '[5,6]', '[4,6]')).toBe('violated');
  expect(await verdictOf('snapshot-isolation', '[5,5]', '[5,5]')).toBe('violated');
});

test('a header with an unknown promise, or one of another model, is refused', async () => {
  await expect(check({ model: 'queue', consistency: 'often' as never }, '')).rejects.toThrow('consistency must be one of');
  await expect(check({ model: 'append', consistency: 'fenced' }, '')).rejects.toThrow('cannot be checked for fenced');
});

describe('replicas', () => {
  const adds = '0 invoke add 1\n0 ok\n0 invoke add 2\n0 ok\n0 invoke add 3\n0 info\n9 invoke read-all\n9 ok [1,2,3]';
  const of = (node: string, value: unknown, more = {}) => ({
    process: 'replica',
    type: 'ok',
    f: 'read-all',
    node,
    value,
    ...more,
  });
  const compared = async (header: HistoryHeader, history: string, ...reads: object[]) => {
    const { results, note } = await check(header, history, ...reads);
    expect(note).toBeUndefined();
    return results.find(({ checker }) => checker === 'replicas');
  };

  test('of a set agree in any order', async () => {
    expect(await compared({ model: 'set' }, adds, of('a', [1, 2, 3]), of('b', [3, 2, 1]))).toMatchObject({ verdict: 'valid' });
  });

  test('that differ are named, with the elements', async () => {
    expect(await compared({ model: 'set' }, adds, of('a', [1, 7]), of('b', [1, 2, 3]), of('c', [1, 2, 3]))).toMatchObject({
      verdict: 'violated',
      reason: 'a lacks 2 of the 3 elements of b and c, 1 of them acknowledged (2, 3), and has 1 more than b and c (7)',
      counts: { members: 3, differing: 1, missing: 2 },
      culprit: { input: 2 },
    });
  });

  test.each([
    ['append', [1, 2], [2, 1], 'on key "k", b has [2,1] instead of the [1,2] of a'],
    ['register-map', 1, null, 'on key "k", b has nil instead of the 1 of a'],
  ] as const)('of the model %s are compared by key', async (model, first, second, reason) => {
    const reads = [of('a', first, { key: 'k' }), of('b', second, { key: 'k' }), of('a', null, { key: 'l' })];
    expect(await compared({ model }, '', ...reads)).toMatchObject({ verdict: 'violated', reason });
  });

  test.each(['k', 'l', 'm'])('that differ only on the key %s are found', async (odd) => {
    const reads = ['k', 'l', 'm'].flatMap((key) => [of('a', 1, { key }), of('b', key === odd ? 2 : 1, { key })]);
    expect(await compared({ model: 'register-map' }, '', ...reads)).toMatchObject({
      verdict: 'violated',
      reason: `on key "${odd}", b has 2 instead of the 1 of a`,
    });
  });

  test('that cannot be read leave doubt, unless they point to a leader', async () => {
    expect(
      await compared({ model: 'set' }, adds, of('a', [1]), of('b', null, { type: 'info', error: 'ECONNRESET' })),
    ).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('b could not be read (ECONNRESET)'),
    });
    expect(await compared({ model: 'set' }, adds, of('a', [1]), of('b', null, { type: 'fail' }))).toBeUndefined();
  });
});
