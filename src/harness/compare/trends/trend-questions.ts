// The questions of `history`: for each series, whether it changed for the worse after a commit. A series that is still too short
// for the test is outside the scope. One whose recent values are missing stays open.

import { EXIT } from '../../../runtime/exit-code.ts';
import { plural } from '../../../runtime/numbers.ts';
import { type Trend, trendName, type Trends } from '../../result/documents/trends.ts';
import type { Question } from '../../result/parts/questions.ts';
import { MIN_POINTS, MIN_SEGMENT } from '../statistics/change-points.ts';
import { askAboutUnreadable } from '../recorded/comparison-questions.ts';
import { isPlainlyWorse, PLAIN_FACTOR } from './plain-step.ts';
import { findRegressions, judgeStep } from './regressions.ts';
import { findGap, type MeasuredResult } from './trend-gaps.ts';

export interface CommitRange {
  readonly ref: string;
  /** The full hashes of the commits that are part of HEAD and not of `ref`. */
  readonly commits: ReadonlySet<string>;
}

interface RangeEvidence extends CommitRange {
  /** The full hash of each recorded commit that git knows. */
  readonly hashes: ReadonlyMap<string, string>;
  readonly measured: readonly MeasuredResult[];
  /** Whether --metric chose some of the series. */
  readonly isFiltered: boolean;
}

const REMEDY =
  'Record the latest commit again, or leave out what is missing with --skip NAME. List renamed benchmarks in results/renamed.json.';
const TOO_SHORT = `at least ${MIN_POINTS} results are needed to detect a change`;

export function askWithoutRange(trends: Trends): Question[] {
  const questions = trends.series.map((each) => leaveOut(nameSeries(each, trends), 'without --since, changes are only reported'));
  return orFirstResults(questions, trends);
}

export function judgeRange(trends: Trends, range: RangeEvidence): { since: Trends['since']; questions: Question[] } {
  const { ref, commits, hashes, measured } = range;
  const { series, results } = trends;
  const isRecent = (commit = ''): boolean => commits.has(hashes.get(commit) ?? '');
  const regressions = findRegressions(series, isRecent);
  const recent = results.filter(({ commit }) => isRecent(commit));
  const summary = `${plural(regressions.length, 'change')} for the worse since ${ref}`;
  const ofSeries = series.map((trend, index): Question => {
    const name = nameSeries(trend, trends);
    const asked = { topic: 'series', name };
    if (regressions.some((each) => each.series === index))
      return { ...asked, answer: 'failed', exitCode: EXIT.regression, summary, reason: `${name} changed for the worse` };
    if (commits.size === 0) return leaveOut(name, `there is no commit since ${ref}`);
    if (recent.length === 0 && trend.changes !== undefined)
      return leaveOpen(name, `no result was recorded for a commit between ${ref} and HEAD`);
    // A cost is absent by chance if another member led. A run that failed leaves a gap in the times too.
    const missing = trend.cost === undefined ? findGap(trend, measured, isRecent) : undefined;
    const gap = missing ?? findUnplacedChange(trend, hashes, isRecent);
    if (gap !== undefined) return leaveOpen(name, `${name} ${gap}`);
    if (!trend.points.some(({ commit }) => isRecent(commit)))
      return leaveOut(name, 'it is no longer measured, or was measured on another branch');
    if (endsInUnconfirmedStep(trend, isRecent)) {
      const reason = `${name} is over ${PLAIN_FACTOR} times worse than before, but ${MIN_SEGMENT} results are needed to confirm a change`;
      return { ...asked, answer: 'not answered', reason, remedy: 'Record the latest commit again.' };
    }
    return trend.changes === undefined ? { ...leaveOut(name, TOO_SHORT), topic: 'new series' } : { ...asked, answer: 'held' };
  });
  const neverMeasured = range.isFiltered ? [] : askAboutNeverMeasured(measured, isRecent);
  const judged = new Set(series.flatMap(({ changes, points }) => (changes === undefined ? [] : points.map(({ id }) => id))));
  const unjudged = recent.filter(({ id }) => !judged.has(id)).length;
  const withNewSetUp = countWithNewSetUp(series, recent);
  return {
    since: { ref, results: recent.length, unjudged, ...(withNewSetUp > 0 && { withNewSetUp }), regressions },
    questions: orFirstResults([...ofSeries, ...neverMeasured, ...askAboutRefused(trends, commits)], trends),
  };
}

