// Tells a process from a later one with the same id, by its start time. Linux has that time in /proc. Other systems are asked
// with `ps`, which blocks the thread for some milliseconds.

import { statSync } from 'node:fs';
import { attempt } from './attempt.ts';
import { readProcessStat, readProcFile, TICKS_PER_SECOND } from './process-stat.ts';
import { ProgramError, runProgramSync } from './program.ts';

/** 'unknown' means that `ps` failed, so the process may still run. */
type ProcessStart = number | 'ended' | 'unknown';

/** Whether some process has this id. It may be a zombie, or a later process. This check starts no program. */
export function isPidInUse(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** Whether `pid` is still the process that started at `startTime`. A `startTime` of 0 means that it is unknown. */
export function isRunning(pid: number, startTime: number): boolean {
  if (!isPidInUse(pid)) return false;
  const actual = readStart(pid);
  // In doubt the process runs, so that nobody takes its lock or removes its folder.
  return actual === 'unknown' || (actual !== 'ended' && (startTime === 0 || actual === startTime));
}

/**
 * The start of a process: clock ticks since boot on Linux, and seconds since 1970 elsewhere. Undefined if the process has ended,
 * or if `ps` fails.
 */
export function startTimeOf(pid: number): number | undefined {
  const start = readStart(pid);
  return typeof start === 'number' ? start : undefined;
}

/**
 * The start of a process in milliseconds since 1970, exact to a second. Undefined where `startTimeOf` is.
 * @param nowWallMs the present time in that unit
 */
export function startWallTimeOf(pid: number, nowWallMs: number): number | undefined {
  const theirs = startTimeOf(pid);
  if (theirs === undefined) return undefined;
  if (process.platform !== 'linux') return theirs * 1_000;
  const ours = startTimeOf(process.pid);
  return ours === undefined ? undefined : nowWallMs - process.uptime() * 1_000 + ((theirs - ours) * 1_000) / TICKS_PER_SECOND;
}

function readStart(pid: number): ProcessStart {
  if (process.platform !== 'linux') return readStartWithPs(pid);
  const stat = readProcessStat(pid);
  return stat === undefined || stat.isZombie ? 'ended' : stat.startedTicks;
}

function readStartWithPs(pid: number): ProcessStart {
  // ps(1) of macOS prints `lstart` in strftime's format %c, which depends on the locale and the time zone.
  const env = { ...process.env, LC_ALL: 'C', TZ: 'UTC0' };
  try {
    return parseStart(runProgramSync(['ps', '-o', 'state=', '-o', 'lstart=', '-p', String(pid)], { env }));
  } catch (error) {
    // If there is no such process, `ps` exits with 1 and gives no reason.
    return error instanceof ProgramError && error.end.code === 1 && error.stderr === '' ? 'ended' : 'unknown';
  }
}

/** Parses a state and a time in UTC, such as 'Ss   Tue Dec  1 04:55:06 2026'. */
export function parseStart(line: string): ProcessStart {
  if (line.trimStart().startsWith('Z')) return 'ended';
  const [, month, day, time, year] = /(\w{3}) +(\d+) (\d\d:\d\d:\d\d) (\d{4})\s*$/.exec(line) ?? [];
  return year === undefined ? 'unknown' : Date.parse(`${day} ${month} ${year} ${time} GMT`) / 1_000 || 'unknown';
}

/**
 * Number of this process's PID namespace, or '' if there is none. A container may share its host's name but have its own process
 * ids. Without this number, the host and the container would take each other's processes for dead.
 */
export function processNamespace(): string {
  return String(attempt(() => statSync('/proc/self/ns/pid').ino) ?? '');
}

/** Returns the id that a process has in its own PID namespace. That is `pid` for a process without one, or one that is gone. */
export function readInnerPid(pid: number): number {
  const status = readProcFile(`/proc/${pid}/status`) ?? '';
  return Number(/^NSpid:.*\s(\d+)$/m.exec(status)?.[1] ?? pid);
}
