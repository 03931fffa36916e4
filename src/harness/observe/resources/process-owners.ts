// Finds the processes of each member, once a second. It looks only at processes that are new.

import { carries, type Family } from '../../systems/members/process-family.ts';
import { numbersIn } from './proc-files.ts';
import { readProcessStat } from '../../../runtime/process-stat.ts';

export class ProcessOwners {
  /** The member of each process id. Null for a process that belongs to no member. */
  #owners = new Map<number, string | null>();

  /** @param families the process families of the running members, by member */
  find(families: ReadonlyMap<string, Family>): Map<string, number[]> {
    // Discard the cache if it says that a member's root process belongs to no member. That happens if the process was seen in
    // /proc before it was registered as a member.
    const isStale = [...families.values()].some(({ root = 0 }) => this.#owners.get(root) === null);
    const before = isStale ? new Map<number, string | null>() : this.#owners;
    const owners = new Map<number, string | null>();
    const ownerOf = (pid: number): string | null => {
      let owner = owners.has(pid) ? owners.get(pid) : before.get(pid);
      if (owner === undefined) owner = pid > 1 ? examine(pid, families, ownerOf) : null;
      owners.set(pid, owner);
      return owner;
    };
    const found = new Map([...families.keys()].map((member) => [member, [] as number[]]));
    for (const pid of numbersIn('/proc') ?? []) {
      const owner = ownerOf(pid);
      if (owner !== null) found.get(owner)?.push(pid);
    }
    this.#owners = owners;
    return found;
  }
}

function examine(pid: number, families: ReadonlyMap<string, Family>, ownerOf: (pid: number) => string | null): string | null {
  const stat = readProcessStat(pid);
  if (stat === undefined) return null;
  for (const [member, { root }] of families) if (pid === root || stat.group === root) return member;
  const inherited = ownerOf(stat.parent);
  // A process outside a member's process tree can belong to the member only if it was orphaned. The harness's own children are
  // not orphans.
  if (inherited !== null || stat.parent === process.pid || !isAncestor(stat.parent)) return inherited;
  for (const [member, { root = 0, mark }] of families)
    if (mark !== undefined && stat.startedTicks >= (readProcessStat(root)?.startedTicks ?? 0) && carries(pid, mark))
      return member;
  return null;
}

let ancestors: Set<number> | undefined;

/**
 * Whether the process is an ancestor of the harness. Orphaned processes of members are adopted by process 1 or another such
 * ancestor.
 */
function isAncestor(pid: number): boolean {
  if (ancestors === undefined) {
    ancestors = new Set([1]);
    for (let each = process.ppid; each > 1; each = readProcessStat(each)?.parent ?? 0) ancestors.add(each);
  }
  return ancestors.has(pid);
}
