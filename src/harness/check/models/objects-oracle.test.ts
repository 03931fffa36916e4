// Compares all other models with a second checker that tries all orders, on small random histories.

import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { HistoryEvent, HistoryModel } from '../../history/event.ts';
import { examine } from '../examination.ts';
import type { Operation } from '../operation.ts';
import { Pairing, pairOperations } from '../operation.ts';
import { drawBudget, judgeWithin } from '../testing/budgets.ts';
import { isLinearizable, type NaiveModel } from '../testing/oracle.ts';

/** CHECK_SEEDS sets another number. */
const SEEDS = Number(process.env['CHECK_SEEDS'] ?? 600);

interface Subject {
  readonly model: HistoryModel;
  readonly step: NaiveModel;
  readonly initial: unknown;
  readonly otherInitials?: readonly unknown[];
  /** Initial value as the history's header states it. */
  readonly header?: unknown;
  /** Returns an invocation with any possible answer, right or wrong. */
  readonly operation: (
    random: Random,
    number: number,
  ) => { readonly f: string; readonly given: unknown; readonly answer: unknown };
}

const sorted = (values: readonly unknown[]) => values.toSorted((a, b) => (String(a) < String(b) ? -1 : 1));
const same = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
const some = (random: Random, values: readonly number[]) => values.filter(() => random.chance(0.6));

const SUBJECTS: readonly Subject[] = [
  {
    model: 'set',
    initial: [],
    step: (state, { f, input, output, outcome }) => {
      if (f === 'add') return { state: sorted([...new Set([...(state as unknown[]), input])]) };
      return outcome !== 'ok' || same(state, sorted(output as unknown[])) ? { state } : undefined;
    },
    operation: (random, number) =>
      random.chance(0.5)
        ? { f: 'add', given: number, answer: number }
        : {
            f: 'read-all',
            given: null,
            answer: some(
              random,
              [0, 1, 2, 3].filter((each) => each <= number),
            ),
          },
  },
  {
    model: 'counter',
    initial: 0,
    step: (state, { f, input, output, outcome }) => {
      if (f === 'add') return { state: (state as number) + (input as number) };
      return outcome !== 'ok' || state === output ? { state } : undefined;
    },
    operation: (random) => {
      const amount = random.pick([-1, 1, 2]);
      return random.chance(0.5)
        ? { f: 'add', given: amount, answer: amount }
        : { f: 'read', given: null, answer: random.integer(-1, 4) };
    },
  },
  {
    model: 'mutex',
    initial: false,
    step: (state, { f }) => ((f === 'acquire') === state ? undefined : { state: f === 'acquire' }),
    operation: (random) => ({ f: random.pick(['acquire', 'release']), given: null, answer: null }),
  },
  {
    model: 'semaphore',
    initial: 2,
    header: 2,
    step: (state, { f, input }) => {
      const free = (state as number) + (f === 'acquire' ? -(input as number) : (input as number));
      return free < 0 || free > 2 ? undefined : { state: free };
    },
    operation: (random) => {
      const permits = random.integer(1, 2);
      return { f: random.pick(['acquire', 'acquire', 'release']), given: permits, answer: permits };
    },
  },
  {
    model: 'versioned-register',
    initial: [0, null],
    // Six operations cannot reach the answered versions from any other.
    otherInitials: [-6, -5, -4, -3, -2, -1, 1, 2, 3].map((version) => [version, null]),
    step: (state, { f, input, output, outcome }) => {
      const [version, value] = state as [number, unknown];
      if (f === 'read') return outcome !== 'ok' || same(state, output) ? { state } : undefined;
      const answered = outcome === 'ok' ? (output as [number | null, unknown])[0] : null;
      if (answered !== null && answered !== version + 1) return undefined;
      const [, argument] = input as [null, unknown];
      if (f === 'write') return { state: [version + 1, argument] };
      const [from, to] = argument as [unknown, unknown];
      return from === value ? { state: [version + 1, to] } : undefined;
    },
    operation: (random) => {
      const value = random.integer(1, 2);
      if (random.chance(0.5))
        return { f: 'read', given: [null, null], answer: random.chance(0.2) ? [0, null] : [random.integer(1, 3), value] };
      const f = random.pick(['write', 'write', 'cas']);
      const argument = f === 'write' ? value : [random.pick([null, 1, 2]), value];
      return { f, given: [null, argument], answer: [random.chance(0.3) ? null : random.integer(1, 2), argument] };
    },
  },
  {
    model: 'queue',
    initial: [],
    step: (state, { f, input, output, outcome }) => {
      const items = state as unknown[];
      if (f === 'enqueue') return { state: sorted([...items, input]) };
      // A dequeue of unknown outcome may have taken anything. These histories have none.
      if (outcome !== 'ok') return undefined;
      if (output === null) return items.length === 0 ? { state } : undefined;
      const at = items.indexOf(output);
      return at < 0 ? undefined : { state: items.toSpliced(at, 1) };
    },
    operation: (random, number) =>
      random.chance(0.5)
        ? { f: 'enqueue', given: number, answer: number }
        : { f: 'dequeue', given: null, answer: random.chance(0.3) ? null : random.integer(0, number) },
  },
  {
    model: 'fifo-queue',
    initial: [],
    step: (state, { f, input, output, outcome }) => {
      const [first = null, ...rest] = state as unknown[];
      if (f === 'enqueue') return { state: [...(state as unknown[]), input] };
      return outcome !== 'ok' || first === output ? { state: rest } : undefined;
    },
    // Only the search decides histories in which a value is enqueued twice.
    operation: (random) => {
      const value = random.integer(1, 3);
      return random.chance(0.6)
        ? { f: 'enqueue', given: value, answer: value }
        : { f: 'dequeue', given: null, answer: random.chance(0.2) ? null : value };
    },
  },
  {
    model: 'bank',
    initial: [2, 2, 2],
    header: { accounts: 3, balance: 2 },
    step: (state, { f, input, output, outcome }) => {
      if (f === 'read-all') return outcome !== 'ok' || same(state, output) ? { state } : undefined;
      const { from, to, amount } = input as { from: number; to: number; amount: number };
      const balances = [...(state as number[])];
      balances[from] = (balances[from] as number) - amount;
      balances[to] = (balances[to] as number) + amount;
      return balances[from] < 0 ? undefined : { state: balances };
    },
    operation: (random) => {
      if (random.chance(0.5))
        return {
          f: 'read-all',
          given: null,
          answer: random.pick([
            [2, 2, 2],
            [1, 3, 2],
            [1, 2, 3],
            [2, 1, 3],
            [2, 2, 1],
          ]),
        };
      const given = { from: random.integer(0, 1), to: random.integer(1, 2), amount: 1 };
      return { f: 'transfer', given, answer: given };
    },
  },
  {
    model: 'rw-register',
    initial: {},
    step: (state, { input, output, outcome }) => {
      const values = { ...(state as Record<string, unknown>) };
      for (const [f, key, value] of (outcome === 'ok' ? output : input) as [string, string, unknown][]) {
        if (f === 'w') values[key] = value;
        else if (outcome === 'ok' && (values[key] ?? null) !== value) return undefined;
      }
      return { state: Object.fromEntries(Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1))) };
    },
    operation: (random, number) => {
      // Sometimes a value is written twice, so a read does not show which write it saw.
      const written = random.chance(0.2) ? 1 : 10 + number;
      const steps = Array.from(
        { length: random.integer(1, 2) },
        () => [random.pick(['r', 'w']), random.pick(['x', 'y'])] as const,
      );
      const given = steps.map(([f, key], at) => [f, key, f === 'w' ? written + 100 * at : null]);
      const answer = given.map(([f, key, value]) => [f, key, f === 'w' ? value : random.pick([null, 1, 10, 11, 12, 110, 111])]);
      return { f: 'txn', given, answer };
    },
  },
];

