// The course of `windtunnel resilience`: a survey, and then the rows, each on a fresh system.

import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { EXIT } from '../../../runtime/exit-code.ts';
import { plural } from '../../../runtime/numbers.ts';
import { ScenarioError } from '../../options/options.ts';
import type { MatrixRow } from '../../result/documents/resilience.ts';
import { operationNames } from '../../scenario/valid-scenario.ts';
import { factsOf } from '../../systems/registry.ts';
import { type Surveyed, takeSurvey } from './healthy-runs.ts';
import { Knowledge } from './knowledge.ts';
import { explainLeftOut, leaveOut } from './left-out.ts';
import type { OperationId } from './operations.ts';
import { listOwnFailures } from './own-failures.ts';
import { RowRunner } from './scheduling/row-runner.ts';
import { describeJob, RowTester, untestedRow } from './row-tester.ts';
import { listRows, type Row, rowId } from './rows.ts';
import { matchesWords, namesOf, type RowSelector } from './selector.ts';
import type { Matrix, ResilienceSession } from './session.ts';
import { chooseParallel } from './scheduling/side-by-side.ts';
import type { Survey } from './survey.ts';

const NO_REPLICAS = 'a deploy row needs a service with two or more replicas';
const NOT_RUN = 'it was not run';
const NO_DEPENDENCY =
  "no connection between members was seen. The load must reach the code that does so, and programs must use the addresses from address('NAME'), or network: 'private'";

/** @throws ScenarioError if a selector names a row or an operation that the survey did not find */
export async function testResilience(session: ResilienceSession): Promise<Matrix> {
  const { members } = factsOf(session.target.valid.system);
  const surveyed = await takeSurvey(session, members);
  if (surveyed.problem === undefined || surveyed.leftOut === undefined || session.signal.aborted)
    return testRows(session, surveyed);
  const leftOut = explainLeftOut(surveyed.leftOut);
  for (const { operation, reason } of leftOut) session.onProgress(`${operation} is left out: ${reason}`);
  const rest = { ...leaveOut(session, surveyed.leftOut), onMatrix: (matrix: Matrix) => session.onMatrix({ ...matrix, leftOut }) };
  return { ...(await testRows(rest, await takeSurvey(rest, members, surveyed), surveyed.leftOut.operations)), leftOut };
}

async function testRows(session: ResilienceSession, surveyed: Surveyed, leftOut: readonly OperationId[] = []): Promise<Matrix> {
  const { target } = session;
  const { members, services } = factsOf(target.valid.system);
  const runNotes = [...surveyed.notes];
  const empty = { ...(surveyed.folder !== undefined && { survey: surveyed.folder }), operations: [], rows: [], notes: runNotes };
  if (surveyed.problem !== undefined) return { ...empty, problem: surveyed.problem };
  const { run } = surveyed;
  // A check that is left out still runs, so the rows must allow it to fail.
  const hasChecks = surveyed.survey.hasChecks || leftOut.some(({ assertion }) => assertion === 'check');
  const survey = { ...surveyed.survey, hasChecks, dropsPackets: target.dropsPackets };
  const { startMs } = survey;
  const knowledge = new Knowledge(survey, members);
  knowledge.addExits(run.details.exits);
  const all = listRows(survey, listOwnFailures(target));
  if (all.length === 0) return { ...empty, problem: NO_DEPENDENCY };
  checkSelections(session, survey, all, leftOut);
  const selected = all.filter((row) => session.only.length === 0 || isAmong(row, session.only));
  const chosen = selected.filter((row) => !isAmong(row, session.skip));
  if (chosen.length === 0) throw new ScenarioError([`--skip leaves no row of ${selected.map(rowId).join(', ')}`]);
  session.onProgress(`found ${survey.dependencies.map(({ from, to }) => `${from} -> ${to}`).join(', ') || 'no dependency'}`);
  const { limit, note } = chosen.length > 1 ? await chooseParallel(session, run) : { limit: 1 };
  if (note !== undefined) {
    runNotes.push(note);
    session.onProgress(note);
  }

  const tester = new RowTester(session, { target, members, survey, knowledge, optional: session.optional });
  const results = new Map<Row, MatrixRow>();
  const withoutJobs = (): Row[] => chosen.filter(({ from }) => !knowledge.isJob(from));
  // The matrix has a note of its own for each job.
  const isAboutJob = (text: string): boolean =>
    [...knowledge.jobs.keys()].some((job) => text.startsWith(`${job} has ended with`));
  const matrix = (): Matrix => {
    // The rows of jobs stay only if there are no others, so that the command does not pass without a test.
    const rows =
      withoutJobs().length > 0
        ? withoutJobs().map((row) => tester.drivers.addSettings(results.get(row) ?? untestedRow(row, NOT_RUN, [])))
        : chosen.map((row) => untestedRow(row, describeJob(row.from), []));
    const notes = [
      ...(session.only.length === 0 && survey.replicas.length === 0 ? [`No graceful stop was tested: ${NO_REPLICAS}.`] : []),
      ...(chosen.length < selected.length ? [`--skip left out ${plural(selected.length - chosen.length, 'row')}.`] : []),
      ...(startMs > 0 ? [describeStart(startMs)] : []),
      ...services
        .filter((service) => knowledge.isJob(service))
        .map((job) => `${describeJob(job)}. It has no rows, and failures begin after it.`),
      ...survey.unconnected.filter((service) => !knowledge.isJob(service)).map(describeUnconnected),
      ...listWorkers(withoutJobs(), survey).map(describeWorker),
    ];
    const columns = { operations: columnsOf(rows, survey), operationCount: survey.operations.length };
    return { ...empty, ...columns, rows, notes: [...runNotes.filter((text) => !isAboutJob(text)), ...notes, ...tester.notes] };
  };
  // Reports are written one after another, so that an older matrix cannot replace a newer one.
  let saved = session.onMatrix(matrix());
  await saved;
  const onResult = (row: Row, result: MatrixRow): Promise<void> => {
    results.set(row, result);
    return (saved = saved.then(() => session.onMatrix(matrix())));
  };
  await new RowRunner({ session, tester, rows: withoutJobs, limit, overheadMs: run.overheadMs ?? 0, onResult }).run();
  return matrix();
}

