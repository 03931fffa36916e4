// Shows how the CPU profiles of a service differ between two results: the functions that grew, and a differential flame graph.

import { formatLatency, formatShare } from '../../../../runtime/numbers.ts';
import { compareLoadTrees } from '../../../compare/figures/profile-difference.ts';
import { placeOf } from '../../../result/code-places.ts';
import type { GrownFunction, ProfileComparison } from '../../../result/documents/profile-comparison.ts';
import type { Side } from '../charts/comparison-charts.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns } from '../html/tables.ts';
import { differenceFigure } from './profile-part.ts';

/** @param profiles those of the sides' scenario */
export function profileDifferencePart(base: Side, head: Side, profiles: readonly ProfileComparison[]): Part {
  const compared = profiles.filter(({ notCompared }) => notCompared === undefined);
  return [...Map.groupBy(compared, ({ service }) => service)].map(([service, own]) => {
    const title = `Profile of ${service}${head.label === 'head' ? '' : ` in ${head.label}`}`;
    const hasTrees = own.some(({ source }) => source === 'load');
    return markup`<section class="card part"><h3>${title} <span class="note">beside that of the base</span></h3>
${grownTable(service, own)}
${hasTrees && differenceFigure('CPU time for one request', service, compareLoadTrees(base.scenario, head.scenario, service))}</section>`;
  });
}

function grownTable(service: string, profiles: readonly ProfileComparison[]): Markup {
  const columns = [{ head: 'function that grew' }, ...numberColumns(['base', 'head'])];
  const rows = profiles.flatMap(({ route, grown }) =>
    grown.map(({ code, base, head }) => ({
      cells: [
        markup`<code>${code.name}</code><br><span class="note">${placeOf(code)}${route !== undefined && ` in single requests of ${route}`}</span>`,
        describeCost(base),
        describeCost(head),
      ],
    })),
  );
  if (rows.length === 0) return markup`<p class="note">No function has a clearly larger share of the CPU time.</p>`;
  return dataTable(`The functions of ${service} that grew`, columns, rows);
}

function describeCost({ share, ms, isUpperBound }: GrownFunction['base']): Markup {
  const sign = isUpperBound === true ? '≤ ' : '';
  return markup`${sign}${formatShare(share)}<br><span class="note">${sign}${ms === 0 ? '0' : formatLatency(ms)}</span>`;
}