/** Returns random events. Each operation is well-formed, but its answer may be wrong. */
function chaos(random: Random, { operation, model }: Subject): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const clients = random.integer(1, 3);
  const left = random.integer(1, 6);
  const underWay = new Map<number, ReturnType<Subject['operation']>>();
  for (let number = 0; number < left || underWay.size > 0;) {
    const process = random.integer(0, clients - 1);
    const running = underWay.get(process);
    const base = { index: events.length, process, timeNs: events.length * 1_000 };
    if (running === undefined) {
      if (number >= left) continue;
      const next = operation(random, number++);
      underWay.set(process, next);
      events.push({ ...base, type: 'invoke', f: next.f, value: next.given });
    } else {
      underWay.delete(process);
      const isUncertain = random.chance(0.15) && !(model === 'queue' && running.f === 'dequeue');
      const type = isUncertain ? 'info' : random.chance(0.1) ? 'fail' : 'ok';
      events.push({ ...base, type, f: running.f, value: type === 'ok' ? running.answer : running.given });
    }
  }
  return events;
}

const isRead = ({ f }: Operation) => f.startsWith('read');

test.each(SUBJECTS.map((subject) => [subject.model, subject] as const))('%s', { tags: 'heavy' }, async (model, subject) => {
  const seen = { valid: 0, violated: 0 };
  for (let seed = 0; seed < SEEDS; seed++) {
    const events = chaos(new Random(seed).fork(model), subject);
    const { sink, check } = examine({
      model,
      consistency: 'strict-serializable',
      initial: [subject.header ?? null],
      nilReadIsUnknown: false,
    });
    const pairing = new Pairing(sink);
    for (const event of events) pairing.add(event);
    const results = await check({});
    const verdicts = results.map(({ verdict }) => verdict);
    const operations = (await pairOperations(events)).filter((operation) => !(operation.outcome !== 'ok' && isRead(operation)));
    const expected = [subject.initial, ...(subject.otherInitials ?? [])].some((initial) =>
      isLinearizable(operations, subject.step, initial, true),
    )
      ? 'valid'
      : 'violated';
    const header = { model, initial: subject.header };
    for (const budget of [{ maxSteps: 1 }, drawBudget(new Random(seed))])
      expect([expected, 'unknown'], `seed ${seed}, with a budget`).toContain(await judgeWithin(events, header, budget));
    const verdict = verdicts.includes('violated') ? 'violated' : verdicts.includes('valid') ? 'valid' : 'unknown';
    if (verdict === 'unknown') {
      // There was nothing that could contradict anything.
      expect(expected, `seed ${seed}: ${JSON.stringify(events)}`).toBe('valid');
      continue;
    }
    expect(verdict, `seed ${seed}: ${JSON.stringify(events)} ${JSON.stringify(results)}`).toBe(expected);
    seen[verdict]++;
  }
  expect(seen.valid).toBeGreaterThan(SEEDS / 40);
  expect(seen.violated).toBeGreaterThan(SEEDS / 40);
});
