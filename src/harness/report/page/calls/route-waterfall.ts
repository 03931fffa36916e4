// Shows the calls of one request of a route over time. Calls of one name share a row, so an N+1 looks like a comb.

import { formatLatency, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import type { RouteCalls } from '../../../result/parts/calls.ts';
import { describeCallCount, formatPerRequest } from '../../text/causes/call-lines.ts';
import { type Markup, markup } from '../html/markup.ts';
import type { StatementTexts } from './statement-texts.ts';

const WIDTH = 1_000;
const MIN_BAR_WIDTH = 2;

type Bar = Pick<RouteCalls['example']['calls'][number], 'startMs' | 'durationMs'>;

export function routeWaterfall(route: RouteCalls, statements: StatementTexts | undefined): Markup {
  const { durationMs, calls, omitted } = route.example;
  const endMs = Math.max(durationMs, ...calls.map((each) => each.startMs + each.durationMs)) || 1;
  const scaled = (ms: number): number => Math.round((10 * WIDTH * ms) / endMs) / 10;
  const row = (name: Markup, bars: readonly Bar[], colour: string): Markup =>
    markup`<span class="name">${name}</span><svg viewBox="${`0 0 ${WIDTH} 1`}" preserveAspectRatio="none" aria-hidden="true">${bars.map(
      (bar) =>
        markup`<rect class="${colour}" x="${scaled(bar.startMs)}" width="${Math.max(MIN_BAR_WIDTH, scaled(bar.durationMs))}" height="1"/>`,
    )}</svg><span class="took">${formatLatency(bars.length === 0 ? undefined : sum(bars, (bar) => bar.durationMs))}</span>`;
  const rows = route.byName.map(({ to, name, kind, calls: count }, index) => {
    const cells = row(
      markup`<span class="note">${to}</span> ${(count.max > 1 || count.min === 0) && markup`<strong>${formatPerRequest(count)} ×</strong> `}<code>${shortenStatement(name)}</code>`,
      calls.filter((each) => each.index === index),
      kind === 'statement' ? 'part-own-0' : 'part-own-1',
    );
    return kind === 'statement' && statements !== undefined
      ? markup`<li><details><summary class="call">${cells}</summary>${statements.show(name)}</details></li>`
      : markup`<li class="call">${cells}</li>`;
  });
  return markup`<p><strong>${describeCallCount(route)}</strong> <span class="note">counted in ${plural(route.requests, 'request')}</span></p>
<ol class="route-calls"><li class="call">${row(markup`the request`, [{ startMs: 0, durationMs }], 'part-other')}</li>${rows}</ol>
${omitted !== undefined && markup`<p class="note">The bars and times leave out the last ${plural(omitted, 'call')}.</p>`}`;
}
