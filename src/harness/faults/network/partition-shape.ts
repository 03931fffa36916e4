import { majorityOf } from '../../../runtime/majority.ts';
import { known } from '../../../runtime/assert.ts';
import type { Random } from '../../../runtime/random.ts';
import { CLIENT, type Direction } from '../../links/rule.ts';
import { bothWays, type Traffic } from './traffic.ts';

export const SHAPES = ['halves', 'majority', 'minority', 'isolate-leader', 'majorities-ring', 'bridge', 'one-way'] as const;
export type PartitionShape = (typeof SHAPES)[number];

/** Fewest members for which a shape makes sense. */
export const FEWEST_MEMBERS: Readonly<Record<PartitionShape, number>> = {
  halves: 3,
  majority: 3,
  minority: 3,
  'isolate-leader': 2,
  'majorities-ring': 4,
  bridge: 3,
  'one-way': 2,
};

export interface PartitionRequest {
  readonly shape: PartitionShape;
  readonly members: readonly string[];
  readonly leader: string | undefined;
  /** The member of a one-way partition. */
  readonly target: string | undefined;
  /** The target's traffic that a one-way partition blocks. Default 'outgoing'. */
  readonly direction?: 'outgoing' | 'incoming' | undefined;
  /** Whether the side without a majority is also cut off from the load's clients. */
  readonly clients: boolean;
  readonly random: Random;
}

export interface PartitionPlan {
  /** Says who cannot reach whom. */
  readonly description: string;
  /** The members without a majority. For a ring or a bridge, all members. */
  readonly members: readonly string[];
  readonly blocked: readonly Direction[];
  /** The opposite directions, which a one-way partition leaves open. */
  readonly open?: readonly Direction[];
}

/** Decides which directions a partition blocks. Throws AssertionError if the shape needs a leader and there is none. */
export function planPartition(request: PartitionRequest): PartitionPlan {
  switch (request.shape) {
    case 'halves':
      return sides(request, request.random.shuffle(request.members).slice(majorityOf(request.members.length)));
    case 'majority': {
      const leader = leaderOf(request);
      const others = request.random.shuffle(request.members.filter((member) => member !== leader));
      return sides(request, others.slice(majorityOf(request.members.length) - 1));
    }
    case 'minority': {
      const leader = leaderOf(request);
      const others = request.random.shuffle(request.members.filter((member) => member !== leader));
      return sides(request, [leader, ...others.slice(majorityOf(request.members.length))]);
    }
    case 'isolate-leader':
      return sides(request, [leaderOf(request)]);
    case 'one-way':
      return oneWay(request, known(request.target, 'a one-way partition has a target'));
    case 'bridge':
      return bridge(request);
    case 'majorities-ring':
      return ring(request);
  }
}

/** Decides which directions a partition between two sides blocks. @param direction of the first side. Default: both */
export function planBetween(
  { directions, sides }: Traffic,
  direction: PartitionRequest['direction'],
): Omit<PartitionPlan, 'members'> {
  const [first, second] = sides;
  if (direction === undefined) return { description: `nothing goes between ${first} and ${second}`, blocked: directions };
  // Each pair is listed from the first side, and then back.
  const outgoing = directions.filter((_, at) => at % 2 === 0);
  const incoming = directions.filter((_, at) => at % 2 === 1);
  if (direction === 'incoming')
    return { description: `nothing from ${second} reaches ${first}`, blocked: incoming, open: outgoing };
  return { description: `nothing from ${first} reaches ${second}`, blocked: outgoing, open: incoming };
}

function leaderOf({ leader, shape }: PartitionRequest): string {
  return known(leader, `a partition of the shape '${shape}' begins only while there is a leader`);
}

function sides({ members, clients }: PartitionRequest, minority: readonly string[]): PartitionPlan {
  const majority = members.filter((member) => !minority.includes(member));
  return {
    description: `${minority.join(', ')} cut off from ${majority.join(', ')}${clients ? ' and from clients' : ''}`,
    members: minority,
    blocked: bothWays(minority, clients ? [...majority, CLIENT] : majority),
  };
}

function oneWay({ members, clients, direction }: PartitionRequest, target: string): PartitionPlan {
  const others = [...members.filter((member) => member !== target), ...(clients ? [CLIENT] : [])];
  const outgoing = others.map((to) => ({ from: target, to }));
  const incoming = others.map((from) => ({ from, to: target }));
  if (direction === 'incoming')
    return {
      description: `nothing from ${others.join(', ')} reaches ${target}`,
      members: [target],
      blocked: incoming,
      open: outgoing,
    };
  return {
    description: `nothing from ${target} reaches ${others.join(', ')}`,
    members: [target],
    blocked: outgoing,
    open: incoming,
  };
}

function bridge({ members, random }: PartitionRequest): PartitionPlan {
  const [middle, ...rest] = random.shuffle(members);
  const half = Math.ceil(rest.length / 2);
  const [left, right] = [rest.slice(0, half), rest.slice(half)];
  return {
    description: `${left.join(', ')} and ${right.join(', ')} joined by ${middle} only`,
    members,
    blocked: bothWays(left, right),
  };
}

/** Plans the shape `majorities-ring`. The members form a circle, and each reaches just enough neighbours for a majority. */
function ring({ members, random }: PartitionRequest): PartitionPlan {
  const circle = random.shuffle(members);
  const reach = Math.ceil((majorityOf(circle.length) - 1) / 2);
  const distance = (a: number, b: number) => Math.min(Math.abs(a - b), circle.length - Math.abs(a - b));
  const blocked = circle.flatMap((from, a) => circle.flatMap((to, b) => (distance(a, b) > reach ? [{ from, to }] : [])));
  return {
    description: `in the circle ${circle.join(', ')} each member reaches only ${reach === 1 ? 'the next one' : `the next ${reach}`} on either side`,
    members,
    blocked,
  };
}
