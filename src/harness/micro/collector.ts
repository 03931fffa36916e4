// Collects what a file registers with vitest's `bench()` or tinybench's `Bench` while it loads.

import { AsyncLocalStorage } from 'node:async_hooks';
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
  readonly beforeAll: Hook[];
  readonly afterAll: Hook[];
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
  readonly file: Scope;
  /** The scopes whose `beforeAll` hooks have run and whose `afterAll` hooks are still due. */
  readonly open: Scope[];
  /** Bodies of `describe()`, which may still register benchmarks until they end. */
  readonly describing: Promise<unknown>[];
  /** Bodies of `test()`, which may register benchmarks when they run. */
  readonly tests: Deferred[];
  /** The `afterEach` hooks that are due when the current test or benchmark ends. */
  readonly afterEach: Hook[];
  readonly begun: PromiseWithResolvers<void>;
}

let current: Collected | undefined;
const declaring = new AsyncLocalStorage<readonly Scope[]>();

/** The enclosing scopes, outermost first. */
function presentScopes(): readonly Scope[] {
  return declaring.getStore() ?? (current === undefined ? [] : [current.file]);
}

/** Time to wait for benchmarks from a file that calls an async main() without awaiting it. */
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
  const collected: Collected = { benchmarks: [], file: scopeOf(''), open: [], describing: [], tests: [], afterEach: [], begun };
  current = collected;
  const value = await load();
  for (const body of collected.describing) await body;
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
  await moveTo(collected, [collected.file]);
  for (const test of collected.tests.splice(0)) {
    const first = collected.benchmarks.length;
    await runTest(collected, test);
    const isUndone = test.scopes.some(
      (scope) =>
        scope.beforeEach.length + scope.afterEach.length > 0 ||
        (scope !== collected.file && scope.beforeAll.length + scope.afterAll.length > 0),
    );
    for (const [at, benchmark] of collected.benchmarks.splice(first).entries()) {
      const setUp = () => moveTo(collected, test.scopes).then(benchmark.setUp);
      collected.benchmarks.push(isUndone ? repeatingTest(collected, test, benchmark.name, at) : { ...benchmark, setUp });
    }
  }
  return { benchmarks: collected.benchmarks, close: () => moveTo(collected, []) };
}

/** Ends the previous test or benchmark, and runs the `beforeEach` hooks of the next one. */
async function enter(collected: Collected, around: readonly Scope[]): Promise<void> {
  await moveTo(collected, around);
  collected.afterEach.push(...around.flatMap(({ afterEach }) => afterEach));
  for (const hook of around.flatMap(({ beforeEach }) => beforeEach)) await hook();
}

/** Runs the hooks that are due, closes the scopes that are not `around`, and opens the new ones. */
async function moveTo({ afterEach, open }: Collected, around: readonly Scope[]): Promise<void> {
  for (const hook of afterEach.splice(0).reverse()) await hook();
  const shared = open.filter((scope) => around.includes(scope)).length;
  const closing = open.splice(shared).flatMap(({ afterAll }) => afterAll);
  for (const hook of closing.toReversed()) await hook();
  for (const scope of around.slice(shared)) {
    open.push(scope);
    for (const hook of scope.beforeAll) await hook();
  }
}

async function runTest(collected: Collected, test: Deferred): Promise<void> {
  await enter(collected, test.scopes);
  // The hooks run around the whole test, so its benchmarks get none of their own.
  current = { ...collected, open: [], afterEach: [] };
  const scopes = test.scopes.map(({ name }) => scopeOf(name));
  await declaring.run(scopes, test.run);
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
export function within(name: unknown, body: () => unknown): void {
  const ended = Promise.resolve(declaring.run([...presentScopes(), scopeOf(nameOf(name))], body));
  // `collect` reports the failure once the file has loaded.
  ended.catch(() => {});
  current?.describing.push(ended);
}

function scopeOf(name: string): Scope {
  return { name, beforeAll: [], afterAll: [], beforeEach: [], afterEach: [] };
}

export function register(name: unknown, operation: () => unknown, options: ForeignOptions = {}): void {
  if (current === undefined) return;
  const [collected, around] = [current, presentScopes()];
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
  const scopes = presentScopes();
  if (kind === 'tests') current?.tests.push({ run, scopes });
  else scopes.at(-1)?.[kind].push(run);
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
