import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listCommands } from '../members/ps.ts';

/** A shell command that starts a daemon. Its flags are listed in daemon-program.ts. */
export const START_DAEMON: string = `'${process.execPath}' '${join(import.meta.dirname, 'daemon-program.ts')}'`;

/** Ids of the living processes whose command line contains `text`, to find leftovers. */
export function processesNaming(text: string): number[] {
  if (process.platform !== 'linux')
    return [...listCommands()].flatMap(([pid, command]) => (pid !== process.pid && command.includes(text) ? [pid] : []));
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .filter((name) => {
      try {
        return readFileSync(`/proc/${name}/cmdline`, 'utf8').includes(text);
      } catch {
        return false;
      }
    })
    .map(Number);
}
