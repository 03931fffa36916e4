// Says what the runs of both commits have shown about a cluster's costs, and what they could not show.

import type { PairedCosts } from '../../../../compare/figures/cost-rows.ts';
import type { AimedFault } from '../../../../observe/costs/fault-names.ts';
import type { JudgedRow } from '../../../../result/documents/rows.ts';
import { unexcusedMemberFailures } from '../../../../result/evidence.ts';
import type { CostAccount } from '../../../../result/parts/costs.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import type { ScenarioResult } from '../../../../result/schema.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import { findNewViolation, listViolations } from '../violations.ts';
import type { CostParts } from './cost-parts.ts';
import { describeRisenCounters, type JudgedCost, toCostSubjects } from './judge-costs.ts';
import { withoutCounts } from '../scenario-rows.ts';

export interface SideRun {
  readonly side: Side;
  readonly result?: ScenarioResult;
  /** Why there is no result. */
  readonly problem?: string;
}

export interface CostEvidence {
  readonly runs: readonly SideRun[];
  readonly paired: PairedCosts;
  readonly judged: readonly JudgedCost[];
}

export interface AskedCosts extends Pick<CostParts, 'played' | 'skipped'> {
  readonly scenario: string;
  /** Whether no timed rounds follow. */
  readonly isLastWord: boolean;
}

export interface ComparedCosts {
  readonly subjects: readonly JudgedRow[];
  readonly answers: readonly Question[];
  readonly notes: readonly string[];
  /** Why no cost could be compared. Undefined if some were. */
  readonly failure: string | undefined;
}

interface Gap {
  readonly what: string;
  readonly reason: string;
  /** Whether only HEAD lacks the evidence, so that the change may be the cause. */
  readonly isOfHead?: boolean;
}

const UNLIKE_REASON =
  "the requests went to the leader in one commit, and to a follower in the other. Let the load's client send them to every member, or to the leader";

export function answerCosts(evidence: CostEvidence, asked: AskedCosts): ComparedCosts {
  const { scenario, isLastWord } = asked;
  const gaps = [...new Map(listGaps(evidence, asked).map((gap) => [gap.what, gap])).values()];
  const answers = gaps.map(({ what, reason, isOfHead }): Question => {
    const question = { topic: 'cost', name: makeId(scenario, what) };
    if (isOfHead !== true) return { ...question, answer: 'outside the scope', reason };
    const remedy = 'Try the scenario on HEAD with `run`.';
    return { ...question, answer: 'not answered', reason: `${what} was counted only in BASE: ${reason}`, remedy };
  });
  const byReason = Map.groupBy(
    gaps.filter(({ isOfHead }) => isOfHead !== true),
    ({ reason }) => reason,
  );
  const violation = findViolation(evidence.runs);
  const subjects: JudgedRow[] = toCostSubjects(evidence.judged, scenario, isLastWord);
  if (violation !== undefined) subjects.unshift({ ...withoutCounts(scenario, 'failed', violation), violated: true });
  return {
    subjects,
    answers,
    notes: [
      ...describeRisenCounters(evidence.judged),
      ...[...byReason].map(([reason, all]) => `Not counted: ${all.map(({ what }) => what).join(', ')}, because ${reason}.`),
    ],
    failure: subjects.length > 0 ? undefined : (findProblem(evidence.runs) ?? gaps[0]?.reason ?? 'no operation succeeded'),
  };
}

function listGaps({ runs, paired }: CostEvidence, { played, skipped }: AskedCosts): Gap[] {
  const ofSide = (side: Side): SideRun[] => runs.filter((run) => run.side === side);
  const accounts = runs.flatMap(({ result }) => result?.costs?.accounts ?? []);
  const compared = new Set(paired.rows.map(({ account }) => account));
  const unseen = runs.flatMap(({ result }) => result?.costs?.notSeen ?? []).filter(({ what }) => !compared.has(what));
  const unproven = played.filter((aim) => !accounts.some(({ fault }) => fault?.kind === aim.kind));
  const inHead = ofSide('head').flatMap(({ result }) => result?.costs?.accounts ?? []);
  // A fault on a named member hits the leader in one commit and a follower in the other, as the election has it.
  const isByChance = ({ fault }: CostAccount): boolean =>
    fault !== undefined && inHead.some((each) => isSameAim(each.fault, fault));
  return [
    ...listCasualties(runs),
    ...unseen,
    ...skipped.map(({ aim, reason }) => ({ what: nameAim(aim), reason })),
    ...unproven.map((aim) => ({ what: nameAim(aim), reason: explainFault(aim, runs) })),
    ...paired.unlike.map(({ name }) => ({ what: name, reason: UNLIKE_REASON })),
    ...paired.onlyInHead.map(({ name }) => ({ what: name, reason: 'only HEAD had samples of it' })),
    ...paired.onlyInBase.map((account) =>
      isByChance(account)
        ? { what: account.name, reason: 'that member had another role in HEAD. Aim the fault at a role' }
        : { what: account.name, reason: explainAccount(account, ofSide('head')), isOfHead: true },
    ),
  ];
}

function isSameAim(one: AimedFault | undefined, other: AimedFault): boolean {
  return one?.kind === other.kind && one.target === other.target;
}

function nameAim({ kind, target }: AimedFault): string {
  return `${kind} of ${target}`;
}

function explainAccount({ name, fault }: CostAccount, runs: readonly SideRun[]): string {
  if (fault !== undefined) return explainFault(fault, runs);
  const unseen = runs.flatMap(({ result }) => result?.costs?.notSeen ?? []).find(({ what }) => what === name);
  return findProblem(runs) ?? unseen?.reason ?? 'no operation succeeded';
}

function explainFault(aim: AimedFault, runs: readonly SideRun[]): string {
  const results = runs.flatMap(({ result }) => result ?? []);
  const unproven = results.flatMap(({ faults }) => faults).find((each) => isSameAim(each, aim) && !each.proof.proven);
  if (unproven !== undefined) return `its effect was not observed (${unproven.proof.observations.join('; ')})`;
  const skipped = results.flatMap(({ skippedFaults = [] }) => skippedFaults).find((each) => isSameAim(each, aim));
  return skipped?.reason ?? findProblem(runs) ?? 'it was not carried out';
}

function findProblem(runs: readonly SideRun[]): string | undefined {
  for (const { side, result, problem } of runs) {
    if (result === undefined) return problem;
    const failure = unexcusedMemberFailures(result)[0]?.reason ?? (result.failedTeardown ? undefined : result.statusReason);
    if (failure !== undefined) return `${side.toUpperCase()}: ${failure}`;
  }
  return undefined;
}

/** The figures of a system that has lost a member may look fine. */
function listCasualties(runs: readonly SideRun[]): Gap[] {
  const findCasualty = (side: Side): string | undefined =>
    runs.flatMap((run) => (run.side === side && run.result ? unexcusedMemberFailures(run.result) : []))[0]?.reason;
  const reason = findCasualty('head');
  return reason === undefined
    ? []
    : [{ what: 'a run with all its members', reason, isOfHead: findCasualty('base') === undefined }];
}

/** Describes the first violation that only HEAD has. */
export function findViolation(runs: readonly SideRun[]): string | undefined {
  const listOf = (side: Side) => runs.flatMap((run) => (run.side === side && run.result ? listViolations(run.result) : []));
  return findNewViolation(listOf('head'), listOf('base'));
}
