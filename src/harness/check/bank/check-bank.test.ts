import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { bankStartOf } from './accounts.ts';
import { checkBank } from './check-bank.ts';
import { HistoryStructureError, pairOperations } from '../operation.ts';
import type { BankSimulationOptions } from '../testing/simulated-bank.ts';
import { simulateBank } from '../testing/simulated-bank.ts';
import { transcript } from '../testing/transcript.ts';

const START = bankStartOf({ accounts: 3, balance: 10 });

async function check(text: string) {
  return checkBank(await pairOperations(transcript(text)), START);
}

const transfer = (from: number, to: number, amount: number) => JSON.stringify({ from, to, amount });

describe('a bank', () => {
  const done = `0 invoke transfer ${transfer(0, 1, 4)} \n 0 ok`;
  test.each([
    ['before any transfer', 'valid', '1 invoke read-all \n 1 ok [10, 10, 10]'],
    ['after a transfer', 'valid', `${done} \n 1 invoke read-all \n 1 ok [6, 14, 10]`],
    ['balances by account', 'valid', `${done} \n 1 invoke read-all \n 1 ok {"0": 6, "1": 14, "2": 10}`],
    [
      'a transfer under way, seen',
      'valid',
      `0 invoke transfer ${transfer(0, 1, 4)} \n 1 invoke read-all \n 1 ok [6, 14, 10] \n 0 ok`,
    ],
    [
      'a transfer under way, not seen',
      'valid',
      `0 invoke transfer ${transfer(0, 1, 4)} \n 1 invoke read-all \n 1 ok [10, 10, 10] \n 0 ok`,
    ],
    [
      'an unknown transfer that happened',
      'valid',
      `0 invoke transfer ${transfer(2, 0, 1)} \n 0 info \n 1 invoke read-all \n 1 ok [11, 10, 9]`,
    ],
    ['no read', 'unknown', done],
    ['a failed read', 'unknown', `${done} \n 1 invoke read-all \n 1 fail busy`],
    ['nothing', 'unknown', ''],
  ])('%s: %s', async (_, verdict, text) => {
    expect(await check(text)).toMatchObject({ checker: 'bank', verdict });
  });

  test.each([
    ['money from nowhere', `${done} \n 1 invoke read-all \n 1 ok [6, 15, 10]`, 'the total is 31, not 30'],
    ['a negative balance', '1 invoke read-all \n 1 ok [-1, 21, 10]', 'account 0 holds -1'],
    ['a missing account', '1 invoke read-all \n 1 ok [10, 10]', 'the total is 20, not 30'],
    ['an account without a balance', '1 invoke read-all \n 1 ok [10, 20, null]', 'account 2 holds nil'],
    ['another account', '1 invoke read-all \n 1 ok [10, 10, 10, 0]', 'there is an account "3", which was never created'],
    ['a read of nil', '1 invoke read-all \n 1 ok null', 'a read found no accounts'],
    ['half a unit', '1 invoke read-all \n 1 ok [9.5, 10.5, 10]', 'account 0 holds 9.5'],
    [
      'a lost transfer',
      `${done} \n 1 invoke read-all \n 1 ok [10, 10, 10]`,
      'no combination of the 0 transfers in flight explains the balances, given the 1 that had succeeded',
    ],
    [
      'a failed transfer that happened',
      `0 invoke transfer ${transfer(0, 1, 4)} \n 0 fail mismatch \n 1 invoke read-all \n 1 ok [6, 14, 10]`,
      'no combination of the 0 transfers in flight explains the balances, given the 0 that had succeeded',
    ],
  ])('%s is violated', async (_, text, reason) => {
    const result = await check(text);
    expect(result).toMatchObject({ verdict: 'violated', reason });
    expect(result.verdict === 'violated' && result.explanation.at(-1)).toContain('process 1: read-all -> ');
  });

  test('does not explain a read by a transfer that began after it, while a longer read was under way', async () => {
    const history = `1 invoke read-all \n 2 invoke read-all \n 2 ok [6, 14, 10] \n ${done} \n 1 ok [6, 14, 10]`;
    expect(await check(history)).toMatchObject({
      verdict: 'violated',
      reason: 'no combination of the 0 transfers in flight explains the balances, given the 0 that had succeeded',
    });
  });

  test('of which every read is explained has lost nothing', async () => {
    expect((await check(`${done} \n 1 invoke read-all \n 1 ok [6, 14, 10]`)).counts).toMatchObject({ unexplained: 0, lost: 0 });
    const violated = await check(`${done} \n 1 invoke read-all \n 1 ok [10, 10, 10]`);
    expect(violated.verdict).toBe('violated');
    expect(violated.counts).not.toHaveProperty('lost');
  });

  test('refuses what is no bank', async () => {
    for (const text of [
      '0 invoke add 1',
      '0 invoke transfer 5',
      `0 invoke transfer ${transfer(0, 3, 1)}`,
      '0 invoke read-all \n 0 ok 3',
    ]) {
      await expect(check(text), text).rejects.toBeInstanceOf(HistoryStructureError);
    }
    expect(() => bankStartOf(null)).toThrow('a bank needs initial: { accounts, balance } with two integers, not nil');
    expect(() => bankStartOf({ accounts: 0, balance: 1 })).toThrow(HistoryStructureError);
    expect([...bankStartOf({ accounts: 2, balance: 7 })]).toEqual([
      ['0', 7],
      ['1', 7],
    ]);
  });
});

