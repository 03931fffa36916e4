import { expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import type { StatusResponse } from './api/etcd-api.ts';
import type { SystemEvent } from '../../running-system.ts';
import { EtcdRoles } from './roles.ts';

const idOf = (member: string) => `1${member.slice(1)}`;

function watched() {
  const clock = new VirtualClock();
  const said = new Map<string, StatusResponse>();
  const told: string[] = [];
  const endpoints = new Map(
    ['n1', 'n2', 'n3'].map((member) => {
      const status = () => {
        const answer = said.get(member);
        return answer === undefined ? Promise.reject(new Error('nobody listens')) : Promise.resolve(answer);
      };
      return [member, { status }];
    }),
  );
  const onEvent = (event: Extract<SystemEvent, { type: 'role' }>) => told.push(`${event.member} ${event.role} ${event.term}`);
  const roles = new EtcdRoles({ endpoints, clock, onEvent });
  return {
    roles,
    says: (member: string, leader: string | undefined, term: number) =>
      said.set(member, {
        header: { memberId: idOf(member) },
        raftTerm: String(term),
        ...(leader !== undefined && { leader: idOf(leader) }),
      }),
    silent: (member: string) => said.delete(member),
    /** Returns the events since the last call. */
    hear: async () => {
      await clock.advanceAsync(300);
      return told.splice(0);
    },
  };
}

test('changes are told once, and silence is none', async () => {
  const { roles, says, silent, hear } = watched();
  says('n1', undefined, 1);
  expect(await hear()).toEqual(['n1 candidate 1']);
  for (const member of ['n1', 'n2', 'n3']) says(member, 'n2', 2);
  expect((await hear()).sort()).toEqual(['n1 follower 2', 'n2 leader 2', 'n3 follower 2']);
  expect(await hear()).toEqual([]);
  silent('n3');
  expect(await hear()).toEqual([]);
  says('n3', 'n2', 2);
  expect(await hear()).toEqual([]);
  // n3 ended in between.
  roles.forget('n3');
  expect(await hear()).toEqual(['n3 follower 2']);
  await roles.stop();
});

test('a new leader is told when it says its own term, not while it still says that of the one before', async () => {
  const { roles, says, silent, hear } = watched();
  for (const member of ['n1', 'n2', 'n3']) says(member, 'n2', 2);
  await hear();
  silent('n2');
  // Elected, but its first entry is not applied yet.
  says('n1', 'n1', 2);
  expect(await hear()).toEqual([]);
  says('n1', 'n1', 3);
  expect(await hear()).toEqual(['n1 leader 3']);
  // The old leader does not know yet that it has lost.
  says('n2', 'n2', 2);
  expect(await hear()).toEqual([]);
  says('n2', 'n1', 3);
  expect(await hear()).toEqual(['n2 follower 3']);
  await roles.stop();
});
