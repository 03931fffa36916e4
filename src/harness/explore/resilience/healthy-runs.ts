// Plays the runs without faults: the survey, and longer ones if the system is slow to start.

import { formatDuration } from '../../../runtime/duration.ts';
import { namesInShort } from '../../../runtime/numbers.ts';
import { INVALID_URL } from '../../k6/modules/http/invalid-url.ts';
import { NO_LINKS } from '../../observe/calls/call-threshold.ts';
import { MIN_REQUESTS } from '../../observe/ledger/learn-effects.ts';
import type { Member } from '../../systems/running-system.ts';
import { GUESSED_FRONT } from '../../systems/system-kind.ts';
import { findJobs } from './jobs.ts';
import { chooseLeftOut, type LeftOut } from './left-out.ts';
import { type LoweredRate, lowerRate } from './load/lower-rate.ts';
import { describeHealthyFailures, mostlyFails } from './operations.ts';
import { hasReport, type Played, type PlayOutcome } from './player.ts';
import type { ResilienceSession } from './session.ts';
import { mayBeStarting, timeUntilWorking } from './start-time.ts';
import { readSurvey, type Survey, surveyProblem, type SurveyRun } from './survey.ts';
import { type LoadWindow, surveyVariant } from './variant.ts';

interface SurveyAttempts {
  readonly folder: string | undefined;
  readonly notes: readonly string[];
  readonly runs: number;
  /** Present if the load of the last run was too high. */
  readonly lowered?: LoweredRate | undefined;
}

export type Surveyed = SurveyAttempts &
  /** `leftOut` is present if the system may be healthy without some operations. */
  (
    | { readonly problem: string; readonly leftOut?: LeftOut | undefined }
    | {
        readonly problem?: undefined;
        readonly survey: Survey;
        readonly run: SurveyRun;
      }
  );

const SEEN_FRONT = 'The load goes to';

const LOAD_MS = 4_000;
/** Duration of the survey if a worker got too few jobs in the usual one. It is enough for one request every two seconds. */
const SPARSE_LOAD_MS = 20_000;
/** Durations of the runs that wait for the operations to work, one after the other. */
const WAITS_MS = [20_000, 75_000];

/** @param effects the background writes to count */
export function playHealthy(
  session: ResilienceSession,
  window: LoadWindow,
  folder: string,
  effects: Survey['effects'] = [],
): Promise<PlayOutcome> {
  const variant = surveyVariant(session.target, window);
  return session.play({ ...variant, backgroundWork: { ...variant.backgroundWork, effects } }, folder, window.durationMs);
}

interface SurveyedSession {
  readonly session: ResilienceSession;
  readonly surveyed: Surveyed;
}

/** Takes the survey, and repeats it if the single requests, which follow its load, call for another load. */
export async function takeFirstSurvey(given: ResilienceSession, members: readonly Member[]): Promise<SurveyedSession> {
  const first = { session: given, surveyed: await takeSurvey(given, members) };
  return repeatWithSlugs(await repeatAtLowerRate(first, members), members);
}

async function repeatAtLowerRate(earlier: SurveyedSession, members: readonly Member[]): Promise<SurveyedSession> {
  const { lowered, notes } = earlier.surveyed;
  if (lowered === undefined || earlier.session.signal.aborted) return earlier;
  const session = { ...earlier.session, target: lowered.target };
  session.onProgress(lowered.note);
  return { session, surveyed: await takeSurvey(session, members, { ...earlier.surveyed, notes: [...notes, lowered.note] }) };
}

/** Until the slugs are known, the load has a route for each of them. */
async function repeatWithSlugs(
  { session: given, surveyed: first }: SurveyedSession,
  members: readonly Member[],
): Promise<SurveyedSession> {
  const { target, signal } = given;
  const slugs = first.problem === undefined ? first.run.result.survey?.slugs : undefined;
  if (slugs === undefined || slugs.length === target.valid.slugs?.length || signal.aborted)
    return { session: given, surveyed: first };
  given.onProgress(`repeating the healthy run, to count all paths of ${namesInShort(slugs.map(({ name }) => name))} together`);
  const session = { ...given, target: { ...target, valid: { ...target.valid, slugs } } };
  return { session, surveyed: await takeSurvey(session, members, first) };
}

