// Evaluates a threshold on the metrics of members. Where scrapes are missing, a value is only known to lie in a range. The
// threshold is then decided if it has the same result for the whole range, and is otherwise undecided.

import { formatDuration } from '../../../runtime/duration.ts';
import { sum } from '../../../runtime/sum.ts';
import { plural } from '../../../runtime/numbers.ts';
import type { Observation } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import { holds, type ThresholdExpression } from '../../options/threshold-expression.ts';
import { growthOf, type Step, stepsOf } from './counter-growth.ts';
import { type MemberSeries, valuesOf } from './member-series.ts';
import { TIMEOUT_MS } from './scraper.ts';

/** A time period, in milliseconds from the start of the scenario. */
export interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

export interface FigureQuestion {
  /** Members that may have the metric, each with only the series that the threshold selects. */
  readonly members: readonly MemberSeries[];
  /** The periods that the threshold selects. There is at least one, and no two touch. */
  readonly periods: readonly Period[];
  /** End of the load. Later scrapes count as if they were made just before the end. */
  readonly endMs: number;
  readonly expression: ThresholdExpression;
}

/** A scrape within this time of a phase's start or end counts as made exactly at that boundary. */
const EDGE_MS = 10;

/** Bounds for an increase of counters that happened at an unknown time within the period. */
interface Piece extends Period {
  readonly least: number;
  readonly most: number;
  /** Explains why `least` and `most` differ. */
  readonly doubt?: string;
}

/** Evaluates the aggregations `count` and `rate`, which measure how much the selected series increased. */
export function growthFigure({ members, periods, endMs, expression }: FigureQuestion): Observation {
  let [least, likely, most] = [0, 0, 0];
  const doubts: string[] = [];
  for (const piece of members.flatMap((member) => piecesOf(member, endMs))) {
    // If the first scrape precedes the load, the counts up to that scrape are not part of the run.
    if (piece.startMs === -Infinity && piece.endMs < 0) continue;
    const [from, to] = [clamped(piece.startMs, 0, endMs - 1), clamped(piece.endMs, 0, endMs)];
    const slackMs = Math.min(EDGE_MS, (to - from) / 2);
    const [early, late] = [from + slackMs, to - slackMs];
    if (!periods.some((period) => early < period.endMs && late >= period.startMs)) continue;
    most += piece.most;
    if (periods.some((period) => early >= period.startMs && late <= period.endMs)) least += piece.least;
    if (isWithin(periods, (from + to) / 2)) likely += piece.least;
    if (piece.doubt !== undefined) doubts.push(piece.doubt);
  }
  const unit = expression.aggregation.kind === 'rate' ? sum(periods.map((each) => each.endMs - each.startMs)) / 1_000 : 1;
  const isDecided = agrees(least / unit, most / unit, expression);
  if (doubts.length > 0)
    return { observed: least / unit, bound: 'at least', note: firstOf(doubts), ...(!isDecided && { undecided: true }) };
  if (isDecided) return { observed: likely / unit };
  const note = `the metric grew by between ${least} and ${most}: it was not scraped exactly at the phase's start and end, so the exact value is unknown. Set the threshold on the whole run, or outside that range`;
  return { observed: least / unit, bound: 'at least', note, undecided: true };
}

function piecesOf(member: MemberSeries, endMs: number): Piece[] {
  const steps = stepsOf(member);
  const grown = steps.map(() => ({ least: 0, most: 0 }));
  for (const series of member.series)
    for (const [at, { least, most }] of growthOf(series, member, steps).entries()) {
      const total = grown[at] as (typeof grown)[number];
      total.least += least;
      total.most += most;
    }
  const pieces = steps.flatMap((step, at) => piecesOfStep(member, step, grown[at] as (typeof grown)[number]));
  const lastMs = steps.at(-1)?.toMs ?? -Infinity;
  if (isSeenToTheEnd(member, endMs) && member.scrapes.at(-1)?.problem === undefined) return pieces;
  const exitMs = member.downtimes.find(({ fromMs, toMs }) => fromMs >= lastMs && toMs === Infinity)?.fromMs;
  const doubt = exitMs === undefined ? silenceAfter(member, lastMs) : lossAt(member, exitMs);
  return [...pieces, { startMs: lastMs, endMs: exitMs ?? Infinity, least: 0, most: Infinity, doubt }];
}

function piecesOfStep(member: MemberSeries, step: Step, grown: Pick<Piece, 'least' | 'most'>): Piece[] {
  const { fromMs, toMs, restart } = step;
  const doubt =
    fromMs === -Infinity
      ? `${member.member} was first scraped at ${timeText(toMs)}${because(member.scrapes[0]?.problem)}`
      : `a metric of ${member.member} was reset, or had no value, before ${timeText(toMs)}`;
  const own = { startMs: restart?.atMs ?? fromMs, endMs: toMs, ...grown, ...(grown.most > grown.least && { doubt }) };
  if (restart === undefined) return [own];
  const { atMs = toMs } = restart;
  return [{ startMs: fromMs, endMs: atMs, least: 0, most: Infinity, doubt: lossAt(member, atMs) }, own];
}

/**
 * Evaluates `max`, `min`, `avg` or `med` over all samples. Returns undefined if there are no samples and no scrape is missing.
 */
