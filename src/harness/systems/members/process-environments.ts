// Reads the environments with which the processes of a program were started.

import { readFileSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { type Family, membersOfFamily } from './process-family.ts';
import { listEnvironments } from './ps.ts';

export interface FamilyEnvironments {
  /** The entries 'NAME=value' of all processes that could be read. */
  readonly entries: readonly string[];
  /** The ids of processes that belong to another user, or have just ended. */
  readonly unread: readonly number[];
}

export function readEnvironments(family: Family): FamilyEnvironments {
  const listed = process.platform === 'linux' ? undefined : listEnvironments();
  const entries: string[] = [];
  const unread: number[] = [];
  for (const pid of membersOfFamily(family)) {
    // `ps` separates the entries by spaces, which values may contain too.
    const own = listed
      ? listed.get(pid)?.split(/ (?=\w+=)/)
      : attempt(() => readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0'));
    if (own === undefined) unread.push(pid);
    else entries.push(...own);
  }
  return { entries, unread };
}
