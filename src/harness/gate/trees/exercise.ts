// Runs the benchmarks of a file without timing them, so that the gate can see which files they use (see affected.ts).

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Clock } from '../../../runtime/clock.ts';
import { batchOf, calibrate } from '../../benchmarks/micro/batch.ts';
import { type BenchmarkFile, runFile } from '../../benchmarks/micro/load.ts';
import { andThen, type Started } from '../../benchmarks/micro/runners/offers.ts';
import { getReady } from '../../benchmarks/micro/ready-benchmark.ts';

/** A benchmark runs as long and as often as in a round, so it reaches the files that a measurement would reach. */
const EXERCISE_MS = 300;
const MIN_CALLS = 16;

export interface Exercised {
  /** Keys of the benchmarks that ran. A benchmark of the kind 'process' is left out, because its tools may have caches. */
  readonly keys: readonly string[];
  /** Paths that were used in ways that need not set an access time, such as a test for existence. */
  readonly probed: readonly string[];
  /** Files and folders that were copied or moved whole. */
  readonly copied: readonly string[];
}

/** Nothing may be timed in this process afterwards. @throws what the file or a benchmark throws */
export async function exercise(place: BenchmarkFile, wanted: readonly string[], clock: Pick<Clock, 'now'>): Promise<Exercised> {
  const probed = watchCalls(['exists', 'access', 'stat', 'lstat']);
  const copied = watchCalls(['copyFile', 'cp', 'link', 'rename']);
  const keys: string[] = [];
  const run = async (key: string, { benchmark }: Started) => {
    if (benchmark.kind === 'process') return;
    const ready = await getReady(benchmark);
    await batchOf(ready, MIN_CALLS)();
    await calibrate(ready, clock, EXERCISE_MS, new AbortController().signal);
    await ready.count?.();
    keys.push(key);
  };
  await runFile(place, async (key, offer) => {
    if (!wanted.includes(key)) return;
    const started = await offer.start();
    await andThen(run(key, started), started.stop);
  });
  return { keys, probed: [...probed], copied: [...copied] };
}

/** Returns a set that collects the first argument of these functions of node:fs, in all their forms. */
function watchCalls(names: readonly string[]): Set<string> {
  const paths = new Set<string>();
  const watcher: ProxyHandler<() => unknown> = {
    apply(real, self, args: unknown[]): unknown {
      const [path] = args;
      paths.add(resolve(path instanceof URL ? fileURLToPath(path) : String(path)));
      return Reflect.apply(real, self, args);
    },
  };
  for (const owner of [fs, fs.promises] as unknown as Record<string, (() => unknown) | undefined>[])
    for (const name of names.flatMap((each) => [each, `${each}Sync`]))
      if (owner[name] !== undefined) owner[name] = new Proxy(owner[name], watcher);
  syncBuiltinESMExports();
  return paths;
}
