// Finds the results in which a series should have a value and has none, and decides whether they may hide a change.

import { plural } from '../../../runtime/numbers.ts';
import type { Trend, TrendPoint } from '../../result/documents/trends.ts';
import { MIN_POINTS } from '../statistics/change-points.ts';
import { findRegressions } from './regressions.ts';
import { findLevels } from './trend-levels.ts';

/** A run, or a file of another runner. Gates are left out, because they measure only what a commit affects. */
export interface MeasuredResult extends Pick<TrendPoint, 'id' | 'startedAt' | 'commit'> {
  readonly branch: string | undefined;
  /** The start of its command, such as 'micro raft/'. */
  readonly selection: string;
  /** The scenarios and benchmarks that it tried to measure. */
  readonly subjects: ReadonlyMap<string, 'sound' | 'failed'>;
  readonly metrics: ReadonlySet<string>;
}

interface ExpectedPoint {
  readonly result: MeasuredResult;
  /** 'elsewhere': the value is in the series of another machine or configuration. */
  readonly state: 'measured' | 'elsewhere' | 'failed' | 'absent';
  readonly value: number | undefined;
  /** Whether the result has the scenario or benchmark of an absent value. */
  readonly hasSubject?: boolean;
}

/** A series with more absent values for each of its points is not meant to be in every result. */
const MAX_ABSENT_PER_POINT = 0.5;

/** A series has ended if it missed this many results before the judged commits. Fewer may be an accident. */
const MIN_ABSENT_TO_END = 3;

/** Returns the rest of a sentence that begins with the name of the series. Undefined if no gap prevents a verdict. */
export function findGap(
  trend: Trend,
  results: readonly MeasuredResult[],
  isRecent: (commit?: string) => boolean,
): string | undefined {
  const expected = listExpected(trend, results, isRecent);
  const last = expected.findLastIndex((each) => !isGap(each));
  if (last < 0) return undefined;
  const isSparse = expected.filter(({ state }) => state === 'absent').length > MAX_ABSENT_PER_POINT * trend.points.length;
  const own = expected.filter(({ state }) => state !== 'elsewhere' && !(isSparse && state === 'absent'));
  if (own.length < MIN_POINTS && trend.exact !== true) return undefined;

  const missing = expected.slice(last + 1);
  const failed = missing.findLast(({ state, result }) => state === 'failed' && isRecent(result.commit));
  if (failed !== undefined) return `has no value in ${failed.result.id}, where its run failed or was invalid`;
  // Some figures, such as a p99 with few samples, are absent now and then from a sound run.
  const mayPause = isSparse || missing.every(({ hasSubject }) => hasSubject);
  const usual = mayPause ? countLongestAbsence(expected.slice(0, last)) : 0;
  const hasEndedEarlier = missing.filter(({ result }) => !isRecent(result.commit)).length >= usual + MIN_ABSENT_TO_END;
  if (hasEndedEarlier) return undefined;
  if (missing.length > usual) return `has no value after ${expected[last]?.result.id}`;

  const gaps = own.filter(isGap).length;
  if (gaps === 0 || trend.exact === true) return undefined;
  const filled = [Math.max, Math.min].map((choose) => findLevels({ ...trend, points: fillGaps(own, choose), counts: [] }));
  return findRegressions(filled, isRecent).length > 0 ? `may be worse, but has no value in ${plural(gaps, 'result')}` : undefined;
}

function isGap({ state }: ExpectedPoint): boolean {
  return state === 'failed' || state === 'absent';
}

/** Lists the results that tried to measure a series, and one result of each commit for which none tried. */
function listExpected(
  { points, metric, branch }: Trend,
  results: readonly MeasuredResult[],
  isRecent: (commit?: string) => boolean,
): ExpectedPoint[] {
  const values = new Map(points.map(({ id, value }) => [id, value]));
  const ofBranch = results.filter((each) => each.branch === branch);
  const latest = ofBranch.findLast(({ id }) => values.has(id));
  if (latest === undefined) return [];
  const subject = [...latest.subjects.keys()].find((name) => metric.startsWith(`${name} `)) ?? '';
  const from = ofBranch.findIndex(({ id }) => values.has(id));
  const to = ofBranch.findLastIndex(({ commit }) => isRecent(commit));
  return [...Map.groupBy(ofBranch.slice(from, to + 1), ({ commit, id }) => commit ?? id).values()]
    .flatMap((ofCommit) => {
      const tried = ofCommit.filter(({ subjects, selection }) => subjects.has(subject) || selection === latest.selection);
      return tried.length > 0 ? tried : ofCommit.slice(0, 1);
    })
    .map((result): ExpectedPoint => {
      const value = values.get(result.id);
      if (result.metrics.has(metric)) return { result, value, state: value === undefined ? 'elsewhere' : 'measured' };
      const outcome = result.subjects.get(subject);
      return { result, value, state: outcome === 'failed' ? 'failed' : 'absent', hasSubject: outcome !== undefined };
    });
}

/** A weekly scenario among nightly benchmarks is overdue only after a longer pause than it ever made. */
function countLongestAbsence(expected: readonly ExpectedPoint[]): number {
  let [longest, current] = [0, 0];
  for (const { state } of expected) {
    current = state === 'absent' ? current + 1 : 0;
    longest = Math.max(longest, current);
  }
  return longest;
}

/** Gives each gap the value of a neighbour, to learn whether the gap matters. These points are never reported. */
function fillGaps(expected: readonly ExpectedPoint[], choose: (...values: number[]) => number): TrendPoint[] {
  const values = expected.map(({ value }) => value);
  const isKnown = (value: number | undefined): value is number => value !== undefined;
  return expected.map(({ result: { id, startedAt, commit }, value }, at) => ({
    id,
    startedAt,
    commit,
    value: value ?? choose(...[values.slice(0, at).findLast(isKnown), values.slice(at).find(isKnown)].filter(isKnown)),
  }));
}
