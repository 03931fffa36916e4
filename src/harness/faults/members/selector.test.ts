// A database with a leader, two servers in front of it, and a cache.

import { describe, expect, test } from 'vitest';
import { CLIENT } from '../../links/rule.ts';
import { beginFault, lacksLeader, subjectOf } from '../scheduling/begin-fault.ts';
import { faultProblems } from '../fault-options.ts';
import { chooseMembers, mayMeet, ROLE_ADVICE } from './selector.ts';
import { fakeLinks } from '../testing/fake-links.ts';
import { membersOf, world } from '../testing/world.ts';

const SHOP = membersOf({ db: 3, api: 2, cache: 1 }, ['db']);
const shop = (leader?: string) => world({ members: SHOP, ...(leader !== undefined && { leader }) }).context;

describe('a target', () => {
  test.each([
    ['cache', ['cache']],
    ['api-2', ['api-2']],
    ['api', ['api-1', 'api-2']],
    ['db', ['db-1', 'db-2', 'db-3']],
    ['all of api', ['api-1', 'api-2']],
    ['leader', ['db-2']],
    ['leader of db', ['db-2']],
    ['all', SHOP.map(({ id }) => id)],
  ])('%s means %j', (selector, members) => {
    expect(chooseMembers(selector, shop('db-2'))).toEqual(members);
  });

  test('with a role means members of the service that has it', () => {
    const drawn = new Set<string>();
    const context = shop('db-2');
    for (let draw = 0; draw < 100; draw++) {
      for (const member of chooseMembers('follower', context)) drawn.add(member);
      expect(chooseMembers('majority of db', context)).toHaveLength(2);
      expect(['api-1', 'api-2']).toContain(chooseMembers('random of api', context)[0]);
    }
    expect([...drawn].sort()).toEqual(['db-1', 'db-3']);
  });

  test.each([
    [
      'apj',
      "faults[0].target must be one of leader, follower, random, all, majority, minority, db, api, db-1, db-2, db-3, api-1, api-2, cache, not 'apj'; did you mean 'api'?",
    ],
    [
      'leader of api',
      `faults[0].target cannot be 'leader of api': the run does not know which member leads api. Name a member instead, such as 'api-1'. ${ROLE_ADVICE}`,
    ],
    [
      'minority of api',
      "faults[0].target cannot be 'minority of api': a majority of 2 is all of them. Name one member instead, such as 'api-1'",
    ],
  ])('%s is refused', (target, message) => {
    expect(faultProblems({ kind: 'crash', target }, 'faults[0]', SHOP)).toEqual([message]);
  });

  test('that is a role must name its service where several could be meant, or none', () => {
    const plain = SHOP.map((member) => ({ ...member, hasRoles: false }));
    expect(faultProblems({ kind: 'crash', target: 'leader' }, 'faults[0]', plain)).toEqual([
      `faults[0].target must name a service, such as 'leader of db': there are db, api, cache. The run does not know their leaders either. ${ROLE_ADVICE}`,
    ]);
  });

  test.each([
    ['api', 'api-1', true],
    ['api', 'db', false],
    ['all', 'cache', true],
    ['leader', 'api-1', false],
  ])('%s and %s have somebody in common: %s', (one, other, meet) => {
    expect(mayMeet(one, other, SHOP)).toBe(meet);
    expect(mayMeet(other, one, SHOP)).toBe(meet);
  });
});

describe('traffic', () => {
  const disturbed = async (options: object) => {
    const links = fakeLinks([...SHOP.map(({ id }) => id), CLIENT]);
    const context = shop('db-2');
    const fault = { kind: 'bandwidth', bytesPerSecond: 1, ...options };
    const { members } = await beginFault(fault, { ...context, system: { ...context.system, network: links } });
    return { members, directions: links.calls.map((call) => call.split(' ')[1]), subject: subjectOf(fault) };
  };

  test('between two sides is theirs alone, in both directions', async () => {
    expect(await disturbed({ between: ['api', 'leader'] })).toEqual({
      members: ['api-1', 'api-2', 'db-2'],
      directions: ['api-1->db-2', 'db-2->api-1', 'api-2->db-2', 'db-2->api-2'],
      subject: 'api and leader',
    });
  });

  test('may be that with the load', async () => {
    const { members, directions } = await disturbed({ between: ['load', 'cache'] });
    expect(members).toEqual(['cache']);
    expect(directions).toEqual([`${CLIENT}->cache`, `cache->${CLIENT}`]);
  });

  test('of a target is that with everybody else', async () => {
    const { directions } = await disturbed({ target: 'cache', links: 'peers' });
    expect(directions).toHaveLength(2 * (SHOP.length - 1));
    expect(directions).not.toContain(`cache->${CLIENT}`);
  });

  test('needs a leader when one side is one', () => {
    const fault = { kind: 'bandwidth', between: ['api-1', 'leader of db'] } as const;
    expect(lacksLeader(fault, shop())).toBe(true);
    expect(lacksLeader(fault, shop('db-1'))).toBe(false);
  });

  test.each([
    [{ between: ['api-1', 'api-1'] }, "faults[0].between must be two sides, not 'api-1' twice"],
    [{ between: ['api-1', 'dp'] }, "did you mean 'db'?"],
    [{ between: ['api-1', 'db'], target: 'cache' }, 'faults[0] must have either a target or `between`, not both'],
    [{}, "faults[0] needs a target: target: 'leader', or between: ['load', 'leader']"],
  ])('of %j is refused', (options, message) => {
    const fault = { kind: 'latency', ...options } as Parameters<typeof faultProblems>[0];
    expect(faultProblems(fault, 'faults[0]', SHOP).join('\n')).toContain(message);
  });
});