export function levelFigure(question: FigureQuestion): Observation | undefined {
  const { members, expression } = question;
  const { kind } = expression.aggregation;
  const gaps = members.flatMap((member) => gapsOf(member, question));
  const level = levelOf(samplesOf(question), kind);
  if (level === undefined) return gaps.length === 0 ? undefined : { undecided: true, note: firstOf(gaps) };
  const [least, most] =
    gaps.length === 0 ? [level, level] : [kind === 'max' ? level : -Infinity, kind === 'min' ? level : Infinity];
  const isDecided = least === most || agrees(least, most, expression);
  const bound = gaps.length > 0 && (kind === 'max' || kind === 'min') && (kind === 'max' ? 'at least' : 'at most');
  if (!isDecided)
    return { ...(Number.isFinite(level) && { observed: level }), ...(bound && { bound }), note: firstOf(gaps), undecided: true };
  if (Number.isFinite(level)) return { observed: level, ...(bound && { bound, note: firstOf(gaps) }) };
  // run.json cannot store infinity.
  const note = `the service reported an infinite value for this metric, so the ${kind} is ${level}; correct the metric in the service`;
  return holds(level, expression) && !Number.isNaN(level) ? { observed: Math.sign(level) * Number.MAX_VALUE, note } : { note };
}

/** Counts how often each value was scraped in the selected periods. Skips NaN, which an empty summary reports for "no data". */
function samplesOf({ members, periods, endMs }: FigureQuestion): Map<number, number> {
  const samples = new Map<number, number>();
  for (const member of members) {
    const isMeant = member.scrapes.map(({ atMs }) => isWithin(periods, Math.min(atMs, endMs - 1)));
    for (const series of member.series)
      for (const [moment, value] of valuesOf(series, member).entries())
        if (value !== null && !Number.isNaN(value) && isMeant[moment]) samples.set(value, (samples.get(value) ?? 0) + 1);
  }
  return samples;
}

function levelOf(samples: ReadonlyMap<number, number>, kind: string): number | undefined {
  const sorted = [...samples].sort(([a], [b]) => a - b);
  const count = sum(sorted.map(([, times]) => times));
  if (kind === 'avg') return count === 0 ? undefined : sum(sorted.map(([value, times]) => value * times)) / count;
  let rank = kind === 'min' ? 0 : kind === 'med' ? (count - 1) >> 1 : count - 1;
  return sorted.find(([, times]) => (rank -= times) < 0)?.[0];
}

/**
 * Describes the member's failed or missing scrapes in the selected periods. Scrapes while the member was known to be down do not
 * count as missing.
 */
function gapsOf(member: MemberSeries, { periods, endMs }: FigureQuestion): string[] {
  const { scrapes, downtimes } = member;
  const isDown = (atMs: number) => downtimes.some(({ fromMs, toMs }) => atMs + TIMEOUT_MS >= fromMs && atMs <= toMs);
  const gaps = scrapes
    .filter(({ atMs, problem }) => problem !== undefined && isWithin(periods, Math.min(atMs, endMs - 1)) && !isDown(atMs))
    .map(({ atMs, problem }) => `the scrape of ${member.member} at ${timeText(atMs)} failed${because(problem)}`);
  const lastMs = scrapes.at(-1)?.atMs ?? -Infinity;
  const isCut = !isSeenToTheEnd(member, endMs) && periods.some((period) => period.endMs > lastMs);
  return isCut ? [...gaps, silenceAfter(member, lastMs)] : gaps;
}

/** Whether the scrapes reach the end of the load. They do not if the record was truncated. */
function isSeenToTheEnd({ scrapes }: MemberSeries, endMs: number): boolean {
  return (scrapes.at(-1)?.atMs ?? -Infinity) >= endMs - EDGE_MS;
}

function silenceAfter({ member, scrapes }: MemberSeries, lastMs: number): string {
  const last = scrapes.at(-1);
  const why = last?.problem !== undefined && last.atMs > lastMs ? last.problem : 'no later metrics were recorded';
  if (lastMs === -Infinity)
    return `no metrics were read from ${member}: ${last === undefined ? 'the record of the metrics has none' : why}`;
  return `no metrics were read from ${member} after ${timeText(lastMs)}: ${why}`;
}

function lossAt({ member }: MemberSeries, atMs: number): string {
  return `a process of ${member} had ended at ${timeText(atMs)}, so its counts after the last scrape are lost`;
}

/** Whether the expression has the same result for every value from `least` to `most`. */
function agrees(least: number, most: number, expression: ThresholdExpression): boolean {
  const nearest = clamped(expression.limit, least, most);
  return [nearest, most].every((value) => holds(value, expression) === holds(least, expression));
}

function clamped(value: number, least: number, most: number): number {
  return Math.min(most, Math.max(least, value));
}

function isWithin(periods: readonly Period[], ms: number): boolean {
  return periods.some(({ startMs, endMs }) => ms >= startMs && ms < endMs);
}

function firstOf([first = '', ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first} (and ${plural(others.length, 'more gap')})`;
}

function because(problem: string | undefined): string {
  return problem === undefined ? '' : `: ${problem}`;
}

function timeText(ms: number): string {
  return formatDuration(Math.max(0, ms));
}
