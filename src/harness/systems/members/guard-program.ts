// The guard process, which runs beside the harness. When its standard input closes, for whatever reason, the guard kills the
// programs that the harness started, and removes the harness's Docker resources. Those programs would not notice that the harness
// is gone. The guard also brings back the containers of others that a fault has paused or killed.

import { createInterface } from 'node:readline';
import { startTimeOf } from '../../../runtime/process-identity.ts';
import { othersInside } from '../namespaces/namespaces.ts';
import { type Family, killFamily, signal } from './process-family.ts';

interface GuardedFamily extends Family {
  /** Start time of the program's root process. The guard does not kill a later process that reuses the same PID. */
  readonly startTime: number;
}

/** A message from the harness to the guard process: one line of JSON on standard input. */
export type Guarded =
  | GuardedFamily
  /** The root process of a program has ended, so its PID may be reused and must not be killed. */
  | { readonly ended: number }
  /** The harness may have made something in the Docker engine. See `thisHarness`. */
  | { readonly harness: string }
  /** The harness may have started a switch for borrowed containers. */
  | { readonly switchOwner: string }
  /** A fault pauses or kills a borrowed container, or has ended. */
  | { readonly container: string; readonly state: 'up' | 'down' }
  /** The harness is exiting cleanly and has done its own cleanup. Only the registered processes still need to be killed. */
  | { readonly closed: true };

// Ignores these signals, because the harness handles Ctrl-C and a closed terminal.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});

let families: GuardedFamily[] = [];
let harness: string | undefined;
let isClosed = false;
const switchOwners: string[] = [];
const states = new Map<string, 'up' | 'down'>();
for await (const line of createInterface({ input: process.stdin })) {
  const guarded = JSON.parse(line) as Guarded;
  if ('harness' in guarded) harness = guarded.harness;
  else if ('ended' in guarded)
    families = families.map((each) => (each.root === guarded.ended ? { ...each, root: undefined } : each));
  else if ('switchOwner' in guarded) switchOwners.push(guarded.switchOwner);
  else if ('container' in guarded) states.set(guarded.container, guarded.state);
  else if ('closed' in guarded) isClosed = true;
  else families.push(guarded);
}
for (const { root, mark, startTime } of families) {
  const now = root && startTimeOf(root);
  // A different start time means that the PID was reused by another program.
  const isOther = now !== undefined && now !== startTime;
  killFamily({ root: isOther ? undefined : root, mark });
}
// Kills all other processes in the run's namespaces, because they would keep its network and mounts alive.
if (!isClosed) for (const pid of othersInside()) signal(pid, 'SIGKILL');
const down = [...states.keys()].filter((id) => states.get(id) === 'down');
if (down.length + switchOwners.length > 0 && !isClosed) {
  const { removeSwitch, revive } = await import('../docker/give-back.ts');
  const engine = await (await import('../docker/docker-engine.ts')).dockerEngine();
  await Promise.allSettled([
    ...down.map((id) => revive(engine, id)),
    ...switchOwners.map((owner) => removeSwitch(engine, owner)),
  ]);
}
if (harness !== undefined && !isClosed) {
  const { dockerEngine, madeBy } = await import('../docker/docker-engine.ts');
  for (const each of await madeBy(await dockerEngine(), harness)) await each.remove().catch(() => {});
}
