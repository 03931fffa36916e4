// Reads processes with the program `ps`, for systems without /proc, such as macOS. The same columns exist on Linux, but -E does not.

import { runProgramSync } from '../../../runtime/program.ts';

export interface ListedProcess {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  /** The first letter of the state, such as 'T' for a stopped process. */
  readonly state: string;
  readonly memoryBytes: number;
  /** CPU time of the process alone. macOS gives hundredths of a second, and Linux whole seconds. */
  readonly cpuSeconds: number;
}

/** Each column has its own flag, because macOS takes all text after `=` for the column's heading. */
const COLUMNS = ['pid', 'ppid', 'pgid', 'state', 'rss', 'time'].flatMap((name) => ['-o', `${name}=`]);

/** Returns all processes except zombies, which have ended. */
export function listWithPs(): ListedProcess[] {
  return parsePs(listAll(COLUMNS));
}

/**
 * Returns the processes that were started with `entry`, such as 'NAME=value', in their environment. macOS hides the environment
 * of other users' processes and of its protected programs, so these are not found.
 */
export function findByEnvironment(entry: string): Set<number> {
  const hasEntry = (text: string): boolean => `${text} `.includes(` ${entry} `);
  return new Set([...listEnvironments(hasEntry)].filter(([, text]) => hasEntry(text)).map(([pid]) => pid));
}

/**
 * Returns the environment of each process, by its id. A space precedes each entry.
 * @param isCandidate gets the arguments and the environment. If no process passes, a second call of `ps` is saved
 */
export function listEnvironments(isCandidate: (text: string) => boolean = () => true): Map<number, string> {
  const candidates = [...listCommands('-E')].filter(([, text]) => isCandidate(text));
  if (candidates.length === 0) return new Map();
  // -E appends the environment to the arguments. Those may look like entries too, as the arguments of `sh -c` or `grep` do.
  const commands = listCommands();
  return new Map(
    candidates.flatMap(([pid, text]) => {
      const command = commands.get(pid);
      return command !== undefined && text.startsWith(command) ? [[pid, text.slice(command.length)] as const] : [];
    }),
  );
}

/** Returns the whole command line of each process, by its id. */
export function listCommands(...flags: readonly string[]): Map<number, string> {
  const lines = listAll([...flags, '-ww', '-o', 'pid=', '-o', 'command=']).matchAll(/^ *(\d+) (.*)$/gm);
  return new Map(Array.from(lines, ([, pid, command = '']) => [Number(pid), command.trim()]));
}

function listAll(args: readonly string[]): string {
  return runProgramSync(['ps', '-A', ...args], { env: { ...process.env, LC_ALL: 'C' } });
}

export function parsePs(output: string): ListedProcess[] {
  return output.split('\n').flatMap((line) => {
    const [pid, parent, group, [state = 'Z'] = '', kibibytes, time] = line.trim().split(/\s+/);
    if (time === undefined || state === 'Z') return [];
    return [
      {
        pid: Number(pid),
        parent: Number(parent),
        group: Number(group),
        state,
        memoryBytes: Number(kibibytes) * 1_024,
        cpuSeconds: parseTime(time),
      },
    ];
  });
}

/** Parses '1-02:03:04' of Linux, and '123:04.56' of macOS. */
function parseTime(text: string): number {
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = text.split(/[-:]/).map(Number).reverse();
  return seconds + 60 * (minutes + 60 * (hours + 24 * days));
}
