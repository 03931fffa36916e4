import { readdirSync, readFileSync } from 'node:fs';
import { attempt } from '../../../../src/runtime/attempt.ts';

/** Returns the command line of each process whose environment has that text. A process in a sandbox cannot tell its own id. */
export function listProcessesWith(variable: string): string[] {
  const read = (path: string) => attempt(() => readFileSync(path, 'latin1')) ?? '';
  const pids = readdirSync('/proc').filter((pid) => read(`/proc/${pid}/environ`).includes(variable));
  return pids.map((pid) => read(`/proc/${pid}/cmdline`).replaceAll('\0', ' ').trim());
}
