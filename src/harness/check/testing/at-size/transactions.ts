// A store with versions, whose reads are as stale as a consistency model allows. It holds registers, lists or sets.

import type { HistoryModel } from '../../../history/event.ts';
import { CONSISTENCY_MODELS, type ConsistencyModel } from '../../../history/promises.ts';
import { REFUSED, type SimulatedCall, type SimulatedClient } from '../interleave.ts';
import { type AtSizeRow, type Script, scripted, type SimulatedLoad } from './row.ts';

/** Number of keys in use at a time, and of the calls after which new ones are used, so that lists stay short. */
const KEYS = 20;
const CALLS_PER_KEYS = 2_000;
/** A read misses up to so many commits. */
const MAX_LAG = 100;
const CALLS_PER_TURN = 5;

interface Transaction {
  readonly reads?: readonly string[];
  readonly writes?: readonly string[];
  /** Returns the number of commits that the next read sees. Default: all. */
  readonly sees?: () => number;
  /** Receives the number of commits after the transaction. */
  readonly onEnd?: (commits: number) => void;
  /** Whether the transaction is aborted if another has written one of its keys since `sees()`. */
  readonly isFirstCommitterWins?: boolean;
  /** Changes the value that a read returns. */
  readonly distort?: (value: unknown, key: string) => unknown;
  readonly isLost?: boolean;
}

class Store {
  readonly #model: HistoryModel;
  readonly #versions = new Map<string, { readonly commit: number; readonly value: number }[]>();
  #fresh = 0;
  commits = 0;

  constructor(model: HistoryModel) {
    this.#model = model;
  }

  get keys(): string[] {
    return [...this.#versions.keys()];
  }

  get #hasRegisters(): boolean {
    return this.#model === 'rw-register' || this.#model === 'register-map';
  }

