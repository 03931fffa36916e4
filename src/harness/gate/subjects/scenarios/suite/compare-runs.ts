// Chooses the tests that both commits get, and repeats them while a rise is in question.

import { shareRouteNames } from '../../../../observe/calls/call-names.ts';
import type { JudgedRow, RequestsRow } from '../../../../result/documents/rows.ts';
import { accept } from '../../../lists/accepted.ts';
import type { PassReadings } from '../counts/counted-routes.ts';
import { findCpuSuspects, judgeCpuSuspects } from '../counts/judge-cpu.ts';
import type { LoadContext } from '../loads/count-load.ts';
import { confirmRises, joinReadings, judgeSuiteRun, pairByStatus } from './judge-suite.ts';
import type { SuiteRun, SuiteRuns } from './suite-runs.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { judgeSuiteWorkers } from './judge-workers.ts';
import { isFlagged } from '../counts/worst-rows.ts';

export type RunList = [SuiteRun, ...SuiteRun[]];

export interface ChosenTests extends Record<Side, RunList> {
  /** The commit whose tests both sides have run, or 'own'. */
  readonly tests: Side | 'own';
  /** The changed files that make up the tests. */
  readonly files: readonly string[];
  /** With 'own': BASE's run of HEAD's tests, in which some have failed. */
  readonly crossed?: SuiteRun;
}

/** A rise in only some requests gets a second repeat, because a miss of a cache may meet one route twice by chance. */
const MAX_RUNS = { clear: 2, partial: 3 };
/** The requests of a suite are few and cold, so smaller rises of CPU time are not judged. */
const MIN_CPU_RISE_MS = 15;

/** The wait for a turn in runs that replace overlapped ones. If the tests do not bear it, the earlier runs count. */
const LONG_WAIT_MS = 20_000;

export function hasPassed({ problems }: SuiteRun): boolean {
  return problems.every(({ kind }) => kind === 'unseen');
}

/** Tries HEAD's tests on BASE, then BASE's on HEAD. Rejects like `SuiteRuns.play`. */
export async function chooseTests(runs: SuiteRuns, ofHead: SuiteRun, files: readonly string[]): Promise<ChosenTests> {
  const crossed = await runs.play('base', files);
  if (hasPassed(crossed) || !hasPassed(ofHead)) return { tests: 'head', files, base: [crossed], head: [ofHead] };
  // If the tests are the same, this gives a flaky one a second chance.
  const ofBase = await runs.play('base');
  if (files.length === 0) return { tests: 'head', files, base: [ofBase], head: [ofHead] };
  const withOldTests = hasPassed(ofBase) ? await runs.play('head', files) : undefined;
  if (withOldTests !== undefined && hasPassed(withOldTests))
    return { tests: 'base', files, base: [ofBase], head: [withOldTests] };
  return { tests: 'own', files, base: [ofBase], head: [ofHead], crossed };
}

async function repeatRuns(
  runs: SuiteRuns,
  { tests, files }: ChosenTests,
  purpose: 'first' | 'repeat',
): Promise<Record<Side, SuiteRun>> {
  return {
    base: await runs.play('base', tests === 'head' ? files : [], purpose),
    head: await runs.play('head', tests === 'base' ? files : [], purpose),
  };
}

/** Requests that overlap have only ranges and no CPU time, and a large regression makes them overlap. Rejects like `SuiteRuns.play`. */
export async function avoidOverlap(runs: SuiteRuns, chosen: ChosenTests, { onNote }: LoadContext): Promise<ChosenTests> {
  const first = [chosen.base[0], chosen.head[0]];
  if (runs.hasOwnWait || runs.shorterWaitNote !== undefined || !first.every(hasPassed) || !first.some(isBlurred)) return chosen;
  onNote?.('Slow requests have overlapped, so the tests run again, and their requests wait longer for their turns.');
  runs.maxWaitMs = LONG_WAIT_MS;
  const { base, head } = await repeatRuns(runs, chosen, 'first');
  if (hasPassed(base) && hasPassed(head)) return { ...chosen, base: [base], head: [head] };
  runs.maxWaitMs = undefined;
  return chosen;
}

/** One slow request, as on a cold server, is not worth two more runs. */
function isBlurred({ rushed, totals }: SuiteRun): boolean {
  return rushed > 1 && totals.overlapped > 0;
}

/** Resolves with the first run of each commit, with its plans. Rejects like `SuiteRuns.play`. */
export async function pairPlannedRuns(runs: SuiteRuns, { base: [base], head: [head] }: ChosenTests): Promise<PassReadings> {
  for (const run of [base, head]) await runs.addLatePlans(run);
  const readings = pairRuns([base], [head]);
  return { base: { ...readings.base, plans: base.links.plans }, head: { ...readings.head, plans: head.links.plans } };
}

