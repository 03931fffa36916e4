// Shows the simulated disks, and the members that did not survive a fault.

import { fsyncTable, memberFailureWords, neverSyncedWords, simulatedWords } from '../../text/causes/disks.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { blockTable } from '../html/block-table.ts';
import { markup, type Part } from '../html/markup.ts';

export function diskPart(scenario: ScenarioResult, charts: Part): Part {
  const { simulatedDisks } = scenario;
  if (simulatedDisks === undefined) return undefined;
  const finding = neverSyncedWords(scenario);
  return markup`<section class="part"><h3>Disks <span class="note">${simulatedWords(simulatedDisks)}</span></h3>
${finding !== undefined && markup`<div class="alarm doubtful" role="note"><p><strong>never synced</strong> ${finding}</p></div>`}
<div class="columns">${blockTable('Fsyncs of each service', fsyncTable(simulatedDisks))}${charts}</div></section>`;
}

export function memberFailurePart({ casualties = [] }: ScenarioResult): Part {
  return casualties.map((memberFailure) => {
    const { excused, member, lastLines } = memberFailure;
    return markup`<div class="${excused ? 'alarm doubtful' : 'alarm'}" role="note"><p><strong>${excused ? 'stopped' : 'did not survive'}</strong> ${memberFailureWords(memberFailure)}</p><pre tabindex="0" role="region" aria-label="${`Last lines of ${member}`}">${lastLines.join('\n')}</pre></div>`;
  });
}
