// A sentence for each reason and warning of a scenario.

import { known } from '../../../../runtime/assert.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import {
  describeDoubtful,
  describeTotals,
  describeRepeated,
  describeUnfinished,
} from '../../../observe/ledger/ledger-sentences.ts';
import { isAboutFailures, nameOfCheck } from '../../../result/evidence.ts';
import type { Reason, ReasonOf } from '../../../result/parts/reasons.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { parseExpression, parseMetric, percentileWarning } from '../../../scenario/thresholds.ts';
import { isWarning, reasonsFor } from '../../../verdict/decide.ts';
import { failureRows, mostFrequentFailure } from '../figures/failures.ts';
import { noSuccessWords } from '../figures/loads-table.ts';
import { formatCount, plural } from '../../../../runtime/numbers.ts';
import { observedText, labelThresholds, warmUpWarning } from './threshold-table.ts';
import { describeNoProgress, describeOutage, describeStillSlow, describeSubjectReason } from './subject-sentences.ts';
import { checkedWords } from './verdict-lines.ts';
import { dependsOnTiming } from '../../../verdict/lateness.ts';
import { theLoad } from '../../../result/shown-names.ts';

/** Returns a sentence for each warning. Warnings do not fail the run. */
export function describeWarnings(scenario: ScenarioResult): string[] {
  return reasonsFor(scenario)
    .filter((reason) => isWarning(reason) && !causesFailedThreshold(reason, scenario))
    .flatMap((reason) => describeReason(reason, scenario) ?? []);
}

/** Names the routes behind a script's threshold on failures that has not held, the one with the most failures first. */
export function describeFailureCauses(scenario: ScenarioResult): string[] {
  const routes = scenario.requests.filter(({ name }) => name !== undefined);
  if (!hasFailedThreshold(scenario) || routes.length < 2) return [];
  return routes
    .filter(({ failed }) => failed > 0)
    .sort((a, b) => b.failed - a.failed)
    .map(({ name, failed, count }) => `${name} failed in ${formatCount(failed)} of ${plural(count, 'request')}`);
}

function hasFailedThreshold({ thresholds }: ScenarioResult): boolean {
  return thresholds.some((each) => !each.passed && each.script !== undefined && isAboutFailures(each));
}

/** Whether `describeFailureCauses` says what this warning would, which then is no mere warning. */
function causesFailedThreshold({ kind }: Reason, scenario: ScenarioResult): boolean {
  return (kind === 'never-succeeded' || kind === 'too-many-failures') && describeFailureCauses(scenario).length > 0;
}

