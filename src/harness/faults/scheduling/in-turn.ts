// Runs faults one after another, each on a system that has had its time to recover. A restart that takes long delays the faults
// after it, where a fixed schedule would let them hit a system that still lacks a member.

import { poll } from '../../../runtime/wait.ts';
import type { ValidFault } from '../fault-kind.ts';
import { lacksLeader } from './begin-fault.ts';
import { type FaultScheduleOptions, type FaultsOutcome, runFaults } from './schedule.ts';

const POLL_MS = 100;

export function endOf({ atMs, durationMs }: ValidFault): number {
  return atMs + durationMs;
}

/** Groups faults that overlap in time, in the order of their starts. */
export function groupOverlapping(faults: readonly ValidFault[]): ValidFault[][] {
  const groups: ValidFault[][] = [];
  for (const fault of faults.toSorted((a, b) => a.atMs - b.atMs)) {
    const last = groups.at(-1);
    if (last?.some((each) => fault.atMs < endOf(each)) === true) last.push(fault);
    else groups.push([fault]);
  }
  return groups;
}

/** Like `runFaults`. A fault that could no longer end by `untilMs` is left out, with all after it. */
export async function runFaultsInTurn(options: FaultScheduleOptions, untilMs: number): Promise<FaultsOutcome> {
  const { clock, originMs, signal, surroundings } = options;
  const outcomes: FaultsOutcome[] = [];
  let delayMs = 0;
  for (const [at, group] of groupOverlapping(options.faults.map(({ fault }) => fault)).entries()) {
    const own = { ...surroundings, random: surroundings.random.fork(`turn ${at}`) };
    const startMs = Math.min(...group.map(({ atMs }) => atMs));
    const endMs = Math.max(...group.map(endOf));
    const elapsedMs = (): number => clock.now() - originMs;
    const isLed = (): boolean => !group.some((fault) => lacksLeader(fault, { ...own, signal }));
    await poll(clock, { intervalMs: POLL_MS, timeoutMs: Math.max(0, untilMs - elapsedMs()) }, () => signal.aborted || isLed());
    delayMs = Math.max(delayMs, elapsedMs() - startMs);
    if (signal.aborted || endMs + delayMs > untilMs) break;
    const faults = group.map((fault) => ({ fault: { ...fault, atMs: fault.atMs + delayMs }, by: 'scenario' as const }));
    outcomes.push(await runFaults({ ...options, faults, surroundings: own }));
    delayMs = Math.max(delayMs, elapsedMs() - endMs);
  }
  return { faults: outcomes.flatMap(({ faults }) => faults), skipped: outcomes.flatMap(({ skipped }) => skipped) };
}
