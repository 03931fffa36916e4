// The third step of a run: reads everything back, runs the scenario's last hooks, and stops the system.

import { sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { findMemberFailures } from '../../faults/members/member-failures.ts';
import { unexcusedMemberFailures } from '../../result/evidence.ts';
import type { CheckResult } from '../../result/parts/judgements.ts';
import { factsOf } from '../../systems/registry.ts';
import type { Observer } from '../observers/observer.ts';
import { isWhole, type MeasuredRun, type StoppedRun } from '../run-state.ts';
import { knownMembers } from './known-members.ts';
import { countSuccesses, toChecks, verifyRules } from './verification.ts';

/** How long the system may take to serve again before a final read counts as failed. */
const FINAL_TIMEOUT_MS = 30_000;
/** Shorter timeout for the final reads, used if all members have exited and will not restart. */
const HOPELESS_TIMEOUT_MS = 1_000;

export async function readBackAndStop(run: MeasuredRun, observers: readonly Observer[]): Promise<StoppedRun> {
  const { scenario, options, system, generators } = run;
  await Promise.all(observers.map(async (observer) => observer.collect?.(run)));
  const notes = isWhole(run) ? await readBack(run) : [];
  const verified = isWhole(run) ? await verify(run) : [];
  for (const observer of observers) await observer.probe?.(run);
  const { checks: asserted, teardownProblem } = await tearDown(run);
  options.onStep('completing the history', 'completing-history');
  const histories = await generators.close().catch((error: unknown): StoppedRun['histories'] => ({
    files: [],
    complete: false,
    traces: [],
    problem: `the record of operations could not be completed: ${errorMessage(error)}`,
  }));
  for (const observer of observers) await observer.beforeStop?.(run);
  if (options.keptSystem === undefined) {
    if (factsOf(scenario.system).isLaunched) options.onStep('stopping the system', 'stopping');
    await options.outsideGuard?.release();
    await system.stop();
  }
  return { ...run, histories, checks: [...verified, ...asserted], teardownProblem, notes };
}

/** Makes the final reads, and returns notes. A read that fails without an explanation makes the measurement invalid. */
async function readBack({ scenario, options, system, watch, generators, measured }: MeasuredRun): Promise<string[]> {
  options.onStep('reading everything back', 'reading-back');
  const facts = factsOf(scenario.system);
  const isGone = facts.isLaunched && system.members.every(({ id }) => watch.fallen.includes(id));
  const timeoutMs = isGone ? HOPELESS_TIMEOUT_MS : FINAL_TIMEOUT_MS;
  const problem = await generators.readBack(measured.finalReads, timeoutMs, knownMembers(system, facts));
  if (problem === undefined) return [];
  // If a crashed member explains the failed read, the crash is the finding, and the run stays valid.
  const lost = unexcusedMemberFailures(findMemberFailures(system.events, measured.faults, measured.startedWallMs));
  if (lost.some(({ member }) => watch.fallen.includes(member))) return [problem];
  measured.invalid.push(problem);
  return [];
}

/** Runs the scenario's `verify`, when the system has had its time to recover from the last fault. */
async function verify({ scenario: { hooks, recoveryMs }, options, generators, measured }: MeasuredRun): Promise<CheckResult[]> {
  if (hooks?.convergeWithinMs === undefined) return [];
  const { clock, signal, onStep } = options;
  const { faults, originMs, recorder } = measured;
  onStep('verifying', 'verifying');
  const recoveredMs = Math.max(0, ...faults.map(({ endMs }) => endMs + recoveryMs));
  await sleep(clock, Math.max(0, originMs + recoveredMs - clock.now()), signal).catch(() => {});
  // A generator that fails now makes the run fail, with its own reason.
  const acknowledged = await generators.hooks.takeAcknowledged().catch(() => undefined);
  if (acknowledged === undefined) return [];
  const successes = countSuccesses([...recorder.measured(), ...recorder.steps()]);
  const { convergeWithinMs } = hooks;
  return verifyRules({
    clock,
    signal,
    convergeWithinMs,
    acknowledged,
    successes,
    attempt: (evidence) => generators.hooks.verify(evidence),
  });
}

async function tearDown(run: MeasuredRun): Promise<Pick<StoppedRun, 'checks' | 'teardownProblem'>> {
  if (run.scenario.hooks?.teardown === true) run.options.onStep('teardown', 'tearing-down');
  const { rules = [], problem } = await run.generators.hooks.tearDown();
  if (isWhole(run)) return { checks: toChecks('teardown', rules), teardownProblem: problem };
  // After Ctrl-C or a failed generator, the load has not done what an assertion may expect.
  return { checks: [], teardownProblem: rules[0] === undefined ? problem : `teardown failed: ${rules[0].message}` };
}
