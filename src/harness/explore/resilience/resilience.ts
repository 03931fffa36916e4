// The course of `windtunnel resilience`: a survey, and then the rows, each on a fresh system.

import { known } from '../../../runtime/assert.ts';
import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { EXIT } from '../../../runtime/exit-code.ts';
import { ScenarioError } from '../../options/options.ts';
import type { MatrixRow, Resilience, Weakness } from '../../result/documents/resilience.ts';
import type { Variant } from '../../scenario/scenario.ts';
import { operationNames } from '../../scenario/valid-scenario.ts';
import { factsOf } from '../../systems/registry.ts';
import { describeCell } from './cells.ts';
import { missingWatchMs } from './doubts.ts';
import { type EvidenceContext, gatherEvidence } from './evidence.ts';
import { findSuspects, showsUse } from './hidden-use.ts';
import { decideRow, type Detected, type JudgedRun, judgeRun, spoiledRun } from './judge.ts';
import { Knowledge } from './knowledge.ts';
import type { PlayOutcome } from './player.ts';
import { type Extras, listRows, planRow, type Row, rowId, rowSubject, rowWords } from './rows.ts';
import { matchesOperation, matchesWords, type RowSelector } from './selector.ts';
import { readSurvey, type Survey, surveyProblem, surveyWindows } from './survey.ts';
import { type ResilienceTarget, rowVariant, surveyVariant } from './variant.ts';

const NO_REPLICAS = 'a deploy row needs a service with two or more replicas';

export type Matrix = Pick<Resilience, 'survey' | 'problem' | 'operations' | 'rows' | 'notes'>;

export interface Selections {
  /** The rows to run. Empty for all. */
  readonly only: readonly RowSelector[];
  readonly optional: readonly RowSelector[];
  readonly accept: readonly RowSelector[];
}

export interface ResilienceSession extends Selections {
  readonly target: ResilienceTarget;
  readonly signal: AbortSignal;
  /** Runs a scenario in a new folder, whose path is relative to the result. */
  play(variant: Variant<string>, folder: string, durationMs: number): Promise<PlayOutcome>;
  /** Writes the scenario that repeats a weakness. */
  writeRepeat(variant: Variant<string>, file: string, row: Row, weakness: Detected): Promise<Weakness['repeat']>;
  onProgress(line: string): void;
  /** Called after the survey, and after each row. */
  onMatrix(matrix: Matrix): Promise<void>;
}

const SURVEY_FOLDER = 'survey';
/** Time that a member gets to start again, until a run has shown that it needs longer. */
const COMEBACK_MS = { process: 500, container: 4_000 };
const NOT_RUN = 'it was not run';
const NO_DEPENDENCY =
  "no member connected to another. The load must reach the code that does so, and programs must use the addresses from address('NAME'), or network: 'private'";

/** @throws ScenarioError if a selector names a row or an operation that the survey did not find */
export async function testResilience(session: ResilienceSession): Promise<Matrix> {
  const { target, signal } = session;
  const { members } = factsOf(target.valid.system);
  const windows = surveyWindows(target.valid);
  const surveyMs = Math.max(...Object.values(windows).map(({ startMs, durationMs }) => startMs + durationMs));
  session.onProgress('finding the dependencies in a healthy run');
  const played = await session.play(surveyVariant(target, windows), SURVEY_FOLDER, surveyMs);
  const empty = { ...(hasReport(played) && { survey: SURVEY_FOLDER }), operations: [], rows: [], notes: [] };
  if ('problem' in played) return { ...empty, problem: played.problem };
  const unhealthy = surveyProblem(played, target.valid);
  if (unhealthy !== undefined) return { ...empty, problem: unhealthy };
  const survey = readSurvey(played, target.valid, members);
  const all = listRows(survey.dependencies, survey.replicas);
  if (all.length === 0) return { ...empty, problem: NO_DEPENDENCY };
  checkSelections(session, survey, all);
  const chosen = all.filter((row) => session.only.length === 0 || session.only.some((only) => matchesWords(only, namesOf(row))));
  session.onProgress(`found ${survey.dependencies.map(({ from, to }) => `${from} -> ${to}`).join(', ') || 'no dependency'}`);

  const context = { target, members, survey, knowledge: new Knowledge(survey), optional: session.optional };
  const rows = chosen.map((row) => untestedRow(row, NOT_RUN, []));
  const matrix = (): Matrix => ({
    ...empty,
    operations: [
      ...new Set([
        ...survey.operations.map(({ name }) => name),
        ...rows.flatMap(({ cells }) => cells.map(({ operation }) => operation)),
      ]),
    ],
    rows: [...rows],
    notes: [
      ...survey.unconnected.map(
        (service) =>
          `\`${service}\` has no row, because no connection to it or from it was seen in the healthy run. If it is a dependency, the load must reach it, and its callers must use address('${service}').`,
      ),
      ...(session.only.length === 0 && survey.replicas.length === 0 ? [`No graceful stop was tested: ${NO_REPLICAS}.`] : []),
    ],
  });
  const comebacks = new Map<string, number>();
  for (const [at, row] of chosen.entries()) {
    await session.onMatrix(matrix());
    if (signal.aborted) break;
    session.onProgress(`[${at + 1}/${chosen.length}] ${rowId(row)}`);
    const tested = await testRow(row, session, context, comebacks);
    rows[at] = tested;
    session.onProgress(
      `  ${tested.weaknesses.map(({ label }) => label).join('; ') || (tested.problem === undefined ? 'no weakness' : `not tested: ${tested.problem}`)}`,
    );
  }
  return matrix();
}

