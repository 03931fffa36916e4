import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import type { SystemEvent } from '../running-system.ts';
import { EventLog } from './event-log.ts';
import { reportedRoles } from './reported-roles.ts';

const leads = (member: string, term: number): SystemEvent => ({ type: 'role', member, wallMs: 0, role: 'leader', term });
const exits = (member: string): SystemEvent => ({ type: 'exited', member, wallMs: 0, expected: false, how: 'out of memory' });

test('when no leader is elected, the error names the members that ended', async () => {
  const log = new EventLog<SystemEvent>();
  const roles = reportedRoles(log, systemClock, { elects: true });
  await expect(roles.waitForLeader(1)).rejects.toThrow("no leader was elected within 1 ms; see the nodes' logs for the reason");
  log.add(exits('n2'));
  await expect(roles.waitForLeader(1)).rejects.toThrow('within 1 ms; n2 ended by itself (out of memory)');
});

test('the leader is the running one of the highest term', async () => {
  const log = new EventLog<SystemEvent>();
  const roles = reportedRoles(log, systemClock, { elects: true });
  const first = roles.waitForLeader(60_000);
  log.add(leads('n1', 2));
  log.add(leads('n2', 1));
  expect([await first, roles.leader(), roles.leader('node')]).toEqual(['n1', 'n1', 'n1']);
  log.add(exits('n1'));
  expect(roles.leader()).toBeUndefined();
});

test('each service may have a leader', () => {
  const log = new EventLog<SystemEvent>();
  const roles = reportedRoles(log, systemClock, { elects: false, serviceOf: (member) => member.split('-')[0] });
  log.add(leads('db-1', 1));
  log.add(leads('queue-2', 2));
  expect([roles.leader('db'), roles.leader('queue')]).toEqual(['db-1', 'queue-2']);
  log.add(exits('queue-2'));
  expect([roles.leader('db'), roles.leader('queue')]).toEqual(['db-1', undefined]);
});

test.each([
  { elects: false, after: 'db-2' },
  { elects: true, after: undefined },
])('after a claim that is given up, the one before it counts again, unless it lost an election: $elects', ({ elects, after }) => {
  for (const end of [exits('db-1'), { ...leads('db-1', 3), role: 'follower' as const }]) {
    const log = new EventLog<SystemEvent>();
    const roles = reportedRoles(log, systemClock, { elects });
    for (const event of [leads('db-2', 2), leads('db-1', 3)]) log.add(event);
    expect(roles.leader()).toBe('db-1');
    log.add(end);
    expect(roles.leader()).toBe(after);
  }
});
