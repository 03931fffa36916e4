// The CPU time that programs have used, as Linux counts it.

import { readFileSync } from 'node:fs';
import { membersOfFamily } from '../../src/harness/systems/members/process-family.ts';

/** Linux reports hundredths of a second, whatever its own clock does (sysconf(_SC_CLK_TCK)). */
const TICK_MS = 10;

/** Milliseconds that these processes and all their descendants have used so far. */
export function processorTimeOf(roots: readonly number[]): number {
  return (
    roots.flatMap((root) => membersOfFamily({ root })).reduce((sum, pid) => sum + ticksOf(`/proc/${pid}/stat`, 4), 0) * TICK_MS
  );
}

/** Milliseconds that the main thread of a process has used so far. */
export function mainThreadTimeOf(pid: number): number {
  return ticksOf(`/proc/${pid}/task/${pid}/stat`, 2) * TICK_MS;
}

function ticksOf(path: string, times: number): number {
  try {
    const stat = readFileSync(path, 'latin1');
    // Field 2 is the program's name in parentheses. Fields 14 to 17 are its own time, and that of
    // children that have ended.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields.slice(11, 11 + times).reduce((sum, each) => sum + Number(each), 0);
  } catch {
    return 0;
  }
}
