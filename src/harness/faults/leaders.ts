import { majorityOf } from '../../runtime/majority.ts';
import type { Direction } from '../links/rule.ts';
import { type Evidence, evidence } from './evidence.ts';
import { servicesOf } from './selector.ts';
import type { FaultSurroundings } from './surroundings.ts';

/** Whether `from` cannot reach `to`. */
export type IsCut = (from: string, to: string) => boolean;

/** The leaders before a fault, and whether they were replaced. */
export interface Leaders {
  /** Returns the member's name, followed by ", the leader," if it was leader. */
  title(member: string): string;
  /**
   * Evidence of a leader in a higher term. Empty unless the system elects leaders, the old one lost
   * its majority, and other members still have one.
   */
  replacement(isCut: IsCut): readonly Evidence[];
}

/** Records the current leaders. Call it before the fault begins. */
export function leadersBefore({ system, everybody, witness }: FaultSurroundings): Leaders {
  const termBefore = witness.highestLeaderTerm();
  const services = servicesOf(everybody.filter(({ hasRoles }) => hasRoles));
  const led = services.flatMap((service) => {
    const leader = system.roles?.leader(service);
    const members = everybody.filter((member) => member.service === service).map(({ id }) => id);
    return leader === undefined ? [] : [{ leader, members }];
  });
  return {
    title: (member) => (led.some(({ leader }) => leader === member) ? `${member}, the leader,` : member),
    replacement(isCut) {
      const isDeposed = led.some(
        ({ leader, members }) =>
          !reachesMajority(leader, members, isCut) && members.some((member) => reachesMajority(member, members, isCut)),
      );
      if (!isDeposed || system.roles?.elects !== true) return [];
      const term = witness.highestLeaderTerm();
      return [
        evidence(
          term > termBefore,
          `a new leader in term ${term}, after term ${termBefore}`,
          `no new leader after term ${termBefore}`,
        ),
      ];
    },
  };
}

/** A stopped member reaches nobody, and nobody reaches it. */
export function without(out: readonly string[]): IsCut {
  return (from, to) => out.includes(from) || out.includes(to);
}

export function along(blocked: readonly Direction[]): IsCut {
  return (from, to) => blocked.some((each) => each.from === from && each.to === to);
}

/** Whether a member can talk, in both directions, with enough others to lead. */
export function reachesMajority(member: string, members: readonly string[], isCut: IsCut): boolean {
  const reached = members.filter((other) => other === member || (!isCut(member, other) && !isCut(other, member)));
  return reached.length >= majorityOf(members.length);
}
