// Helpers for the faults that act on a simulated disk.

import type { z } from 'zod';
import { sleep } from '../../../runtime/clock.ts';
import { type DiskCounts, type DiskFaults, NO_DISK_FAULTS } from '../../systems/disk/vocabulary.ts';
import { trueOrFalse } from '../../options/options.ts';
import type { SimulatedDisks } from '../../systems/parts.ts';
import { MemberRestarts } from '../members/member-restarts.ts';
import { forAll, toEach } from '../members/each-member.ts';
import { type Evidence, evidence, remark } from '../proofs/evidence.ts';
import type { BegunFault, FaultContext } from '../fault-kind.ts';

export function mayStop(): z.ZodDefault<z.ZodBoolean> {
  return trueOrFalse().default(false);
}

export interface DisturbedDisks {
  end(): Promise<void>;
  /** Returns how much a counter of the member's disk grew during the fault. Returns 0 until the fault has ended. */
  rise(member: string, counter: keyof DiskCounts): number;
  wasEverWritten(member: string): boolean;
}

export async function disturbDisks(
  disks: SimulatedDisks,
  members: readonly string[],
  faults: Partial<DiskFaults>,
): Promise<DisturbedDisks> {
  const none = Object.fromEntries(Object.entries(NO_DISK_FAULTS).filter(([name]) => name in faults));
  const undo = (member: string) => disks.setFaults(member, none);
  const before = new Map<string, DiskCounts>();
  const after = new Map<string, DiskCounts>();
  const begin = async (member: string) => {
    before.set(member, await disks.counts(member));
    await disks.setFaults(member, faults);
  };
  await toEach(members, begin, undo);
  return {
    end: () =>
      forAll(members, async (member) => {
        await undo(member);
        after.set(member, await disks.counts(member));
      }),
    rise: (member, counter) => Math.max(0, (after.get(member)?.[counter] ?? 0) - (before.get(member)?.[counter] ?? 0)),
    wasEverWritten: (member) => after.get(member)?.writtenBytes !== 0,
  };
}

/** Explains why a disk fault had no effect on a member. @param otherwise the explanation for a member that does use its disk */
export function idleDisk(member: string, disturbed: DisturbedDisks, otherwise: string): string {
  return disturbed.wasEverWritten(member) ? otherwise : keepsDataElsewhere(member);
}

export function keepsDataElsewhere(member: string): string {
  return `${member} never wrote to its data folder: tell its program to keep its data there, as in command: ({ data }) => [..., '--dir', data], or choose a target that stores data`;
}

interface Refusal {
  readonly faults: Partial<DiskFaults>;
  readonly counter: keyof DiskCounts;
  seen(member: string, times: number): string;
  missing(member: string): string;
}

/** Time that a program gets to exit after a disk error at the very end of the fault. */
const TIME_TO_END_MS = 500;

/** Makes disks return errors. Members that exit during the fault are restarted afterwards. */
export async function beginRefusal(
  disks: SimulatedDisks,
  { members, system: { processes }, clock }: Pick<FaultContext<unknown, 'processes'>, 'members' | 'system' | 'clock'>,
  refusal: Refusal,
): Promise<BegunFault> {
  const ended = new Map<string, string>();
  for (const member of members)
    void processes.ended(member).then((how) => {
      // A member that was killed or shut down cleanly was stopped by another fault, which will restart it.
      if (how !== 'SIGKILL' && !how.startsWith('in good order')) ended.set(member, how);
    });
  const disturbed = await disturbDisks(disks, members, refusal.faults);
  const memberRestarts = new MemberRestarts(processes);
  let afterwards: Evidence[] = [];
  return {
    async end() {
      await disturbed.end();
      await sleep(clock, TIME_TO_END_MS);
      const fates = members.map((member) =>
        remark(ended.has(member) ? `${member} ended (${ended.get(member)})` : `${member} kept running`),
      );
      const down = [...ended.keys()];
      await memberRestarts.start(down);
      afterwards = [...fates, ...memberRestarts.evidence(down)];
    },
    proof: () => [
      ...members.map((member) => {
        const times = disturbed.rise(member, refusal.counter);
        return evidence(times > 0, refusal.seen(member, times), idleDisk(member, disturbed, refusal.missing(member)));
      }),
      ...afterwards,
    ],
  };
}