  read(key: string, commits = this.commits): unknown {
    const seen = (this.#versions.get(key) ?? []).filter(({ commit }) => commit <= commits).map(({ value }) => value);
    return this.#hasRegisters ? (seen.at(-1) ?? null) : seen;
  }

  call({
    reads = [],
    writes = [],
    sees = () => this.commits,
    onEnd,
    isFirstCommitterWins,
    distort,
    isLost,
  }: Transaction): SimulatedCall {
    const written = writes.map((key) => [this.#hasRegisters ? 'w' : 'append', key, ++this.#fresh] as const);
    const apply = (): unknown[][] | typeof REFUSED => {
      const isChanged = (key: string) => (this.#versions.get(key)?.at(-1)?.commit ?? 0) > sees();
      if (isFirstCommitterWins === true && writes.some(isChanged)) return REFUSED;
      const seen = reads.map((key) => ['r', key, (distort ?? ((value) => value))(this.read(key, sees()), key)]);
      if (written.length > 0) this.commits++;
      for (const [, key, value] of written) {
        if (!this.#versions.has(key)) this.#versions.set(key, []);
        if (isLost !== true) this.#versions.get(key)?.push({ commit: this.commits, value });
      }
      onEnd?.(this.commits);
      return [...seen, ...written.map((step) => [...step])];
    };
    if (hasTransactions(this.#model)) return { f: 'txn', value: [...reads.map((key) => ['r', key, null]), ...written], apply };
    const [read, write] = { set: ['read-all', 'add'], append: ['read', 'append'] }[this.#model as string] ?? ['read', 'write'];
    const f = (reads.length > 0 ? read : write) as string;
    const applyOne = (steps = apply()) => (steps === REFUSED ? steps : steps[0]?.[2]);
    return { f, key: (reads[0] ?? writes[0]) as string, value: written[0]?.[2] ?? null, apply: () => applyOne() };
  }
}

function hasTransactions(model: HistoryModel): boolean {
  return model === 'rw-register' || model === 'list-append';
}

const SESSIONS: readonly ConsistencyModel[] = ['strict-serializable', 'strong-session-serializable', 'causal'];
const SERIAL: readonly ConsistencyModel[] = [
  'strict-serializable',
  'strong-session-serializable',
  'serializable',
  'repeatable-read',
];
const SNAPSHOTS: readonly ConsistencyModel[] = [...SERIAL, 'snapshot-isolation'];

/** The consistency models that forbid each anomaly. */
const OF_SINGLE_KEYS = {
  'read of what nobody wrote': CONSISTENCY_MODELS,
  'lost write': CONSISTENCY_MODELS,
  'read of a failed write': CONSISTENCY_MODELS.filter((model) => model !== 'read-uncommitted'),
  'stale read of an own write': [...SESSIONS, 'read-your-writes'],
  'read that goes back': [...SESSIONS, 'monotonic-reads'],
} as const;
const OF_TRANSACTIONS = {
  'lost update': SNAPSHOTS,
  'read skew': SNAPSHOTS,
  'write skew': SERIAL,
  'write seen without an earlier one': [...SESSIONS, 'monotonic-writes'],
  'write seen without what its client had read': [...SESSIONS, 'writes-follow-reads'],
} as const;

function createScript({ random }: SimulatedLoad, model: HistoryModel, consistency: ConsistencyModel): Script {
  const store = new Store(model);
  const drawKeys = (begun: number, count: number): string[] => {
    const numbers = random.shuffle(Array.from({ length: KEYS }, (_, at) => at)).slice(0, count);
    return numbers.map((number) => `k${Math.floor(begun / CALLS_PER_KEYS) * KEYS + number}`);
  };
  const drawTransaction = (begun: number): Transaction => {
    if (!hasTransactions(model)) return { [random.pick(['reads', 'writes'])]: drawKeys(begun, 1) };
    const reads = drawKeys(begun, random.integer(0, 2));
    return { reads, writes: drawKeys(begun, random.integer(reads.length === 0 ? 1 : 0, 2)) };
  };
  /** Writes the keys, and returns the number of commits after that. */
  function* commit(transaction: Transaction): Generator<SimulatedCall, number, unknown> {
    let commits = 0;
    yield store.call({ ...transaction, onEnd: (after) => (commits = after) });
    return commits;
  }
  const at = (commits: number) => ({ sees: () => commits });
  const plants: Record<keyof typeof OF_SINGLE_KEYS | keyof typeof OF_TRANSACTIONS, (x: string, y: string) => SimulatedClient> = {
    *'read of what nobody wrote'(x) {
      yield store.call({ reads: [x], distort: (value) => (Array.isArray(value) ? [...(value as number[]), -1] : -1) });
    },
    *'lost write'() {
      yield store.call({ writes: ['last'] });
      yield store.call({ writes: ['last'], isLost: true });
    },
    *'read of a failed write'(x) {
      let commits = 0;
      const call = store.call({ writes: [x], onEnd: (after) => (commits = after) });
      yield { ...call, apply: (nowMs) => (call.apply(nowMs), REFUSED) };
      yield store.call({ reads: [x], ...at(commits) });
    },
    *'stale read of an own write'(x) {
      const old = yield* commit({ writes: [x] });
      yield* commit({ writes: [x] });
      yield store.call({ reads: [x], ...at(old) });
    },
    *'read that goes back'(x) {
      const old = yield* commit({ writes: [x] });
      const recent = yield* commit({ writes: [x] });
      for (const commits of [old, recent, old]) yield store.call({ reads: [x], ...at(commits) });
    },
    *'lost update'(x) {
      const old = yield* commit({ writes: [x] });
      for (const _ of [1, 2]) yield store.call({ reads: [x], writes: [x], ...at(old) });
    },
    *'read skew'(x, y) {
      const old = yield* commit({ writes: [x, y] });
      yield skewed(x, old, y, yield* commit({ writes: [x, y] }));
    },
    *'write skew'(x, y) {
      const old = yield* commit({ writes: [x, y] });
      for (const key of [x, y]) yield store.call({ reads: [x, y], writes: [key], ...at(old) });
    },
    *'write seen without an earlier one'(x, y) {
      const old = yield* commit({ writes: [x] });
      yield* commit({ writes: [x] });
      yield skewed(x, old, y, yield* commit({ writes: [y] }));
    },
    *'write seen without what its client had read'(x, y) {
      const old = yield* commit({ writes: [x] });
      yield store.call({ reads: [x], ...at(yield* commit({ writes: [x] })) });
      yield skewed(x, old, y, yield* commit({ writes: [y] }));
    },
  };
  /** Returns a read of two keys at different versions. */
  const skewed = (x: string, ofX: number, y: string, ofY: number): SimulatedCall =>
    store.call({ reads: [x, y], distort: (_, key) => store.read(key, key === x ? ofX : ofY) });
  return {
    // A turn is a session. Its first transaction sees everything, so that it follows the client's earlier turns.
    *turn(begun): SimulatedClient {
      let floor: number | undefined;
      for (let call = 0; call < CALLS_PER_TURN; call++) {
        const transaction = drawTransaction(begun);
        const isWriter = (transaction.writes?.length ?? 0) > 0;
        const isFresh =
          floor === undefined ||
          consistency === 'strict-serializable' ||
          (isWriter && consistency !== 'snapshot-isolation' && !consistency.endsWith('committed'));
        const draw = () =>
          isFresh ? store.commits : random.integer(Math.max(floor ?? 0, store.commits - MAX_LAG), store.commits);
        let snapshot: number | undefined;
        const sees = consistency.endsWith('committed') ? draw : () => (snapshot ??= draw());
        const keepsWrites = SESSIONS.includes(consistency) || consistency === 'read-your-writes';
        const keepsReads = SESSIONS.includes(consistency) || consistency === 'monotonic-reads';
        let after = 0;
        const isFirstCommitterWins = consistency === 'snapshot-isolation';
        const answer = yield store.call({ ...transaction, sees, isFirstCommitterWins, onEnd: (commits) => (after = commits) });
        if (answer === undefined) return;
        if (floor === undefined && (keepsWrites || keepsReads)) floor = after;
        floor = Math.max(
          floor ?? 0,
          isWriter && (keepsWrites || (keepsReads && snapshot !== undefined)) ? after : 0,
          keepsReads ? (snapshot ?? 0) : 0,
        );
      }
    },
    plants: Object.fromEntries(
      Object.entries(plants).map(([name, plant]) => [
        name,
        (begun: number) => plant(...(drawKeys(begun, 2) as [string, string])),
      ]),
    ),
    *end(): SimulatedClient {
      for (const key of store.keys) yield { ...store.call({ reads: [key] }), final: true };
    },
  };
}

function rowOf(model: HistoryModel, consistency: ConsistencyModel): AtSizeRow {
  const forbidding: Record<string, readonly ConsistencyModel[]> = {
    ...OF_SINGLE_KEYS,
    ...(hasTransactions(model) && OF_TRANSACTIONS),
  };
  const anomalies = Object.keys(forbidding).filter((name) => forbidding[name]?.includes(consistency));
  return scripted({ model, consistency, anomalies }, (load) => createScript(load, model, consistency));
}

/** Repeatable read is checked exactly as serializability is. */
const DISTINCT = CONSISTENCY_MODELS.filter((model) => model !== 'repeatable-read');
const WEAKER = DISTINCT.filter((model) => model !== 'strict-serializable');

export const TRANSACTION_ROWS: readonly AtSizeRow[] = [
  ...(['rw-register', 'list-append'] as const).flatMap((model) => DISTINCT.map((consistency) => rowOf(model, consistency))),
  ...(['register-map', 'append', 'set'] as const).flatMap((model) => WEAKER.map((consistency) => rowOf(model, consistency))),
];
