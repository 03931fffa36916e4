// Collects what a file registers with vitest's `bench()` or tinybench's `Bench` while it loads.

import { known } from '../../runtime/assert.ts';
import { systemClock } from '../../runtime/clock.ts';
import type { OperationBenchmark, PreparedSuite } from './benchmark.ts';

type Hook = () => unknown;

/** The options of a tinybench benchmark that matter here. `setup` is that of the whole `Bench`. */
export interface ForeignOptions {
  readonly beforeAll?: Hook;
  readonly beforeEach?: Hook;
  readonly setup?: Hook;
}

/** A file, a `describe` or a `test`. */
interface Scope {
  readonly name: string;
  readonly beforeEach: Hook[];
  readonly afterEach: Hook[];
}

/** A function that runs later, in the scopes in which it was declared. */
interface Deferred {
  readonly run: Hook;
  readonly scopes: readonly Scope[];
}

export interface Collected {
  readonly benchmarks: OperationBenchmark[];
  readonly beforeAll: Deferred[];
  readonly afterAll: Deferred[];
  /** Bodies of `test()`, which may register benchmarks when they run. */
  readonly tests: Deferred[];
  /** The `afterEach` hooks that are due when the present test or benchmark ends. */
  readonly afterEach: Hook[];
  readonly begun: PromiseWithResolvers<void>;
}

let current: Collected | undefined;
/** From the file inwards. */
let scopes: readonly Scope[] = [];

/** For a file that calls an async main() without awaiting it. */
const LATE_MS = 2_000;

/**
 * Returns what was registered while `load` ran. Only one file can be loaded at a time.
 * @param expectsSome whether the loaded file is known to have benchmarks, which may come later
 */
export async function collect<T>(
  load: () => Promise<T>,
  expectsSome: () => boolean,
): Promise<{ readonly value: T; readonly collected: Collected }> {
  const begun = Promise.withResolvers<void>();
  const collected: Collected = { benchmarks: [], beforeAll: [], afterAll: [], tests: [], afterEach: [], begun };
  current = collected;
  scopes = [scopeOf('')];
  const value = await load();
  if (isEmpty(collected) && expectsSome()) {
    const cancel = systemClock.schedule(LATE_MS, begun.resolve);
    await begun.promise;
    cancel();
  }
  return { value, collected };
}

export function isEmpty({ benchmarks, tests }: Collected): boolean {
  return benchmarks.length + tests.length === 0;
}

/** Runs the file's hooks and tests first, as vitest does. */
export async function prepareCollected(collected: Collected): Promise<PreparedSuite> {
  current = collected;
  for (const hook of collected.beforeAll) await hook.run();
  for (const test of collected.tests.splice(0)) {
    const first = collected.benchmarks.length;
    await runTest(collected, test);
    if (test.scopes.some(({ beforeEach, afterEach }) => beforeEach.length + afterEach.length > 0))
      collected.benchmarks.push(
        ...collected.benchmarks.splice(first).map(({ name }, at) => repeatingTest(collected, test, name, at)),
      );
  }
  return {
    benchmarks: collected.benchmarks,
    async close() {
      await leave(collected);
      for (const hook of collected.afterAll.toReversed()) await hook.run();
    },
  };
}

/** Ends the previous test or benchmark, and runs the `beforeEach` hooks of the next one. */
async function enter(collected: Collected, around: readonly Scope[]): Promise<void> {
  await leave(collected);
  collected.afterEach.push(...around.flatMap(({ afterEach }) => afterEach));
  for (const hook of around.flatMap(({ beforeEach }) => beforeEach)) await hook();
}

async function leave({ afterEach }: Collected): Promise<void> {
  for (const hook of afterEach.splice(0).reverse()) await hook();
}

async function runTest(collected: Collected, test: Deferred): Promise<void> {
  await enter(collected, test.scopes);
  // The hooks run around the whole test, so its benchmarks get none of their own.
  current = { ...collected, afterEach: [] };
  scopes = test.scopes.map(({ name }) => scopeOf(name));
  await test.run();
}

/** Runs the test again before its benchmark `at`, because later hooks have undone its set-up. */
function repeatingTest(collected: Collected, test: Deferred, name: string, at: number): OperationBenchmark {
  let fresh: OperationBenchmark;
  return {
    name,
    operation: () => fresh.operation(),
    async setUp() {
      const benchmarks: OperationBenchmark[] = [];
      await runTest({ ...collected, benchmarks }, test);
      fresh = known(benchmarks[at], `the test did not register ${name} when it ran again`);
      await fresh.setUp?.();
    },
  };
}

/** Prefixes the names of benchmarks that `body` registers, and limits its hooks to them. */
export function within<T>(name: unknown, body: () => T): T {
  const outer = scopes;
  scopes = [...outer, scopeOf(nameOf(name))];
  try {
    return body();
  } finally {
    scopes = outer;
  }
}

function scopeOf(name: string): Scope {
  return { name, beforeEach: [], afterEach: [] };
}

export function register(name: unknown, operation: () => unknown, options: ForeignOptions = {}): void {
  if (current === undefined) return;
  const [collected, around] = [current, scopes];
  const { benchmarks, begun } = collected;
  begun.resolve();
  const whole = slugOf([...around.map((scope) => scope.name), nameOf(name)].join(' '));
  const taken = benchmarks.filter((each) => each.name === whole || each.name.startsWith(`${whole}-no-`)).length;
  const { setup, beforeAll, beforeEach } = options;
  benchmarks.push({
    name: taken === 0 ? whole : `${whole}-no-${taken + 1}`,
    operation:
      beforeEach === undefined
        ? operation
        : () => {
            beforeEach();
            return operation();
          },
    async setUp() {
      await enter(collected, around);
      await setup?.();
      await beforeAll?.();
    },
  });
}

export function addHook(kind: 'beforeAll' | 'afterAll' | 'beforeEach' | 'afterEach' | 'tests', run: Hook): void {
  if (kind === 'beforeEach' || kind === 'afterEach') scopes.at(-1)?.[kind].push(run);
  else current?.[kind].push({ run, scopes });
}

/** vitest accepts a function or a class as a name. */
function nameOf(name: unknown): string {
  return typeof name === 'function' ? name.name : String(name);
}

/** 'JSON.parse (small)' becomes 'json-parse-small'. */
export function slugOf(text: string): string {
  return (
    text
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-')
      .replaceAll(/^-|-$/g, '') || 'benchmark'
  );
}
