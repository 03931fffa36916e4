// Lets Windtunnel measure benchmarks that were written for another runner. The file runs normally until its runner would measure
// a benchmark. The wrapped runner then hands the benchmark over as an `Offer` and waits, so the file's set-up is still in place.

import type { Benchmark } from '../benchmark.ts';
import type { DeclaredGroup } from '../groups.ts';
import { makeKeys } from '../names.ts';
import type { SelfTimed } from '../ready-benchmark.ts';

/** A task in vitest's sense: a file, a `describe` block, a benchmark or a test. */
export interface Declared {
  readonly name: string;
  readonly mode: string;
  readonly tasks?: Declared[];
  readonly context?: unknown;
}

export interface Offer {
  /** See `ListedBenchmark`. */
  readonly counts?: 'only' | 'too' | undefined;
  readonly isSized?: boolean;
  /** Names of the enclosing groups, and the benchmark's own. */
  readonly path: readonly string[];
  /** Name of the tinybench `Bench` that has this benchmark. It becomes part of the id only if `path` is ambiguous. */
  readonly group?: string | undefined;
  /** The group whose benchmarks the runner would compare with this one. */
  readonly declaredIn?: DeclaredGroup | undefined;
  /** Runs the hooks that precede the benchmark. @throws Error naming what is not supported */
  start(): Promise<Started>;
}

export interface Started {
  readonly benchmark: Benchmark & SelfTimed;
  /** Runs the hooks that follow the benchmark. */
  readonly stop: () => Promise<void>;
}

export type Visit = (key: string, offer: Offer) => Promise<void>;

/** A value for `Offers.only` that is no key. The runner then calls no benchmark by itself. */
export const NO_BENCHMARK = '\0';

/** Collects the benchmarks that one file hands over. A process runs only one such file, because runners keep global state. */
class Offers {
  /** Notes on features that the file uses but that are not applied. Its benchmarks are still measured. */
  readonly notes = new Set<string>();
  /** Benchmarks that were declared but not yet handed over for measuring. */
  readonly declared = new Set<Offer>();
  /** The runners that the file has imported. */
  readonly runners = new Set<string>();
  count = 0;
  visit: Visit | undefined;
  /** Settles when all offers so far have been visited. */
  queue: Promise<void> = Promise.resolve();

  /**
   * Key of the only benchmark that will be measured. The runner's own calls of the others are then left out, because a single call
   * can change how V8 compiles the code that they share.
   */
  only: string | undefined;
  /** Whether the benchmark of `only` has been offered. */
  isReached = false;
  #makeKey = makeKeys();

  /** Begins a file. */
  begin(visit: Visit, only: string | undefined): void {
    this.visit = visit;
    this.only = only;
    this.count = 0;
    this.queue = Promise.resolve();
    this.#makeKey = makeKeys();
  }

  /** Queues an offer. Offers are visited one at a time, even if the file starts several runs at once. */
  make(offer: Offer): Promise<void> {
    this.declared.delete(offer);
    this.count++;
    const key = this.#makeKey(offer);
    this.isReached ||= key === this.only;
    this.queue = this.queue.then(() => this.visit?.(key, offer));
    return this.queue;
  }
}

export const offers = new Offers();

/** Awaits `work`, and then `end`, also if the work failed. */
export async function andThen<T>(work: Promise<T>, end: () => Promise<void>): Promise<T> {
  try {
    return await work;
  } finally {
    await end();
  }
}
