import { expect, test } from 'vitest';
import { successorsBefore } from './leaders.ts';
import { membersOf, world } from '../testing/world.ts';

const NODES = ['n1', 'n2', 'n3'];

test.each([
  { hit: ['n1'], leader: 'n1', successors: NODES },
  { hit: ['n2', 'n3'], leader: 'n1', successors: NODES },
  { hit: [], leader: 'n1', successors: NODES },
  { hit: ['n2'], leader: 'n1', successors: [] },
  { hit: ['api-1', 'api-2'], leader: 'n1', successors: [] },
  { hit: ['n1'], successors: [] },
])('a fault on $hit while $leader leads may make $successors the leader', ({ hit, successors, ...roles }) => {
  const { context } = world({ ...roles, members: membersOf({ node: 3, api: 2 }) });
  expect(successorsBefore(context)(hit)).toEqual(successors);
});
