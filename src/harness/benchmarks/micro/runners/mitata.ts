// Wraps the project's mitata, so that `run` offers the benchmarks to Windtunnel (see offers.ts) instead of measuring them.

import { systemClock } from '../../../../runtime/clock.ts';
import { keep } from '../batch.ts';
import type { DeclaredGroup } from '../groups.ts';
import { isThenable } from '../thenable.ts';
import { type Offer, offers, type Started } from './offers.ts';

type Work = (...values: unknown[]) => unknown;
type Arguments = Readonly<Record<string, unknown>>;

/** The return value of `bench` since mitata 1. Its methods fill these fields. */
interface Trial {
  readonly _name: string;
  readonly _args: Readonly<Record<string, readonly unknown[]>>;
  readonly _gc?: unknown;
}

interface Mitata {
  bench(...args: unknown[]): Trial | undefined;
  group(...args: unknown[]): unknown;
  /** Since mitata 1. */
  summary(...args: unknown[]): unknown;
}

/**
 * The value that a benchmark's generator yields, unless that is a plain function. Its numbered fields are functions that compute
 * the call's arguments.
 */
interface Yielded {
  readonly bench?: Work;
  readonly manual?: Work;
  readonly concurrency?: number;
  readonly [parameter: number]: () => unknown;
}

/** The body of a call of `group` or `summary`. */
interface Scope {
  /** Names of the groups around its benchmarks. */
  readonly groups: readonly string[];
  /** The number of calls of `bench` directly in it. */
  count: number;
  /** Benchmarks with the same arguments are compared. The key is the text of those arguments. */
  readonly compared: Map<string, DeclaredGroup>;
}

const trials: { readonly scope: Scope | undefined; readonly trial: Trial; readonly work: Work }[] = [];

/** Returns replacements for mitata's exports, which hand the benchmarks to Windtunnel instead of measuring them. */
export function offeringMitata(real: Mitata): Record<'bench' | 'baseline' | 'group' | 'summary' | 'run' | 'measure', unknown> {
  let scope: Scope | undefined;
  const within = (name: unknown, declare: () => unknown): unknown => {
    const outer = scope;
    const groups = [...(outer?.groups ?? []), ...(typeof name === 'string' ? [name] : [])];
    scope = { groups, count: 0, compared: new Map() };
    const leave = () => void (scope = outer);
    const ended = declare();
    return isThenable(ended) ? ended.then(leave) : leave();
  };
  const bench = (...args: unknown[]) => {
    const work = args.find((arg) => typeof arg === 'function') as Work;
    const trial = real.bench(...args);
    if (args.length > 2) throw new Error("the options of bench() in mitata 0 are not supported: use mitata 1's generators");
    if (scope !== undefined) scope.count++;
    trials.push({ scope, work, trial: trial ?? { _name: typeof args[0] === 'string' ? args[0] : work.name, _args: {} } });
    return trial;
  };
  return {
    bench,
    baseline: bench,
    group(...args: unknown[]) {
      const [first] = args;
      const name = typeof first === 'object' && first !== null && 'name' in first ? first.name : first;
      return within(name, () => real.group(...args));
    },
    summary: (...args: unknown[]) => within(undefined, () => real.summary(...args)),
    async run({ filter }: { readonly filter?: RegExp } = {}) {
      for (const offer of takeMitataOffers(filter)) await offers.make(offer);
      return { layout: [], context: {}, benchmarks: [] };
    },
    measure() {
      throw new Error("mitata's measure() is not supported, because it names no benchmark: use bench() and run()");
    },
  };
}

/** Returns the benchmarks that have not run yet, as one `Offer` for each combination of a benchmark's arguments. */
export function takeMitataOffers(filter?: RegExp): Offer[] {
  return trials.splice(0).flatMap(({ scope, work, trial: { _name: name, _args: lists, _gc: gc } }) => {
    if (filter?.test(name) === false) return [];
    if (gc === 'inner')
      offers.notes.add(`mitata's gc('inner') is not applied: the time of '${name}' includes collecting its garbage`);
    const combinations = Object.entries(lists).reduce<Arguments[]>(
      (all, [key, values]) => values.flatMap((value) => all.map((each) => ({ ...each, [key]: value }))),
      [{}],
    );
    return combinations.map((values) => ({
      path: [...(scope?.groups ?? []), nameWith(name, values)],
      declaredIn: scope && findGroup(scope, values),
      start: () => start(work, values),
    }));
  });
}

