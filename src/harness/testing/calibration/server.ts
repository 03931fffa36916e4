// A server for all checked workloads. It can be sound but awkward, and it can have a planted bug.

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { sleep, systemClock } from '../../../runtime/clock.ts';
import type { TransactionStep } from '../../workloads/checked/transactions-client.ts';
import { httpServer, type TestServer } from '../../workloads/testing/servers.ts';

/**
 * `slow-to-connect`: a session, and above all a reader of the log, takes long to start.
 * `slow-to-show`: reads see the data of some time ago, which weak consistency models allow.
 * `dropping-sessions`: some calls are applied, and then end their session without a response. A lock ends with its session.
 * `timing-out`: some calls are applied, and get the status 503.
 * `not-empty`: an earlier run has left its data, with the same values that this run would write.
 */
export const HABITS = ['plain', 'slow-to-connect', 'slow-to-show', 'dropping-sessions', 'timing-out', 'not-empty'] as const;
export type Habit = (typeof HABITS)[number];

/**
 * `forgets`: some changes are acknowledged and not applied.
 * `keeps-nothing`: all changes but the opening of accounts are acknowledged and not applied.
 * `stale`: reads see the data from before the last change.
 * `misleads`: some calls are applied, and get the status 429.
 */
export type Bug = 'forgets' | 'keeps-nothing' | 'stale' | 'misleads';

/** Longer than the second of silence after which a reader of a log seems to be at the end. */
const DELAY_MS = 1_500;
const CONNECT_MS = 200;
const FORGETS_EVERY = 5;
const FAILS_EVERY = 23;

type Accounts = Readonly<Record<string, number>>;
type Lists = Readonly<Record<string, readonly number[]>>;
type Change = readonly [after: unknown, result: unknown];

/** Each function returns the object's next state and the result. A function that changes nothing returns the same state. */
const FUNCTIONS = {
  get: (held: unknown): Change => [held, held],
  put: (_held: unknown, value: unknown): Change => [value, true],
  cas: (held: unknown, [from, to]: readonly number[]): Change => (held === from ? [to, true] : [held, false]),
  add: (held = 0, delta: number): Change => [held + delta, held + delta],
  push: (held: readonly number[] = [], value: number): Change => [[...held, value], held.length],
  take: (held: readonly number[] | undefined): Change => (held?.[0] === undefined ? [held, null] : [held.slice(1), held[0]]),
  open: (held: Accounts = {}, [name, balance]: readonly [string, number]): Change => [{ [name]: balance, ...held }, true],
  transfer(held: Accounts, [from, to, amount]: readonly [string, string, number]): Change {
    const [source = 0, destination = 0] = [held[from], held[to]];
    return source < amount ? [held, false] : [{ ...held, [from]: source - amount, [to]: destination + amount }, true];
  },
  transact(held: Lists | undefined, steps: readonly TransactionStep[]): Change {
    let lists = held;
    const results = steps.map((step) => {
      if (step.type === 'append') lists = { ...lists, [step.key]: [...(lists?.[step.key] ?? []), step.value] };
      return lists?.[step.key];
    });
    return [lists, results];
  },
  acquire: (held: unknown, session: number): Change => (held === undefined ? [session, true] : [held, false]),
  release: (held: unknown, session: number): Change => [held === session ? undefined : held, true],
};

export interface Request {
  readonly session: number;
  readonly object: string;
  readonly f: keyof typeof FUNCTIONS;
  readonly argument?: unknown;
}

const OLD = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
/** Old registers and messages are missing, because a run refuses to destroy them. */
const OLD_DATA = {
  set: OLD,
  log: OLD,
  counter: 78,
  ids: 12,
  bank: { 0: 140, 1: 60, 2: 0, 3: 200 },
  ...Object.fromEntries(OLD.map((key) => [`list-${key - 1}`, [key, key + 12]])),
  transactions: Object.fromEntries(OLD.map((key) => [key - 1, [key, key + 12]])),
};

class Store {
  readonly #habit: Habit;
  readonly #bug: Bug | undefined;
  /** All states of each object, oldest first. */
  readonly #versions = new Map<string, { readonly state: unknown; readonly atMs: number }[]>();
  readonly #changes = new Map<string, number>();

  constructor(habit: Habit, bug: Bug | undefined) {
    this.#habit = habit;
    this.#bug = bug;
    if (habit !== 'not-empty') return;
    for (const [object, state] of Object.entries(OLD_DATA)) this.#versions.set(object, [{ state, atMs: -Infinity }]);
  }

  /** Returns the result, and whether this is one of the changes that go wrong afterwards. */
  call({ object, f, argument }: Request): { readonly result: unknown; readonly isUnlucky: boolean } {
    const versions = this.#versions.get(object) ?? [];
    const apply = (state: unknown) => (FUNCTIONS[f] as (state: unknown, argument: unknown) => Change)(state, argument);
    const held = versions.at(-1)?.state;
    const [after, result] = apply(held);
    const nowMs = systemClock.now();
    const shown = this.#habit === 'slow-to-show' ? versions.findLast(({ atMs }) => atMs <= nowMs - DELAY_MS) : versions.at(-1);
    const isRead = f === 'get' || (f === 'transact' && after === held);
    if (isRead) return { result: apply((this.#bug === 'stale' ? versions.at(-2) : shown)?.state)[1], isUnlucky: false };
    // A queue shows its first element only when that has been in the queue for long enough.
    const isHidden = f === 'take' && (shown?.state as unknown[] | undefined)?.includes(result) !== true;
    if (isHidden || after === held) return { result: isHidden ? null : result, isUnlucky: false };
    if (f === 'open') return this.#keep(object, after, -Infinity, result);
    if (this.#bug === 'keeps-nothing') return { result, isUnlucky: false };
    const count = (this.#changes.get(`${object} ${f}`) ?? 0) + 1;
    this.#changes.set(`${object} ${f}`, count);
    if (this.#bug === 'forgets' && count % FORGETS_EVERY === 0 && f !== 'release') return { result, isUnlucky: false };
    return { ...this.#keep(object, after, nowMs, result), isUnlucky: count % FAILS_EVERY === 0 };
  }

  #keep(object: string, state: unknown, atMs: number, result: unknown) {
    this.#versions.set(object, [...(this.#versions.get(object) ?? []), { state, atMs }]);
    return { result, isUnlucky: false };
  }
}

export function calibrationServer(habit: Habit, bug?: Bug): Promise<TestServer> {
  return httpServer(calibrationListener(habit, bug));
}

/** GET /session and GET /reader start a session and a reader of the log. POST /call takes a `Request`. */
export function calibrationListener(habit: Habit, bug?: Bug): RequestListener {
  const store = new Store(habit, bug);
  let sessions = 0;
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (request.method === 'GET') {
      if (habit === 'slow-to-connect') await sleep(systemClock, request.url === '/reader' ? DELAY_MS : CONNECT_MS);
      return void response.end(String(++sessions));
    }
    const call = (await json(request)) as Request;
    const { result, isUnlucky } = store.call(call);
    if (isUnlucky && habit === 'dropping-sessions') {
      store.call({ ...call, object: 'lock', f: 'release', argument: call.session });
      // Other clients have time to get the lock before this one learns of its loss.
      await sleep(systemClock, CONNECT_MS);
      return void response.destroy();
    }
    if (isUnlucky && habit === 'timing-out') response.statusCode = 503;
    if (isUnlucky && bug === 'misleads') response.statusCode = 429;
    response.end(JSON.stringify(result ?? null));
  };
  return (request, response) => void respond(request, response).catch(() => response.destroy());
}
