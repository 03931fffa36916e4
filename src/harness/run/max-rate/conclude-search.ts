// Makes a scenario's result from the tries of a search: the result of one try, with the answer added.

import { known } from '../../../runtime/assert.ts';
import { formatCount, formatRate } from '../../../runtime/numbers.ts';
import { Recorder } from '../../load/statistics/recorder.ts';
import { evaluateThresholds } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import type { LimitingResource, MaxRate, RateTry } from '../../result/parts/max-rate.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { isWarning, reasonsFor } from '../../verdict/decide.ts';
import { withNotes } from '../pass-failures.ts';
import { judgeSpeed } from '../scenario-result.ts';
import { isOutsideSystem } from './limiting-resource.ts';
import { findRange, isSaturated, MAX_TRIES } from './next-try.ts';
import type { SearchEnd } from './search.ts';
import { isOnKnee, shareRate } from './try-scenario.ts';

interface TryWithResult {
  readonly tried: RateTry;
  readonly result: ScenarioResult;
}

export interface Conclusion<Played> {
  /** The try whose figures the result has. */
  readonly shown: Played;
  readonly result: ScenarioResult;
}

export function concludeSearch<Played extends TryWithResult>(
  scenario: ValidScenario,
  end: SearchEnd<Played>,
): Conclusion<Played> {
  const maxRate = describeSearch(scenario, end);
  const shown = chooseShown(end);
  let result: ScenarioResult = withNotes({ ...shown.result, maxRate }, describeCrashes(end.tries, shown));
  if (end.stoppedBy !== undefined) {
    const { status, statusReason } = end.stoppedBy.result;
    return { shown, result: { ...result, status, ...(statusReason !== undefined && { statusReason }) } };
  }
  result = withKneeThresholds(result, scenario, maxRate);
  const doubt = findDoubt(result, maxRate);
  if (doubt === undefined) return { shown, result };
  const invalid = { invalid: [...result.invalid, doubt], invalidKinds: [...result.invalidKinds, 'other' as const] };
  return { shown, result: { ...result, ...invalid, verdicts: { ...result.verdicts, fast: 'invalid' } } };
}

function describeSearch(scenario: ValidScenario, { outcome, tries: played, stoppedBy }: SearchEnd<TryWithResult>): MaxRate {
  const tries = played.map(({ tried }) => tried);
  if (stoppedBy?.tried.breach?.kind === 'violation') tries.push(stoppedBy.tried);
  const { held, failed } = findRange(tries);
  const resource = chooseResource(tries, failed);
  return {
    outcome,
    ...(held && { rate: held.rate }),
    ...(failed && { failedRate: failed.rate }),
    isAtLeast: held !== undefined && (outcome !== 'found' || isOutsideSystem(resource)),
    ...(failed?.breach && { endedBy: failed.breach }),
    resource,
    loads: shareRate(scenario),
    tries,
  };
}

/**
 * One undisturbed failure shows that the limit is the system's. Just above the limit a queue is short, and may give no finding, so
 * a higher try may have to name the resource.
 */
function chooseResource(tries: readonly RateTry[], failed: RateTry | undefined): LimitingResource {
  if (failed?.resource === undefined) return { kind: 'unknown' };
  const listResources = (some: readonly RateTry[]): LimitingResource[] => some.flatMap(({ resource }) => resource ?? []);
  if (listResources(tries.filter(({ rate }) => rate === failed.rate)).every(isOutsideSystem)) return failed.resource;
  const above = tries.filter(({ rate }) => rate >= failed.rate).toSorted((a, b) => a.rate - b.rate);
  const named = listResources(above).find((each) => each.kind !== 'unknown' && !isOutsideSystem(each));
  return named ?? describeConcurrency(tries, above);
}

/** By Little's law, a queueing system's throughput times its time without a queue is the number of iterations that it serves at once. */
function describeConcurrency(tries: readonly RateTry[], above: readonly RateTry[]): LimitingResource {
  const held = tries.filter((each) => each.held);
  const idleMs = Math.min(...held.flatMap(({ p50 }) => p50 ?? []));
  const heldRate = Math.max(...held.map(({ rate }) => rate));
  // A system that rejects its overload has no queue, and one that collapses no steady throughput.
  const queued = above.find((each) => isSaturated(each) && each.achieved >= heldRate && (each.p50 ?? 0) >= 2 * idleMs);
  if (queued === undefined) return { kind: 'unknown' };
  const atOnce = Math.max(1, Math.round((queued.achieved * idleMs) / 1_000));
  return { kind: 'unknown', evidence: `it serves about ${formatCount(atOnce)} at a time` };
}

/** A wrong result must be reported, at whatever rate. After Ctrl-C or an error, the highest rate that held says more. */
function chooseShown<Played extends TryWithResult>({ tries, stoppedBy }: SearchEnd<Played>): Played {
  const { held, failed } = findRange(tries.map(({ tried }) => tried));
  if (stoppedBy !== undefined) {
    const { result, tried } = stoppedBy;
    const wasCutShort = result.status === 'interrupted' || result.status === 'failed';
    if (!wasCutShort || tried.breach?.kind === 'violation' || held === undefined) return stoppedBy;
  }
  return known(
    tries.find(({ tried }) => tried === (held ?? failed)),
    'a search that was not stopped has a try',
  );
}

function describeCrashes(tries: readonly TryWithResult[], shown: TryWithResult): string[] {
  const crashed = tries.filter((each) => each !== shown && each.tried.breach?.kind === 'crash');
  const [lowest] = crashed.toSorted((a, b) => a.tried.rate - b.tried.rate);
  if (lowest === undefined) return [];
  return (lowest.result.casualties ?? []).map(({ reason }) => `at ${formatRate(lowest.tried.rate)}/s, ${reason}`);
}

function withKneeThresholds(result: ScenarioResult, scenario: ValidScenario, { rate = 0, isAtLeast }: MaxRate): ScenarioResult {
  const onKnee = scenario.thresholds.filter(isOnKnee);
  if (onKnee.length === 0) return result;
  const findings = { faults: [], knee: { rate, exact: !isAtLeast } };
  const judged = evaluateThresholds(onKnee, new Recorder(() => 'baseline'), () => 0, findings);
  // A rate that is only a lower bound cannot show that the system misses a threshold.
  const own = judged.map((each) => (isAtLeast && !each.passed ? { ...each, undecided: true as const } : each));
  const thresholds = [...result.thresholds, ...own];
  const fast = result.invalid.length > 0 ? 'invalid' : judgeSpeed(thresholds);
  return { ...result, thresholds, verdicts: { ...result.verdicts, fast } };
}

/** Returns why a search without an answer must not pass, unless its result fails anyway. */
function findDoubt(result: ScenarioResult, { outcome, failedRate = 0, tries }: MaxRate): string | undefined {
  const unknown = 'the highest rate is unknown, because';
  if (outcome === 'not-recovered')
    return `${unknown} the system did not recover from ${formatRate(tries.at(-1)?.rate ?? failedRate)}/s within a minute. Restart it, and begin below that rate with --rate`;
  if (outcome === 'unsettled')
    return `${unknown} ${MAX_TRIES} tries did not agree. Stop other work on the machine, or make the tries longer with --duration`;
  if (outcome !== 'none-held') return undefined;
  if (reasonsFor(result).every(isWarning))
    return `${unknown} the system did not hold even ${formatRate(failedRate)}/s. Begin lower with --rate`;
  return undefined;
}
