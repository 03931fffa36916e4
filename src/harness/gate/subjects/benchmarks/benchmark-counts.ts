// Compares the deterministic counts of benchmarks. They need no rounds, so each side counts a whole file in one process.

import { known } from '../../../../runtime/assert.ts';
import { awaitAll } from '../../../../runtime/wait.ts';
import { compareCounts } from '../../../compare/recorded/microbenchmarks.ts';
import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import type { CountComparison } from '../../../result/documents/comparison.ts';
import type { Question } from '../../../result/parts/questions.ts';
import { BenchmarkProcess, BenchmarkProcessError } from './benchmark-process.ts';
import type { CountOutcome } from './benchmark-protocol.ts';
import type { CommonBenchmark } from './benchmarks.ts';
import type { Projects, Side } from './paired-round.ts';
import { COUNT_TOPIC } from '../../../verdict/gate-questions.ts';

export interface BenchmarkCounts {
  readonly counts: CountComparison[];
  readonly failures: { readonly id: string; readonly reason: string }[];
  /** One open question for each count that HEAD has lost. */
  readonly gaps: Question[];
}

type CountOptions = Pick<Surroundings, 'clock' | 'signal'> & { readonly onStep: (step: string) => void };

/** @throws the signal's reason */
export async function compareBenchmarkCounts(
  benchmarks: readonly CommonBenchmark[],
  projects: Projects,
  options: CountOptions,
): Promise<BenchmarkCounts> {
  const [inBase, inHead] = await awaitAll([
    countSide('base', benchmarks, projects, options),
    countSide('head', benchmarks, projects, options),
  ]);
  const found: BenchmarkCounts = { counts: [], failures: [], gaps: [] };
  for (const { id } of benchmarks) {
    const base = known(inBase.get(id), 'BASE has counted each');
    const head = known(inHead.get(id), 'HEAD has counted each');
    const reason = base.error ?? head.error;
    if (reason !== undefined) {
      found.failures.push({ id, reason });
      continue;
    }
    found.counts.push(
      ...compareCounts([
        { id, ...base },
        { id, ...head },
      ]),
    );
    for (const count of Object.keys(base.counts?.counted ?? {}))
      if (head.counts?.counted[count] === undefined) found.gaps.push(askAboutLostCount(`${id} ${count}`));
  }
  return found;
}

function askAboutLostCount(name: string): Question {
  return {
    topic: COUNT_TOPIC,
    name,
    answer: 'not answered',
    reason: `${name} is counted only in BASE`,
    remedy: 'Count it again, or accept the gap in results/accepted.json.',
  };
}

/** Returns the outcomes by the benchmarks' ids. */
async function countSide(
  side: Side,
  benchmarks: readonly CommonBenchmark[],
  projects: Projects,
  { clock, signal, onStep }: CountOptions,
): Promise<Map<string, CountOutcome>> {
  const byId = new Map<string, CountOutcome>();
  const findKey = ({ id, names }: CommonBenchmark): string => names?.[side] ?? id.slice(id.indexOf('/') + 1);
  for (const [file, ofFile] of Map.groupBy(benchmarks, ({ files }) => files[side])) {
    if (side === 'head') onStep(`counting ${file}`);
    const { checkout } = projects;
    const process = new BenchmarkProcess({ side, folder: projects[side], checkout, core: undefined, clock, signal });
    try {
      const { outcomes } = await process.ask({ do: 'count', file, names: ofFile.map(findKey) }, 'counted');
      for (const each of ofFile) {
        const outcome = outcomes[findKey(each)] ?? { error: `${file} did not define it when it was loaded again` };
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
