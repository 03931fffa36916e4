// Selects the members' metric series that thresholds refer to, and those that the report page may chart.

import type { MemberFigures, Observation } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { findMeant } from '../../../runtime/misspelling.ts';
import type { PhaseInterval } from '../../scenario/phases.ts';
import type { Threshold, ThresholdTags } from '../../scenario/thresholds.ts';
import { shownLabelValue } from './hidden-labels.ts';
import { growthFigure, levelFigure, type Period } from './member-figures.ts';
import { type MemberSeries, readSeries, type Series } from './member-series.ts';
import { type MetricsEndpoint, NODE_JOB } from './run-metrics.ts';
import { RUNTIME_SERIES } from './runtime-figures.ts';
import { parseLabels } from './sample-line.ts';
import type { CounterRatio } from '../../systems/system-kind.ts';

export type { MemberSeries };

/** Matches the names of series that are not worth charting. */
const NOT_FIGURES = /_(created|info)$|^(promhttp|scrape|target)_/;
/**
 * Maximum number of a member's series that are read only because they may be charted. Buckets have a separate limit of
 * the same size.
 */
const MAX_CANDIDATES = 2_000;
const MAX_LABELS_SHOWN = 10;
/** Labels that hold a number, which libraries write differently: '1' and '1.0'. */
const NUMERIC_LABELS: ReadonlySet<string> = new Set(['le', 'quantile']);
/**
 * Labels that a threshold may select although no series has them. OpenTelemetry's conventions put these labels only on the series
 * of failures, so a run without failures lacks them.
 */
const OPTIONAL_LABELS: ReadonlySet<string> = new Set(['error_type', 'error.type']);

/**
 * Reads series from the metrics record: those that thresholds and `ratios` refer to, all counters, and those of runtimes and of the user's services. Never
 * rejects.
 */
export async function readMemberSeries(
  path: string,
  endpoints: readonly Pick<MetricsEndpoint, 'job' | 'instance'>[],
  thresholds: readonly Threshold[],
  startedWallMs: number,
  ratios: readonly CounterRatio[] = [],
): Promise<MemberSeries[]> {
  const named = new Set([...namesIn(thresholds), ...ratios.flatMap(({ total, per }) => [total.name, per.name])]);
  if (endpoints.length === 0) return [];
  const targets = endpoints.map(({ job = NODE_JOB, instance }) => ({ job, instance }));
  const candidates = new Map<string, number>();
  return readSeries(path, targets, startedWallMs, ({ job, member }, name) => {
    if (named.has(name) || RUNTIME_SERIES.has(name)) return true;
    if (NOT_FIGURES.test(name) || (job === NODE_JOB && !/_(total|count)$/.test(name))) return false;
    const kind = `${job} ${member} ${name.endsWith('_bucket')}`;
    candidates.set(kind, (candidates.get(kind) ?? 0) + 1);
    return (candidates.get(kind) ?? 0) <= MAX_CANDIDATES;
  });
}

export function namesIn(thresholds: readonly Threshold[]): ReadonlySet<string> {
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

/** Returns the periods that a threshold selects. Counters include the warm-up, as failures do. Gauges exclude it. */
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

/**
 * Returns the members that may have the metric. If one service reports the metric, the services that responded without it are
 * left out. Their failed scrapes then cannot make the threshold undecided.
 */
function mayHave(members: readonly MemberSeries[], name: string): readonly MemberSeries[] {
  const jobs = new Set(members.filter(({ names }) => names.has(name)).map(({ job }) => job));
  return jobs.size === 0 ? members : members.filter(({ job, names }) => jobs.has(job) || names.size === 0);
}

export function hasLabels(series: Pick<Series, 'labels'>, { labels: wanted = {} }: Pick<ThresholdTags, 'labels'>): boolean {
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
  if (member === undefined || all.length === 0)
    return "no service has metrics: give one the option metrics, such as metrics: '/metrics'";
  return `no service with metrics is called '${member}'; choose one of ${all.map((each) => each.member).join(', ')}`;
}

/** Returns a note if the threshold's metric name or label is probably a mistake. Its missing series must then not count as 0. */
function wrongSelector(members: readonly MemberSeries[], { name = '', labels = {} }: ThresholdTags): Observation | undefined {
  const isReported = (each: string) => members.some(({ names }) => names.has(each));
  if (!isReported(name)) {
    const spellings = [name, `${name}_total`, `${name}_count`, name.replace(/_total$/, '')];
    const reported = members.flatMap(({ names }) => [...names.keys()]);
    const meant = spellings.find(isReported) ?? findMeant(name, reported) ?? findMeant(`${name}_total`, reported);
    return meant === undefined ? undefined : { note: `no member has ${name}: write ${meant}` };
  }
  const known = new Set(members.flatMap(({ names }) => [...(names.get(name) ?? [])]));
  const unknown = Object.keys(labels).find((label) => !known.has(label) && !OPTIONAL_LABELS.has(label));
  if (unknown === undefined) return misspeltValue(members, name, labels);
  const others = known.size === 0 ? 'none' : [...known].slice(0, MAX_LABELS_SHOWN).join(', ');
  return { undecided: true, note: `no series of ${name} has the label '${unknown}'; its labels: ${others}` };
}

function misspeltValue(
  members: readonly MemberSeries[],
  name: string,
  labels: Readonly<Record<string, string>>,
): Observation | undefined {
  const pairs = members.flatMap(({ series }) => series.flatMap((each) => (each.name === name ? parseLabels(each.labels) : [])));
  for (const [label, value] of Object.entries(labels)) {
    const values = pairs.flatMap(([each, own]) => (each === label ? own : []));
    const meant = values.includes(value) ? undefined : findMeant(value, values);
    if (meant !== undefined)
      return { undecided: true, note: `no series of ${name} has ${label}:${value}: write ${label}:${meant}` };
  }
  return undefined;
}

/**
 * Evaluates a threshold that matches no series. Libraries create a counter's series at its first increment, so a missing counter
 * counts as 0.
 */
function withoutSeries(
  figure: Observation | undefined,
  members: readonly MemberSeries[],
  { name = '' }: ThresholdTags,
): Observation {
  const names = [...new Set(members.flatMap((member) => [...member.names.keys()]))];
  const [absent, hint] = names.includes(name)
    ? [`the metric ${name} never had these labels`, '']
    : [`no member reported ${name}`, didYouMean(name, names)];
  if (figure === undefined && !name.endsWith('_total')) return { note: absent + hint };
  if (figure?.note !== undefined)
    return { ...figure, note: names.length === 0 ? figure.note : `${figure.note}; ${absent}${hint}` };
  return { observed: 0, unsampled: true, note: `${absent}, so it counts as 0${hint}` };
}
