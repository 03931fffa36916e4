// Plays many seeds in virtual time, in several processes.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Mistake } from './oracle/mistake.ts';
import type { Examined } from './tally.ts';

/** A play makes much short-lived garbage. */
const NODE_FLAGS = ['--min-semi-space-size=64', '--initial-old-space-size=512'];

/** Rejects if a process ends by itself, and names its seed. */
export async function playSeeds(
  seeds: readonly number[],
  processes: number,
  onSeed: (examined: Examined) => void,
  hasTests = false,
): Promise<void> {
  const waiting = seeds.values();
  const work = async (): Promise<void> => {
    const child = fork(join(import.meta.dirname, 'seed-program.ts'), hasTests ? ['--tests'] : [], { execArgv: NODE_FLAGS });
    const exited = new AbortController();
    child.on('exit', () => exited.abort());
    for (const seed of waiting) {
      child.send(seed);
      const [mistakes] = await once(child, 'message', { signal: exited.signal }).catch(() => {
        throw new Error(`The process that played the seed ${seed} has ended.`);
      });
      onSeed({ seed, mistakes: mistakes as Mistake[] });
    }
    child.disconnect();
  };
  await Promise.all(Array.from({ length: Math.min(processes, seeds.length) }, work));
}
