// Turns the readings at all sizes into each route's series. A route counts as flat only if its data is known to have grown.

import { sum } from '../../../runtime/sum.ts';
import { describeSql } from '../../links/protocols/sql-traits.ts';
import { findSeries, type GrowthSeries, isGrowing, type RouteGrowth } from '../../result/parts/data-growth.ts';
import type { RouteFigures } from '../../result/parts/survey.ts';
import { packSamples } from '../../result/parts/samples.ts';
import { findCostlyValue, type GrowingCount } from './costly-requests.ts';
import { findShape, MIN_RISE, MIN_SIZES } from './shape.ts';
import type { RouteAtSize, SizeReading } from './size-reading.ts';
import { dropSideEffects } from './side-effects.ts';

const COUNTS: readonly (readonly [GrowingCount, (figures: RouteFigures) => number | undefined])[] = [
  ['queries', ({ links }) => sum(links, ({ calls }) => calls.median)],
  ['rows', ({ rows }) => rows?.median],
  ['response bytes', ({ responseBytes }) => responseBytes?.median],
];

/** @param repeatsWrites whether the load's own inserts have added the data */
export function summariseGrowth(
  sizes: readonly number[],
  readings: readonly SizeReading[],
  repeatsWrites: boolean,
): RouteGrowth[] {
  const keys = new Set(readings.flatMap((reading) => [...reading.keys()]));
  const courses = [...keys].map((key) => readings.map((reading) => reading.get(key)));
  const grown = new Set(courses.flatMap((course) => listGrownTables(selectMeasured(course), repeatsWrites)));
  return courses.map((course) => summariseRoute(sizes, course, grown));
}

/** Returns the readings up to the first size at which the route has no figures. */
function selectMeasured(course: readonly (RouteAtSize | undefined)[]): RouteAtSize[] {
  const end = course.findIndex((each) => each?.route.figures === undefined || each.route.outside !== undefined);
  return course.slice(0, end < 0 ? undefined : end).filter((each) => each !== undefined);
}

/** A table has grown if each iteration inserts into it, or if a query of it alone returns more rows than at first. */
function listGrownTables(measured: readonly RouteAtSize[], repeatsWrites: boolean): string[] {
  return [...(measured.at(-1)?.calls ?? [])].flatMap(([key, { name, queries, rows }]) => {
    const { tables, verb, handlesConflict } = describeSql({ sql: name });
    if (verb === 'insert' && !handlesConflict) return repeatsWrites && queries > 0 ? tables.slice(0, 1) : [];
    const first = measured[0]?.calls.get(key);
    return tables.length === 1 && first?.queries === queries && rows >= first.rows + MIN_RISE.rows ? tables : [];
  });
}

function summariseRoute(
  sizes: readonly number[],
  course: readonly (RouteAtSize | undefined)[],
  grown: ReadonlySet<string>,
): RouteGrowth {
  const { load, name } = (course.find(Boolean) as RouteAtSize).route;
  const measured = selectMeasured(course);
  const [last, next] = [measured.at(-1), course[measured.length]?.route];
  const plain = listSeries(measured);
  const series = addShapes(sizes, plain);
  const used = new Set([...(last?.calls.values() ?? [])].flatMap((call) => describeSql({ sql: call.name }).tables));
  const tables = [...used].filter((table) => grown.has(table));
  const hasFailed =
    last !== undefined && next !== undefined && next.outside === undefined && next.failed > 0 && next.failed === next.sent;
  const open =
    last === undefined || measured.length < MIN_SIZES
      ? `it was measured at fewer than three sizes${next?.open === undefined ? '' : `, because ${next.open}`}`
      : explainNoGrowth(series, last, tables);
  return {
    load,
    name,
    series: open === undefined ? series : plain,
    tables,
    causes: findCauses(measured),
    ...(measured.some(({ route, cpuMs }) => cpuMs.size < Object.keys(route.figures?.cpuMs ?? {}).length) && { busy: true }),
    ...(hasFailed && { failed: { size: sizes[measured.length] ?? 0, failure: next.failure ?? '' } }),
    ...(open !== undefined && { open }),
  };
}

/** CPU time whose rise may be only background work keeps its values, but gets no shape. */
function addShapes(sizes: readonly number[], all: readonly GrowthSeries[]): GrowthSeries[] {
  const judged = dropSideEffects(all, ({ quantity, values }) =>
    quantity === 'CPU time' && isGrowing({ shape: findShape(sizes, { quantity, values }) })
      ? (values.at(-1) ?? 0) - Math.min(...values)
      : NaN,
  );
  return all.map((each) => {
    const shape = judged.includes(each) ? findShape(sizes, each) : undefined;
    return { ...each, ...(shape && { shape }) };
  });
}

function listSeries(measured: readonly RouteAtSize[]): GrowthSeries[] {
  const services = new Set(measured.flatMap(({ cpuMs }) => [...cpuMs.keys()]));
  const all = [
    ...COUNTS.map(([quantity, value]) => ({
      quantity,
      values: measured.map(
        ({ route, samples }) => findCostlyValue(quantity, samples?.[quantity] ?? []) ?? (route.figures && value(route.figures)),
      ),
      ...(measured.every(({ samples }) => samples) && {
        samples: measured.map(({ samples }) => packSamples(samples?.[quantity] ?? [])),
      }),
    })),
    ...[...services].map((service) => ({
      quantity: 'CPU time' as const,
      service,
      values: measured.map(({ cpuMs }) => cpuMs.get(service)),
      withBackground: measured.map(({ cpuMs, wholeCpuMs = cpuMs }) => wholeCpuMs.get(service) ?? 0),
    })),
  ];
  return all.flatMap(({ values, ...rest }) =>
    values.every((each) => each !== undefined) && values.some(Boolean) ? { ...rest, values } : [],
  );
}

function explainNoGrowth(series: GrowthSeries[], { route }: RouteAtSize, tables: readonly string[]): string | undefined {
  if (series.some(isGrowing)) return undefined;
  if (route.emptyList === true) return 'it still returns an empty list';
  if (route.open !== undefined) return route.open;
  const { values: [firstBytes = 0, ...laterBytes] = [] } = findSeries({ series }, 'response bytes') ?? {};
  const hasFilled = laterBytes.some((bytes) => bytes >= Math.max(1.5 * firstBytes, firstBytes + MIN_RISE['response bytes']));
  return hasFilled || tables.length > 0 ? undefined : 'nothing shows that its data grew';
}

function findCauses(measured: readonly RouteAtSize[]): RouteGrowth['causes'] {
  return (['queries', 'rows', 'time'] as const).flatMap((of) =>
    [...(measured.at(-1)?.calls ?? [])]
      .map(([key, call]) => ({ call, rise: call[of] - (measured[0]?.calls.get(key)?.[of] ?? 0) }))
      // The rows of a loop rise with its queries. The list that drives the loop is their cause.
      .filter(({ call, rise }) => rise > 0 && (of !== 'rows' || call.queries <= MIN_RISE.queries))
      .sort((a, b) => b.rise - a.rise)
      .slice(0, 1)
      .map(({ call: { from, to, name } }) => ({ of, from, to, name })),
  );
}
