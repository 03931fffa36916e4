// Chooses the series of members that thresholds mean, and those that the page shows.

import type { MemberFigures, Observation } from '../statistics/threshold-verdicts.ts';
import type { MemberMetric } from '../result/schema.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import type { PhaseInterval } from '../scenario/phases.ts';
import type { Threshold, ThresholdTags } from '../scenario/thresholds.ts';
import { growthOf, stepsOf } from './counter-growth.ts';
import { shownLabelValue } from './hidden-labels.ts';
import { growthFigure, levelFigure, type Period } from './member-figures.ts';
import { type MemberSeries, readSeries, type Series, valuesOf } from './member-series.ts';
import { type MetricsEndpoint, NODE_JOB } from './run-metrics.ts';
import { parseLabels } from './sample-line.ts';

export type { MemberSeries };

/** Language runtime metrics: too many to chart, and seldom the cause of a problem. */
const OF_RUNTIMES = /^(process|nodejs|go|python|jvm|ruby|dotnet|promhttp|scrape|target)_/;
/** Suffixes of series that are not worth charting. */
const NOT_FIGURES = /_(created|info|bucket)$/;
/** Charts on the page, besides those that thresholds name. */
const MOST_CHARTS = 16;
const MOST_SERIES = 10;
/** Series of one member that are read only because they may be charted. */
const MOST_CANDIDATES = 2_000;
/** Points of a long run that its result keeps. */
const MOST_POINTS = 600;
/** Labels that hold a number, which libraries write differently: '1' and '1.0'. */
const NUMERIC_LABELS: ReadonlySet<string> = new Set(['le', 'quantile']);
/** OpenTelemetry's conventions give these labels only to the series of failures. */
const OPTIONAL_LABELS: ReadonlySet<string> = new Set(['error_type', 'error.type']);

/** Series that thresholds name, and those of the user's services. Never rejects. */
export async function readMemberSeries(
  path: string,
  endpoints: readonly Pick<MetricsEndpoint, 'job' | 'instance'>[],
  thresholds: readonly Threshold[],
  startedWallMs: number,
): Promise<MemberSeries[]> {
  const named = namesIn(thresholds);
  // The record of a long run is too large to read for nothing.
  if (named.size === 0 && endpoints.every(({ job }) => job === undefined)) return [];
  const targets = endpoints.map(({ job = NODE_JOB, instance }) => ({ job, instance }));
  return readSeries(
    path,
    targets,
    startedWallMs,
    ({ job, series }, name) =>
      named.has(name) ||
      (job !== NODE_JOB && series.length < MOST_CANDIDATES && !OF_RUNTIMES.test(name) && !NOT_FIGURES.test(name)),
  );
}

function namesIn(thresholds: readonly Threshold[]): ReadonlySet<string> {
  return new Set(thresholds.flatMap(({ selector }) => selector.tags.name ?? []));
}

export function figuresOf(all: readonly MemberSeries[], phases: readonly PhaseInterval[]): MemberFigures {
  return (tags, aggregation, expression = { aggregation, operator: '==', limit: 0 }) => {
    const { name = '' } = tags;
    const isGrowth = aggregation.kind === 'count' || aggregation.kind === 'rate';
    const periods = periodsOf(phases, tags, isGrowth);
    if (periods.length === 0) return undefined;
    const asked = all.filter(({ member }) => tags.member === undefined || member === tags.member);
    if (asked.length === 0) return { note: noMemberNote(all, tags) };
    const members = mayHave(asked, name).map((member) => ({
      ...member,
      series: member.series.filter((series) => series.name === name && hasLabels(series, tags)),
    }));
    const question = { members, periods, endMs: phases.at(-1)?.endMs ?? 0, expression };
    const figure = () => (isGrowth ? growthFigure(question) : levelFigure(question));
    if (members.some(({ series }) => series.length > 0)) return figure();
    return wrongSelector(asked, tags) ?? withoutSeries(figure(), asked, tags);
  };
}

/** What counters count in the warm-up is included, as failures are. Levels leave it out. */
function periodsOf(phases: readonly PhaseInterval[], tags: ThresholdTags, isGrowth: boolean): Period[] {
  const periods: { startMs: number; endMs: number }[] = [];
  for (const { phase, startMs, endMs } of phases) {
    if (tags.phase === undefined ? phase === 'warmup' && !isGrowth : phase !== tags.phase) continue;
    const last = periods.at(-1);
    if (last?.endMs === startMs) last.endMs = endMs;
    else periods.push({ startMs, endMs });
  }
  return periods;
}

/** If one service has the metric, the gaps of a service that answered without it do not matter. */
function mayHave(members: readonly MemberSeries[], name: string): readonly MemberSeries[] {
  const jobs = new Set(members.filter(({ names }) => names.has(name)).map(({ job }) => job));
  return jobs.size === 0 ? members : members.filter(({ job, names }) => jobs.has(job) || names.size === 0);
}

function hasLabels(series: Series, { labels: wanted = {} }: ThresholdTags): boolean {
  const own = new Map(parseLabels(series.labels));
  return Object.entries(wanted).every(
    ([label, value]) =>
      own.get(label) === value ||
      own.get(label) === shownLabelValue(value) ||
      (/^[1-5]xx$/i.test(value) && new RegExp(`^${value[0]}\\d\\d$`).test(own.get(label) ?? '')) ||
      (NUMERIC_LABELS.has(label) && Number(own.get(label)) === Number(value)),
  );
}

