// Replaces 'vitest' for a file of benchmarks, and registers them with us. `expect`, `vi` and
// whatever else a benchmark does not measure does nothing.

import { addHook, type ForeignOptions, register, within } from './collector.ts';

type Operation = () => unknown;
type Body = (context: unknown) => unknown;

/** A stub that returns itself from any call, `new` or property access. It is not thenable. */
const ignored: unknown = new Proxy(function ignore() {}, {
  get: (_, key) => (key === 'then' ? undefined : key === Symbol.toPrimitive ? () => 0 : ignored),
  apply: () => ignored,
  construct: () => ignored as object,
});

/** vitest 5 takes the options before the function, earlier versions after it. */
function addBenchmark(name: unknown, first?: Operation | ForeignOptions, second?: Operation | ForeignOptions): unknown {
  const [operation, options] = typeof first === 'function' ? [first, second] : [second, first];
  if (typeof operation === 'function') register(name, operation, options as ForeignOptions | undefined);
  return { name, run: () => Promise.resolve(ignored) };
}

/** Adds vitest's modifiers. `only` and others register the benchmark; `skip` and `todo` do not. */
function modified<T extends (name: unknown, ...words: never[]) => unknown>(call: T): T {
  const skip = () => ignored;
  const more = {
    skip,
    todo: skip,
    skipIf: (condition: unknown) => (condition ? skip : call),
    runIf: (condition: unknown) => (condition ? call : skip),
    each:
      (cases: readonly unknown[]) =>
      (name: unknown, body: (...values: unknown[]) => unknown): void => {
        for (const each of cases) {
          const values = Array.isArray(each) ? each : [each];
          (call as unknown as (...words: unknown[]) => unknown)(`${String(name)} ${values.join(' ')}`, () => body(...values));
        }
      },
  };
  return Object.assign(call, { only: call, concurrent: call, sequential: call, shuffle: call, ...more });
}

/** The body is the last function, because options may come on either side of it. */
function bodyOf(words: readonly unknown[]): Body {
  return (words.findLast((each) => typeof each === 'function') as Body | undefined) ?? (() => undefined);
}

export const bench = modified(
  Object.assign(addBenchmark, { compare: () => Promise.resolve(ignored), from: (name: unknown) => ({ name }) }),
);
export const describe = modified((name: unknown, ...words: unknown[]) => within(name, () => bodyOf(words)(undefined)));
export const test = modified((name: unknown, ...words: unknown[]) => {
  within(name, () => addHook('tests', () => bodyOf(words)({ bench, expect: ignored, task: ignored, skip: ignored })));
});
export const suite = describe;
export const it = test;
export const beforeAll = (hook: Operation): void => addHook('beforeAll', hook);
export const afterAll = (hook: Operation): void => addHook('afterAll', hook);
export const beforeEach = (hook: Operation): void => addHook('beforeEach', hook);
export const afterEach = (hook: Operation): void => addHook('afterEach', hook);
export const expect = ignored;
export const assert = ignored;
export const expectTypeOf = ignored;
export const vi = ignored;
export const vitest = ignored;
