// A stand-in for the 'vitest' module, used when no installed vitest can run the file. It supports only benchmarks, groups and
// hooks. Any other feature throws an error that names it.

import { format, inspect } from 'node:util';
import { Bench } from 'tinybench';
import { type Hooks, offerTree, runHooks } from './describe-tree.ts';
import { andThen, type Declared } from './offers.ts';
import { type BenchClass, type BenchOptions, offering, startTask } from './tinybench.ts';

type Work = (...values: unknown[]) => unknown;
type Kind = 'describe' | 'bench' | 'test';

interface Node extends Declared {
  readonly kind: Kind;
  readonly work: Work;
  readonly options: BenchOptions;
  readonly hooks: Hooks;
  readonly tasks?: Node[];
  mode: string;
}

function nodeOf(kind: Kind, name: string, mode: string, work: Work = () => {}, options: BenchOptions = {}): Node {
  const hooks = { beforeAll: [], afterAll: [], beforeEach: [], afterEach: [] };
  return { kind, name, mode, work, options, hooks, ...(kind === 'describe' && { tasks: [] }) };
}

const file = nodeOf('describe', '', 'run');
let current = file;
let advice = 'install vitest in this project';

function refused(name: string): unknown {
  const refuse = (what: string) => {
    throw new Error(`${what} needs vitest itself: ${advice}`);
  };
  return new Proxy(() => {}, {
    get: (_, key) => (typeof key === 'string' && key !== 'then' ? refuse(`${name}.${key}`) : undefined),
    apply: () => refuse(`${name}()`),
  });
}

/** Creates a function such as `describe`, with vitest's modifiers (`skip`, `only`, `each`, ...). */
function declarer(kind: Kind, mode = 'run'): Work {
  const declare = (name: unknown, ...args: unknown[]) => {
    const work = args.find((arg) => typeof arg === 'function') as Work | undefined;
    const options = args.find((arg) => typeof arg === 'object') as BenchOptions | undefined;
    current.tasks?.push(nodeOf(kind, nameOf(name), mode, work, options));
  };
  const table =
    (spreads: boolean) =>
    (rows: readonly unknown[]) =>
    (name: unknown, ...args: unknown[]) => {
      if ('raw' in rows) (refused(`${kind}.each with a template`) as Work)();
      const work = args.find((arg) => typeof arg === 'function') as Work;
      for (const [at, row] of rows.entries()) {
        const values: unknown[] = Array.isArray(row) ? row : [row];
        const title = titleOf(nameOf(name), values, at);
        const run = (context: unknown): unknown => (spreads ? work(...values) : work(row, context));
        current.tasks?.push(nodeOf(kind, title, mode, run));
      }
    };
  const modifiers: Readonly<Record<string, () => unknown>> = {
    skip: () => declarer(kind, 'skip'),
    todo: () => declarer(kind, 'skip'),
    only: () => declarer(kind, 'only'),
    concurrent: () => declarer(kind, mode),
    sequential: () => declarer(kind, mode),
    shuffle: () => declarer(kind, mode),
    skipIf: () => (condition: unknown) => declarer(kind, condition ? 'skip' : mode),
    runIf: () => (condition: unknown) => declarer(kind, condition ? mode : 'skip'),
    each: () => table(true),
    for: () => table(false),
    extend: () => refused(`${kind}.extend`),
  };
  for (const [name, get] of Object.entries(modifiers)) Object.defineProperty(declare, name, { get });
  return declare;
}

function nameOf(name: unknown): string {
  return typeof name === 'function' ? name.name : String(name);
}

/** Fills '%s', '%#' and '$field' with a row of a table. */
function titleOf(template: string, values: readonly unknown[], at: number): string {
  const left = [...values];
  return template.replaceAll(/%[sdifjoO#$%]|\$([\p{L}\p{N}_]+(?:\.[\p{L}\p{N}_]+)*)/gu, (mark, path?: string) => {
    if (path === undefined) return { '%#': `${at}`, '%$': `${at + 1}`, '%%': '%' }[mark] ?? format(mark, left.shift());
    const from = /^\d/.test(path) ? values : values[0];
    const value = path.split('.').reduce((each, key) => (each as Record<string, unknown> | undefined)?.[key], from);
    return value === undefined ? mark : inspect(value, { breakLength: Infinity });
  });
}

/** Runs the bodies of `describe` blocks in order. Returns whether anything inside `suite` is marked `only`. */
async function collect(suite: Node): Promise<boolean> {
  current = suite;
  if (suite.mode !== 'skip') await suite.work();
  const chosen: Node[] = [];
  for (const task of suite.tasks ?? [])
    if ((task.kind === 'describe' && (await collect(task))) || task.mode === 'only') chosen.push(task);
  if (chosen.length > 0) for (const task of suite.tasks ?? []) task.mode = chosen.includes(task) ? 'run' : 'skip';
  return chosen.length > 0;
}

/** The `bench` that vitest 5 hands to a test. */
function benchOfTest(tasks: readonly Declared[]): unknown {
  type Added = readonly [name: string, work: Work, hooks: object | undefined];
  const run = async (all: readonly Added[], options?: BenchOptions) => {
    const bench = new (offering(Bench as unknown as BenchClass, () => tasks))({ ...options, throws: true } as BenchOptions);
    for (const added of all) bench.add(...added);
    await bench.run();
    return new Map(all.map(([name]) => [name, (bench.getTask(name) as { result?: unknown }).result]));
  };
  const declare = (name: unknown, first: Work | object, second?: Work) => {
    const added: Added = second === undefined ? [nameOf(name), first as Work, undefined] : [nameOf(name), second, first];
    return { added, run: async (options?: BenchOptions) => (await run([added], options)).get(added[0]) };
  };
  const compare = (...args: (BenchOptions | { readonly added: Added })[]) =>
    run(
      args.flatMap((arg) => ('added' in arg ? [arg.added] : [])),
      args.find((arg): arg is BenchOptions => !('added' in arg)),
    );
  return Object.assign(declare, { compare, from: refused('bench.from') });
}

const hook = (name: keyof Hooks) => (run: Work) => void current.hooks[name].push(run);

export const describe = declarer('describe');
export const suite = describe;
export const bench = declarer('bench');
export const test = declarer('test');
export const it = test;
export const beforeAll = hook('beforeAll');
export const afterAll = hook('afterAll');
export const beforeEach = hook('beforeEach');
export const afterEach = hook('afterEach');
export const expect = refused('expect');
export const assert = refused('assert');
export const expectTypeOf = refused('expectTypeOf');
export const inject = refused('inject');
export const vi = refused('vi');
export const vitest = refused('vitest');

/**
 * Installs vitest's globals.
 * @param how advice for error messages on how to get a vitest that can run the file
 */
export function standIn(how: string): void {
  advice = how;
  Object.assign(globalThis, { describe, suite, bench, test, it, beforeAll, afterAll, beforeEach, afterEach, expect, assert, vi });
}

/** Hands the benchmarks that the file has declared to Windtunnel for measuring. */
export async function offerDeclared(): Promise<void> {
  await collect(file);
  const end = await runHooks(file.hooks, 'All');
  const offered = offerTree(
    {
      hooksOf: (node) => (node as Node).hooks,
      starterOf(node) {
        const { kind, name, work, options } = node as Node;
        return kind === 'bench' ? () => startTask(options, { name, opts: {} } as object, work) : undefined;
      },
      runTest: async (node, tasks) => void (await (node as Node).work({ bench: benchOfTest(tasks), expect })),
    },
    file,
  );
  await andThen(offered, end);
}
