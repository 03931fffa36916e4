// Finds outages that no fault explains: a load or subject (an operation, request or check) that stops working for good, and a
// load that hangs for a long time. Users who wait send nothing, so a share of failures says little about either, and a general
// allowance does not excuse them.

import { EXIT } from '../../runtime/exit-code.ts';
import type { ReasonOf } from '../result/parts/reasons.ts';
import {
  countFailed,
  CUT_OFF,
  identify,
  isDisturbed,
  isOperation,
  isUnanswered,
  type Silence,
  type Silences,
  type Subject,
  tally,
} from '../result/parts/subjects.ts';
import { lengthOf } from '../../runtime/intervals.ts';
import type { LoadResult, ScenarioResult } from '../result/schema.ts';
import { wasBlockedDuring } from './lateness.ts';
import { allowsAll, baselineLimit, isInsideOperation, isNamed, type Limit, limitsOn, withoutJudged } from './limits.ts';
import { MIN_WAIT_MS, patienceMs } from './not-recovered.ts';
import { canBeJudged, withoutConsequences } from './recovery-evidence.ts';
import { allowedShare, isCatchNoExcuse, MIN_FAILURES } from './subject-failures.ts';

type Outage = ReasonOf<'stopped-working'>;

/** A silence is long if it takes this share of the time in which its load ran. */
const LONG_SHARE = 0.1;
/** Highest probability that the usual share of failures explains the failures in a row. */
const MAX_CHANCE = 1e-6;

/** A load with its operations, or one subject. */
interface Watched {
  readonly load: LoadResult;
  readonly subjects: readonly Subject[];
  readonly silences: Silences;
  /** The thresholds that excuse an outage. */
  readonly excuses: readonly Limit[];
}

/** Returns the outages of one load. If the whole load has stopped working, its subjects are not named too. */
export function findOutages(scenario: ScenarioResult, load: LoadResult, limits: readonly Limit[]): Outage[] {
  if (scenario.status !== 'complete' || scenario.saturation?.load === load.load || !canBeJudged(scenario, Infinity)) return [];
  const all = (scenario.subjects ?? []).filter((subject) => subject.load === load.load && subject.kind !== 'connection');
  const operations = all.filter(isOperation);
  const failing = all.filter((subject) => subject.silences !== undefined);
  const watch = (subjects: readonly Subject[], silences: Silences = {}): Watched => {
    const tied = failing.filter((other) => subjects.some((subject) => subject === other || failTogether(subject, other)));
    return { load, subjects, silences, excuses: tied.flatMap((each) => limitsOn(each, limits)).filter(excusesOutage) };
  };
  const blame = (outage: Outage): Outage => withoutBlame(scenario, outage);

  const whole = watch(
    operations,
    scenario.silences?.find((each) => each.load === load.load),
  );
  const stop = findStop(whole, true);
  if (stop?.exitCode === EXIT.thresholds) return [blame(stop)];
  const stops = all.flatMap((subject) => {
    const found = findStop(watch([subject], subject.silences), false);
    if (found === undefined) return [];
    const isExcused = isCaught(subject) && !isCatchNoExcuse(subject, found.silence.failures, scenario);
    return [{ ...found, subject: identify(subject), ...(isExcused && { exitCode: EXIT.passed }) }];
  });
  const hang = scenario.faults.length === 0 ? findHang(whole, limits) : undefined;
  const certain = stops.filter(({ exitCode }) => exitCode !== EXIT.passed);
  if (certain.length > 0) return withoutConsequences(certain).map(blame);
  const ofLoad = hang ?? stop;
  return (ofLoad === undefined ? withoutConsequences(stops) : [ofLoad]).map(blame);
}

/** A flow fails with its steps and requests, so a threshold on the one applies to the other too. */
function failTogether(one: Subject, other: Subject): boolean {
  return one.kind !== other.kind && [one, other].every((each) => each.kind === 'iteration' || isInsideOperation(each));
}

function excusesOutage(limit: Limit): boolean {
  const { code, phase } = limit.selector.tags;
  return isNamed(limit) || allowsAll(limit) || code !== undefined || phase === 'after';
}

