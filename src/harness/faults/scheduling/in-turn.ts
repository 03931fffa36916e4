// Runs faults one after another, each on a system that has had its time to recover. A restart that takes long delays the faults
// after it, where a fixed schedule would let them hit a system that still lacks a member.

import { sleep } from '../../../runtime/clock.ts';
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

/** Repetitions may end this share later than planned, so that an ordinary restart costs none. */
const MAX_DELAY_SHARE = 0.15;

export interface TurnRecovery {
  /** The time between two turns, as the faults were planned. */
  readonly minMs: number;
  /** Whether repetitions are played although slow recoveries have used up the planned time. Default false. */
  readonly keepsRepeats?: boolean;
  /** Called after `minMs`. Resolves when the system has recovered from a turn's faults, or has had enough time. */
  readonly awaitRest?: (faults: FaultsOutcome['faults']) => Promise<void>;
}

/**
 * Like `runFaults`, but resolves only after the last recovery. If delays have used up the planned time, repetitions are left out.
 * @param loadEndMs no fault begins whose recovery would end later
 */
export async function runFaultsInTurn(
  options: FaultScheduleOptions,
  { minMs: recoveryMs, keepsRepeats = false, awaitRest }: TurnRecovery,
  loadEndMs: number,
): Promise<FaultsOutcome> {
  const { clock, originMs, signal, surroundings } = options;
  const all = options.faults.map(({ fault }) => fault);
  const plannedEndMs = (1 + MAX_DELAY_SHARE) * Math.max(...all.map(endOf));
  const elapsedMs = (): number => clock.now() - originMs;
  const outcomes: FaultsOutcome[] = [];
  const played = new Set<string>();
  let delayMs = 0;
  let skippedMs = 0;
  for (const [at, group] of groupOverlapping(all).entries()) {
    const own = { ...surroundings, random: surroundings.random.fork(`turn ${at}`) };
    const startMs = Math.min(...group.map(({ atMs }) => atMs)) - skippedMs;
    const endMs = Math.max(...group.map(endOf)) - skippedMs;
    const name = JSON.stringify(group.map((fault) => ({ ...fault, atMs: undefined })));
    const limitMs = played.has(name) && !keepsRepeats ? plannedEndMs : loadEndMs - recoveryMs;
    played.add(name);
    const isLed = (): boolean => signal.aborted || !group.some((fault) => lacksLeader(fault, { ...own, signal }));
    await poll(clock, { intervalMs: POLL_MS, timeoutMs: Math.max(0, limitMs - (endMs - startMs) - elapsedMs()) }, isLed);
    delayMs = Math.max(delayMs, elapsedMs() - startMs);
    if (signal.aborted) break;
    if (endMs + delayMs > limitMs) {
      skippedMs += endMs - startMs + recoveryMs;
      continue;
    }
    const shift = (fault: ValidFault): ValidFault => ({ ...fault, atMs: fault.atMs - skippedMs + delayMs });
    const faults = group.map((fault) => ({ fault: shift(fault), by: 'scenario' as const }));
    const outcome = await runFaults({ ...options, faults, surroundings: own });
    outcomes.push(outcome);
    await sleep(clock, recoveryMs, signal).catch(() => {});
    await awaitRest?.(outcome.faults);
  }
  return { faults: outcomes.flatMap(({ faults }) => faults), skipped: outcomes.flatMap(({ skipped }) => skipped) };
}