export function exitCodeOf({ rows, problem }: Matrix, isInterrupted: boolean): number {
  if (rows.some(({ outcome }) => outcome === 'weak')) return EXIT.thresholds;
  if (isInterrupted) return EXIT.interrupted;
  return problem !== undefined || rows.some((row) => row.problem !== undefined) ? EXIT.invalid : EXIT.passed;
}

/** Returns the words by which a selector can name a row. A deployment is also named by its service. */
function namesOf(row: Row): string[] {
  return row.failure === 'deploy' ? [row.to, ...rowWords(row)] : rowWords(row);
}

function checkSelections({ only, optional, accept, target }: ResilienceSession, survey: Survey, rows: readonly Row[]): void {
  const names = [
    ...survey.operations.flatMap(({ name, operation }) => [name, operation]),
    ...Object.entries(target.valid.loads).flatMap(([load, { workload }]) => [load, ...operationNames(workload)]),
  ];
  const columns = survey.operations.map(({ name }) => name);
  const problems = [
    ...only
      .filter((selector) => !rows.some((row) => matchesWords(selector, namesOf(row))))
      .map(({ text, words }) => {
        const why = words.includes('deploy') ? `; ${NO_REPLICAS}` : '';
        return `--only '${text}' selects no row: there are ${rows.map(rowId).join(', ')}${why}`;
      }),
    ...optional
      .filter(
        (selector) =>
          !survey.dependencies.some(({ from, to }) => to === selector.words.at(-1) && matchesWords(selector, [from, to])),
      )
      .map(
        ({ text }) =>
          `optional '${text}' names no dependency: there are ${survey.dependencies.map(({ from, to }) => `${from}:${to}`).join(', ')}`,
      ),
    ...[...optional, ...accept].flatMap(({ text, operation }) =>
      operation === undefined || names.includes(operation)
        ? []
        : [`'${text}' names no operation: there are ${columns.join(', ')}${didYouMean(operation, columns)}`],
    ),
  ];
  if (problems.length > 0) throw new ScenarioError(problems);
}

