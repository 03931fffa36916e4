// The course of `windtunnel resilience`: a survey, and then the rows, each on a fresh system.

import { formatDuration } from '../../../runtime/duration.ts';
import { plural } from '../../../runtime/numbers.ts';
import { ScenarioError } from '../../options/options.ts';
import type { MatrixRow } from '../../result/documents/resilience.ts';
import { factsOf } from '../../systems/registry.ts';
import { describeHealthyWork } from './background-work.ts';
import { type Surveyed, takeFirstSurvey, takeSurvey } from './healthy-runs.ts';
import { Knowledge } from './knowledge.ts';
import { explainLeftOut, leaveOut, type LeftOut } from './left-out.ts';
import type { OperationId } from './operations.ts';
import { listOwnFailures } from './own-failures.ts';
import { RowRunner } from './scheduling/row-runner.ts';
import { describeJob, RowTester, untestedRow } from './row-tester.ts';
import { listRows, type Row, rowId } from './rows.ts';
import { isAmong, matchesOperation, matchesWords, namesOf } from './selector.ts';
import type { Matrix, ResilienceSession } from './session.ts';
import { chooseParallel } from './scheduling/side-by-side.ts';
import type { Survey } from './survey.ts';
import { LoadRates } from './load/load-rates.ts';
import { checkSelections, NO_REPLICAS } from './check-selections.ts';
import { answerMatrix, type MatrixPlan, NOT_RUN, UNTESTED, withoutRows } from './questions.ts';

const NO_DEPENDENCY =
  "no connection between services was seen. The load must reach the code that does so, and programs must use the addresses from address('NAME'), or network: 'private'";
const SINGLE_MEMBER =
  'the system has only one service, so it has no dependency that could fail. Add its database or other servers, as with a compose file. To overload the service itself, use --only surge';

/** @throws ScenarioError if a selector names a row or an operation that the survey did not find */
export async function testResilience(given: ResilienceSession): Promise<Matrix> {
  const { members } = factsOf(given.target.valid.system);
  const { session, surveyed } = await takeFirstSurvey(given, members);
  if (surveyed.problem === undefined || surveyed.leftOut === undefined || session.signal.aborted)
    return testRows(session, surveyed);
  const leftOut = explainLeftOut(surveyed.leftOut);
  for (const { operation, reason } of leftOut) session.onProgress(`${operation} is left out: ${reason}`);
  const rest = leaveOut(session, surveyed.leftOut);
  return testRows(rest, await takeSurvey(rest, members, surveyed), surveyed.leftOut);
}

async function testRows(session: ResilienceSession, surveyed: Surveyed, failing?: LeftOut): Promise<Matrix> {
  const leftOut = failing?.operations ?? [];
  const { target } = session;
  const { members, services } = factsOf(target.valid.system);
  const runNotes = [...surveyed.notes];
  const empty = {
    ...(surveyed.folder !== undefined && { survey: surveyed.folder }),
    ...(failing && { leftOut: explainLeftOut(failing) }),
    notes: runNotes,
  };
  if (surveyed.problem !== undefined) return withoutRows({ ...empty, problem: surveyed.problem });
  const { run } = surveyed;
  // A check that is left out still runs, so the rows must allow it to fail.
  const hasChecks = surveyed.survey.hasChecks || leftOut.some(({ assertion }) => assertion === 'check');
  const survey = { ...surveyed.survey, hasChecks, dropsPackets: target.dropsPackets };
  const { startMs } = survey;
  const knowledge = new Knowledge(survey, members);
  knowledge.addExits(run.details.exits);
  const ownFailures = listOwnFailures(target);
  const all = listRows(survey, ownFailures);
  const hasSubject = survey.dependencies.length + survey.replicas.length + ownFailures.length > 0;
  if (!hasSubject && !all.some((row) => isAmong(row, session.only)))
    return withoutRows({ ...empty, problem: members.length === 1 ? SINGLE_MEMBER : NO_DEPENDENCY });
  const addNote = (text: string): void => {
    runNotes.push(text);
    session.onProgress(text);
  };
  const rates = new LoadRates(session, survey, run, addNote);
  const whyLeftOut = (row: Row): string | undefined =>
    row.failure.whyLeftOut?.(row, survey, {
      isOptional: session.optional.some((selector) => matchesWords(selector, [row.from, row.to])),
      whyCapacityUnknown: rates.whyCapacityUnknown,
    });
  checkSelections(session, survey, all, leftOut, whyLeftOut);
  const named = all.filter((row) => session.only.length === 0 || isAmong(row, session.only));
  const selected = named.filter((row) => whyLeftOut(row) === undefined);
  const chosen = selected.filter((row) => !isAmong(row, session.skip));
  if (chosen.length === 0)
    throw new ScenarioError([`--skip leaves no failure test of ${selected.map(rowId).join(', ')}. Skip fewer tests`]);
  session.onProgress(`found ${survey.dependencies.map(({ from, to }) => `${from} -> ${to}`).join(', ') || 'no dependency'}`);
  for (const text of describeHealthyWork(survey, run.result)) addNote(text);
  if (chosen.some(({ failure }) => failure.loadLevel !== 'light')) await rates.chooseOwn();
  const { limit, note } = chosen.length > 1 ? await chooseParallel(session, run, rates.cores) : { limit: 1 };
  if (note !== undefined) addNote(note);

  const tester = new RowTester(session, { target, members, survey, knowledge, optional: session.optional }, rates);
  const results = new Map<Row, MatrixRow>();
  const runnable = (): Row[] => chosen.filter((row) => !knowledge.isJob(row.from) && whyLeftOut(row) === undefined);
  // The matrix has a note of its own for each job.
  const isAboutJob = (text: string): boolean =>
    [...knowledge.jobs.keys()].some((job) => text.startsWith(`${job} has ended with`));
  const matrix = (): Matrix => {
    // A row that cannot run stays if the user named it or there are no others, so that the command does not pass without a test.
    const shown = chosen.filter(
      (row) => runnable().length === 0 || runnable().includes(row) || (!knowledge.isJob(row.from) && session.only.length > 0),
    );
    const rows = shown.map((row) =>
      knowledge.isJob(row.from)
        ? untestedRow(row, describeJob(row.from), [])
        : tester.drivers.addSettings(results.get(row) ?? untestedRow(row, whyLeftOut(row) ?? NOT_RUN, [])),
    );
    const leftOutRows = named.flatMap((row) => {
      const reason = shown.includes(row) || isAmong(row, session.skip) || knowledge.isJob(row.from) ? undefined : whyLeftOut(row);
      return reason === undefined ? [] : [{ id: rowId(row), reason }];
    });
    const notes = [
      ...(session.only.length === 0 && survey.replicas.length + survey.workers.length === 0
        ? [`No graceful stop was tested: ${NO_REPLICAS}.`]
        : []),
      ...(chosen.length < selected.length ? [`--skip left out ${plural(selected.length - chosen.length, 'failure test')}.`] : []),
      ...(startMs > 0 ? [describeStart(startMs)] : []),
      ...services
        .filter((service) => knowledge.isJob(service))
        .map((job) => `${describeJob(job)}. It has no failure tests, and failures begin after it.`),
      ...survey.unconnected.filter((service) => !knowledge.isJob(service)).map(describeUnconnected),
      ...listWorkers(runnable(), survey).map(describeWorker),
    ];
    const columns = {
      operations: columnsOf(rows, survey),
      operationCount: survey.operations.length,
    };
    const soFar = {
      ...empty,
      ...columns,
      rows,
      ...(leftOutRows.length > 0 && { leftOutRows }),
      notes: [...runNotes.filter((text) => !isAboutJob(text)), ...notes, ...tester.notes, ...tester.exceptions.describe()],
    };
    return { ...soFar, questions: answerMatrix(soFar, planMatrix(session, shown, selected, leftOut)) };
  };
  // Reports are written one after another, so that an older matrix cannot replace a newer one.
  let saved = session.onMatrix(matrix());
  await saved;
  const onResult = (row: Row, result: MatrixRow): Promise<void> => {
    results.set(row, result);
    return (saved = saved.then(() => session.onMatrix(matrix())));
  };
  await new RowRunner({ session, tester, rows: runnable, rates, limit, cost: run, onResult }).run();
  return matrix();
}

