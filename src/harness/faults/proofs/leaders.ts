import { majorityOf } from '../../../runtime/majority.ts';
import type { Direction } from '../../links/rule.ts';
import { type Evidence, evidence } from './evidence.ts';
import { servicesOf } from '../members/selector.ts';
import type { FaultSurroundings } from './surroundings.ts';

/** Whether `from` cannot reach `to`. */
export type IsCut = (from: string, to: string) => boolean;

/** The leaders before a fault, and whether they were replaced. */
export interface Leaders {
  /** Returns the member's name, followed by ", the leader," if it was leader. */
  title(member: string): string;
  /**
   * Returns evidence that a new leader was elected in a higher term. Such evidence is required only if the system elects leaders,
   * the old leader lost its majority, and other members still form a majority. Otherwise the list is empty.
   */
  replacement(isCut: IsCut): readonly Evidence[];
}

/** Records the current leaders. Call it before the fault begins. */
export function leadersBefore(surroundings: FaultSurroundings): Leaders {
  const { system, witness } = surroundings;
  const termBefore = witness.highestLeaderTerm();
  const led = ledServices(surroundings);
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

/**
 * Finds the members that may become leader because of a fault. Call this before the fault begins. The returned function takes the
 * members that the fault hit. That function returns all members of each service whose leader was hit or lost its majority.
 * `everybody` includes the members that may still join.
 */
export function successorsBefore(present: FaultSurroundings, { everybody } = present): (hit: readonly string[]) => string[] {
  const led = ledServices(present);
  return (hit) =>
    led
      // A fault that names no members may have hit any member.
      .filter(
        ({ leader, members }) => hit.length === 0 || hit.includes(leader) || !reachesMajority(leader, members, without(hit)),
      )
      .flatMap(({ service }) => everybody.filter((member) => member.service === service).map(({ id }) => id));
}

function ledServices({ system, everybody }: FaultSurroundings) {
  return servicesOf(everybody.filter(({ hasRoles }) => hasRoles)).flatMap((service) => {
    const leader = system.roles?.leader(service);
    const members = everybody.filter((member) => member.service === service).map(({ id }) => id);
    return leader === undefined ? [] : [{ service, leader, members }];
  });
}

/** Treats the stopped members in `out` as cut off in both directions. */
export function without(out: readonly string[]): IsCut {
  return (from, to) => out.includes(from) || out.includes(to);
}

export function along(blocked: readonly Direction[]): IsCut {
  return (from, to) => blocked.some((each) => each.from === from && each.to === to);
}

/** Whether a member can talk, in both directions, with enough other members to form a majority. */
export function reachesMajority(member: string, members: readonly string[], isCut: IsCut): boolean {
  const reached = members.filter((other) => other === member || (!isCut(member, other) && !isCut(other, member)));
  return reached.length >= majorityOf(members.length);
}
