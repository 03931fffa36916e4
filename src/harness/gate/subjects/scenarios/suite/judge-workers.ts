// Judges the services that make calls outside requests. A new loop fails the gate. Totals differ from run to run, and can therefore
// only keep it from passing.

import { largestOf, quantileOf } from '../../../../../runtime/intervals.ts';
import { formatCount } from '../../../../../runtime/numbers.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { countLimit } from '../../../../compare/figures/count-rule.ts';
import { MIN_LOOP_CALLS } from '../../../../observe/calls/loop-length.ts';
import type { JudgedRow } from '../../../../result/documents/rows.ts';
import { callKey } from '../../../../result/parts/calls.ts';
import { findLimit } from '../../../lists/count-limits.ts';
import type { SuiteRules } from './judge-suite.ts';
import type { SuiteRun } from './suite-runs.ts';
import { COUNT_MEASURE, nameOwnedRow, toWorkerOwner } from '../scenario-rows.ts';
import { selectWorstOfEach } from '../counts/worst-rows.ts';
import { findRiseInEveryRepeat } from '../../../../compare/figures/compare-counts.ts';
import type { Samples } from '../../../../compare/figures/compare-samples.ts';

/** A smaller rise of a total may be that of a repeated test. */
const MIN_RISE = 15;

interface WorkerRuns {
  readonly service: string;
  readonly base: readonly SuiteRun[];
  readonly head: readonly SuiteRun[];
}

export function judgeSuiteWorkers(rules: SuiteRules, base: readonly SuiteRun[], head: readonly SuiteRun[]): JudgedRow[] {
  const serving = new Set(
    [...base, ...head].flatMap(({ reading }) =>
      reading.single.flatMap(({ service, calls, doubtful }) => [service, ...[...calls, ...doubtful].map(({ from }) => from)]),
    ),
  );
  const calling = new Set(base.flatMap(({ links }) => links.byName().map(({ from }) => from)));
  return [...calling]
    .filter((service) => !serving.has(service))
    .flatMap((service) => {
      const loops = judgeLoops(rules, { service, base, head });
      return loops.length > 0 ? selectWorstOfEach(loops) : judgeTotal(rules, { service, base, head });
    });
}

/** @param key chooses one call. Default: all of the service */
function countCalls({ links }: SuiteRun, service: string, key?: string): number {
  const own = links.byName().filter(({ from, role }) => from === service && role === undefined);
  return sum(own, (each) => (key === undefined || callKey(each) === key ? each.calls : 0));
}

function measureRuns({ base, head }: WorkerRuns, measure: (run: SuiteRun) => number): Samples {
  return { before: base.map(measure), after: head.map(measure) };
}

function judgeLoops(rules: SuiteRules, runs: WorkerRuns): JudgedRow[] {
  const { service } = runs;
  const listStreaks = ({ streaks }: SuiteRun) =>
    [...streaks.values()].filter(({ from, kind }) => from === service && kind === 'statement');
  const after = runs.head.slice(0, 1).flatMap(listStreaks);
  const before = runs.base.flatMap(listStreaks);
  // Jobs side by side give every statement a streak, and a loop whose text has changed is no new one.
  const usual = quantileOf([0, ...before.map(({ length }) => length)], 0.5);
  const vanished = before.filter((each) => !after.some(({ name }) => name === each.name)).map(({ length }) => length);
  const route = `jobs of ${service}`;
  const quantity = 'repeated statements';
  const owner = toWorkerOwner(rules.scenario, route);
  return after.flatMap((streak): JudgedRow[] => {
    const key = callKey(streak);
    const limitFor = (base: number): number =>
      findLimit(owner.asked, { quantity }, rules)(Math.max(base || largestOf(vanished), usual));
    const lengths = measureRuns(runs, ({ streaks }) => streaks.get(key)?.length ?? 0);
    const rise = findRiseInEveryRepeat(lengths, (base) => Math.max(limitFor(base), MIN_LOOP_CALLS.workerStreak - 1));
    if (rise === undefined) return [];
    const { base, head } = rise;
    // A backlog makes longer streaks of the same calls, so the total must have risen as much.
    const totals = measureRuns(runs, (run) => countCalls(run, service, key));
    if (findRiseInEveryRepeat(totals, (total) => total + head - base - 1) === undefined) return [];
    return [
      {
        type: 'count',
        ...nameOwnedRow(owner, quantity),
        ...COUNT_MEASURE,
        verdict: 'slower',
        reason: 'the longest series of this query in the worker',
        base,
        head,
        ratio: head / Math.max(1, base),
        counted: { route, quantity, requests: runs.head.length, limit: limitFor(base) },
        causes: [{ kind: 'statement', name: streak.name, service: streak.to, unit: 'calls', base, head }],
      },
    ];
  });
}

function judgeTotal({ scenario }: SuiteRules, runs: WorkerRuns): JudgedRow[] {
  const { service } = runs;
  const durationsMs = measureRuns(runs, (run) => run.durationMs);
  // A worker's polls grow with the length of the run.
  const stretch = Math.max(1, Math.min(...durationsMs.after) / largestOf(durationsMs.before));
  const totals = measureRuns(runs, (run) => countCalls(run, service));
  const rise = findRiseInEveryRepeat(totals, (base) => Math.max(countLimit('statements', stretch * base), base + MIN_RISE));
  if (rise === undefined) return [];
  const { base, head } = rise;
  const name = nameOwnedRow(toWorkerOwner(scenario, service), 'calls');
  const reason = `${service} made ${formatCount(head)} queries and calls outside requests, against ${formatCount(base)} in BASE`;
  const remedy = 'To count each job, gate a load that causes those jobs, such as --url or --script.';
  return [{ type: 'unmeasured', ...name, verdict: 'undecided', suspected: true, reason, remedy }];
}
