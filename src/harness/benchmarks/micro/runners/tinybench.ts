// Wraps the project's tinybench, of any version, with a `Bench` that hands its tasks to Windtunnel for measuring (see offers.ts).
// The real `Bench` then runs each task only once, so that code that prints results still works.

import { systemClock } from '../../../../runtime/clock.ts';
import { keep } from '../batch.ts';
import { isThenable } from '../thenable.ts';
import { pathOf } from './describe-tree.ts';
import { andThen, type Declared, NO_BENCHMARK, type Offer, offers, type Started } from './offers.ts';

type Mode = 'warmup' | 'run';
type Hook = (this: Task, mode: Mode) => unknown;
type Hooks = Readonly<Partial<Record<'beforeAll' | 'beforeEach' | 'afterEach' | 'afterAll', Hook>>>;

export interface Task {
  /** The task's hooks, up to tinybench 2. Under vitest, this field is the only way for `setup` to add hooks. */
  readonly opts?: Hooks;
}

export interface BenchOptions {
  readonly name?: string;
  readonly concurrency?: string | null;
  readonly setup?: (task: Task, mode: Mode) => unknown;
  readonly teardown?: (task: Task, mode: Mode) => unknown;
}

export interface RealBench extends BenchOptions {
  add(name: string, operation: () => unknown, hooks?: Hooks & { readonly async?: boolean }): unknown;
  remove(name: string): unknown;
  getTask(name: string): Task;
  run(): Promise<unknown>;
}

export type BenchClass = new (options?: BenchOptions) => RealBench;

const ONCE = { time: 0, iterations: 1, warmup: false, warmupTime: 0, warmupIterations: 0 };

/**
 * Returns a subclass of `Real` that hands its tasks to Windtunnel for measuring.
 * @param tasksNow under vitest, returns the file, blocks and test around the task that is being added
 */
export function offering(Real: BenchClass, tasksNow?: () => readonly Declared[]): BenchClass {
  return class Bench extends Real {
    readonly #offers = new Map<string, Offer>();

    constructor(options: BenchOptions = {}) {
      super({ ...options, ...ONCE });
    }

    override add(name: string, operation: () => unknown, hooks: Hooks = {}): unknown {
      let isStarted = false;
      // A stand-in also absorbs the call with which tinybench's `add` tests for a promise.
      const callIfStarted = function (this: unknown): unknown {
        return isStarted ? operation.call(this) : undefined;
      };
      const isAlone = offers.only !== undefined;
      const added = isAlone ? super.add(name, callIfStarted, { ...hooks, async: true }) : super.add(name, operation, hooks);
      const task = this.getTask(name);
      const tasks = tasksNow?.();
      const named = this.name === undefined || this.name === '' ? [] : [this.name];
      const offer: Offer = {
        declaredIn: { identity: this, path: tasks === undefined ? named : pathOf(tasks) },
        path: [...pathOf(tasks ?? []), name],
        // Ignore the name of a `Bench` that vitest created, because it is only a position number.
        group: tasks === undefined ? this.name : undefined,
        start: () => {
          isStarted = offers.only !== NO_BENCHMARK;
          return startTask(this, task, operation, hooks);
        },
      };
      this.#offers.set(name, offer);
      offers.declared.add(offer);
      return added;
    }

    override remove(name: string): unknown {
      const offer = this.#offers.get(name);
      if (offer !== undefined) offers.declared.delete(offer);
      return super.remove(name);
    }

    override async run(): Promise<unknown> {
      for (const offer of this.#offers.values()) if (offers.declared.has(offer)) await offers.make(offer);
      return super.run();
    }
  };
}

/** Reads `overriddenDuration`. Tests with `in` first, because some results, such as those of `expect`, throw on unknown keys. */
function durationIn(result: unknown): unknown {
  return typeof result === 'object' && result !== null && 'overriddenDuration' in result ? result.overriddenDuration : undefined;
}

/** Calls the hooks in tinybench's order: once around a warm-up of one call, then for the run. */
export async function startTask(bench: BenchOptions, task: Task, operation: () => unknown, given: Hooks = {}): Promise<Started> {
  if (typeof bench.concurrency === 'string')
    throw new Error(
      `tinybench's option concurrency: '${bench.concurrency}' is not supported: calls are measured one by one. Remove that option`,
    );
  const hooks = () => task.opts ?? given;
  const begin = async (mode: Mode) => {
    await bench.setup?.(task, mode);
    await hooks().beforeAll?.call(task, mode);
  };
  const end = async (mode: Mode) => {
    await hooks().afterAll?.call(task, mode);
    await bench.teardown?.(task, mode);
  };
  let statesDuration = false;
  const timeCalls = async (calls: number, mode: Mode = 'run') => {
    const { beforeEach, afterEach } = hooks();
    let ms = 0;
    for (let call = 0; call < calls; call++) {
      if (beforeEach !== undefined) await beforeEach.call(task, mode);
      const startMs = systemClock.now();
      let result = operation.call(task);
      if (isThenable(result)) result = await result;
      const tookMs = systemClock.now() - startMs;
      const stated = durationIn(keep(result));
      statesDuration ||= typeof stated === 'number';
      ms += typeof stated === 'number' ? stated : tookMs;
      if (afterEach !== undefined) await afterEach.call(task, mode);
    }
    return ms;
  };
  await begin('warmup');
  await andThen(timeCalls(1, 'warmup'), () => end('warmup'));
  await begin('run');
  const isSelfTimed = statesDuration || (hooks().beforeEach ?? hooks().afterEach) !== undefined;
  return { benchmark: { name: '', operation: operation.bind(task), ...(isSelfTimed && { timeCalls }) }, stop: () => end('run') };
}
