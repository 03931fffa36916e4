// Names what the growth of a route means, and what to do about it.

import { formatCount } from '../../../runtime/numbers.ts';
import { named, percent } from '../../observe/findings/format.ts';
import { describeCode } from '../../result/code-places.ts';
import { type DataGrowth, findSeries, type GrowthSeries, isGrowing, type RouteGrowth } from '../../result/parts/data-growth.ts';
import type { Finding } from '../../result/parts/findings.ts';
import { describePoints, formatGrowthValue, nameSeries } from '../../result/growth-words.ts';

/** Up to this size, a list may simply not have filled its first page. */
const MAX_PAGE_SIZE = 200;
/** A scan that costs less than this at the largest size is listed, but is no cause. Counting the rows of a paged list is one. */
const MIN_CAUSE_MS = 5;
/** A function with less of the CPU time is not named. */
const MIN_HOT_SHARE = 0.3;

interface GrowthCause {
  readonly kind: string;
  readonly title: string;
  readonly series: GrowthSeries;
  readonly service: string | undefined;
  readonly sentence: string;
  readonly advice: string;
  readonly isMinor?: boolean;
}

export function listGrowthFindings({ sizes, routes }: DataGrowth): Finding[] {
  const findings = [findSuperlinear, findLoop, findUnlimitedList, findScan].flatMap((find) =>
    routes.flatMap((route) => {
      const cause = find(route, sizes);
      return cause === undefined ? [] : toFinding(cause, route, sizes);
    }),
  );
  return [...routes.flatMap(describeFailure), ...findings];
}

function toFinding(cause: GrowthCause, route: RouteGrowth, sizes: readonly number[]): Finding {
  const { kind, title, series, service, sentence, advice, isMinor } = cause;
  const { values, quantity } = series;
  const unit = { queries: ' queries', rows: ' rows', 'response bytes': '', 'CPU time': ' of CPU time' }[quantity];
  const cost = `${formatGrowthValue(series, values.at(-1) ?? 0)}${unit} at size ${formatCount(sizes[values.length - 1] ?? 0)}`;
  return {
    kind,
    headline: `${title} in ${route.name}: ${cost}`,
    sentence: `${sentence}.`,
    evidence: [`Measured ${nameSeries(series)}: ${describePoints(sizes, series)}.`, advice],
    remedy: advice,
    ...locate(route, service),
    ...(isMinor === true && { minor: true }),
  };
}

function locate({ load, name }: RouteGrowth, service?: string): Pick<Finding, 'link' | 'service' | 'load' | 'routes' | 'pass'> {
  return {
    link: { to: 'growth', member: name },
    ...(service && { service }),
    load,
    routes: [{ load, name }],
    pass: 'survey',
  };
}

function describeFailure(route: RouteGrowth): Finding[] {
  const { name, failed } = route;
  if (failed === undefined) return [];
  return [
    {
      kind: 'fails-with-data',
      headline: `Failure with more data in ${name}: at size ${formatCount(failed.size)}`,
      sentence: `${named(name)} worked with less data, but then every request failed with ${named(failed.failure)}.`,
      evidence: ['Look for a timeout or a limit in the service, or for a check of the load that expects little data.'],
      ...locate(route),
    },
  ];
}

function findGrowing(route: RouteGrowth, quantity: GrowthSeries['quantity']): GrowthSeries | undefined {
  const series = findSeries(route, quantity);
  return series !== undefined && isGrowing(series) ? series : undefined;
}

function findCall({ causes }: RouteGrowth, of: RouteGrowth['causes'][number]['of']): RouteGrowth['causes'][number] | undefined {
  return causes.find((each) => each.of === of);
}

function nameData({ tables }: RouteGrowth): string {
  return tables.length === 1 || tables.length === 2 ? tables.map(named).join(' and ') : 'the data';
}

/** Returns the function that takes much of a series' CPU time. */
export function findHottest({ hottest }: RouteGrowth, { service }: GrowthSeries): RouteGrowth['hottest'] {
  return hottest !== undefined && hottest.service === service && hottest.share >= MIN_HOT_SHARE ? hottest : undefined;
}

