// Changes the project's Benchmark.js, so that `run` offers the benchmarks to Windtunnel (see offers.ts) instead of measuring them.

import { compileFunction } from 'node:vm';
import { attempt } from '../../../../runtime/attempt.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { offers, type Started } from './offers.ts';

interface Emitter {
  readonly name?: string;
  emit(type: string): unknown;
}

interface Task extends Emitter {
  readonly fn: unknown;
  readonly setup?: unknown;
  readonly teardown?: unknown;
  /** Whether `fn` gets an object whose method `resolve` ends the call. */
  readonly defer?: boolean;
  readonly stats: object;
}

interface RunOptions {
  readonly async?: boolean;
}

interface BenchmarkJs {
  readonly prototype: object;
  readonly Suite: { readonly prototype: object };
}

/** Replaces the methods `run` of benchmarks and suites. Returns its argument. */
export function offeringBenchmarkJs(real: BenchmarkJs): BenchmarkJs {
  Object.assign(real.prototype, {
    run(this: Task & RunOptions, options?: RunOptions): Task {
      offerAll([this], [], options?.async ?? this.async, () => emitEnd(this));
      return this;
    },
  });
  Object.assign(real.Suite.prototype, {
    run(this: Emitter & ArrayLike<Task>, options?: RunOptions): Emitter {
      this.emit('start');
      offerAll(Array.from(this), this.name === undefined ? [] : [this.name], options?.async, () => emitEnd(this));
      return this;
    },
  });
  return real;
}

function offerAll(tasks: readonly Task[], groups: readonly string[], isAsync: boolean | undefined, onEnd: () => void): void {
  const declaredIn = { identity: tasks, path: groups };
  for (const task of tasks) {
    // Listeners read these results, and there are none.
    Object.assign(task, { cycles: 1, hz: 1, stats: { ...task.stats, mean: 1, sample: [1] } });
    // `runScript` awaits the queue, and reports its error.
    offers.make({ path: [...groups, task.name ?? 'benchmark'], declaredIn, start: () => startTask(task) }).catch(() => {});
  }
  offers.queue = offers.queue.then(onEnd);
  offers.queue.catch(() => {});
  // The code after a synchronous run expects it to be over, and may replace the benchmark's data. So the script ends here.
  if (offers.isReached && isAsync !== true && !tasks.some(({ defer }) => defer)) process.exit(0);
}

/** Listeners of the end may start further suites. */
function emitEnd(emitter: Emitter): void {
  if (offers.isReached) return;
  try {
    emitter.emit('complete');
  } catch (error) {
    offers.notes.add(`a listener of 'complete' stopped, because Benchmark.js has no results here: ${errorMessage(error)}`);
  }
}

interface CompiledTask {
  readonly fn: (deferred?: unknown) => unknown;
  readonly teardown: unknown;
}

/** Runs a `setup` that is a string. The strings of a task share their variables, as they do in Benchmark.js. */
function compileTask(task: Task): CompiledTask {
  const { fn, setup, teardown } = task;
  const source = `${typeof setup === 'string' ? setup : ''}
    ;return {
      fn: ${typeof fn === 'string' ? `function (deferred) { ${withResult(fn)}\n}` : 'this.fn'},
      teardown: ${typeof teardown === 'string' ? `function () { ${teardown}\n}` : 'this.teardown'},
    };`;
  return compileFunction(source).call(task) as CompiledTask;
}

/** Makes a single statement return its value, so that V8 cannot drop its work. */
function withResult(code: string): string {
  const returning = `return (${code.replace(/^\s*(var|let|const)\s+\w+\s*=/, '').replace(/;\s*$/, '')}\n);`;
  return attempt(() => compileFunction(returning)) === undefined ? code : returning;
}

async function startTask(task: Task): Promise<Started> {
  const call = (work: unknown): unknown => (typeof work === 'function' ? work.call(task) : undefined);
  task.emit('start');
  call(task.setup);
  const { fn, teardown } = compileTask(task);
  const callDeferred = (): Promise<unknown> =>
    new Promise((resolve) => {
      const deferred = { benchmark: task, resolve };
      fn.call(deferred, deferred);
    });
  const operation = task.defer === true ? callDeferred : fn.bind(task);
  return { benchmark: { name: '', operation }, stop: async () => void call(teardown) };
}
