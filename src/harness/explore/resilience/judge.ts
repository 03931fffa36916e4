// Decides a row from its runs. Evidence that a busy machine or chance may have caused counts only if two runs show it.

import { describeReason } from '../../report/text/verdict/reason-sentences.ts';
import type { Reason } from '../../result/parts/reasons.ts';
import { isAboutWork } from '../../verdict/background-work.ts';
import { blamesSystem } from '../../verdict/blame.ts';
import { isWarning, reasonsFor } from '../../verdict/decide.ts';
import type { Detection, LongerRun, Scope, Suspicion, WeaknessDetector } from './detector.ts';
import { WEAKNESS_DETECTORS } from './detectors/registry.ts';
import { machineState, whyIncomplete, whyInvalid, whyNoWitness, whyTooShort, whyUnfinished } from './doubts.ts';
import { whySlowAnyway } from './earlier-slowdown.ts';
import type { RowEvidence } from './evidence.ts';

export interface Detected extends Detection {
  readonly detector: WeaknessDetector;
  /** Whether this run is evidence enough. */
  readonly isFirm: boolean;
}

export interface JudgedRun {
  readonly evidence: RowEvidence | undefined;
  readonly detected: readonly Detected[];
  readonly needs: readonly Suspicion['needs'][];
  /** Why the run cannot show that the row is free of weaknesses. */
  readonly problem: string | undefined;
}

export type RowDecision =
  /** The row needs another run, for this reason. The weaknesses are confirmed already. */
  | { readonly again: string; readonly weaknesses: readonly Detected[] }
  /** `run` is the run that the row's cells describe. */
  | { readonly weaknesses: readonly Detected[]; readonly run: JudgedRun | undefined; readonly problem: string | undefined };

export const MAX_RUNS = 5;
/** A row is given up after this many runs with a problem. */
const MAX_SPOILED_RUNS = 2;

/** The observation for which a row needs each kind of longer run. */
const SIGNS: Readonly<Record<LongerRun, string>> = {
  watchesLonger: 'requests still failed or got no response when the run ended, so a longer run must show whether that lasts',
  watchesLongest: 'the caller had not recovered when the run ended, so a longer run must show whether it ever does',
  failsTwice: 'the caller held more resources after the failure, so a second failure must show whether it leaks them',
};

export function spoiledRun(problem: string): JudgedRun {
  return { evidence: undefined, detected: [], needs: [], problem };
}

/** Every failing reason of the run ends up in `detected` or in `problem`. */
export function judgeRun(evidence: RowEvidence): JudgedRun {
  const detected: Detected[] = [];
  const needs: Suspicion['needs'][] = [];
  let wasOverloaded = false;
  for (const detector of WEAKNESS_DETECTORS) {
    if (evidence.row.failure.skipsDetector?.(detector.kind, evidence)) continue;
    const causes = detected.filter((cause) => cause.detector.explains?.includes(detector.kind));
    const state = machineState(evidence, detector.watchesAfterwards ? Infinity : evidence.fault.endMs);
    for (const found of detector.detect(evidence, unnamedReasons(evidence, detected))) {
      if (causes.some((cause) => explains(cause, { ...found, kind: detector.kind }, evidence))) continue;
      const certainty = 'needs' in found ? undefined : found.certainty;
      const needsControl = 'needs' in found && found.needs === 'control';
      if (state === 'overloaded' && certainty !== 'certain' && !needsControl) wasOverloaded = true;
      else if ('needs' in found) needs.push(found.needs);
      else detected.push({ ...found, detector, isFirm: certainty === 'certain' || (certainty === 'likely' && state === 'calm') });
    }
  }
  const certain = detected.filter(({ certainty }) => certainty === 'certain');
  const excused = new Set(certain.flatMap(({ detector }) => detector.excuses ?? []));
  const invalid = whyInvalid(evidence, !excused.has('unproven'));
  if (invalid !== undefined) return { evidence, detected: certain, needs: [], problem: invalid };
  if (wasOverloaded)
    return {
      evidence,
      detected,
      needs,
      problem: 'the machine was too busy to tell a weakness from its own delays: stop other work on it, or lower --rate',
    };
  // `whyInvalid` has reported every reason of the kind 'invalid' that is not about a proof.
  const isExcused = ({ kind }: Reason): boolean => excused.has('unproven') && (kind === 'invalid' || kind === 'unproven-fault');
  const unnamed = unnamedReasons(evidence, detected);
  const slowAnyway = unnamed.map((reason) => whySlowAnyway(reason, evidence)).find((why) => why !== undefined);
  const doubts = unnamed.filter((reason) => !blamesSystem(reason) && !isExcused(reason));
  if (doubts.some(({ kind }) => kind === 'recovery-unknown')) needs.push('watchesLonger');
  const [doubt] = doubts.map((reason) =>
    reason.kind === 'recovery-unknown' && evidence.mayRecoverLater
      ? 'the operations still failed when the load ended, and a back-off may take longer: raise --recovery to wait for it'
      : (describeReason(reason, evidence.result) ?? reason.kind),
  );
  const isClean = detected.length === 0 && needs.every((need) => need === 'control' || need === 'counted');
  const problem =
    (excused.has('too-short') ? undefined : whyTooShort(evidence)) ??
    (certain.length > 0 ? undefined : whyIncomplete(evidence)) ??
    doubt ??
    slowAnyway ??
    (isClean ? (whyUnfinished(evidence) ?? whyNoWitness(evidence)) : undefined);
  return { evidence, detected, needs, problem };
}

