// Pins processes to CPU cores. The processes of BASE and HEAD share one core, so that neither has a faster core.

import { readFileSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { processTree } from '../../../runtime/process-threads.ts';
import { type CommandLine, runProgram, runProgramSync } from '../../../runtime/program.ts';

/** Returns the cores to which this process can pin others. Empty without Linux or taskset. */
export function pinnableCores(): number[] {
  const status = attempt(() => readFileSync('/proc/self/status', 'utf8'));
  if (status === undefined) return [];
  const cores = coresOf(/^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1] ?? '');
  const [first] = cores;
  if (first === undefined || attempt(() => runProgramSync(pinned(first, ['true']))) === undefined) return [];
  return cores;
}

/** Parses a list of cores such as '0-3,8'. */
export function coresOf(list: string): number[] {
  return list.split(',').flatMap((range) => {
    const [from, to = from] = range.split('-').map(Number);
    if (from === undefined || to === undefined || range === '' || !Number.isInteger(from) || !Number.isInteger(to)) return [];
    return Array.from({ length: to - from + 1 }, (_, at) => from + at);
  });
}

/** Returns a command line that runs `command` on one core, or on any core if `core` is undefined. */
export function pinned(core: number | undefined, command: CommandLine): CommandLine {
  return core === undefined ? command : ['taskset', '-c', String(core), ...command];
}

/** Moves a process, its threads and its descendants to a core. Resolves with the error message if that fails. */
export async function moveToCore(pid: number, core: number): Promise<string | undefined> {
  try {
    // A descendant may end meanwhile, which does not matter.
    const [own, ...below] = processTree(pid).map((each) => runProgram(['taskset', '-a', '-c', '-p', String(core), String(each)]));
    await Promise.all([own, Promise.allSettled(below)]);
    return undefined;
  } catch (error) {
    return (error as Error).message.trim();
  }
}
