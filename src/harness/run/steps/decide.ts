// The fifth step of a run: checks the histories, judges the thresholds and the instrument, and looks for causes.

import { relative } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { STOP_GRACE_MS, withGrace } from '../../../runtime/step-timeout.ts';
import { abortable } from '../../../runtime/wait.ts';
import { findMemberFailures } from '../../faults/members/member-failures.ts';
import { agentProblems, withCauses } from '../../load/generators/agents/agents.ts';
import { scriptNotes } from '../../load/statistics/thresholds/script-result.ts';
import { withDiagnosis } from '../../observe/findings/diagnose.ts';
import { SpanLog } from '../../observe/findings/span-log.ts';
import type { CheckResult, ScenarioResult } from '../../result/schema.ts';
import { withoutTokens } from '../../result/storage/secrets.ts';
import { handleScriptSummary } from '../../scenario/discover.ts';
import { type ValidScenario, isChecked } from '../../scenario/valid-scenario.ts';
import { SystemWatch } from '../../systems/watch.ts';
import { resultOf, withFault } from '../scenario-result.ts';
import type { ComputedRun } from './compute.ts';

const CHECK_TIME_LIMIT_MS = 60_000;

export async function decideRun(run: ComputedRun): Promise<ScenarioResult> {
  const { scenario, options, system, generators, measured, observations, evidence } = run;
  let result = await judge(run);
  for (const { describe } of observations) result = { ...result, ...(await describe?.(result)) };
  const notes = new Set([
    ...measured.notes,
    ...system.events.flatMap((event) => (event.type === 'log-cut' ? [event.note] : [])),
    ...generators.notes,
    ...run.notes,
    ...observations.flatMap((observation) => [...(observation.notes ?? [])]),
    ...(system.notes ?? []),
    ...scriptNotes(scenario.script, measured.recorder),
    ...(await summariseScript(run, result)),
  ]);
  if (notes.size > 0) result = { ...result, notes: [...notes] };
  const telemetryGaps = [...(measured.failedScrapes ?? []), ...observations.flatMap((each) => each.telemetryGaps ?? [])];
  if (telemetryGaps.length > 0) result = { ...result, telemetryGaps };
  const { spanLog = new SpanLog(), calls, surveyed, resources } = evidence;
  return withDiagnosis(result, spanLog, options.folder, calls, surveyed, resources);
}

async function judge(run: ComputedRun): Promise<ScenarioResult> {
  const { scenario, options, system, watch, agents, generators, measured } = run;
  options.onStep(run.histories.files.length > 0 ? 'checking the history' : 'computing the result', 'checking');
  const historyFiles = run.histories.files.map((path) => relative(options.folder, path));
  const failures = [...(await withCauses(generators.failures, agents)), ...watch.diskFailures];
  measured.invalid.push(...failures, ...agentProblems(agents), ...(system.blindSpots ?? []));
  // A failed teardown fails the run, but does not make its measurements invalid.
  if (run.teardownProblem !== undefined) failures.push(run.teardownProblem);
  const judged = resultOf(scenario, {
    ...measured,
    ...run.evidence,
    seed: options.seed,
    members: system.members.map(({ id }) => id),
    watch,
    checks: [...(await checkAnswers(run, historyFiles)), ...run.checks],
    casualties: findMemberFailures(system.events, measured.faults, measured.startedWallMs).casualties,
    interrupted: options.signal.aborted,
    ...(agents.length > 0 && { instrument: { ...measured.instrument, agents: agents.map(({ result }) => result) } }),
    ...(failures.length > 0 && { failure: failures.join('; ') }),
    historyFiles,
    metricsFile: relative(options.folder, measured.metricsPath),
  });
  const failedTeardown = failures.length === 1 && !options.signal.aborted ? run.teardownProblem : undefined;
  return { ...judged, ...(failedTeardown !== undefined && { failedTeardown }) };
}

/** Calls the `handleSummary` of a k6 script, and returns notes. */
async function summariseScript(
  { scenario, options: { print, clock, signal }, generators }: ComputedRun,
  result: ScenarioResult,
): Promise<string[]> {
  const summary = result.script?.summary && withoutTokens(result).script?.summary;
  if (summary === undefined || print === undefined) return [];
  const handling = handleScriptSummary(scenario, { summary, scenario, setup: generators.hooks.setupResult, print });
  return withGrace(clock, signal, STOP_GRACE_MS, (givingUp) =>
    abortable(handling, givingUp).catch((error: unknown) => {
      if (!givingUp.aborted) throw error;
      return ['handleSummary was stopped, because the run was interrupted'];
    }),
  );
}

async function checkAnswers(run: ComputedRun, historyFiles: readonly string[]): Promise<CheckResult[]> {
  const { scenario, options, system, measured } = run;
  const { files, complete, problem } = run.histories;
  const { clock, seed, folder, checkTimeLimitMs: timeLimitMs = CHECK_TIME_LIMIT_MS } = options;
  const hasChecks = files.length + checkedKinds(scenario).length + Object.keys(scenario.checks).length > 0;
  if (!hasChecks && system.invariants === undefined) return [];
  const { checkHistories, checkInvariants, uncheckedHistories } = await import('../../check/check-histories.ts');
  const { writeViolations } = await import('../../check/output/violation-files.ts');
  const [diskFailure] = new SystemWatch(system.events).diskFailures;
  if (diskFailure !== undefined) return uncheckedHistories(files, diskFailure);
  // Do not check an incomplete history: a missing write would make a correct read look like a violation.
  const answers = complete
    ? await checkHistories(scenario, files, { timeLimitMs, clock }).catch((error: unknown) =>
        uncheckedHistories(files, `the recorded operations could not be checked for correctness: ${errorMessage(error)}`),
      )
    : uncheckedHistories(
        problem === undefined ? files : checkedKinds(scenario),
        problem ??
          'a load generator failed, so some operations may not have been recorded. Fix that failure, and run the scenario again',
      );
  return writeViolations(
    [...answers, ...checkInvariants(system, clock)].map((check) => withFault(check, measured.faults)),
    { folder, scenario: scenario.name, seed, historyFiles },
  );
}

function checkedKinds({ loads }: ValidScenario): string[] {
  return [...new Set(Object.values(loads).flatMap(({ workload }) => (isChecked(workload) ? [workload.kind] : [])))];
}