function isAmong(row: Row, selectors: readonly RowSelector[]): boolean {
  return selectors.some((selector) => matchesWords(selector, namesOf(row)));
}

/** A check or the iterations of a flow get a column only if they failed in some row. */
function columnsOf(rows: readonly MatrixRow[], { operations, assertions }: Survey): string[] {
  const quiet = new Set(assertions.map(({ name }) => name));
  const cells = rows.flatMap((row) => row.cells).filter(({ operation, state }) => !quiet.has(operation) || state !== 'ok');
  const weak = rows.flatMap(({ weaknesses }) => weaknesses.flatMap(({ operation }) => operation ?? []));
  return [...new Set([...operations.map(({ name }) => name), ...cells.map(({ operation }) => operation), ...weak])];
}

function describeStart(startMs: number): string {
  return `The operations worked only ${formatDuration(startMs)} after all members counted as ready. Each row waits for that, and a restart gets that much more time to recover.`;
}

function describeUnconnected(service: string): string {
  return `\`${service}\` has no row, because no connection to it or from it was seen in the healthy run. Give it a load of its own, or one that reaches it. Outside a compose file, its callers must use address('${service}').`;
}

/** Returns the callers of these rows to which neither the load nor another service connects. */
function listWorkers(rows: readonly Row[], { fronts, dependencies }: Survey): string[] {
  const called = new Set([...fronts, ...dependencies.map(({ to }) => to)]);
  const callers = new Set(dependencies.map(({ from }) => from));
  return [...callers].filter((caller) => !called.has(caller) && rows.some(({ from }) => from === caller));
}

function describeWorker(service: string): string {
  return `No request reaches \`${service}\`, so its cells show the responses of other services. Its tick means that it uses its dependency again. Only a scenario's \`verify\` can show that it loses no work.`;
}

/** An operation that the user chose, and that was left out, counts like a row that was not tested. */
export function exitCodeOf({ rows, problem, leftOut = [] }: Matrix, isInterrupted: boolean): number {
  if (rows.some(({ outcome }) => outcome === 'weak')) return EXIT.thresholds;
  if (isInterrupted) return EXIT.interrupted;
  return problem !== undefined || leftOut.length > 0 || rows.some((row) => row.problem !== undefined)
    ? EXIT.invalid
    : EXIT.passed;
}

function checkSelections(
  { only, optional, accept, target }: ResilienceSession,
  survey: Survey,
  rows: readonly Row[],
  leftOut: readonly OperationId[],
): void {
  const names = [
    ...leftOut.flatMap(({ name, operation, load }) => [name, operation, load]),
    ...[...survey.operations, ...survey.assertions].flatMap(({ name, operation }) => [name, operation]),
    ...Object.entries(target.valid.loads).flatMap(([load, { workload }]) => [load, ...operationNames(workload)]),
  ];
  const columns = [...survey.operations, ...survey.assertions].map(({ name }) => name);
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