const OPTIONS = { operations: 300, clients: 6, accounts: 4, balance: 20, unknownRate: 0.01 };

async function simulated(seed: number, options: Partial<BankSimulationOptions>, change = (events: HistoryEvent[]) => events) {
  const events = change(simulateBank({ ...OPTIONS, random: new Random(seed), ...options }));
  return checkBank(await pairOperations(events), bankStartOf(OPTIONS));
}

describe('simulated banks', () => {
  test('that are correct are valid, with every read explained', { tags: 'heavy' }, async () => {
    for (let seed = 0; seed < 60; seed++) {
      const result = await simulated(seed, {});
      expect(result, `seed ${seed}`).toMatchObject({ verdict: 'valid' });
      expect(result.counts['unexplained']).toBe(0);
      expect(result.counts['reads']).toBeGreaterThan(40);
    }
  });

  test('whose search gives up are undecided, and count the reads that it has not explained', async () => {
    const events = simulateBank({ ...OPTIONS, random: new Random(1), clients: 30 });
    const result = await checkBank(await pairOperations(events), bankStartOf(OPTIONS), { maxSteps: 10_000 });
    expect(result).toMatchObject({ verdict: 'unknown', unexamined: result.counts['unexplained'] });
    expect(result.counts['unexplained']).toBeGreaterThan(0);
    expect(result.counts).not.toHaveProperty('lost');
  });

  test.each(['torn', 'lost', 'overdraw'] as const)('that are %s are caught', async (bug) => {
    for (let seed = 0; seed < 20; seed++)
      expect(await simulated(seed, { bug }), `seed ${seed}`).toMatchObject({ verdict: 'violated' });
  });

  test('with an acknowledged transfer that never was are caught', async () => {
    const forge = (events: HistoryEvent[]) => {
      const chosen = events.find(({ type, error, value }) => {
        const { from, to } = (value ?? {}) as { from?: number; to?: number };
        return type === 'fail' && error === 'mismatch' && from !== to;
      }) as HistoryEvent;
      return events.map(({ error, ...event }) =>
        event.index === chosen.index ? { ...event, type: 'ok' as const } : { ...event, ...(error !== undefined && { error }) },
      );
    };
    for (let seed = 0; seed < 20; seed++)
      expect(await simulated(seed, { unknownRate: 0 }, forge)).toMatchObject({ verdict: 'violated' });
  });
});

test.each([
  ['[90, 10]', 'unknown'],
  ['[90, 11]', 'violated'],
  ['[91, 9]', 'violated'],
])('ten transfers overlap the first read, [90, 10], and a later read finds %s: %s', async (later, verdict) => {
  const each = (event: string) => Array.from({ length: 10 }, (_, at) => `${at + 1} ${event}`).join('\n');
  const read = (balances: string) => `0 invoke read-all \n 0 ok ${balances}`;
  const text = [each(`invoke transfer ${transfer(0, 1, 1)}`), read('[90, 10]'), each('ok'), read(later)].join('\n');
  expect(await checkBank(await pairOperations(transcript(text)), undefined)).toMatchObject({ verdict });
});