/** Returns the sentence for one reason of a scenario. Undefined if another reason already says the same. */
export function describeReason(reason: Reason, scenario: ScenarioResult): string | undefined {
  switch (reason.kind) {
    case 'violation':
    case 'undecided-check':
      return describeCheck(reason, scenario);
    case 'casualty':
      return known(scenario.casualties?.[reason.casualty], 'the casualty of a reason').reason;
    case 'invalid':
      return `invalid: ${scenario.invalid[reason.invalid]}`;
    case 'unproven-fault':
    case 'unfinished-fault': {
      const { kind, target } = known(scenario.faults[reason.fault], 'the fault of a reason');
      const why = reason.kind === 'unfinished-fault' ? 'was cut short before its effect could be seen' : 'had no observed effect';
      return `invalid: the fault ${kind} of ${target} ${why}`;
    }
    case 'threshold':
    case 'undecided-threshold':
      return describeThreshold(reason, scenario);
    case 'low-percentile': {
      const { metric, threshold } = known(scenario.thresholds[reason.threshold], 'the threshold of a reason');
      return `threshold ${metric}: ${percentileWarning(parseExpression(threshold, parseMetric(metric).name))}`;
    }
    case 'held-without-warm-up':
      return warmUpWarning(known(scenario.thresholds[reason.threshold], 'the threshold of a reason'), scenario);
    case 'ambiguous-threshold': {
      const { metric } = known(scenario.thresholds[reason.threshold], 'the threshold of a reason');
      const { kind, load, name } = known(scenario.ownMetrics?.[reason.ownMetric], 'the metric of a reason');
      return `the threshold on ${metric} is ambiguous: it selects the built-in metric, but ${theLoad(load, scenario)} has its own ${kind} '${name}'. Write '${kind}{name:${name}}' to judge that one, or rename it`;
    }
    case 'load-without-success':
    case 'cut-off':
    case 'out-of-rows':
      return describeLoad(reason, scenario);
    case 'never-succeeded':
    case 'too-many-failures':
    case 'not-recovered':
    case 'still-waiting':
    case 'recovery-unknown':
      return describeSubjectReason(reason, scenario);
    case 'no-progress':
      return describeNoProgress(reason, scenario);
    case 'stopped-working':
    case 'outage':
      return describeOutage(reason, scenario);
    case 'unfinished-work':
    case 'repeated-work':
      return describeWork(reason, scenario);
    case 'unchecked-work':
      return describeUncheckedWork(reason, scenario);
    case 'doubtful-work':
      return describeDoubtfulWork(reason, scenario);
    case 'still-slow':
      return describeStillSlow(reason, scenario);
    case 'redirected':
      return describeRedirects(reason, scenario);
    case 'script-stopped':
      return known(scenario.script?.stops[reason.stop], 'the stop of a reason').message;
    case 'empty-threshold': {
      const { metric, threshold } = known(scenario.thresholds[reason.threshold], 'the threshold of a reason');
      return `threshold ${metric} ${threshold} has passed without any sample, as it does in k6: check its metric and its tags`;
    }
    case 'late-generator':
      return describeLateness(scenario);
    case 'failed':
      return describeBreakdown(scenario);
    case 'aborted':
      return `aborted: ${scenario.statusReason ?? 'no reason given'}`;
    case 'slower':
      return 'slower than the commit it was compared with';
  }
}

function describeRedirects(reason: ReasonOf<'redirected'>, scenario: ScenarioResult): string {
  const { count, requests, load, place } = reason;
  const redirected = `${formatCount(count)} of ${formatCount(requests)} requests of ${theLoad(load, scenario)} were redirected to`;
  return isWarning(reason)
    ? `${redirected} ${place}, and counted as successes. If that is a login page, the session is not accepted. If the redirects are right, give the requests expectRedirect`
    : `${redirected} the login page ${place}, so their own pages were not tested. Send valid credentials, or request that page directly`;
}

function describeCheck({ kind, check: at }: ReasonOf<'violation'>, scenario: ScenarioResult): string {
  const { checks, checked } = scenario;
  const words = kind === 'violation' ? 'violated' : 'is undecided';
  const check = at === undefined ? undefined : checks[at];
  if (check === undefined) return `correctness ${words}${checked === undefined ? '' : `: ${checkedWords(checked, scenario)}`}`;
  return `${nameOfCheck(check)} ${words}${check.reason === undefined ? '' : `: ${check.reason}`}`;
}

function describeThreshold(reason: ReasonOf<'threshold'>, scenario: ScenarioResult): string {
  const result = known(labelThresholds(scenario)[reason.threshold], 'the threshold of a reason');
  const { label, threshold, observed, note } = result;
  // If nothing was observed, show the threshold's note instead of the value, because only the note explains the result.
  const why = observed === undefined ? (note ?? observedText(result)) : observedText(result);
  if (reason.kind === 'threshold') return `threshold ${label} ${threshold} did not hold: ${why}`;
  // The note of a script's threshold only says that it has no sample.
  if (observed === undefined && (note === undefined || result.script !== undefined))
    return `threshold ${label} ${threshold} is undecided: ${why}. Check its tags, or let the load run for longer`;
  const doubt = observed === undefined || note === undefined ? why : `${why}, ${note}`;
  return `threshold ${label} ${threshold} is undecided: ${doubt}`;
}