function noMemberNote(all: readonly MemberSeries[], { member }: ThresholdTags): string {
  if (member === undefined || all.length === 0) return 'no member has metrics: give a service the option metrics';
  return `no member with metrics is called '${member}'; there are ${all.map((each) => each.member).join(', ')}`;
}

/** Finds a selector that cannot match, so that the absence of its series proves nothing. */
function wrongSelector(members: readonly MemberSeries[], { name = '', labels = {} }: ThresholdTags): Observation | undefined {
  const isReported = (each: string) => members.some(({ names }) => names.has(each));
  if (!isReported(name)) {
    const meant = [`${name}_total`, `${name}_count`, name.replace(/_total$/, '')].find(isReported);
    return meant === undefined ? undefined : { note: `no member has ${name}: write ${meant}` };
  }
  const known = new Set(members.flatMap(({ names }) => [...(names.get(name) ?? [])]));
  const unknown = Object.keys(labels).find((label) => !known.has(label) && !OPTIONAL_LABELS.has(label));
  if (unknown === undefined) return undefined;
  const others = known.size === 0 ? 'none' : [...known].slice(0, MOST_SERIES).join(', ');
  return { undecided: true, note: `no series of ${name} has the label '${unknown}'; its labels: ${others}` };
}

/** Libraries make a counter's series at its first increment, so an absent one is 0. */
function withoutSeries(
  figure: Observation | undefined,
  members: readonly MemberSeries[],
  { name = '' }: ThresholdTags,
): Observation {
  const names = [...new Set(members.flatMap((member) => [...member.names.keys()]))];
  const [absent, hint] = names.includes(name)
    ? [`no series of ${name} had these labels`, '']
    : [`no member reported ${name}`, didYouMean(name, names)];
  if (figure === undefined && !name.endsWith('_total')) return { note: absent + hint };
  if (figure?.note !== undefined)
    return { ...figure, note: names.length === 0 ? figure.note : `${figure.note}; ${absent}${hint}` };
  return { observed: 0, note: `${absent}, so it counts as 0${hint}` };
}

/** Charts of what thresholds name, then of what changed in the user's own services. */
export function memberMetrics(all: readonly MemberSeries[], thresholds: readonly Threshold[]): MemberMetric[] {
  const named = namesIn(thresholds);
  const everySeries = all.flatMap((member) => member.series.map((series) => ({ member, series })));
  const byName = [...Map.groupBy(everySeries, ({ series }) => series.name)];
  const changed = byName.filter(
    ([name, own]) => !named.has(name) && own.some(({ series, member }) => hasChanged(series, member)),
  );
  const chosen = byName.filter(([name]) => named.has(name)).concat(changed.slice(0, MOST_CHARTS));
  return chosen.map(([name, own]) => {
    const [first] = own as [(typeof own)[number]];
    const times = first.member.scrapes.map(({ atMs }) => atMs).filter((atMs) => atMs >= 0);
    const each = Math.ceil(times.length / MOST_POINTS);
    const at = times.filter((_, moment) => moment % each === 0);
    return {
      name,
      kind: first.series.isCounter ? 'per second' : 'value',
      at,
      series: own.slice(0, MOST_SERIES).map(({ member, series }) => ({
        member: member.member,
        ...(series.labels !== '' && { labels: series.labels }),
        values: nearestTo(at, member, series.isCounter ? perSecond(series, member) : valuesOf(series, member)),
      })),
    };
  });
}

/** Members are scraped at about the same times, but a slow one misses some. */
function nearestTo(times: readonly number[], { scrapes }: MemberSeries, values: readonly (number | null)[]): (number | null)[] {
  let moment = 0;
  return times.map((ms) => {
    const distance = (at: number) => Math.abs((scrapes[at]?.atMs ?? Infinity) - ms);
    while (moment + 1 < scrapes.length && distance(moment + 1) <= distance(moment)) moment++;
    const value = values[moment] ?? null;
    return Number.isFinite(value) ? value : null;
  });
}

/** Shortest time for a rate. Scrapes at the edge of a fault may follow others at once. */
const SHORTEST_STEP_MS = 500;

function perSecond(series: Series, member: MemberSeries): (number | null)[] {
  const steps = stepsOf(member);
  const growth = growthOf(series, member, steps);
  const rates: (number | null)[] = member.scrapes.map(() => null);
  for (const [at, { moment, toMs }] of steps.entries()) {
    let [first, grown] = [at, growth[at]?.least ?? 0];
    const sinceMs = () => toMs - (steps[first]?.fromMs ?? -Infinity);
    while (sinceMs() < SHORTEST_STEP_MS && first > 1) grown += growth[--first]?.least ?? 0;
    if (at > 0) rates[moment] = (grown * 1_000) / Math.max(SHORTEST_STEP_MS, sinceMs());
  }
  return rates;
}

/** A counter that appears after the member's first answer has changed from 0. */
function hasChanged({ values, moments, isCounter }: Series, { scrapes }: MemberSeries): boolean {
  const known = values.filter((value) => Number.isFinite(value));
  const isBorn = isCounter && (moments[0] ?? 0) > scrapes.findIndex(({ problem }) => problem === undefined);
  return known.some((value) => value !== (isBorn ? 0 : known[0]));
}
