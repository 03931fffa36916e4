// gate.html: the verdict and the changes as the page of a comparison shows them, and how they were measured.

import type { Gate } from '../../result/documents/gate.ts';
import { describeGateCoverage } from '../text/gate/gate-coverage.ts';
import { gateAdvice, gateFindings, gateRemarks, gateOutcome } from '../text/blocks/gate.ts';
import type { Change } from '../text/comparison/change.ts';
import { describeCount } from '../text/comparison/comparison-changes.ts';
import { type GateChange, gateChanges } from '../text/gate/gate-changes.ts';
import { injectionText, methodText, treeText } from '../text/gate/gate-format.ts';
import { plainDeep } from '../text/layout/text.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { renderDocument } from './html/document.ts';
import { markup } from './html/markup.ts';
import { changeSummary } from './parts/change-parts.ts';
import { routeCpuPart } from './parts/route-cpu-part.ts';
import { blockParts } from './html/page-renderer.ts';

/** Text from the result cannot become markup or script. */
export function renderGatePage(original: Gate): string {
  const gate = plainDeep(original);
  const rows = gateChanges(gate);
  const changes = [...rows.map(withGrownFunctions), ...gate.counts.map(describeCount)];
  const summary = changeSummary({
    outcome: gateOutcome(gate),
    changes,
    reasons: [
      injectionText(gate) ?? '',
      ...gateFindings(gate).map(({ text }) => text),
      gateAdvice(gate, rows),
      describeGateCoverage(gate),
    ].filter(Boolean),
    facts: [
      ['base', treeText(gate.base)],
      ['head', treeText(gate.head)],
    ],
    sides: ['base', 'head'],
  });
  const remarks = blockParts(gateRemarks(gate));
  const body =
    markup`<header class="page"><h1><span>Windtunnel</span> Gate</h1><ul class="facts"><li>${gate.id}</li></ul></header>
<main id="comparison">${summary}${gate.scenarios?.map(routeCpuPart)}
<section class="card changes"><h2>Notes</h2>${remarks}
<p class="note">${methodText(gate)}</p></section></main>`.text;
  return renderDocument(
    { title: 'Gate · Windtunnel', body, data: new ChartPlaces().data },
    { skipTo: { id: 'comparison', name: 'the comparison' } },
  );
}

function withGrownFunctions({ row, causes = [], ...change }: GateChange): Change {
  const grown = row.type === 'timed' ? (row.grown ?? []) : [];
  const functions = grown.map(
    ({ name, base, head }) => ({ kind: 'function', name, service: '', unit: 'ms', base: base / 1e6, head: head / 1e6 }) as const,
  );
  return { ...change, causes: [...causes, ...functions] };
}
