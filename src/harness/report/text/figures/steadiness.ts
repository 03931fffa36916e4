// Sentences about warm-up and steadiness, for the summary and the page.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import { labelLoad, type LoadContext } from '../load-labels.ts';

/** Describes the warm-up, such as 'warmed up in 7.5s'. Undefined without a warm-up, or if its length was fixed. */
export function warmUpWords({ warmUp }: Pick<ScenarioResult, 'warmUp'>): string | undefined {
  if (warmUp === undefined) return undefined;
  const time = formatDuration(warmUp.durationMs);
  const { settled, ended = 0, failed = 0 } = warmUp;
  const failures = failed === 0 ? '' : ` (${formatCount(failed)} of its ${formatCount(ended)} operations failed)`;
  return `${settled ? `warmed up in ${time}` : `still warming up after ${time}`}${failures}`;
}

/** Returns a sentence for each load whose response times changed during the baseline. */
export function unsteadyLoads({ steadiness = [], ...context }: Pick<ScenarioResult, 'steadiness'> & LoadContext): string[] {
  return steadiness
    .filter(({ isSteady }) => !isSteady)
    .map(({ load, firstP50Ms, lastP50Ms }) => {
      const [verb, advice] =
        lastP50Ms < firstP50Ms
          ? ['fell', 'it was still warming up: a longer load or warmup shows its final speed']
          : ['rose', 'a queue, heap or table may be growing: a longer load shows whether it levels off'];
      return `the median response time of ${labelLoad(load, context)} ${verb} from ${formatDuration(firstP50Ms)} to ${formatDuration(lastP50Ms)}; ${advice}`;
    });
}
