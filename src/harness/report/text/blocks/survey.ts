// The survey's table: what one request of each route costs when it is alone.

import { formatBytes, formatCount, formatLatency, plural, namesInShort } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { RouteFigures, SurveyedRoute, SurveyResult } from '../../../result/parts/survey.ts';
import { toErrorCode } from '../../../result/survey-failures.ts';
import { formatPerRequest } from '../causes/call-lines.ts';
import { RANK } from '../layout/fit-screen.ts';
import { type MarkedCell, numberColumn, type Table, textColumn } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { showUrlNumber } from '../../../result/shown-names.ts';
import { compareWorstRequests } from '../figures/route-rows.ts';

/** A figure of the table. The screen, Markdown and the page share these. */
export interface SurveyColumn {
  readonly head: string;
  /** Returns the number to sort by. A column is left out if it is undefined or 0 for all routes. */
  readonly value: (figures: RouteFigures) => number | undefined;
  readonly format: (figures: RouteFigures) => string;
  readonly minScreenWidth?: number;
}

/** Each remark takes a line or more, which a full screen cannot drop. The page has them all. */
export const MAX_REMARKS = 3;

const COLUMNS: readonly SurveyColumn[] = [
  { head: 'time', value: ({ timeMs }) => timeMs.median, format: ({ timeMs }) => formatLatency(timeMs.median) },
  { head: 'CPU', value: totalCpuMs, format: (figures) => formatLatency(totalCpuMs(figures)) },
  { head: 'queries', value: ({ statements }) => statements?.max, format: (figures) => formatSeen(figures, 'statements') },
  {
    head: 'repeats',
    value: ({ repeats }) => (repeats > 1 ? repeats : 0),
    format: ({ repeats }) => (repeats > 1 ? formatCount(repeats) : '–'),
  },
  { head: 'rows', value: ({ rows }) => rows?.max, format: (figures) => formatSeen(figures, 'rows') },
  { head: 'calls', value: ({ calls }) => calls?.max, format: (figures) => formatSeen(figures, 'calls') },
  {
    head: 'round trips',
    value: (figures) => countRoundTrips(figures).max,
    format: (figures) => formatPerRequest(countRoundTrips(figures)),
  },
  {
    head: 'response',
    value: ({ responseBytes }) => responseBytes?.median,
    format: ({ responseBytes }) => (responseBytes === undefined ? '–' : formatBytes(responseBytes.median)),
    minScreenWidth: 79,
  },
];

function formatSeen(figures: RouteFigures, quantity: 'statements' | 'rows' | 'calls'): string {
  const counts = figures[quantity];
  return counts === undefined ? '–' : formatPerRequest(counts);
}

function totalCpuMs({ cpuMs }: RouteFigures): number | undefined {
  return cpuMs && sum(Object.values(cpuMs));
}

/** Returns the round trips on the links that could not be read. */
function countRoundTrips({ links }: RouteFigures): NonNullable<RouteFigures['calls']> {
  const unread = links.filter((link) => link.unread === true);
  const total = (figure: 'min' | 'median' | 'max'): number => sum(unread, ({ calls }) => calls[figure]);
  return { min: total('min'), median: total('median'), max: total('max') };
}

const SLOWEST: SurveyColumn = {
  head: 'max',
  value: ({ timeMs }) => timeMs.max,
  format: ({ timeMs }) => formatLatency(timeMs.max),
  minScreenWidth: 119,
};

export function listSurveyColumns({ routes, suite }: SurveyResult): SurveyColumn[] {
  return (suite === undefined ? COLUMNS : COLUMNS.toSpliced(1, 0, SLOWEST)).filter(({ value }) =>
    routes.some(({ figures }) => figures !== undefined && (value(figures) ?? 0) > 0),
  );
}

/** Returns the routes that failed first, and then the slowest. */
function rankRoutes({ routes, suite }: SurveyResult): SurveyedRoute[] {
  if (suite !== undefined) return routes.toSorted(compareWorstRequests);
  const timeOf = ({ figures }: SurveyedRoute): number => figures?.timeMs.median ?? 0;
  return routes.toSorted((a, b) => Number(b.failed > 0) - Number(a.failed > 0) || timeOf(b) - timeOf(a));
}

/** Returns a function that names a route. It adds the load if several loads have that route. */
function createRouteLabels({ routes }: SurveyResult): (route: SurveyedRoute) => string {
  const byName = Map.groupBy(routes, ({ name }) => name);
  return ({ load, name }) => ((byName.get(name)?.length ?? 0) > 1 ? `${showUrlNumber(load)}: ${name}` : name);
}

/** Says why a route has no figures, or none that are exact. */
export function remarkOnRoute({ sent, failed, failure, open, outside }: SurveyedRoute): string | undefined {
  if (failed === 0 || outside !== undefined) return open;
  const count = failed === sent ? 'every request' : `${formatCount(failed)} of ${plural(sent, 'request')}`;
  return `${count} failed${failure === undefined ? '' : ` (${toErrorCode(failure)})`}`;
}

export function surveyTable(survey: SurveyResult | undefined): Table {
  if (survey === undefined) return { kind: 'table', columns: [], rows: [] };
  const [columns, label] = [listSurveyColumns(survey), createRouteLabels(survey)];
  const hasRepeats = columns.some(({ head }) => head === 'repeats');
  const ranked = rankRoutes(survey);
  const remarks = ranked.map(remarkOnRoute);
  const shown = [...new Set(remarks)].filter((text) => text !== undefined).slice(0, MAX_REMARKS);
  return {
    kind: 'table',
    indent: 4,
    isNamed: true,
    columns: [
      ...(survey.suite === undefined
        ? [textColumn('survey: one request alone')]
        : [textColumn('one request'), numberColumn('sent')]),
      ...columns.map(({ head, minScreenWidth = 0 }) => ({ ...numberColumn(head), minScreenWidth })),
    ],
    rows: ranked.map((route, at) => {
      const name: MarkedCell = { text: quote(label(route)), tone: route.failed > 0 ? 'bad' : undefined };
      const { figures } = route;
      return {
        cells: [
          name,
          ...(survey.suite === undefined ? [] : [formatCount(route.sent)]),
          ...columns.map(({ format }) => (figures === undefined ? '–' : format(figures))),
        ],
        note: { name: label(route), text: shown.find((text) => text === remarks[at]) },
      };
    }),
    nameRows: namesInShort,
    caption: hasRepeats ? 'repeats: how often the request makes its most frequent query or call' : '',
    shortening: { rank: RANK.figure, fixedRows: 1, more: (count) => `and ${plural(count, 'more route')} on the page` },
  };
}
