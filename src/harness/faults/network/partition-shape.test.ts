import { describe, expect, test } from 'vitest';
import { majorityOf } from '../../../runtime/majority.ts';
import { Random } from '../../../runtime/random.ts';
import { CLIENT, directionKey } from '../../links/rule.ts';
import { along, reachesMajority } from '../proofs/leaders.ts';
import { type PartitionRequest, planPartition } from './partition-shape.ts';

const SEEDS = Array.from({ length: 20 }, (_, at) => at);

function plan(request: Partial<PartitionRequest> & Pick<PartitionRequest, 'shape'>, members: number, seed = 1) {
  const names = Array.from({ length: members }, (_, at) => `n${at + 1}`);
  return {
    names,
    ...planPartition({ members: names, leader: 'n1', target: undefined, clients: false, random: new Random(seed), ...request }),
  };
}

/** For each name, those with which it can talk in both directions, itself included. */
function reach(names: readonly string[], blocked: readonly { from: string; to: string }[]): string[][] {
  const keys = new Set(blocked.map(directionKey));
  return names.map((a) => names.filter((b) => !keys.has(`${a}->${b}`) && !keys.has(`${b}->${a}`)));
}

describe('a partition', () => {
  test.each([3, 4, 5, 9].flatMap((members) => SEEDS.map((seed) => [members, seed] as const)))(
    'into halves of %i members leaves a bare majority together and the others apart from it: seed %i',
    (members, seed) => {
      const { names, members: minority, blocked } = plan({ shape: 'halves' }, members, seed);
      expect(minority.length).toBe(members - majorityOf(members));
      for (const [at, reached] of reach(names, blocked).entries())
        expect(reached.length).toBe(minority.includes(names[at] as string) ? minority.length : majorityOf(members));
      expect(new Set(blocked.map(directionKey)).size).toBe(2 * minority.length * majorityOf(members));
    },
  );

  test('into halves befalls different members', () => {
    expect(new Set(SEEDS.map((seed) => plan({ shape: 'halves' }, 3, seed).members.join())).size).toBe(3);
  });

  test.each(SEEDS)('puts the leader where its shape says: seed %i', (seed) => {
    for (const members of [3, 5, 6]) {
      expect(plan({ shape: 'majority' }, members, seed).members).not.toContain('n1');
      expect(plan({ shape: 'majority' }, members, seed).members.length).toBe(members - majorityOf(members));
      expect(plan({ shape: 'minority' }, members, seed).members).toContain('n1');
      expect(plan({ shape: 'minority' }, members, seed).members.length).toBe(members - majorityOf(members));
      expect(plan({ shape: 'isolate-leader' }, members, seed).members).toEqual(['n1']);
    }
  });

  test.each([4, 5, 6, 7, 8, 9].flatMap((members) => SEEDS.slice(0, 5).map((seed) => [members, seed] as const)))(
    'in a ring of %i lets everybody reach a majority, no two the same: seed %i',
    (members, seed) => {
      const { names, blocked } = plan({ shape: 'majorities-ring', leader: undefined }, members, seed);
      const reached = reach(names, blocked);
      for (const [at, others] of reached.entries()) {
        expect(others.length).toBeGreaterThanOrEqual(majorityOf(members));
        expect(others.length).toBeLessThan(members);
        expect(reachesMajority(names[at] as string, names, along(blocked))).toBe(true);
      }
      expect(new Set(reached.map((others) => others.join())).size).toBe(members);
    },
  );

  test.each([3, 4, 5, 9])('with a bridge in %i members leaves one that reaches everybody', (members) => {
    const { names, blocked } = plan({ shape: 'bridge', leader: undefined }, members);
    const reached = reach(names, blocked).map((others) => others.length);
    expect(reached.filter((count) => count === members).length).toBe(1);
    expect(Math.max(...reached.filter((count) => count < members))).toBe(Math.ceil((members - 1) / 2) + 1);
  });

  test('that is one-way blocks what the target says, and nothing else', () => {
    const { blocked, names } = plan({ shape: 'one-way', target: 'n2' }, 3);
    expect(blocked.map(directionKey)).toEqual(['n2->n1', 'n2->n3']);
    expect(reachesMajority('n2', names, along(blocked))).toBe(false);
    expect(reachesMajority('n1', names, along(blocked))).toBe(true);
    const withClients = plan({ shape: 'one-way', target: 'n2', clients: true }, 3);
    expect(withClients.blocked.map(directionKey)).toContain(`n2->${CLIENT}`);
    expect(withClients.blocked.map(directionKey)).not.toContain(`${CLIENT}->n2`);
  });

  test('keeps clients away from those without a majority when it is told to', () => {
    const { blocked } = plan({ shape: 'isolate-leader', clients: true }, 3);
    expect(blocked.map(directionKey).filter((key) => key.includes(CLIENT))).toEqual([`n1->${CLIENT}`, `${CLIENT}->n1`]);
  });

  test.each(['majority', 'minority', 'isolate-leader'] as const)('of the shape %s needs a leader', (shape) => {
    expect(() => plan({ shape, leader: undefined }, 3)).toThrow(
      `a partition of the shape '${shape}' begins only while there is a leader`,
    );
  });
});