/** Returns a clause that names the function or the query behind a growing series. It begins with a colon, or is empty. */
export function describeCause(route: RouteGrowth, series: GrowthSeries): string {
  const { quantity, service } = series;
  const hottest = findHottest(route, series);
  if (hottest !== undefined) return `: ${percent(hottest.share)} of it is in ${describeCode(hottest, named)}`;
  const call = findCall(route, quantity === 'CPU time' ? 'time' : quantity === 'queries' ? 'queries' : 'rows');
  if (call === undefined || (service !== undefined && call.to !== service)) return '';
  return `: ${named(call.name)} has gained the most ${call.of === 'queries' ? 'repeats' : call.of}`;
}

function findSuperlinear(route: RouteGrowth): GrowthCause | undefined {
  const series = findSeries(route, 'CPU time');
  if (series?.shape !== 'superlinear' || findSeries(route, 'response bytes')?.shape === 'superlinear') return undefined;
  return {
    kind: 'superlinear-cost',
    title: 'Worse than linear growth',
    series,
    service: series.service,
    sentence: `The CPU time of ${named(route.name)} grows faster than ${nameData(route)}, and faster than its response${describeCause(route, series)}`,
    advice: 'Look for a search inside a loop, and replace it with a map or an index.',
  };
}

function isBeyondPage({ values }: GrowthSeries, sizes: readonly number[]): boolean {
  return (sizes[values.length - 1] ?? 0) > MAX_PAGE_SIZE;
}

function findLoop(route: RouteGrowth, sizes: readonly number[]): GrowthCause | undefined {
  const [series, call] = [findGrowing(route, 'queries'), findCall(route, 'queries')];
  // Reading in batches adds a query for every hundred or thousand rows.
  const rows = findSeries(route, 'rows')?.values.at(-1) ?? sizes.at(-1) ?? 0;
  if (series === undefined || 50 * (series.values.at(-1) ?? 0) < rows) return undefined;
  return {
    kind: 'query-per-row',
    title: 'A query for each row',
    series,
    service: call?.from,
    sentence: `The number of queries of ${named(route.name)} grows with ${nameData(route)}${call === undefined ? '' : `, because ${named(call.from)} repeats ${named(call.name)}`}`,
    advice: 'Fetch all rows with one query.',
  };
}

function findUnlimitedList(route: RouteGrowth, sizes: readonly number[]): GrowthCause | undefined {
  const [series, call] = [findGrowing(route, 'response bytes'), findCall(route, 'rows')];
  if (series === undefined || !isBeyondPage(series, sizes)) return undefined;
  if ((findGrowing(route, 'rows')?.values.at(-1) ?? Infinity) <= MAX_PAGE_SIZE) return undefined;
  return {
    kind: 'unlimited-list',
    title: 'List without a limit',
    series,
    service: call?.from,
    sentence: `The response of ${named(route.name)} grows with ${nameData(route)}, up to the largest size${call === undefined ? '' : `. Its rows come from ${named(call.name)}`}`,
    advice: 'Return one page at a time, unless callers need everything at once.',
  };
}

function findScan(route: RouteGrowth, sizes: readonly number[]): GrowthCause | undefined {
  const [rows, call] = [findGrowing(route, 'rows'), findCall(route, 'rows')];
  const series = rows !== undefined && (rows.values.at(-1) ?? 0) > MAX_PAGE_SIZE ? rows : findGrowing(route, 'CPU time');
  if (series === undefined || findSeries(route, 'response bytes')?.shape !== 'flat') return undefined;
  if ((findSuperlinear(route) ?? findLoop(route, sizes)) !== undefined) return undefined;
  const common = { kind: 'growing-cost', title: 'Cost grows with the data', series };
  const start = `The response of ${named(route.name)} keeps its size, but`;
  if (series === rows)
    return {
      ...common,
      service: call?.from,
      sentence: `${start} it fetches ever more rows${call === undefined ? '' : ` with ${named(call.name)}`}`,
      advice: 'Let the database filter, count or limit the rows.',
    };
  const isDatabase = findCall(route, 'time')?.to === series.service;
  return {
    ...common,
    service: series.service,
    sentence: `${start} the CPU time of ${named(series.service ?? '')} grows with ${nameData(route)}${describeCause(route, series)}`,
    advice: isDatabase ? 'Look for a missing index, or for a count of all rows.' : 'Look for a loop over all items.',
    isMinor: (series.values.at(-1) ?? 0) < MIN_CAUSE_MS,
  };
}