/**
 * Sorting 10 items is no alternative to sorting 1,000, so each combination of arguments has a group. If a scope has only one
 * benchmark, its arguments are the alternatives.
 */
function findGroup({ groups, count, compared }: Scope, values: Arguments): DeclaredGroup {
  const sorted = Object.entries(values).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const shared = count === 1 ? '' : nameWith('', Object.fromEntries(sorted)).trim();
  return compared.getOrInsertComputed(shared, () => ({ identity: Symbol(), path: shared === '' ? groups : [...groups, shared] }));
}

/** Fills '$key' in a name. Arguments that the name does not mention are appended, so that names stay distinct. */
function nameWith(name: string, values: Arguments): string {
  return Object.entries(values).reduce(
    (text, [key, value]) =>
      name.includes(`$${key}`) ? text.replaceAll(`$${key}`, () => String(value)) : `${text} ${key}=${String(value)}`,
    name,
  );
}

async function start(work: Work, values: Arguments): Promise<Started> {
  const get = (key: string) => values[key];
  if (!work.constructor.name.endsWith('GeneratorFunction')) {
    const timing = work.length > 0 && { timeCalls: (calls: number) => timeLoop(work, get, calls) };
    return { benchmark: { name: '', operation: work, ...timing }, stop: async () => {} };
  }
  const generator = work({ get }) as AsyncGenerator<Work | Yielded | undefined, undefined>;
  const { value } = await generator.next();
  const stop = async () => void (await generator.next());
  const yielded: Yielded = typeof value === 'function' ? { bench: value } : (value ?? {});
  const operation = yielded.bench ?? yielded.manual;
  if (operation === undefined)
    throw new Error("the benchmark's generator yielded nothing to measure: yield the function to time, as in yield () => work()");
  if (Number(yielded.concurrency ?? values['concurrency'] ?? 1) > 1) {
    await stop();
    throw new Error(
      "mitata's concurrency is not supported: calls are measured one by one. Remove concurrency from the benchmark",
    );
  }
  const timing = (operation.length > 0 || yielded.manual !== undefined) && {
    timeCalls: (calls: number) => timeWithParameters(operation, yielded, calls),
  };
  return { benchmark: { name: '', operation, ...timing }, stop };
}

/** Times the loop of `for (const _ of state)`, without the code around it. */
async function timeLoop(work: Work, get: (key: string) => unknown, calls: number): Promise<number> {
  let [left, startMs, tookMs] = [calls, 0, -1];
  const next = () => {
    if (left === calls) startMs = systemClock.now();
    if (left === 0) tookMs = systemClock.now() - startMs;
    return { done: left-- <= 0, value: undefined };
  };
  await work({ get, [Symbol.iterator]: () => ({ next }), [Symbol.asyncIterator]: () => ({ next }) });
  if (tookMs < 0) throw new Error('a mitata benchmark that takes a state parameter must finish its loop: for (const _ of state)');
  return tookMs;
}

/** Times calls whose parameters are computed beforehand, untimed. A `manual` benchmark returns its own time in ns. */
async function timeWithParameters(operation: Work, yielded: Yielded, calls: number): Promise<number> {
  const rows: unknown[][] = [];
  for (let call = 0; call < calls; call++) {
    const row = [];
    for (let at = 0; at < operation.length; at++) row.push(await yielded[at]?.());
    rows.push(row);
  }
  const isManual = yielded.manual !== undefined;
  let statedNs = 0;
  const startMs = systemClock.now();
  for (const row of rows) {
    let result = keep(operation(...row));
    if (isThenable(result)) result = await result;
    if (isManual) statedNs += Number(result);
  }
  return isManual ? statedNs / 1e6 : systemClock.now() - startMs;
}
