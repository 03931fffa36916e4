import { majorityOf } from '../../runtime/majority.ts';
import { known } from '../../runtime/assert.ts';
import type { Random } from '../../runtime/random.ts';
import { CLIENT, type Direction } from '../links/rule.ts';
import { bothWays } from './traffic.ts';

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
  readonly nodes: readonly string[];
  readonly leader: string | undefined;
  /** The member whose messages are lost in a one-way partition. */
  readonly target: string | undefined;
  /** Whether clients cannot reach the side without a majority either. */
  readonly clients: boolean;
  readonly random: Random;
}

export interface PartitionPlan {
  /** Says who cannot reach whom. */
  readonly description: string;
  /** The members without a majority. For a ring or a bridge, all members. */
  readonly nodes: readonly string[];
  readonly blocked: readonly Direction[];
}

/** Throws AssertionError if the shape needs a leader and there is none. */
export function planPartition(request: PartitionRequest): PartitionPlan {
  switch (request.shape) {
    case 'halves':
      return sides(request, request.random.shuffle(request.nodes).slice(majorityOf(request.nodes.length)));
    case 'majority': {
      const leader = leaderOf(request);
      const others = request.random.shuffle(request.nodes.filter((node) => node !== leader));
      return sides(request, others.slice(majorityOf(request.nodes.length) - 1));
    }
    case 'minority': {
      const leader = leaderOf(request);
      const others = request.random.shuffle(request.nodes.filter((node) => node !== leader));
      return sides(request, [leader, ...others.slice(majorityOf(request.nodes.length))]);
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

function leaderOf({ leader, shape }: PartitionRequest): string {
  return known(leader, `a partition of the shape '${shape}' begins only while there is a leader`);
}

function sides({ nodes, clients }: PartitionRequest, minority: readonly string[]): PartitionPlan {
  const majority = nodes.filter((node) => !minority.includes(node));
  return {
    description: `${minority.join(', ')} cut off from ${majority.join(', ')}${clients ? ' and from clients' : ''}`,
    nodes: minority,
    blocked: bothWays(minority, clients ? [...majority, CLIENT] : majority),
  };
}

function oneWay({ nodes, clients }: PartitionRequest, target: string): PartitionPlan {
  const others = [...nodes.filter((node) => node !== target), ...(clients ? [CLIENT] : [])];
  return {
    description: `nothing from ${target} reaches ${others.join(', ')}`,
    nodes: [target],
    blocked: others.map((to) => ({ from: target, to })),
  };
}

function bridge({ nodes, random }: PartitionRequest): PartitionPlan {
  const [middle, ...rest] = random.shuffle(nodes);
  const half = Math.ceil(rest.length / 2);
  const [left, right] = [rest.slice(0, half), rest.slice(half)];
  return {
    description: `${left.join(', ')} and ${right.join(', ')} joined by ${middle} only`,
    nodes,
    blocked: bothWays(left, right),
  };
}

/** Each member reaches only as many neighbours on either side of a circle as a majority needs. */
function ring({ nodes, random }: PartitionRequest): PartitionPlan {
  const circle = random.shuffle(nodes);
  const reach = Math.ceil((majorityOf(circle.length) - 1) / 2);
  const distance = (a: number, b: number) => Math.min(Math.abs(a - b), circle.length - Math.abs(a - b));
  const blocked = circle.flatMap((from, a) => circle.flatMap((to, b) => (distance(a, b) > reach ? [{ from, to }] : [])));
  return {
    description: `in the circle ${circle.join(', ')} everybody reaches ${reach === 1 ? 'the next one' : `the next ${reach}`} to either side only`,
    nodes,
    blocked,
  };
}
