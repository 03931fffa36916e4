// Reads /proc/PID/stat, which only Linux has. See proc_pid_stat(5).

import { closeSync, openSync, readSync } from 'node:fs';

/** Clock ticks per second in /proc. Linux uses 100 on every architecture that Node runs on. */
export const TICKS_PER_SECOND = 100;

/** Shared read buffer. It is large enough for /proc/stat of 256 cores. */
const buffer = Buffer.allocUnsafe(32_768);

/** Reads up to 32 KiB of a file of /proc. Returns undefined if the process is gone, or the file belongs to another user. */
export function readProcFile(path: string): string | undefined {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    return buffer.toString('latin1', 0, readSync(file, buffer));
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

export interface ProcessStat {
  /** One letter, such as 'T' for a stopped process. */
  readonly state: string;
  /** Whether the process has ended, and only its entry is left. */
  readonly isZombie: boolean;
  readonly parent: number;
  readonly group: number;
  /** The start of the process, in ticks since the machine's start. */
  readonly startedTicks: number;
  readonly threads: number;
  /** CPU time of the process itself. */
  readonly seconds: number;
  /** CPU time of the children that the process has waited for. */
  readonly childSeconds: number;
  readonly virtualBytes: number;
  /** The address of the program's code. */
  readonly codeStart: number;
  readonly environmentBytes: number;
}

/** Returns undefined if the process is gone. */
export function readProcessStat(pid: number): ProcessStat | undefined {
  const text = readProcFile(`/proc/${pid}/stat`);
  if (!text) return undefined;
  // The second field, the program's name in parentheses, may hold anything.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const field = (number: number): number => Number(fields[number - 3]);
  const [state = ''] = fields;
  return {
    state,
    isZombie: state === 'Z' || state === 'X',
    parent: field(4),
    group: field(5),
    seconds: (field(14) + field(15)) / TICKS_PER_SECOND,
    childSeconds: (field(16) + field(17)) / TICKS_PER_SECOND,
    threads: field(20),
    startedTicks: field(22),
    virtualBytes: field(23),
    codeStart: field(26),
    environmentBytes: field(51) - field(50),
  };
}
