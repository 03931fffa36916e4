import { assert } from '../../../runtime/assert.ts';
import { CLIENT, type Direction } from '../../links/rule.ts';
import { type Choice, chooseMembers } from '../members/selector.ts';

/** Which traffic of a member a fault affects: with other members ('peers'), with the load ('clients'), or both ('all'). */
export type LinkScope = 'peers' | 'clients' | 'all';

export const LOAD = 'load';

export interface Traffic {
  readonly members: readonly string[];
  /** The affected directions. Both directions of each pair are listed next to each other. */
  readonly directions: readonly Direction[];
  /** Display names of the two sides of the traffic. */
  readonly sides: readonly [string, string];
}

const OTHERS: Readonly<Record<LinkScope, string>> = { peers: 'the other members', clients: 'the load', all: 'anybody' };

export function trafficOf(target: string, scope: LinkScope, surroundings: Choice): Traffic {
  const members = chooseMembers(target, surroundings);
  const all = surroundings.everybody.map(({ id }) => id);
  const others = [...(scope === 'clients' ? [] : all), ...(scope === 'peers' ? [] : [CLIENT])];
  return { members, directions: bothWays(members, others), sides: [members.join(', '), OTHERS[scope]] };
}

/**
 * Returns the traffic between two selectors. A member that matches both belongs to the first side only, so ['leader', 'all']
 * means the leader and all other members.
 */
export function trafficBetween([one, other]: readonly [string, string], surroundings: Choice): Traffic {
  const membersOf = (side: string) => (side === LOAD ? [CLIENT] : chooseMembers(side, surroundings));
  const first = membersOf(one);
  const second = membersOf(other).filter((member) => !first.includes(member));
  assert(second.length > 0, `'${other}' has no member that is not also in '${one}'`);
  const describe = (side: readonly string[]) => side.map((member) => (member === CLIENT ? 'the load' : member)).join(', ');
  return {
    members: [...first, ...second].filter((member) => member !== CLIENT),
    directions: bothWays(first, second),
    sides: [describe(first), describe(second)],
  };
}

/** Both directions of every pair, without pairs of a member with itself. */
export function bothWays(some: readonly string[], others: readonly string[]): Direction[] {
  return some.flatMap((one, at) =>
    others
      .filter((other) => other !== one && !some.slice(0, at).includes(other))
      .flatMap((other) => [
        { from: one, to: other },
        { from: other, to: one },
      ]),
  );
}
