// Lists the descendants and the threads of a process. Outside Linux, a process seems to have neither.

import { readdirSync, readFileSync } from 'node:fs';
import { attempt } from './attempt.ts';

/** Returns `pid`, followed by the ids of its descendants. */
export function processTree(pid: number): number[] {
  return [pid, ...childrenOf(pid).flatMap(processTree)];
}

/** The folders of a process's threads in /proc. */
export function threadsOf(pid: number): string[] {
  return orNone(() => readdirSync(`/proc/${pid}/task`)).map((thread) => `/proc/${pid}/task/${thread}`);
}

function childrenOf(pid: number): number[] {
  return threadsOf(pid).flatMap((thread) =>
    orNone(() => readFileSync(`${thread}/children`, 'utf8').split(' ').filter(Boolean)).map(Number),
  );
}

/** Returns an empty list for a process or thread that has ended. */
function orNone(read: () => string[]): string[] {
  return attempt(read) ?? [];
}
