import { describe, expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { Progress } from './progress.ts';
import { isQuorum, isQuorumOfLeader } from './quorum.ts';

const VOTERS = ['a', 'b', 'c', 'd', 'e'];

describe('a quorum', () => {
  test.each([
    [1, 1],
    [2, 2],
    [3, 2],
    [4, 3],
    [5, 3],
  ])('of %d voters has %d', (size, least) => {
    const voters = VOTERS.slice(0, size);
    for (let agreeing = 0; agreeing <= size; agreeing++)
      expect(isQuorum({ voters }, (voter) => voters.indexOf(voter) < agreeing)).toBe(agreeing >= least);
  });

  test('does not need those who are no voters, and does not count them', () => {
    const asked: string[] = [];
    expect(isQuorum({ voters: ['a', 'b', 'c'] }, (voter) => (asked.push(voter), voter === 'a'))).toBe(false);
    expect(asked).toEqual(['a', 'b', 'c']);
  });

  test('takes both majorities while the voters change', () => {
    const joint = { voters: ['c', 'd', 'e'], outgoing: ['a', 'b', 'c'] };
    const decide = (agreeing: string) => isQuorum(joint, (voter) => agreeing.includes(voter));
    expect(['abc', 'cde', 'ab', 'de', 'c'].filter(decide)).toEqual([]);
    expect(['abde', 'acd', 'bce'].every(decide)).toBe(true);
  });

  test('never decides beside another one, before, while and after the voters change; learners have no part in it', () => {
    const random = new Random(5);
    const draw = () => VOTERS.filter(() => random.chance(0.6));
    for (let round = 0; round < 2_000; round++) {
      const [before, after] = [draw(), draw()];
      if (before.length === 0 || after.length === 0) continue;
      const joint = { voters: after, outgoing: before, learners: draw() };
      const [one, other] = [draw(), draw()];
      const isDisjoint = one.every((id) => !other.includes(id));
      for (const configuration of [{ voters: before }, joint, { voters: after }]) {
        const decides = isQuorum(configuration, (id) => one.includes(id)) && isQuorum(joint, (id) => other.includes(id));
        expect(decides && isDisjoint).toBe(false);
      }
    }
  });

  test('of nobody is none', () => expect(isQuorum({ voters: [] }, () => true)).toBe(false));

  test('of a leader leaves out who recovers from the loss of its disk', () => {
    const followers = new Map(['b', 'c'].map((id) => [id, new Progress(1, 1, 0)]));
    const configuration = { voters: ['a', 'b', 'c'] };
    const isB = (progress: Progress) => progress === followers.get('b');
    expect(isQuorumOfLeader(configuration, followers, true, isB)).toBe(true);
    expect(isQuorumOfLeader(configuration, followers, false, isB)).toBe(false);
    (followers.get('b') as Progress).recovery = { round: 1, upTo: 1 };
    expect(isQuorumOfLeader(configuration, followers, true, isB)).toBe(false);
  });
});