function isCaught(subject: Subject): boolean {
  return isInsideOperation(subject) && subject.periods.at(-1)?.uncaught === undefined;
}

/** Judges the failures after the last success. They are a warning if they began too late to tell a stop from a short burst. */
function findStop(watched: Watched, isWholeLoad: boolean): Outage | undefined {
  const { load, subjects, silences } = watched;
  const silence = silences.final && unexcused(silences.final, watched);
  const usual = tally(subjects.flatMap(({ periods }) => periods.filter((period) => !isDisturbed(period))));
  if (silence === undefined || usual.succeeded === 0) return undefined;
  // The system has come back from a similar silence, as a rate limiter does with each new window.
  if (silences.longest !== undefined && lengthOf(silence) <= 2 * lengthOf(silences.longest)) return undefined;
  const failed = countFailed(silence.failures);
  const usualShare = (usual.failed - failed + 1) / (usual.tried - failed + 2);
  const underLoadMs = timeUnderLoad(silence, load);
  const isLong = underLoadMs >= LONG_SHARE * load.runningMs;
  const hangs = isWholeLoad && isLong && isUnanswered(silence.failures) && lengthOf(silence) >= longestPatienceMs(subjects);
  if (!hangs && (failed < MIN_FAILURES || usualShare ** failed > MAX_CHANCE)) return undefined;
  const exitCode = isLong || underLoadMs >= MIN_WAIT_MS ? EXIT.thresholds : EXIT.passed;
  return { kind: 'stopped-working', exitCode, load: load.load, silence };
}

/** Judges a long silence that the load's share of failures understates. A threshold must allow its share of the time. */
function findHang(watched: Watched, limits: readonly Limit[]): Outage | undefined {
  const { load, subjects, silences } = watched;
  const [silence] = [silences.longest, silences.final]
    .flatMap((each) => (each && unexcused(each, watched)) ?? [])
    .toSorted((a, b) => timeUnderLoad(b, load) - timeUnderLoad(a, load));
  if (silence === undefined || lengthOf(silence) < MIN_WAIT_MS) return undefined;
  const share = timeUnderLoad(silence, load) / load.runningMs;
  const allowance = baselineLimit(subjects.flatMap((each) => limitsOn(each, limits)));
  if (!(share >= LONG_SHARE) || share <= 2 * (load.failed / load.ended) || share <= allowedShare(allowance)) return undefined;
  // A single lost request keeps a single user waiting, and the threshold may be meant for just that.
  const isDoubtful = allowance !== undefined && countFailed(silence.failures) === 1;
  return { kind: 'outage', exitCode: isDoubtful ? EXIT.passed : EXIT.thresholds, load: load.load, silence };
}

/** Returns the silence without the failures that are excused, or that may only have been slow. Undefined if none is left. */
function unexcused(silence: Silence, { subjects, excuses }: Watched): Silence | undefined {
  const hasWaited = lengthOf(silence) >= longestPatienceMs(subjects);
  const finished = silence.failures.filter(({ code }) => hasWaited || code !== CUT_OFF);
  const [left] = withoutJudged([{ phase: silence.phase, startMs: silence.fromMs, succeeded: 0, failures: finished }], excuses);
  return left === undefined || left.failures.length === 0 ? undefined : { ...silence, failures: left.failures };
}

function longestPatienceMs(subjects: readonly Subject[]): number {
  return Math.max(...subjects.map(patienceMs));
}

/** Returns the part of a silence in which the load still began operations. */
function timeUnderLoad({ fromMs, toMs }: Silence, { endMs = toMs }: LoadResult): number {
  return Math.min(toMs, endMs) - fromMs;
}

/** A generator that was blocked reads no responses, so its timeouts say nothing about the system. */
function withoutBlame(scenario: ScenarioResult, outage: Outage): Outage {
  if (!isUnanswered(outage.silence.failures) || !wasBlockedDuring(scenario, outage.silence)) return outage;
  return { ...outage, exitCode: outage.exitCode === EXIT.passed ? EXIT.passed : EXIT.invalid, wasGeneratorBlocked: true };
}
