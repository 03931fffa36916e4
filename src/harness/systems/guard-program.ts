// Runs beside the harness. When its standard input closes, for whatever reason, it kills what the
// harness started and removes what it made in the Docker engine. Other programs do not notice
// that the harness is gone.

import { spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
import { startTimeOf } from '../../runtime/process-identity.ts';
import { type Family, killFamily } from './process-family.ts';

interface GuardedFamily extends Family {
  /** Start time of the first process. A later process with the same id is left alone. */
  readonly startTime: number;
}

/** One line of input. */
export type Guarded =
  | GuardedFamily
  /** The harness may have made something in the Docker engine. */
  | { readonly engine: true }
  /** Command to run if the harness is killed. */
  | { readonly command: readonly string[] }
  /** The harness is exiting cleanly, so only process families may be left. */
  | { readonly closed: true };

// The harness handles Ctrl-C and the end of a session.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});

const families: GuardedFamily[] = [];
const commands: (readonly string[])[] = [];
let hasEngine = false;
let isClosed = false;
for await (const line of createInterface({ input: process.stdin })) {
  const guarded = JSON.parse(line) as Guarded;
  if ('engine' in guarded) hasEngine = true;
  else if ('command' in guarded) commands.push(guarded.command);
  else if ('closed' in guarded) isClosed = true;
  else families.push(guarded);
}
for (const { root, mark, startTime } of families) {
  const now = root && startTimeOf(root);
  // The id may belong to another program by now.
  const isOther = now !== undefined && now !== startTime;
  killFamily({ root: isOther ? undefined : root, mark });
}
for (const [program = '', ...words] of isClosed ? [] : commands) spawnSync(program, words, { stdio: 'ignore' });
if (hasEngine && !isClosed) {
  const { dockerEngine, leftovers } = await import('./docker-engine.ts');
  // With the harness gone, everything it created counts as a leftover.
  for (const each of await leftovers(await dockerEngine())) await each.remove().catch(() => {});
}
