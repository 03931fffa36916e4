// Sentences about warm-up and steadiness, for the summary and the page.

import { known } from '../../../../runtime/assert.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { formatCount, namesInShort } from '../../../../runtime/numbers.ts';
import { labelLoad, type LoadContext } from '../load-labels.ts';

const ADVICE = {
  fell: 'it was still warming up: a longer load or warmup shows its final speed',
  rose: 'a queue, heap or table may be growing: a longer load shows whether it levels off',
};

/** Describes the warm-up, such as 'warmed up in 7.5s'. Undefined without a warm-up, or if its length was fixed. */
export function warmUpWords({ warmUp }: Pick<ScenarioResult, 'warmUp'>): string | undefined {
  if (warmUp === undefined) return undefined;
  const time = formatDuration(warmUp.durationMs);
  const { settled, ended = 0, failed = 0 } = warmUp;
  const failures = failed === 0 ? '' : ` (${formatCount(failed)} of its ${formatCount(ended)} operations failed)`;
  return `${settled ? `warmed up in ${time}` : `still warming up after ${time}`}${failures}`;
}

/** Returns one sentence for the loads whose response times fell during the baseline, and one for those whose times rose. */
export function unsteadyLoads({ steadiness = [], ...context }: Pick<ScenarioResult, 'steadiness'> & LoadContext): string[] {
  const unsteady = steadiness.filter(({ isSteady }) => !isSteady);
  return [...Map.groupBy(unsteady, ({ firstP50Ms, lastP50Ms }) => (lastP50Ms < firstP50Ms ? 'fell' : 'rose'))].map(
    ([verb, same]) => {
      const { load, firstP50Ms, lastP50Ms } = known(same[0], 'a group has a load');
      const others = same.slice(1).map((each) => labelLoad(each.load, context));
      const also = others.length === 0 ? '' : `, and it also ${verb} for ${namesInShort(others)}`;
      const change = `${verb} from ${formatDuration(firstP50Ms)} to ${formatDuration(lastP50Ms)}`;
      return `the median response time of ${labelLoad(load, context)} ${change}${also}; ${ADVICE[verb]}`;
    },
  );
}