/**
 * Plays the survey. If operations fail at first, plays it again until they work.
 * @param earlier a survey of the same command, whose notes are kept
 */
export async function takeSurvey(session: ResilienceSession, members: readonly Member[], earlier?: Surveyed): Promise<Surveyed> {
  const { valid } = session.target;
  let count = 0;
  const earlierRuns = earlier?.runs ?? 0;
  const notes = [...(earlier?.notes ?? [])];
  // Notes are shown at once, because they may tell why the operations fail. The front is named only in the report.
  const note = (text: string): void => {
    if (notes.includes(text)) return;
    notes.push(text);
    if (!text.startsWith(GUESSED_FRONT) && !text.startsWith(SEEN_FRONT)) session.onProgress(text);
  };
  const attempt = async (durationMs: number): Promise<Surveyed & { readonly mayWorkLater?: boolean }> => {
    const runs = earlierRuns + ++count;
    const folder = runs === 1 ? 'survey' : `survey-${runs}`;
    const played = await session.play({ ...surveyVariant(session.target, { durationMs }), countCalls: true }, folder, durationMs);
    const common = { folder: hasReport(played) ? folder : undefined, notes, runs };
    if (durationMs === LOAD_MS && !('problem' in played) && hasTooFewJobs(played) && !session.signal.aborted) {
      session.onProgress(
        `too few jobs were done to learn the background work. Loading the system for ${formatDuration(SPARSE_LOAD_MS)}`,
      );
      return attempt(SPARSE_LOAD_MS);
    }
    // The user has not asked for counts, and the rows that need links say that they are missing.
    for (const text of played.notes ?? []) if (!text.endsWith(NO_LINKS)) note(text);
    if ('problem' in played) return { ...common, problem: played.problem };
    const startMs = timeUntilWorking(played.details);
    const run = { ...played, readyMs: startMs ?? 0 };
    const survey = readSurvey(run, valid, members);
    const isFrontNamed = survey.fronts.every((front) => notes.some((text) => text.startsWith(`${GUESSED_FRONT} ${front},`)));
    if (!isFrontNamed) note(`${SEEN_FRONT} \`${survey.fronts.join('`, `')}\`.`);
    const jobs = findJobs(played.details.exits, survey, members);
    const isJob = (member: string): boolean => jobs.has(member);
    const problem = surveyProblem(run, valid, isJob);
    const invalid = played.result.stepFailures?.find(({ code }) => code === INVALID_URL);
    // Waiting cannot help a script that has not even connected.
    if (invalid !== undefined && survey.fronts.length === 0)
      return { ...common, problem: `the script sent no request: ${invalid.message}. Set the variable that holds its address` };
    const hasDied = played.result.casualties?.some(({ member }) => !isJob(member)) === true;
    // A repeated run must not hide the death of a service.
    const lowered = earlier === undefined && !hasDied ? lowerRate(session.target, played) : undefined;
    if (lowered !== undefined) return { ...common, problem: lowered.note, lowered };
    const mayWorkLater = startMs === undefined && !hasDied && mayBeStarting(played.details);
    if (problem !== undefined)
      return { ...common, problem, mayWorkLater, leftOut: hasDied ? undefined : chooseLeftOut(played.details, valid) };
    // The flow goes on after these requests, so it may expect their status.
    for (const each of survey.operations.filter(mostlyFails))
      note(`\`${each.name}\` fails without any fault, so its column says little: ${describeHealthyFailures(each)}.`);
    return { ...common, survey, run };
  };

  if (earlier === undefined)
    session.onProgress(`finding the dependencies in a healthy run, with ${formatDuration(LOAD_MS)} of load`);
  let surveyed = await attempt(LOAD_MS);
  for (const waitMs of WAITS_MS) {
    if (surveyed.mayWorkLater !== true || session.signal.aborted) break;
    session.onProgress(`${surveyed.problem}. Loading it for ${formatDuration(waitMs)}, in case the system is still starting`);
    surveyed = await attempt(waitMs);
  }
  return surveyed;
}

/** Whether a worker's writes were too few to show their ratio to the requests. */
function hasTooFewJobs({ result: { ledger } }: Played): boolean {
  return ledger?.entries.length === 0 && ledger.unsteady.some(({ count }) => Math.min(count, ledger.accepted) < MIN_REQUESTS);
}
