// Compares the checker of queues with a search of all orders, on histories with drains, repeated values and unanswered operations.

import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type Operation, pairOperations } from '../operation.ts';
import { drawBudget, judgeWithin } from '../testing/budgets.ts';
import { transcript } from '../testing/transcript.ts';
import { checkQueue } from './check-queue.ts';

/** CHECK_SEEDS sets another number. */
const SEEDS = Number(process.env['CHECK_SEEDS'] ?? 1_000);

/** Runs a queue that sometimes gives out a wrong value, or none. Each operation takes effect at some moment of its call. */
function drawHistory(random: Random): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const queue: number[] = [];
  const underWay = new Map<number, { f: string; value: number | null; answer?: unknown }>();
  const operations = random.integer(4, 9);
  const clients = random.integer(1, 4);
  const hasRepeats = random.chance(0.5);
  const take = () => queue.splice(random.chance(0.3) ? random.integer(0, queue.length) : 0, 1)[0] ?? null;
  for (let begun = 0; begun < operations || underWay.size > 0;) {
    const process = random.integer(0, clients - 1);
    const base = { index: events.length, process, timeNs: events.length };
    const running = underWay.get(process);
    if (running === undefined) {
      if (begun++ >= operations) continue;
      const f = random.pick(['enqueue', 'enqueue', 'enqueue', 'dequeue', 'dequeue', 'drain']);
      const value = f === 'enqueue' ? (hasRepeats ? random.integer(1, 2) : begun) : null;
      underWay.set(process, { f, value });
      events.push({ ...base, type: 'invoke', f, value });
    } else if (running.answer !== undefined) {
      underWay.delete(process);
      const { f, value, answer } = running;
      events.push(random.chance(0.1) ? { ...base, type: 'info', f, value } : { ...base, type: 'ok', f, value: answer });
    } else if (running.value !== null) {
      queue.push(running.value);
      running.answer = running.value;
    } else running.answer = running.f === 'dequeue' ? take() : [...queue].map(take).filter((each) => each !== null);
  }
  return events;
}

/** An operation, and the results that it has still to get. A drain is a row of dequeues, of which the last finds the queue empty. */
interface Unfinished {
  readonly operation: Operation;
  readonly results: readonly unknown[];
}

/** Whether some order explains the operations. An unanswered dequeue may take one value, and an unanswered drain any number. */
function hasOrder(operations: readonly Operation[], isFifo: boolean): boolean {
  const dead = new Set<string>();
  const search = (left: readonly Unfinished[], items: readonly unknown[]): boolean => {
    const firstReturn = Math.min(...left.map(({ operation }) => operation.returnedAt));
    if (firstReturn === Infinity) return true;
    const position = JSON.stringify([left.map(({ operation, results }) => [operation.index, results]), items]);
    if (dead.has(position)) return false;
    dead.add(position);
    const reachable = isFifo ? items.slice(0, 1) : items;
    return left.some(({ operation, results }, at) => {
      const { f, input, outcome, calledAt } = operation;
      if (calledAt > firstReturn) return false;
      const others = left.toSpliced(at, 1);
      if (f === 'enqueue') return search(others, [...items, input]);
      if (outcome !== 'ok') return reachable.some((_, place) => search(f === 'drain' ? left : others, items.toSpliced(place, 1)));
      if (results.length === 0) return items.length === 0 && search(others, items);
      return (isFifo ? results.slice(0, 1) : results).some((result, which) => {
        if (!reachable.includes(result)) return false;
        const rest = f === 'drain' ? left.with(at, { operation, results: results.toSpliced(which, 1) }) : others;
        return search(rest, items.toSpliced(items.indexOf(result), 1));
      });
    });
  };
  return search(
    operations.map((operation) => ({ operation, results: [operation.output ?? []].flat() })),
    [],
  );
}

test.each(['queue', 'fifo-queue'] as const)(
  'no verdict on a %s contradicts that search, with any budget',
  { tags: 'heavy' },
  async (model) => {
    const seen = { valid: 0, violated: 0, unknown: 0 };
    for (let seed = 0; seed < SEEDS; seed++) {
      const random = new Random(seed);
      const events = drawHistory(random);
      const story = events.map(({ process, type, f, value }) => `${process} ${type} ${f} ${JSON.stringify(value)}`).join('; ');
      const isRight = hasOrder(await pairOperations(events), model === 'fifo-queue');
      const verdict = await judgeWithin(events, { model }, {});
      expect(isRight ? ['valid', 'unknown'] : ['violated'], story).toContain(verdict);
      seen[verdict ?? 'unknown']++;
      for (const budget of [{ maxSteps: 1 }, drawBudget(random)])
        expect(await judgeWithin(events, { model }, budget), story).not.toBe(isRight ? 'violated' : 'valid');
    }
    expect(Math.min(seen.valid, seen.violated)).toBeGreaterThan(SEEDS / 20);
    expect(seen.unknown).toBeLessThan(SEEDS / 5);
  },
);

test('a search that gives up names the repeated value', async () => {
  const calls = ['enqueue 1', 'enqueue 1', 'enqueue 2', 'enqueue 2'].map((call) => `0 invoke ${call}\n0 ok`);
  const takes = [1, 2, 1, 2].map((value) => `1 invoke dequeue\n1 ok ${value}`);
  const operations = await pairOperations(transcript([...calls, ...takes].join('\n')));
  expect(await checkQueue(operations, 'strict-serializable', 'fifo', { maxSteps: 1 })).toMatchObject({
    verdict: 'unknown',
    unexamined: 8,
    reason: '1 was enqueued more than once, and the search for an order of the copies gave up',
  });
});
