// Versions of `map`, `forEach` and their kin whose callbacks can wait.

import { inTurn } from './waiting.ts';

type Callback = (this: unknown, ...args: unknown[]) => unknown;
type Method = (this: unknown[], callback: Callback, ...rest: unknown[]) => unknown;
type Next = (value: unknown, item: unknown, at: number) => boolean | void;

interface Order {
  readonly isBackwards?: boolean;
  /** Whether the holes of a sparse array are visited, as by `find`. */
  readonly hasHoles?: boolean;
}

/** Yields the entries of an array as its built-in methods do: up to its length at the start, with its current values. */
function* entriesOf(array: readonly unknown[], { isBackwards, hasHoles }: Order): Generator<readonly [unknown, number]> {
  const { length } = array;
  for (let step = 0; step < length; step++) {
    const at = isBackwards === true ? length - 1 - step : step;
    if (hasHoles === true || at in array) yield [array[at], at];
  }
}

function visit(array: unknown[], order: Order, callback: Callback, self: unknown, next: Next, finish: () => unknown): unknown {
  return inTurn(
    entriesOf(array, order),
    ([item, at]) => callback.call(self, item, at, array),
    (value, [item, at]) => next(value, item, at),
    finish,
  );
}

/** Makes a method that stops at the first item for which the callback's result has the truth value `wanted`. */
function searching(order: Order, wanted: boolean, found: (item: unknown, at: number) => unknown, missing: unknown): Method {
  return function (callback, self) {
    let result = missing;
    const next: Next = (value, item, at) => {
      if (Boolean(value) !== wanted) return false;
      result = found(item, at);
      return true;
    };
    return visit(this, order, callback, self, next, () => result);
  };
}

/** Makes a method that builds a new array. */
function collecting(add: (all: unknown[], value: unknown, item: unknown, at: number) => unknown, keepsLength = false): Method {
  return function (callback, self) {
    const all: unknown[] = [];
    if (keepsLength) all.length = this.length;
    const next: Next = (value, item, at) => void add(all, value, item, at);
    return visit(this, {}, callback, self, next, () => all);
  };
}

function reducing(order: Order): Method {
  return function (callback, ...initial) {
    const entries = entriesOf(this, order);
    let [total] = initial;
    if (initial.length === 0) {
      const first = entries.next();
      if (first.done === true) throw new TypeError('Reduce of empty array with no initial value');
      total = first.value[0];
    }
    return inTurn(
      entries,
      ([item, at]) => callback.call(undefined, total, item, at, this),
      (value) => void (total = value),
      () => total,
    );
  };
}

const ignore = (): undefined => undefined;
const FORWARDS: Order = { hasHoles: true };
const BACKWARDS: Order = { hasHoles: true, isBackwards: true };

const OF_ARRAYS: Readonly<Record<string, Method>> = {
  forEach(callback, self) {
    return visit(this, {}, callback, self, ignore, ignore);
  },
  map: collecting((all, value, _item, at) => (all[at] = value), true),
  filter: collecting((all, value, item) => value && all.push(item)),
  flatMap: collecting((all, value) => [value].flat().forEach((each) => all.push(each))),
  some: searching({}, true, () => true, false),
  every: searching({}, false, () => false, true),
  find: searching(FORWARDS, true, (item) => item, undefined),
  findIndex: searching(FORWARDS, true, (_item, at) => at, -1),
  findLast: searching(BACKWARDS, true, (item) => item, undefined),
  findLastIndex: searching(BACKWARDS, true, (_item, at) => at, -1),
  reduce: reducing({}),
  reduceRight: reducing({ isBackwards: true }),
};

/** Names of the methods whose calls the rewriting passes through `withWaitingMethod`. */
export const WAITING_METHODS: ReadonlySet<string> = new Set([...Object.keys(OF_ARRAYS), 'from']);

/** The methods of arrays before a script may have replaced one. */
const BUILT_IN = new Map(Object.keys(OF_ARRAYS).map((name) => [name, Reflect.get(Array.prototype, name) as unknown]));

function forEachEntry(collection: Map<unknown, unknown> | Set<unknown>, callback: Callback, self: unknown): unknown {
  return inTurn(collection.entries(), ([key, value]) => callback.call(self, value, key, collection), ignore, ignore);
}

function arrayFrom(items: Iterable<unknown>, callback?: unknown, self?: unknown): unknown {
  if (typeof callback !== 'function') return Array.from(items, callback as never);
  return (OF_ARRAYS['map'] as Method).call(Array.from(items), (item, at) => callback.call(self, item, at));
}

/** Returns an object with a version of the method whose callback can wait, or `receiver` itself if the method is not built in. */
export function withWaitingMethod(receiver: unknown, name: string): unknown {
  if (receiver === Array) return name === 'from' ? { from: arrayFrom } : receiver;
  if (typeof receiver !== 'object' || receiver === null) return receiver;
  const prototype = Object.getPrototypeOf(receiver) as Record<string, Callback> | null;
  const isCollection = name === 'forEach' && (prototype === (Map.prototype as object) || prototype === (Set.prototype as object));
  const method =
    prototype === (Array.prototype as object) && prototype[name] === BUILT_IN.get(name) ? OF_ARRAYS[name] : undefined;
  if ((method === undefined && !isCollection) || Object.hasOwn(receiver, name)) return receiver;
  return {
    [name]: (callback: unknown, ...rest: unknown[]): unknown => {
      // The built-in method throws the usual error.
      if (typeof callback !== 'function') return prototype?.[name]?.call(receiver, callback);
      if (method !== undefined) return method.call(receiver as unknown[], callback as Callback, ...rest);
      return forEachEntry(receiver as Set<unknown>, callback as Callback, rest[0]);
    },
  };
}
