// Counts or measures benchmarks that need no turns. One side takes all those of a file in one process.

import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import { BenchmarkProcess, BenchmarkProcessError } from './benchmark-process.ts';
import type { BenchmarkOutcome, FileWork } from './benchmark-protocol.ts';
import type { CommonBenchmark } from './benchmarks.ts';
import type { Projects, Side } from './paired-round.ts';

export type FileWorkOptions = Pick<Surroundings, 'clock' | 'signal'> & { readonly onStep: (step: string) => void };

const STEPS = { count: 'counting', 'measure-sizes': 'measuring the sizes of' } as const;

/** Returns the name by which one side's file knows the benchmark. */
export function findKey(side: Side, { id, names }: CommonBenchmark): string {
  return names?.[side] ?? id.slice(id.indexOf('/') + 1);
}

/** Returns the outcomes by the benchmarks' ids. @throws the signal's reason */
export async function askEach(
  side: Side,
  benchmarks: readonly CommonBenchmark[],
  work: FileWork,
  projects: Projects,
  { clock, signal, onStep }: FileWorkOptions,
): Promise<Map<string, BenchmarkOutcome>> {
  const byId = new Map<string, BenchmarkOutcome>();
  for (const [file, ofFile] of Map.groupBy(benchmarks, ({ files }) => files[side])) {
    if (side === 'head') onStep(`${STEPS[work.do]} ${file}`);
    const { checkout } = projects;
    const process = new BenchmarkProcess({ side, folder: projects[side], checkout, core: undefined, clock, signal });
    try {
      const { outcomes } = await process.ask({ ...work, file, names: ofFile.map((each) => findKey(side, each)) }, 'outcomes');
      for (const each of ofFile) {
        const outcome = outcomes[findKey(side, each)] ?? { error: `${file} did not define it when it was loaded again` };
        byId.set(each.id, outcome.error === undefined ? outcome : { error: `in ${side}: ${outcome.error}` });
      }
    } catch (error) {
      if (!(error instanceof BenchmarkProcessError)) throw error;
      for (const { id } of ofFile) byId.set(id, { error: error.message });
    } finally {
      await process.close();
    }
  }
  return byId;
}
