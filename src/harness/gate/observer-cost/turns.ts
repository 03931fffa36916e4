// Lets programs use the machine in short turns. All programs but one are frozen at any time, so each program pays for its own
// work, including garbage collection and timers. The speed of a shared machine changes by tens of percent within seconds, but
// hardly from one turn to the next.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import { membersOfFamily, signal } from '../../systems/members/process-family.ts';
import { startResumeGuard } from '../../systems/members/process-pause.ts';

export const TURN_MS = 50;

/** A period of time. Start and end are in milliseconds since the Unix epoch. */
export interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

export interface TurnOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly isOver: () => boolean;
}

/**
 * Runs the programs in turns, and returns the turns of each. All programs are resumed afterwards. They are also resumed if this
 * process dies.
 * @param roots the first process of each program. Processes that they start later are not frozen
 */
export async function takeTurns(roots: readonly number[], { clock, random, isOver }: TurnOptions): Promise<Period[][]> {
  const programs = roots.map((root) => ({ pids: membersOfFamily({ root }), turns: [] as Period[] }));
  const guard = startResumeGuard();
  try {
    for (const pid of programs.flatMap(({ pids }) => pids)) {
      guard.add(pid);
      signal(pid, 'SIGSTOP');
    }
    while (!isOver()) {
      for (const { pids, turns } of random.shuffle([...programs])) {
        const startMs = clock.wallTime();
        for (const pid of pids) signal(pid, 'SIGCONT');
        await sleep(clock, TURN_MS);
        for (const pid of pids) signal(pid, 'SIGSTOP');
        turns.push({ startMs, endMs: clock.wallTime() });
      }
    }
  } finally {
    await guard.resume();
  }
  return programs.map(({ turns }) => turns);
}

/** Returns how many milliseconds of a program's turns lie within a period. */
export function timeWithin(turns: readonly Period[], { startMs, endMs }: Period): number {
  return sum(turns, (turn) => Math.max(0, Math.min(turn.endMs, endMs) - Math.max(turn.startMs, startMs)));
}
