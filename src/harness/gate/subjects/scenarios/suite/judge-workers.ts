// Notices a worker that makes far more calls in HEAD. A suite does not wait for each job, so no call can be given to one. Totals
// differ from run to run, and can therefore only keep the gate from passing.

import { largestOf } from '../../../../../runtime/intervals.ts';
import { formatCount } from '../../../../../runtime/numbers.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { countLimit } from '../../../../compare/figures/count-rule.ts';
import type { GateSubject } from '../../../../result/documents/gate.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import { COUNT } from '../counts/judge-route.ts';
import type { SuiteRun } from './suite-runs.ts';

/** A smaller rise may be that of a repeated test. */
const MIN_RISE = 15;

/** Returns the calls of each service that has made none for a request. */
function countWorkerCalls({ links, reading }: SuiteRun): Map<string, number> {
  const serving = new Set(
    reading.single.flatMap(({ service, calls, doubtful }) => [service, ...[...calls, ...doubtful].map(({ from }) => from)]),
  );
  const ofWorkers = links.byName().filter(({ from, role }) => role === undefined && !serving.has(from));
  return new Map(
    [...Map.groupBy(ofWorkers, ({ from }) => from)].map(([service, own]) => [service, sum(own, ({ calls }) => calls)]),
  );
}

export function judgeSuiteWorkers(scenario: string, baseRuns: readonly SuiteRun[], headRuns: readonly SuiteRun[]): GateSubject[] {
  const before = baseRuns.map(countWorkerCalls);
  const after = headRuns.map(countWorkerCalls);
  // A worker's polls grow with the length of the run.
  const stretch = Math.max(
    1,
    Math.min(...headRuns.map(({ durationMs }) => durationMs)) / largestOf(baseRuns.map(({ durationMs }) => durationMs)),
  );
  return [...(before[0]?.keys() ?? [])].flatMap((service): GateSubject[] => {
    const base = largestOf(before.map((each) => each.get(service) ?? 0));
    const head = Math.min(...after.map((each) => each.get(service) ?? 0));
    if (head <= Math.max(countLimit('statements', stretch * base), base + MIN_RISE)) return [];
    const question = { topic: 'worker', name: makeId(scenario, service), figure: 'calls' };
    const reason = `${service} made ${formatCount(head)} queries and calls outside requests, against ${formatCount(base)} in BASE`;
    const remedy = 'To count each job, gate a load that causes those jobs, such as --url or --script.';
    return [{ ...COUNT, id: `${question.name} calls`, question, verdict: 'undecided', suspected: true, reason, remedy }];
  });
}
