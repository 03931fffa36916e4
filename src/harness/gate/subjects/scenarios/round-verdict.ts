// Decides what the result of one side is good for. No failing reason of a run is dropped, but a violation takes both
// sides to judge: see violations.ts.

import { known } from '../../../../runtime/assert.ts';
import type { SentRequest } from '../../../observe/calls/call.ts';
import { mostFrequentFailure } from '../../../report/text/figures/failures.ts';
import { noSuccessWords } from '../../../report/text/figures/loads-table.ts';
import { describeReason } from '../../../report/text/verdict/reason-sentences.ts';
import { observedText } from '../../../report/text/verdict/threshold-table.ts';
import { isAboutFailures, loadsWithoutSuccess, unexcusedMemberFailures } from '../../../result/evidence.ts';
import type { Reason } from '../../../result/parts/reasons.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { blamesSystem } from '../../../verdict/blame.ts';
import { findFailedSubject, isWarning, reasonsFor } from '../../../verdict/decide.ts';
import { findSpoiled } from '../../../verdict/lateness.ts';
import { DisturbedError, ExperimentError } from '../../../compare/rounds/experiment.ts';
import type { Side } from '../benchmarks/paired-round.ts';
import type { SideRound } from './figures/figure.ts';
import { failureShares } from './figures/request-figures.ts';
import { findNewViolation, listViolations } from './violations.ts';

/** A round says nothing about times, because a side has missed a threshold that is on something else. */
export class MissedThresholdError extends DisturbedError {}

type RouteId = Pick<SentRequest, 'load' | 'operation'>;

/**
 * Describes the failures of a side, if it had too many. Such a round counts only for the comparison of failures: only successes
 * are timed, so a side with many failures could look fast. Returns undefined if all figures count.
 * @param accepted routes whose failures do not keep the other routes from being timed
 * @throws ExperimentError if the scenario cannot be measured; DisturbedError if this round says nothing
 */
export function checkSide(side: Side, result: ScenarioResult, accepted: readonly RouteId[] = []): string | undefined {
  const name = side.toUpperCase();
  if (result.status === 'failed') throw new ExperimentError(`${name}: ${result.statusReason ?? 'the scenario failed'}`);
  const [memberFailure] = unexcusedMemberFailures(result);
  if (memberFailure !== undefined) throw new ExperimentError(`${name}: ${memberFailure.reason}`);
  const isExcused = failsOnlyIn(accepted, result);
  const [silent] = isExcused ? [] : loadsWithoutSuccess(result);
  if (silent !== undefined && side === 'base') {
    const cause = mostFrequentFailure(result, silent.load);
    throw new ExperimentError(`${name}: ${noSuccessWords(silent, result)}${cause === undefined ? '' : `, most with ${cause}`}`);
  }
  const failures = silent === undefined ? describeFailures(result) : noSuccessWords(silent, result);
  if (failures !== undefined && !isExcused) return `${name}: ${failures}`;
  // The gate judges times, so a late generator spoils a round even if it gave the run only a warning.
  const disturbance = result.invalid[0] ?? result.lateness?.[0];
  if (disturbance !== undefined) throw new DisturbedError(`${name}: ${disturbance}`);
  const failed = reasonsFor(result).find((reason) => spoilsRound(reason, result) && !(isExcused && blamesSystem(reason)));
  if (failed === undefined) return undefined;
  const message = `${name}: ${describeReason(failed, result) ?? failed.kind}`;
  throw 'threshold' in failed ? new MissedThresholdError(message) : new DisturbedError(message);
}

/** The failures that would keep each side from being timed with a load. */
export interface LoadTrial extends Partial<Record<Side, string | undefined>> {
  /** Also true for failures that allow times, such as those of a check without a threshold. */
  readonly failsMoreInHead?: boolean;
}

/** A smaller difference between the sides' shares of failures, in percentage points, may be chance. */
const MIN_FAILURE_GAP = 10;

export async function judgeTrial(round: AsyncIterable<[Side, SideRound]>, accepted: readonly RouteId[]): Promise<LoadTrial> {
  const sides = new Map<Side, SideRound>();
  try {
    for await (const [side, played] of round) sides.set(side, played);
  } catch (error) {
    if (!(error instanceof ExperimentError)) throw error;
    return { base: error.message, head: error.message, failsMoreInHead: true };
  }
  const resultOf = (side: Side): ScenarioResult => known(sides.get(side), 'a round has both sides').result;
  const findFailure = (side: Side): string | undefined => {
    try {
      return checkSide(side, resultOf(side), accepted);
    } catch (error) {
      if (error instanceof ExperimentError) return error.message;
      if (error instanceof DisturbedError) return undefined;
      throw error;
    }
  };
  const inBase = new Map(failureShares(resultOf('base')).map(({ name, value }) => [name, value]));
  const hasRisen = failureShares(resultOf('head')).some(
    ({ name, value = 0 }) => value > (inBase.get(name) ?? 0) + MIN_FAILURE_GAP,
  );
  const head = findNewViolation(listViolations(resultOf('head')), listViolations(resultOf('base'))) ?? findFailure('head');
  return { base: findFailure('base'), head, failsMoreInHead: hasRisen || head !== undefined };
}

function failsOnlyIn(routes: readonly RouteId[], { requests }: ScenarioResult): boolean {
  const failing = requests.filter(({ load, name, failed }) => load !== undefined && name !== undefined && failed > 0);
  return (
    failing.length > 0 &&
    failing.every((row) => routes.some(({ load, operation }) => load === row.load && operation === row.name))
  );
}

function describeFailures(result: ScenarioResult): string | undefined {
  const missed = result.thresholds.find((threshold) => !threshold.passed && isAboutFailures(threshold));
  if (missed !== undefined) return `${missed.metric} ${missed.threshold} did not hold: ${observedText(missed)}`;
  const failed = findFailedSubject(result);
  return failed && (describeReason(failed, result) ?? failed.kind);
}

/** Every failing reason spoils a round, except a violation and a threshold on times or rates: the gate judges those by comparing the sides. */
function spoilsRound(reason: Reason, result: ScenarioResult): boolean {
  const isOnTimes = 'threshold' in reason && findSpoiled(result).some((each) => each === result.thresholds[reason.threshold]);
  const isViolatedCheck = reason.kind === 'violation' && listViolations(result).length > 0;
  return !isWarning(reason) && !isOnTimes && !isViolatedCheck;
}
