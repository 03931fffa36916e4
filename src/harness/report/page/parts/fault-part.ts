// Shows the faults of a scenario, with the evidence that each took effect, and its impact on the load.

import { formatDuration } from '../../../../runtime/duration.ts';
import { describeCosts } from '../../text/figures/fault-cost.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import { targetWords } from '../../text/verdict/reasons.ts';
import { operationFacts, recoveryTimes, recoveryWords, SHARED_FIGURES } from '../../text/scenario-sections.ts';
import type { FaultWindow, ScenarioResult, SkippedFault } from '../../../result/schema.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { dataTable, figures } from '../html/tables.ts';

/** With more faults than this, only the faults whose effect was not observed start expanded. */
const OPEN = 4;

export function faultPart(scenario: ScenarioResult): Part {
  const { faults, skippedFaults = [], status } = scenario;
  if (faults.length + skippedFaults.length === 0) return undefined;
  const unproven = faults.filter(({ proof }) => !proof.proven).length;
  const isJudged = status === 'complete' || status === 'aborted';
  const note =
    unproven === 0
      ? `${formatCount(faults.length)}, all proven`
      : `${formatCount(unproven)} of ${formatCount(faults.length)} not proven`;
  return markup`<section class="part"><h3>Faults <span class="note">${faults.length > 0 && note}</span></h3>
<div class="faults">${faults.map((fault) => faultDetails(fault, scenario, faults.length <= OPEN, isJudged))}</div>${skippedFaults.length > 0 && skippedTable(skippedFaults)}</section>`;
}

function faultDetails(fault: FaultWindow, scenario: ScenarioResult, isOpen: boolean, isJudged: boolean): Markup {
  const { kind, startMs, endMs, proof } = fault;
  const observations =
    proof.observations.length === 0
      ? [isJudged ? 'no observed effect' : 'the run ended before it was judged']
      : proof.observations;
  const mood = proof.proven ? 'good' : 'bad';
  return markup`<details class="fault" ${isOpen || !proof.proven ? markup`open` : ''}>
<summary><span class="${mood}"><span aria-hidden="true">${proof.proven ? '✓' : '✗'}</span><span class="unseen">${proof.proven ? 'proven' : 'not proven'}:</span></span> <strong>${kind}</strong> of ${targetWords(fault)} <span class="note">${formatDuration(startMs)} to ${formatDuration(endMs)}</span></summary>
<p class="${mood} label">${proof.proven ? 'proven by' : 'NOT PROVEN'}</p><ul class="proof">${observations.map((text) => markup`<li>${text}</li>`)}</ul>
${figures(recoveryTimes(fault, scenario))}
<ul class="facts">${[...operationFacts(fault), ...describeCosts(fault, scenario), recoveryWords(fault), fault.overlaps === true && SHARED_FIGURES].map((text) => text !== undefined && text !== false && markup`<li>${text}</li>`)}</ul></details>`;
}

function skippedTable(skipped: readonly SkippedFault[]): Markup {
  const columns = [{ head: 'skipped' }, { head: 'at', isNumber: true }, { head: 'because' }];
  const rows = skipped.map(({ kind, target, atMs, reason }) => ({
    cells: [`${kind} of ${target}`, formatDuration(atMs), reason],
  }));
  return dataTable('Faults that were skipped', columns, rows);
}
