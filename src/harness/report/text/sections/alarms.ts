// The failures and warnings that a reader must know before the figures of a scenario.

import { isWarning, reasonsFor } from '../../../verdict/decide.ts';
import { loadsWithoutSuccess } from '../../../result/evidence.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { warnOfEmptyLists } from '../causes/data-growth.ts';
import { describeOutsideServers } from '../causes/outside-servers.ts';
import { mostFrequentFailure } from '../figures/failures.ts';
import { describeLinkCost, explainLinks } from '../figures/link-cost.ts';
import { noSuccessWords } from '../figures/loads-table.ts';
import { redirectedLoads } from '../figures/redirects.ts';
import { describeConditions } from '../figures/run-conditions.ts';
import { unsteadyLoads } from '../figures/steadiness.ts';
import { type Alarm, type Block, paragraph, sentenceList } from '../layout/block.ts';
import { phrase, quote } from '../layout/phrase.ts';
import { describeFailureCauses, describeWarnings } from '../verdict/reason-sentences.ts';

/** The page folds further sentences, so that the table of routes stays near the top. */
const MAX_UNFOLDED = 3;

/** Names the members that did not survive a fault, with their last output. */
export function memberAlarms({ casualties = [] }: ScenarioResult): Alarm[] {
  return casualties.map(({ excused, member, reason, lastLines }) => ({
    kind: 'alarm',
    label: excused ? 'STOPPED' : 'DID NOT SURVIVE',
    tone: excused ? 'doubtful' : 'bad',
    text: '',
    below: [
      paragraph(phrase`${quote(reason)}${excused ? ', which mayStop allows' : ''}. Its last lines:`, { indent: 4 }),
      { kind: 'verbatim', label: `Last lines of ${member}`, lines: lastLines },
    ],
  }));
}

export function scenarioAlarms(scenario: ScenarioResult): Alarm[] {
  const notes = [...describeOutsideServers(scenario), ...warnOfEmptyLists(scenario), ...(scenario.notes ?? [])];
  return [
    ...failedLoads(scenario),
    ...earlyEnd(scenario),
    ...listUnder('INVALID', 'do not use the numbers of this scenario:', scenario.invalid, 'bad'),
    ...listUnder('CAUSE', 'these failures broke a threshold:', describeFailureCauses(scenario), 'bad'),
    ...listUnder('WARNING', 'this does not fail the run:', [...describeWarnings(scenario), ...describeConditions(scenario)]),
    ...listUnder('REDIRECTED', 'requests did not end where they were sent:', redirectedLoads(scenario)),
    ...listUnder(
      'NOT STEADY',
      'response times drifted, so the figures depend on the length of the run:',
      unsteadyLoads(scenario),
    ),
    ...listUnder('MISSING', 'the telemetry of services is incomplete:', scenario.telemetryGaps ?? []),
    ...listUnder('OVERHEAD', '', describeLinkCost(scenario)),
    ...listUnder('NOTES', '', [...notes, ...explainLinks(scenario)]),
  ];
}

function failedLoads(scenario: ScenarioResult): Alarm[] {
  // A load of a k6 script may only get a warning, which says the same.
  const warned = reasonsFor(scenario).flatMap((reason) =>
    reason.kind === 'load-without-success' && isWarning(reason) ? [scenario.loads[reason.load]] : [],
  );
  return loadsWithoutSuccess(scenario)
    .filter((load) => !warned.includes(load))
    .map((silent) => ({
      kind: 'alarm',
      label: 'FAILED',
      text: noSuccessWords(silent, scenario),
      below: [paragraph(quote(mostFrequentFailure(scenario, silent.load) ?? ''), { indent: 4 })],
    }));
}

function earlyEnd({ status, statusReason = '' }: ScenarioResult): Alarm[] {
  if (status === 'complete') return [];
  const [reason = '', ...lines] = statusReason.split('\n');
  const below: Block[] = [paragraph(quote(reason), { indent: 4 }), { kind: 'verbatim', label: 'Output', indent: 4, lines }];
  return [{ kind: 'alarm', label: status.toUpperCase(), text: 'not all of this scenario was run', below }];
}

function listUnder(label: string, text: string, sentences: readonly string[], tone: Alarm['tone'] = 'doubtful'): Alarm[] {
  if (sentences.length === 0) return [];
  return [{ kind: 'alarm', label, text, tone, below: [{ ...sentenceList('-', sentences), maxUnfolded: MAX_UNFOLDED }] }];
}
