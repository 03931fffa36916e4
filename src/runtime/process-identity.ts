import { readFileSync, statSync } from 'node:fs';
import { attempt } from './attempt.ts';

/** Whether `pid` is still the process that started at `startTime`. A `startTime` of 0 means that it is unknown. */
export function isRunning(pid: number, startTime: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  if (process.platform !== 'linux') return true;
  const actual = startTimeOf(pid);
  return actual !== undefined && (startTime === 0 || actual === startTime);
}

/** Clock ticks from boot to a process's start. Undefined if it has ended, or not on Linux. */
export function startTimeOf(pid: number): number | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // See proc(5). The second field is a name in parentheses, and may contain any character.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[0] === 'Z' || fields[0] === 'X' ? undefined : Number(fields[19]);
  } catch {
    return undefined;
  }
}

/**
 * Number of this process's PID namespace, or '' if there is none. A container may share its host's name but have its own process
 * ids. Without this number, the host and the container would take each other's processes for dead.
 */
export function processNamespace(): string {
  return String(attempt(() => statSync('/proc/self/ns/pid').ino) ?? '');
}
