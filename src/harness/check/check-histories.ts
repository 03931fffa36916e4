// Checks all histories of a run.

import { basename } from 'node:path';
import type { Clock } from '../../runtime/clock.ts';
import { BudgetError } from '../history/budget.ts';
import { HistoryFormatError } from '../history/event.ts';
import type { CheckResult } from '../result/schema.ts';
import type { CheckedOperation } from '../workloads/checks.ts';
import { checksOf } from '../scenario/discover.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { type ValidWorkload, workloadKind } from '../workloads/registry.ts';
import type { CheckerResult } from './checkers/checker.ts';
import { type CheckedFile, checkFile, countsOf, summaryOf } from './check-file.ts';
import { HistoryStructureError } from './operation.ts';
import { type Limits, readOperations, runOwnCheck } from './own-checks.ts';
import { withDoubtedFailures, withoutEchoesOfLosses } from './second-checks.ts';
import { storedPictures } from './output/stored-pictures.ts';
import { promiseOf } from './strongest.ts';
import type { RunningSystem } from '../systems/running-system.ts';
import { withRemedy } from './remedies.ts';
import { conclude, noEvidence } from './conclude.ts';

/** Maximum operations in one explanation, to keep it readable. */
const MAX_EXPLAINED = 500;

/**
 * Returns the results for each history, in order. The results of the checks that workloads and the scenario define follow.
 * @throws ScenarioError if the scenario's module cannot be loaded again
 */
export async function checkHistories(scenario: ValidScenario, paths: readonly string[], limits: Limits): Promise<CheckResult[]> {
  const checks: CheckResult[] = [];
  for (const path of paths) {
    const workloads = Object.values(scenario.loads).flatMap(({ workload }) =>
      workload.kind === workloadOf(path) ? [workload] : [],
    );
    checks.push(...(await checkHistory(path, workloads, limits)));
  }
  return [...checks, ...(await runOwnChecks(scenario, paths, limits))];
}

async function checkHistory(path: string, workloads: readonly ValidWorkload[], limits: Limits): Promise<CheckResult[]> {
  const { clock } = limits;
  const startMs = clock.now();
  try {
    const checked = await checkFile(path, limits);
    const { model, operations } = checked;
    if (model === 'own') return [];
    const tested = onlyTested(
      checked,
      workloads.some((workload) => 'consistency' in workload && workload.consistency !== undefined),
    );
    const promise = await promiseOf({ ...checked, results: tested }, limits);
    const distinct = await withoutEchoesOfLosses({ ...checked, results: tested }, limits);
    const hasClient = workloads.some((workload) => workloadKind(workload.kind).hasFunctions(workload));
    const results = hasClient ? await withDoubtedFailures({ ...checked, results: distinct }, limits) : distinct;
    // Attribute the whole duration, including reading the file, to the first checker. The other checkers take almost no time.
    return results.map((result, at) => ({
      ...entryOf(result, operations, at === 0 ? clock.now() - startMs : 0),
      workload: workloadOf(path),
      ...(at === 0 && promise),
    }));
  } catch (error) {
    if (isUnreadable(error)) return uncheckedHistories([path], error.message);
    throw error;
  }
}

/**
 * Takes back the verdict on the consistency of a set that was read only at the end. One read cannot show how soon writes become
 * visible. Its lost and wrong elements are the subject of `acknowledged-writes`.
 */
function onlyTested({ model, results }: CheckedFile, isPromised: boolean): CheckerResult[] {
  return results.flatMap((result): CheckerResult[] => {
    const counts = countsOf(result);
    if (model !== 'set' || result.checker !== 'set' || (counts['reads'] ?? 0) > 1) return [result];
    if (!isPromised) return [];
    const reason =
      'no read of the set succeeded during the load, so the order of reads and adds could not be checked. Let the load read the set too, or run it for longer';
    return [
      result.verdict === 'valid' ? { checker: result.checker, counts, ...conclude(undefined, [noEvidence(reason)]) } : result,
    ];
  });
}

/** Whether the error comes from a malformed or oversized history. A user's client may return anything, of any size. */
function isUnreadable(error: unknown): error is Error {
  return error instanceof HistoryStructureError || error instanceof HistoryFormatError || error instanceof BudgetError;
}

async function runOwnChecks(scenario: ValidScenario, paths: readonly string[], limits: Limits): Promise<CheckResult[]> {
  const workloads = paths.map(workloadOf);
  const ofWorkloads = workloads.flatMap((workload) =>
    Object.entries(workloadKind(workload).checked?.checks ?? {}).map(([name, check]) => ({ name, check, workload })),
  );
  const ofScenario = Object.entries(await checksOf(scenario)).map(([name, check]) => {
    return { name, check, workload: typeof check === 'function' ? undefined : (check.workload ?? workloads[0]) };
  });
  const wanted = [...ofWorkloads, ...ofScenario];
  if (wanted.length === 0) return [];
  let operations: CheckedOperation[];
  try {
    operations = (await Promise.all(paths.map((path) => readOperations(path, workloadOf(path))))).flat();
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    return uncheckedHistories(paths, `the scenario's own checks did not run: ${error.message}`);
  }
  const checks: CheckResult[] = [];
  for (const { name, check, workload } of wanted) {
    const startMs = limits.clock.now();
    const meant = workload === undefined ? operations : operations.filter((operation) => operation.workload === workload);
    const entry = entryOf(await runOwnCheck(name, check, meant, limits), meant.length, limits.clock.now() - startMs);
    checks.push({ ...entry, checker: name, ...(workload !== undefined && { workload }) });
  }
  return checks;
}

/** Checks the system's invariants on the events that its members reported. Empty if the system has no such check. */
export function checkInvariants({ invariants }: RunningSystem, clock: Clock): CheckResult[] {
  const startMs = clock.now();
  const result = invariants?.();
  if (result === undefined) return [];
  const { checker, counts, operations } = result;
  const proof = result.verdict === 'violated' ? { reason: result.reason, explanation: result.explanation } : undefined;
  const conclusion = conclude(proof, [result.verdict === 'unknown' && noEvidence(result.reason)]);
  return [entryOf({ checker, counts, ...conclusion }, operations, clock.now() - startMs)];
}

function entryOf(result: CheckerResult, operations: number, durationMs: number): CheckResult {
  return {
    checker: result.checker,
    verdict: result.verdict,
    ...(result.verdict !== 'valid' && result.reason !== undefined && { reason: withRemedy(result) }),
    ...('symptoms' in result && result.symptoms !== undefined && { symptoms: [...result.symptoms] }),
    ...atOf(result),
    operations,
    durationMs,
    counts: countsOf(result),
    ...(result.verdict === 'violated' && { explanation: summaryOf(result, MAX_EXPLAINED) }),
    ...storedPictures(result),
  };
}

function atOf(result: CheckerResult): Pick<CheckResult, 'atMs'> {
  if (result.verdict !== 'violated') return {};
  const { calledNs = Number.NaN } = ('steps' in result ? result.explanation.stuck.operation : result.culprit) ?? {};
  return Number.isNaN(calledNs) ? {} : { atMs: Math.max(0, calledNs / 1e6) };
}

/** Returns the workload kind from a file name that HistorySink chose. */
function workloadOf(path: string): string {
  return basename(path, '.jsonl').replace(/^history-/, '');
}

export function uncheckedHistories(paths: readonly string[], reason: string): CheckResult[] {
  return paths.map((path) => ({
    checker: 'history',
    workload: workloadOf(path),
    verdict: 'unknown',
    reason,
    operations: 0,
    durationMs: 0,
    counts: {},
  }));
}
