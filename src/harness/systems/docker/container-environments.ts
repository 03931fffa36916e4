// Reads the environments with which the processes of a container were started.

import { statSync } from 'node:fs';
import type { ContainerRuntimeClient } from 'testcontainers';
import { attempt } from '../../../runtime/attempt.ts';
import { readEnvironments } from '../members/process-environments.ts';
import { localProcessOf } from './listening-ports.ts';

const PRINT_ALL = ['sh', '-c', 'cat /proc/[0-9]*/environ 2>/dev/null'];

/** Resolves with entries 'NAME=value'. There are none if the container has ended, or is on another machine. Never rejects. */
export async function readContainerEnvironments(engine: ContainerRuntimeClient, id: string): Promise<readonly string[]> {
  const container = engine.container.getById(id);
  const facts = await container.inspect().catch(() => undefined);
  if (facts === undefined || (await localProcessOf(facts)) === undefined) return [];
  const { entries, unread } = readEnvironments({ root: facts.State.Pid });
  if (unread.length === 0) return entries;
  // In a container, even root can read only its own processes, and an entry point may have switched to another user.
  const owners = unread.flatMap((pid) => attempt(() => statSync(`/proc/${pid}`)) ?? []).map(({ uid, gid }) => `${uid}:${gid}`);
  const users = new Set([facts.Config.User || '0:0', ...owners]);
  const printed = await Promise.allSettled(
    [...users].map((user) => engine.container.exec(container, PRINT_ALL, { user, log: false })),
  );
  return [...entries, ...printed.flatMap((each) => (each.status === 'fulfilled' ? each.value.stdout.split('\0') : []))];
}
