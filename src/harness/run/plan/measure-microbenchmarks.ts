// Times the microbenchmarks of the project in the working directory, and shows their progress.

import { ExpectedError } from '../../../runtime/exit-code.ts';
import { whereBenchmarksAre } from '../../benchmarks/micro/discover.ts';
import { measureProject } from '../../benchmarks/micro/project.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import type { LiveUi } from '../display/live-ui.ts';
import type { ProgressDisplay } from '../display/display.ts';
import type { MicroPlan } from './plan.ts';

interface MicroListeners {
  readonly progress: ProgressDisplay;
  readonly ui: LiveUi | undefined;
  readonly onResult: (result: Microbenchmark) => void;
}

/** @throws ExpectedError if no benchmark matches the filter, or the run would measure nothing */
export async function measureMicrobenchmarks(
  micro: MicroPlan,
  /** Whether the run measures only microbenchmarks. */
  isAlone: boolean,
  { progress, ui, onResult }: MicroListeners,
  signal: AbortSignal,
): Promise<Microbenchmark[]> {
  const { results, skipped, suites } = await measureProject(process.cwd(), {
    patterns: micro.patterns,
    timeBudgetMs: micro.timeBudgetMs,
    isQuick: micro.isQuick,
    ...(micro.filter !== undefined && { filter: micro.filter }),
    signal,
    onProgress: ({ id, suiteIndex, suiteCount, benchmarkIndex, benchmarkCount, repeatIndex, repeatCount, result }) => {
      if (result !== undefined) {
        onResult(result);
        return;
      }
      const repeat = repeatCount > 1 ? `repeat ${repeatIndex + 1} of ${repeatCount}, ` : '';
      const step = `microbenchmark ${id} (${repeat}suite ${suiteIndex + 1} of ${suiteCount}, ${benchmarkIndex + 1} of ${benchmarkCount})`;
      progress.step(step, (repeatIndex + (suiteIndex + benchmarkIndex / benchmarkCount) / suiteCount) / repeatCount);
      ui?.microbenchmark(step);
    },
  });
  for (const { file, reason } of skipped) progress.note(`not run: ${file}: ${reason}`);
  if (signal.aborted || results.length > 0) return results;
  if (micro.filter !== undefined && suites.length > 0)
    throw new ExpectedError(`no microbenchmark matches '${micro.filter}'; the suites are ${suites.join(', ')}`);
  if (isAlone) throw new ExpectedError(await whereBenchmarksAre(process.cwd(), { patterns: micro.patterns }));
  return results;
}
