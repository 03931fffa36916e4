// Shows the CPU time of each route in both commits of a gate, and a differential flame graph where it has grown.

import { formatLatency } from '../../../../runtime/numbers.ts';
import type { GatedScenario } from '../../../result/documents/gate.ts';
import { markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns } from '../html/tables.ts';
import { differenceFigure } from './profile-part.ts';

const MAX_ROWS = 30;

export function routeCpuPart({ name, routeCpu = [] }: GatedScenario): Part {
  if (routeCpu.length === 0) return undefined;
  const columns = [{ head: 'route' }, { head: 'service' }, ...numberColumns(['base', 'head']), { head: 'change' }];
  const rows = routeCpu.slice(0, MAX_ROWS).map(({ route, service, base, head, grew }) => ({
    cells: [
      markup`<code>${route}</code>`,
      service,
      formatLatency(base),
      formatLatency(head),
      grew ? `+${formatLatency(head - base)}` : 'no clear gain',
    ],
  }));
  const figures = routeCpu.map(
    ({ route, service, profile }) => profile && differenceFigure(`${route} in ${service}`, service, profile),
  );
  return markup`<section class="card changes"><h2>CPU time of ${name} <span class="note">for one request without other load</span></h2>
${dataTable(`CPU time of the routes of ${name}`, columns, rows, { wrapsRows: true })}
${routeCpu.length > MAX_ROWS && markup`<p class="note">gate.json has ${routeCpu.length - MAX_ROWS} more, with smaller gains.</p>`}${figures}</section>`;
}
