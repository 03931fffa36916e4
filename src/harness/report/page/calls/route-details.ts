// Shows what a row of the table of routes opens: the route's findings, its calls over time, and its whole statements.

import { formatLatency } from '../../../../runtime/numbers.ts';
import type { SurveyedRoute } from '../../../result/parts/survey.ts';
import { remarkOnRoute } from '../../text/blocks/survey.ts';
import { isFailing, type RouteRow } from '../../text/figures/route-rows.ts';
import { markup, type Part } from '../html/markup.ts';
import { ownFunctionTable } from '../parts/profile-part.ts';
import { routeWaterfall } from './route-waterfall.ts';
import type { StatementTexts } from './statement-texts.ts';
import { blockParts } from '../html/page-renderer.ts';
import { findingList } from '../../text/causes/finding-lines.ts';

function hasDetails({ surveyed, calls, findings }: RouteRow): boolean {
  return surveyed !== undefined || calls !== undefined || findings !== undefined;
}

/** Returns the first cell of a row. The style sheet shows the row below while its `details` element is open. */
export function routeHeading(row: RouteRow): Part {
  if (!hasDetails(row)) return row.label;
  const badges = new Map(
    (row.findings ?? []).toReversed().map(({ kind, minor }) => [kind, minor === true ? 'badge minor' : 'badge'] as const),
  );
  return markup`<details class="opener"><summary>${row.label}${[...badges].map(
    ([kind, classes]) => markup` <span class="${classes}">${nameKind(kind)}</span>`,
  )}${row.failed === 0 && isFailing(row) && surveyBadge(row)}</summary></details>`;
}

function surveyBadge({ surveyed }: RouteRow): Part {
  return surveyed?.outside === undefined
    ? markup` <span class="badge">failed in the survey</span>`
    : markup` <span class="badge minor">blocked in the survey</span>`;
}

function nameKind(kind: string): string {
  if (kind === 'n-plus-one') return 'N+1';
  // This kind also covers slow code on a machine that is otherwise idle.
  if (kind === 'saturated-cpu') return 'high CPU use';
  return kind.replace('statement', 'query').replaceAll('-', ' ');
}

/** @param statements undefined on a live page, which is sent every second */
export function routeDetails(row: RouteRow, statements: StatementTexts | undefined): Part {
  if (!hasDetails(row)) return undefined;
  const { surveyed, calls, findings } = row;
  return markup`<div class="route-details">${findings && blockParts([findingList(findings, () => undefined)])}
${surveyed && describeSurvey(surveyed)}${calls && routeWaterfall(calls, statements)}</div>`;
}

function describeSurvey(route: SurveyedRoute): Part {
  const { figures, failed } = route;
  const remark = remarkOnRoute(route);
  const cpu = Object.entries(figures?.cpuMs ?? {})
    .toSorted(([, a], [, b]) => b - a)
    .map(([service, ms]) => `${service} ${formatLatency(ms)}`)
    .join(', ');
  return [
    remark !== undefined &&
      markup`<p class="${failed > 0 && route.outside === undefined ? 'bad' : 'note'}">In the survey, ${remark}.</p>`,
    figures &&
      markup`<p>Without other load, a request took ${formatLatency(figures.timeMs.min)} to ${formatLatency(figures.timeMs.max)}.${cpu && ` CPU time: ${cpu}.`}</p>`,
    figures?.computing?.map(({ service, functions = [] }) => ownFunctionTable(service, functions)),
  ];
}
