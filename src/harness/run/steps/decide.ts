// The fifth step of a run: judges the thresholds and the instrument, builds the result, and looks for causes.

import { relative } from 'node:path';
import { findMemberFailures } from '../../faults/members/member-failures.ts';
import { agentProblems, withCauses } from '../../load/generators/agents/agents.ts';
import { scriptNotes } from '../../load/statistics/thresholds/script-result.ts';
import { withDiagnosis } from '../../observe/findings/diagnose.ts';
import { SpanLog } from '../../observe/findings/span-log.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { withoutTokens } from '../../result/storage/secrets.ts';
import { handleScriptSummary } from '../../scenario/discover.ts';
import { resultOf } from '../scenario-result.ts';
import type { ComputedRun } from './compute.ts';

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
  return withDiagnosis(result, evidence.spanLog ?? new SpanLog(), options.folder, evidence.calls);
}

async function judge(run: ComputedRun): Promise<ScenarioResult> {
  const { scenario, options, system, watch, agents, generators, measured, checks, historyFiles } = run;
  const failures = [...(await withCauses(generators.failures, agents)), ...watch.diskFailures];
  measured.invalid.push(...failures, ...agentProblems(agents));
  // A failed teardown fails the run, but does not make its measurements invalid.
  if (run.teardownProblem !== undefined) failures.push(run.teardownProblem);
  const judged = resultOf(scenario, {
    ...measured,
    ...run.evidence,
    seed: options.seed,
    members: system.members.map(({ id }) => id),
    watch,
    checks,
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
  { scenario, options: { print }, generators }: ComputedRun,
  result: ScenarioResult,
): Promise<string[]> {
  const summary = result.script?.summary && withoutTokens(result).script?.summary;
  if (summary === undefined || print === undefined) return [];
  return handleScriptSummary(scenario, { summary, scenario, setup: generators.hooks.setupResult, print });
}
