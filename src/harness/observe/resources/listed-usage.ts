// Adds up the CPU time and memory of one member's processes from a listing of `ps`, where there is no /proc.

import { cpus } from 'node:os';
import { sum } from '../../../runtime/sum.ts';
import { type Family, membersOfFamily } from '../../systems/members/process-family.ts';
import type { ListedProcess } from '../../systems/members/ps.ts';
import type { Usage } from '../../systems/members/seen-member.ts';

export class ListedUsage {
  #lastSeconds = new Map<number, number>();
  #cpuSeconds = 0;

  /** Returns the family's total use, or undefined if it has no process. A process that lives between two listings is missed. */
  read(family: Family | undefined, all: readonly ListedProcess[]): Usage | undefined {
    // The mark is left out, because looking for it would start `ps` twice more for each member and reading.
    const pids = new Set(membersOfFamily({ root: family?.root }, all));
    const own = all.filter(({ pid }) => pids.has(pid));
    this.#cpuSeconds += sum(own, ({ pid, cpuSeconds }) => Math.max(0, cpuSeconds - (this.#lastSeconds.get(pid) ?? 0)));
    this.#lastSeconds = new Map(own.map(({ pid, cpuSeconds }) => [pid, cpuSeconds]));
    if (own.length === 0) return undefined;
    return { cpuSeconds: this.#cpuSeconds, memoryBytes: sum(own, ({ memoryBytes }) => memoryBytes), processes: own.length };
  }
}

/** Returns the busy CPU time of the whole machine. */
export function listedMachineTimes(): { readonly cores: number; readonly busySeconds: number } {
  const cores = cpus();
  return {
    cores: Math.max(1, cores.length),
    busySeconds: sum(cores, ({ times }) => times.user + times.nice + times.sys) / 1_000,
  };
}
