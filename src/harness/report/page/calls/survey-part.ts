// Shows the survey's table, with the CPU time of each service.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatLatency, plural } from '../../../../runtime/numbers.ts';
import type { SurveyedRoute, SurveyResult } from '../../../result/parts/survey.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { createRouteLabels, listSurveyColumns, rankRoutes, remarkOnRoute } from '../../text/blocks/survey.ts';
import { markup, type Part } from '../html/markup.ts';
import { type SortableColumn, sortableTable } from '../html/sortable-table.ts';

export function surveyPart({ survey }: ScenarioResult): Part {
  if (survey === undefined || survey.routes.length === 0) return undefined;
  const table = sortableTable('The cost of one request of each route', listColumns(survey), [
    { name: 'survey', rows: rankRoutes(survey) },
  ]);
  return markup`<section class="part calls"><h3>Survey <span class="note">one request of each route, alone in the system</span></h3>
${table}<p class="note">${describeMethod(survey)}</p></section>`;
}

function listColumns(survey: SurveyResult): SortableColumn<SurveyedRoute>[] {
  const label = createRouteLabels(survey);
  const figureColumns = listSurveyColumns(survey).map(({ head, value, format }): SortableColumn<SurveyedRoute> => ({
    head,
    isNumber: true,
    value: ({ figures }) => figures && value(figures),
    cell: ({ figures }) => (figures === undefined ? '–' : format(figures)),
  }));
  const hasSeveralServices = survey.routes.some(({ figures }) => Object.keys(figures?.cpuMs ?? {}).length > 1);
  return [
    { head: 'route', value: label, cell: (route) => [markup`<code>${label(route)}</code>`, remark(route)] },
    ...figureColumns,
    ...(hasSeveralServices ? [{ head: 'CPU by service', cell: describeCpu }] : []),
  ];
}

function remark(route: SurveyedRoute): Part {
  const text = remarkOnRoute(route);
  return text !== undefined && markup` <span class="${route.failed > 0 ? 'bad' : 'note'}">${text}</span>`;
}

function describeCpu({ figures }: SurveyedRoute): string {
  return Object.entries(figures?.cpuMs ?? {})
    .toSorted(([, a], [, b]) => b - a)
    .map(([service, ms]) => `${service} ${formatLatency(ms)}`)
    .join(', ');
}

function describeMethod({ rounds, durationMs, ownSystem }: SurveyResult): string {
  const where = ownSystem === undefined ? '' : ' The survey had a system of its own, so no other time on this page includes it.';
  return `From ${plural(rounds, 'round')} in ${formatDuration(durationMs)}. The times include those of the links.${where}`;
}
