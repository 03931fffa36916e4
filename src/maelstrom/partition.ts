// Network partitions: which nodes cannot reach which others.

import type { Random } from '../runtime/random.ts';

export interface Partition {
  /** Human-readable description: 'n1 | n2 n3'. */
  readonly name: string;
  /** No message gets from the first node to the second. */
  readonly cuts: readonly (readonly [from: string, to: string])[];
}

/** Draws one of the forms that have revealed faults in real systems. @param nodes at least two */
export function drawPartition(random: Random, nodes: readonly string[]): Partition {
  const [victim = '', ...others] = random.shuffle(nodes);
  const form = random.pick(['split', 'alone', 'deaf', 'mute', ...(nodes.length > 2 ? ['bridge'] : [])]);
  const middle = random.integer(1, Math.max(1, others.length - 1));
  const [left, right] = [others.slice(0, middle), others.slice(middle)];
  switch (form) {
    case 'deaf':
      return { name: `${victim} hears nobody`, cuts: ways(others, [victim]) };
    case 'mute':
      return { name: `nobody hears ${victim}`, cuts: ways([victim], others) };
    case 'bridge':
      return { name: `${left.join(' ')} | ${right.join(' ')}, both with ${victim}`, cuts: bothWays(left, right) };
    case 'split':
      return { name: `${left.join(' ')} | ${[victim, ...right].join(' ')}`, cuts: bothWays(left, [victim, ...right]) };
    default:
      return { name: `${victim} | ${others.join(' ')}`, cuts: bothWays([victim], others) };
  }
}

function ways(from: readonly string[], to: readonly string[]): [string, string][] {
  return from.flatMap((a) => to.map((b): [string, string] => [a, b]));
}

function bothWays(some: readonly string[], others: readonly string[]): [string, string][] {
  return [...ways(some, others), ...ways(others, some)];
}