/** Returns the lasting outages that only the run with counted connections has shown. A race may need several tries to show. */
export function findLastingInSideRun({ evidence, detected }: JudgedRun): Detected[] {
  if (evidence?.counted === undefined || detected.some(isLasting)) return [];
  return judgeRun(evidence.counted).detected.filter(isLasting);
}

function isLasting({ detector }: Detected): boolean {
  return detector.harm === 'lasting-outage';
}

function explains({ detector, operation }: Detected, effect: Scope & { readonly kind: string }, evidence: RowEvidence): boolean {
  if (detector.causes !== undefined) return detector.causes(effect, evidence);
  return operation === undefined || effect.operation === undefined || operation.name === effect.operation.name;
}

/**
 * Returns the run's failing reasons that no detection names. `RowEvidence.casualties` says which exits are no failure. The detectors
 * of background work judge the ledger with more evidence than one run has.
 */
function unnamedReasons(evidence: RowEvidence, detected: readonly Detected[]): Reason[] {
  const { result, casualties } = evidence;
  const isHarmlessExit = (reason: Reason): boolean =>
    reason.kind === 'casualty' && !casualties.some((casualty) => casualty === result.casualties?.[reason.casualty]);
  return reasonsFor(result).filter(
    (reason) =>
      !isWarning(reason) &&
      !isHarmlessExit(reason) &&
      !isAboutWork(reason) &&
      !detected.some((each) => each.detector.names?.(reason, each, evidence)),
  );
}

/**
 * @param runs the row's runs so far
 * @param openNeed a longer run that a detector has asked for, and that the row has not had yet
 */
export function decideRow(runs: readonly JudgedRun[], openNeed: LongerRun | undefined): RowDecision {
  const tested = runs.filter(({ problem }) => problem === undefined);
  const sightings = Map.groupBy(
    runs.flatMap((run) => run.detected.map((detected) => ({ run, detected }))),
    ({ detected }) => keyOf(detected),
  );
  const weaknesses: Detected[] = [];
  const undecided: Detected[] = [];
  for (const seen of sightings.values()) {
    const { detected: latest } = seen.at(-1) as (typeof seen)[number];
    const cleanRuns = tested.filter((run) => seen.every((each) => each.run !== run));
    if (seen.length >= 2 || seen.some(({ detected }) => detected.isFirm)) weaknesses.push(latest);
    else if (cleanRuns.length < 2) undecided.push(latest);
  }
  const [open] = undecided;
  const lastProblem = runs.findLast(({ problem }) => problem !== undefined)?.problem;
  // A run that asks for the longest watch may only have been too short.
  const spoiled = runs.filter((run) => run.problem !== undefined && !run.needs.includes('watchesLongest'));
  const canRepeat = runs.length < MAX_RUNS && spoiled.length < MAX_SPOILED_RUNS;
  const advice = canRepeat ? '' : ': run this test again with --only';
  const doubt = open && `one run showed '${open.detector.kind}', and no other confirmed it${advice}`;
  const unfinished =
    openNeed === undefined ? doubt : `${SIGNS[openNeed]}${lastProblem === undefined ? '' : `, but ${lastProblem}`}`;
  const problem = tested.length === 0 ? lastProblem : unfinished;
  if (problem !== undefined && canRepeat) return { again: problem, weaknesses };
  // Prefer a run that agrees with the decision, so that the cells show no effects of a weakness that was not confirmed.
  const agrees = ({ detected }: JudgedRun) => detected.length === weaknesses.length;
  const run = tested.findLast(agrees) ?? tested.at(-1) ?? runs.findLast(({ detected }) => detected.length > 0);
  return { weaknesses, run, problem };
}

function keyOf({ detector, operation, key }: Detected): string {
  return JSON.stringify([detector.kind, operation?.name, key]);
}
