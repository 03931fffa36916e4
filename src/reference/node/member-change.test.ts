import { expect, test } from 'vitest';
import type { MemberChange } from '../rpc/backend.ts';
import { membersAfter } from './member-change.ts';

const NOW = { voters: ['a', 'b'], learners: ['c'] };

test.each<[MemberChange['verb'], string, readonly string[], readonly string[]]>([
  ['add', 'd', ['a', 'b'], ['c', 'd']],
  ['add', 'c', ['a', 'b'], ['c']],
  ['add', 'a', ['a', 'b'], ['c']],
  ['promote', 'c', ['a', 'b', 'c'], []],
  ['promote', 'b', ['a', 'b'], ['c']],
  ['remove', 'a', ['b'], ['c']],
  ['remove', 'c', ['a', 'b'], []],
  ['remove', 'd', ['a', 'b'], ['c']],
])('%s %s gives the voters %j and the learners %j', (verb, node, voters, learners) => {
  expect(membersAfter({ verb, node }, NOW)).toEqual({ voters, learners });
});

test('who does not belong to the cluster is not promoted, and the only voter stays', () => {
  expect(() => membersAfter({ verb: 'promote', node: 'd' }, NOW)).toThrow('d does not belong to the cluster: add it first');
  expect(() => membersAfter({ verb: 'remove', node: 'a' }, { voters: ['a'] })).toThrow('a is the only voter');
});