/** A check or the iterations of a flow get a column only if they failed in some row. */
function columnsOf(rows: readonly MatrixRow[], { operations, assertions }: Survey): string[] {
  const quiet = new Set(assertions.map(({ name }) => name));
  const cells = rows.flatMap((row) => row.cells).filter(({ operation, state }) => !quiet.has(operation) || state !== 'ok');
  const weak = rows.flatMap(({ weaknesses }) => weaknesses.flatMap(({ operation }) => operation ?? []));
  return [...new Set([...operations.map(({ name }) => name), ...cells.map(({ operation }) => operation), ...weak])];
}

function describeStart(startMs: number): string {
  return `The operations worked only ${formatDuration(startMs)} after all services counted as ready. Each failure test waits for that, and a restart gets that much more time to recover.`;
}

function describeUnconnected(service: string): string {
  return `\`${service}\` has no failure test, because no connection to it or from it was seen in the healthy run. Give it a load of its own, or one that reaches it. Outside a compose file, its callers must use address('${service}').`;
}

/** Returns the callers of these rows to which neither the load nor another service connects, and whose work is not counted. */
function listWorkers(rows: readonly Row[], { fronts, dependencies, effects }: Survey): string[] {
  const called = new Set([...fronts, ...dependencies.map(({ to }) => to)]);
  const callers = new Set(dependencies.map(({ from }) => from));
  return [...callers].filter(
    (caller) => !called.has(caller) && !effects.some(({ from }) => from === caller) && rows.some(({ from }) => from === caller),
  );
}

function describeWorker(service: string): string {
  return `No request reaches \`${service}\`, so its cells show the responses of other services. None of its writes was seen to follow the requests, so its tick means only that it uses its dependency again. Only a scenario's \`verify\` can show that it loses no work.`;
}

/** @param selected the rows before --skip */
function planMatrix(
  session: ResilienceSession,
  rows: readonly Row[],
  selected: readonly Row[],
  leftOut: readonly OperationId[],
): MatrixPlan {
  return {
    rows: rows.map((row) => ({ name: rowId(row), acceptedBy: findAcceptance(session, namesOf(row)) })),
    skipped: selected.filter((row) => isAmong(row, session.skip)).map(rowId),
    failingOperations: leftOut
      .filter(({ assertion }) => assertion === undefined)
      .map((each) => ({ name: each.name, acceptedBy: findAcceptance(session, [], each) })),
  };
}

/** Returns the entry of `accept` that allows a row or an operation to stay undecided. */
function findAcceptance({ accept }: ResilienceSession, rowNames: readonly string[], operation?: OperationId): string | undefined {
  return accept.find(
    (selector) =>
      selector.words[0] === UNTESTED && matchesWords(selector, [UNTESTED, ...rowNames]) && matchesOperation(selector, operation),
  )?.text;
}