function describeLoad(reason: ReasonOf<'cut-off'>, scenario: ScenarioResult): string {
  const result = known(scenario.loads[reason.load], 'the load of a reason');
  const { load, ended, cutOffInPause = 0, rowsRanOutAtMs = 0 } = result;
  if (reason.kind === 'cut-off')
    return `${formatCount(cutOffInPause)} of ${formatCount(ended)} iterations of ${theLoad(load, scenario)} were cut off in a pause. They count as successes, but what follows the pause never ran: raise gracefulStop or --timeout to let them finish`;
  if (reason.kind === 'out-of-rows')
    return `${theLoad(load, scenario)} ended early, after ${formatCount(ended)} iterations: its rows of data ran out at ${formatDuration(rowsRanOutAtMs)}. Add rows, or reuse them with order: 'in-turn'`;
  const why = mostFrequentFailure(scenario, load);
  const codes = new Set(failureRows(scenario).flatMap((row) => (row.load === load ? row.code : [])));
  return `${noSuccessWords(result, scenario)}${why === undefined ? '' : `${codes.size > 1 ? ', most often with' : ':'} ${why}`}`;
}

function describeBreakdown({ statusReason = 'no reason given', invalid }: ScenarioResult): string | undefined {
  // Skip this sentence if it would only repeat the reasons why the scenario is invalid.
  const unsaid = invalid.reduce((rest, text) => rest.replace(text, ''), statusReason);
  if (invalid.length > 0 && /^[; ]*$/.test(unsaid)) return undefined;
  // Use only the first line. Further lines may contain a program's output, which is shown in the scenario's section.
  const [why = ''] = statusReason.split('\n');
  return `failed: ${why.replace(/( The end of .*)?:$/, '')}`;
}

const LEARN_FIRST =
  "Use run --passes both, which first learns the right number without faults, or check the jobs' results in a scenario's verify";

function describeDoubtfulWork(reason: ReasonOf<'doubtful-work'>, scenario: ScenarioResult): string {
  const ledger = known(scenario.ledger, 'the ledger of a reason');
  const write = known(ledger.unsteady[reason.write], 'the write of a reason');
  if (ledger.onlyUnderFaults)
    return `the faults may have lost or repeated work of \`${write.from}\`: ${describeTotals(write, ledger)}. ${LEARN_FIRST}`;
  return `${describeDoubtful(write, ledger)}. Remove the cause of the errors, or check the jobs' results in a scenario's verify`;
}

function describeUncheckedWork({ entry }: ReasonOf<'unchecked-work'>, { ledger }: ScenarioResult): string {
  const { effect, missing, isActive } = known(ledger?.entries[entry], 'the entry of a reason');
  const doubt = `the faults may have lost work of \`${effect.from}\``;
  if (ledger?.pass === 'survey')
    return `${doubt}, whose calls could not be read under them. Give containers network: 'links', or check the jobs' results in a scenario's verify`;
  if (!isActive) return `${doubt}, which seems to lack ${plural(missing, 'write')}. ${LEARN_FIRST}`;
  return `${doubt}, which lacked ${plural(missing, 'write')} and was still working when the wait ended. Raise the scenario's backgroundWork.drainTimeout, or lower the rate`;
}

function describeWork({ kind, entry: at }: ReasonOf<'unfinished-work'>, { ledger }: ScenarioResult): string {
  const counted = known(ledger, 'the ledger of a reason');
  const entry = known(counted.entries[at], 'the entry of a reason');
  return kind === 'repeated-work'
    ? `${describeRepeated(entry)}. If that does no harm, set the scenario's backgroundWork.drainTimeout to '0s'`
    : `${describeUnfinished(entry, counted)}. If a retry takes longer, raise the scenario's backgroundWork.drainTimeout`;
}

/** In a k6 script, a search or `bench`, a threshold that has held stands, because a late generator only makes the times longer. */
function describeLateness(scenario: ScenarioResult): string {
  const problem = scenario.lateness?.[0];
  const ofSpeed = scenario.thresholds.filter(dependsOnTiming);
  if (ofSpeed.length > 0 && ofSpeed.every(({ passed }) => passed))
    return `the thresholds held, although the times may include delays of the load generator: ${problem}`;
  return `the times and rates of this run are unreliable: ${problem}`;
}