/** @param comebacks for each service, the time that it needed to start again. The function updates it */
async function testRow(
  row: Row,
  session: ResilienceSession,
  context: EvidenceContext,
  comebacks: Map<string, number>,
): Promise<MatrixRow> {
  const { target, signal } = session;
  const { dependencies, flowMs } = context.survey;
  const folder = encodeURIComponent(rowWords(row).join('--'));
  const hasContainers = target.valid.system.kind !== 'processes';
  const usualComebackMs = COMEBACK_MS[hasContainers ? 'container' : 'process'];
  const runs: JudgedRun[] = [];
  const folders = new Map<JudgedRun, string>();
  const wanted = new Set<keyof Extras>();
  const triedAlone = new Set<string>();
  for (;;) {
    const extras = {
      flowMs,
      hasContainers,
      comebackMs: comebacks.get(row.to) ?? usualComebackMs,
      watchesLonger: wanted.has('watchesLonger'),
      failsTwice: wanted.has('failsTwice'),
    };
    const plan = planRow(row, dependencies, target, extras);
    const variant = rowVariant(target, rowId(row), plan, flowMs);
    const runFolder = `${folder}/run-${runs.length + 1}`;
    const played = await session.play(variant, runFolder, plan.durationMs);
    if (signal.aborted && 'problem' in played) return untestedRow(row, 'it was interrupted', [...folders.values()]);
    const evidence = 'problem' in played ? undefined : gatherEvidence(row, plan, played, context);
    let run =
      evidence === undefined ? spoiledRun('problem' in played ? played.problem : 'the fault did not begin') : judgeRun(evidence);
    for (const suspect of findSuspects(run).filter(({ name }) => !triedAlone.has(name))) {
      triedAlone.add(suspect.name);
      session.onProgress(`  once more: ${suspect.name} alone, in case a cache hides that it uses ${row.to}`);
      const aloneVariant = rowVariant(target, rowId(row), plan, flowMs, suspect.load);
      const alone = await session.play(
        aloneVariant,
        `${folder}/alone-${triedAlone.size}/run-${runs.length + 1}`,
        plan.durationMs,
      );
      const seen = 'problem' in alone ? undefined : gatherEvidence(row, plan, alone, context);
      if (evidence === undefined || seen === undefined || !showsUse(suspect, seen)) continue;
      context.knowledge.addUsed(suspect.name, row);
      const operations = evidence.operations.map((each) => ({ ...each, whyUnused: context.knowledge.whyUnused(each, row) }));
      run = judgeRun({ ...evidence, operations });
    }
    runs.push(run);
    if (hasReport(played)) folders.set(run, runFolder);
    if (evidence !== undefined && missingWatchMs(evidence) > 0)
      comebacks.set(
        row.to,
        Math.ceil((1.2 * (evidence.fault.endMs - evidence.fault.startMs - plan.failureMs)) / 1_000 + 1) * 1_000,
      );
    for (const need of run.needs) wanted.add(need);
    const decision = decideRow(
      runs,
      [...wanted].some((need) => !extras[need] || run.problem !== undefined),
    );
    if ('again' in decision) {
      session.onProgress(`  once more: ${decision.again}`);
      continue;
    }
    const { run: shown, problem } = decision;
    const shownLast = [...folders].toSorted(([a], [b]) => Number(a === shown) - Number(b === shown)).map(([, path]) => path);
    if (problem !== undefined && decision.weaknesses.length === 0) return untestedRow(row, problem, shownLast);
    const weaknesses: Weakness[] = [];
    for (const [at, each] of decision.weaknesses.entries()) {
      const { detector, operation, label, sentence } = each;
      const number = decision.weaknesses.slice(0, at).filter((other) => other.detector === detector).length + 1;
      const file = `${folder}/${detector.kind}${number === 1 ? '' : `-${number}`}.scenario.ts`;
      weaknesses.push({
        kind: detector.kind,
        ...(operation && { operation: operation.name }),
        label,
        sentence,
        evidence: [...each.evidence],
        remedy: detector.remedy,
        isAccepted: session.accept.some(
          (selector) => matchesWords(selector, [detector.kind, ...namesOf(row)]) && matchesOperation(selector, operation),
        ),
        repeat: await session.writeRepeat(
          { ...variant, thresholds: { ...variant.thresholds, ...each.thresholds } },
          file,
          row,
          each,
        ),
      });
    }
    return {
      ...testedRow(row, known(shown, 'a decided row has a run'), weaknesses),
      ...(problem !== undefined && { problem }),
      runs: shownLast,
    };
  }
}

function testedRow(row: Row, run: JudgedRun, weaknesses: Weakness[]): MatrixRow {
  const evidence = known(run.evidence, 'a tested run has evidence');
  const labelsOf = (name: string) => weaknesses.filter(({ operation }) => operation === name).map(({ label }) => label);
  return {
    id: rowId(row),
    subject: rowSubject(row),
    failure: row.failure,
    outcome: weaknesses.length === 0 ? 'passed' : weaknesses.every(({ isAccepted }) => isAccepted) ? 'accepted' : 'weak',
    cells: evidence.operations.map((operation) => describeCell(operation, evidence, labelsOf(operation.name))),
    weaknesses,
    runs: [],
  };
}

function untestedRow(row: Row, problem: string, runs: string[]): MatrixRow {
  return {
    id: rowId(row),
    subject: rowSubject(row),
    failure: row.failure,
    outcome: 'untested',
    problem,
    cells: [],
    weaknesses: [],
    runs,
  };
}

function hasReport(played: PlayOutcome): boolean {
  return !('problem' in played) || played.hasReport;
}