/** Whether the last points, too few for a change, are plainly worse than the level before them. */
function endsInUnconfirmedStep(trend: Trend, isRecent: (commit?: string) => boolean): boolean {
  const points = trend.points.slice(trend.changes?.at(-1)?.at);
  const values = points.map(({ value }) => value);
  for (let at = Math.max(1, points.length - MIN_SEGMENT + 1); at < points.length; at++)
    if (isRecent(points[at]?.commit) && isPlainlyWorse(trend, values, at)) return true;
  return false;
}

/** Counts the newest results in which a tested series continues with another configuration or machine, as one that is too short. */
function countWithNewSetUp(series: readonly Trend[], recent: Trends['results']): number {
  const ids = [...Map.groupBy(series, ({ metric, branch }) => JSON.stringify([metric, branch])).values()].flatMap((variants) => {
    const { tested, short } = Object.groupBy(variants, ({ changes }) => (changes === undefined ? 'short' : 'tested'));
    if (tested === undefined || short === undefined) return [];
    const judged = new Set(tested.flatMap(({ points }) => points.map(({ commit }) => commit)));
    const newest = new Set(recent.slice(recent.findLastIndex(({ commit }) => judged.has(commit)) + 1).map(({ id }) => id));
    return short.flatMap(({ points }) => points.map(({ id }) => id)).filter((id) => newest.has(id));
  });
  return new Set(ids).size;
}

/** A change at a commit that git does not know may lie in the range, unless a commit before the range follows it. */
function findUnplacedChange(
  trend: Trend,
  hashes: RangeEvidence['hashes'],
  isRecent: (commit?: string) => boolean,
): string | undefined {
  const { changes = [], points, branch } = trend;
  if (branch !== undefined) return undefined;
  const lastOld = points.findLastIndex(({ commit = '' }) => hashes.has(commit) && !isRecent(commit));
  const found = changes.find(({ at }, change) => at > lastOld && judgeStep(trend, change) === 'slower');
  return found && `got worse at ${points[found.at]?.id}, whose commit git does not know: run history in a full clone`;
}

/** A scenario or benchmark that always fails has no series of times that could have a gap. */
function askAboutNeverMeasured(measured: readonly MeasuredResult[], isRecent: (commit?: string) => boolean): Question[] {
  const names = new Set(measured.flatMap(({ commit, subjects }) => (isRecent(commit) ? [...subjects.keys()] : [])));
  return [...names].flatMap((name) => {
    const states = measured.flatMap(({ subjects }) => subjects.get(name) ?? []);
    if (states.length < MIN_POINTS || states.includes('sound')) return [];
    return leaveOpen(name, `${name} failed or was invalid in all ${states.length} results`);
  });
}

/** An unreadable result matters unless its name shows a commit outside the range. */
function askAboutRefused({ refused, results, series }: Trends, commits: CommitRange['commits']): Question[] {
  if (results.length + refused.length < MIN_POINTS && series.every(({ changes }) => changes === undefined)) return [];
  return refused
    .filter(({ path }) => {
      const prefix = /.*\dZ-([0-9a-f]{7,40})\b/.exec(path)?.[1] ?? '';
      return [...commits].some((commit) => commit.startsWith(prefix));
    })
    .map(askAboutUnreadable);
}

/** The first results may all have failed, and have no series yet. */
function orFirstResults(questions: Question[], { results }: Trends): Question[] {
  return questions.length > 0 ? questions : results.map(({ id }) => ({ ...leaveOut(id, 'it has no figures'), topic: 'result' }));
}

function nameSeries(trend: Trend, { machines }: Trends): string {
  return `${trendName(trend)}${machines.length > 1 ? ` on machine ${trend.machine + 1}` : ''}`;
}

function leaveOut(name: string, reason: string): Question {
  return { topic: 'series', name, answer: 'outside the scope', reason };
}

function leaveOpen(name: string, reason: string): Question {
  return { topic: 'series', name, answer: 'not answered', reason, remedy: REMEDY };
}