export function pairRuns(base: RunList, head: RunList): PassReadings {
  const join = ([first, ...others]: RunList) => joinReadings([first.reading, ...others.map(({ reading }) => reading)]);
  return shareRouteNames(
    join(base),
    join(head),
    [...base, ...head].map(({ links }) => links.routeNames),
  );
}

/** Adds the repeats to `chosen`, and returns the rows. Rejects like `SuiteRuns.play`. */
export async function compareSuiteRuns(
  scenario: string,
  runs: SuiteRuns,
  chosen: ChosenTests,
  context: LoadContext,
): Promise<JudgedRow[]> {
  const { thresholds, acceptances, minChangeMs = 0, countsOnly } = context;
  const { base, head, crossed } = chosen;
  const judgeEach = () =>
    head.map((run) => {
      const readings = pairRuns(crossed === undefined ? base : [crossed, ...base], [run]);
      return {
        subjects: judgeSuiteRun(readings, { scenario, thresholds }),
        routes: new Set(pairByStatus(readings).map(({ name }) => name)),
      };
    });
  const pairSuccesses = (readings: PassReadings) =>
    pairByStatus(readings).filter((route) => (route.head.requests[0]?.status ?? 0) < 400);
  const isLarge = (rise: Record<Side, number>): boolean => rise.head - rise.base >= Math.max(MIN_CPU_RISE_MS, minChangeMs);
  let counts = judgeEach().flatMap(({ subjects }) => subjects);
  const timed = countsOnly === true ? [] : pairSuccesses(pairRuns(base, head));
  const suspects = findCpuSuspects(scenario, timed, counts, thresholds)
    .filter(({ record }) => isLarge(record))
    .map((each) => ({ ...each, ...(each.outliers && { outliers: { ...each.outliers, isReplayed: true } }) }));
  const judgeWorkers = () => judgeSuiteWorkers({ scenario, thresholds }, base, head);
  let cpu: RequestsRow[] = [];
  const needsRepeat = (): boolean => {
    const open = [...counts, ...cpu, ...judgeWorkers()].map((each) => accept(each, acceptances)).filter(isFlagged);
    if (head.length < MAX_RUNS.clear) return open.length > 0 || (suspects.length > 0 && !runs.countsSqlite);
    return (
      head.length < MAX_RUNS.partial &&
      open.some((row) => row.verdict !== 'slower' || (row.type === 'count' && row.counted.risen !== undefined))
    );
  };
  while (needsRepeat()) {
    context.onNote?.('A route costs more in HEAD, so the tests run again on both commits.');
    const again = await repeatRuns(runs, chosen, 'repeat');
    base.push(again.base);
    head.push(again.head);
    // A repeat that has failed may have stopped before the costly request, so it can confirm a rise, but not clear one.
    const judged = judgeEach().map((each, at) => {
      const isWhole = head[at]?.end.failure === head[0].end.failure;
      return isWhole ? each : { ...each, routes: new Set(each.subjects.filter(isFlagged).map(({ counted }) => counted.route)) };
    });
    counts = confirmRises(judged);
    if (runs.countsSqlite) continue;
    cpu = judgeCpuSuspects(
      suspects,
      pairSuccesses(pairRuns([again.base, ...base.slice(1, -1)], [again.head, ...head.slice(1, -1)])),
    ).filter(isLarge);
  }
  if (runs.countsSqlite && suspects.length > 0) {
    context.onNote?.('A route takes more CPU time in HEAD, so the tests run again on both commits, without agents.');
    runs.countsSqlite = false;
    const plain = await repeatRuns(runs, chosen, 'repeat');
    runs.countsSqlite = true;
    cpu = judgeCpuSuspects(suspects, pairSuccesses(pairRuns([plain.base], [plain.head]))).filter(isLarge);
  }
  return [...counts, ...cpu, ...judgeWorkers()].map((each) => doubtOtherTests(each, chosen));
}

/** If BASE has not got a route from HEAD's tests, those may just have more data. */
function doubtOtherTests(subject: JudgedRow, { crossed }: ChosenTests): JudgedRow {
  if (crossed === undefined || subject.type !== 'count' || subject.verdict !== 'slower') return subject;
  if (crossed.counts.has(subject.counted.route)) return subject;
  const reason = 'each commit ran its own tests, so the cause may be a test with more data';
  return { ...subject, verdict: 'undecided', suspected: true, reason, remedy: 'Merge the change of the API by itself.' };
}
