// `setup`, and members that join and leave.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { beginFault } from '../../../faults/scheduling/begin-fault.ts';
import type { UntimedFault } from '../../../faults/fault-kind.ts';
import { membersOf, world } from '../../../faults/testing/world.ts';
import { launchPrograms } from '../../testing/launch-programs.ts';
import { type ProcessMember, processes, processesSchema } from './options.ts';

const note = (text: string) => ['sh', '-c', 'echo "$0" >> notes', text];
const sleeper = {
  command: ({ name, data }: ProcessMember) => ['sh', '-c', `echo ${name} >> notes; touch ${data}/file; echo up; exec sleep 600`],
  ready: { output: 'up' },
};
const notesIn = (folder: string) => readFileSync(join(folder, 'notes'), 'utf8').trim().split('\n');

test('setup runs once, after all services have started, and its member lives on', async () => {
  const { system, folder } = await launchPrograms({
    db: { ...sleeper, count: 2, setup: ({ name }) => note(`setup on ${name}`) },
    api: { ...sleeper, after: ['db'] },
  });
  expect(notesIn(folder).slice(2)).toEqual(['api', 'setup on db-1']);
  expect(await system.processes?.shutDown('db-1')).toBe('in good order, by SIGTERM');
  await system.processes?.restart('db-1');
  expect(notesIn(folder).slice(4)).toEqual(['db-1']);
});

test.each([
  [() => ['sh', '-c', 'echo too few nodes; exit 1'], 30_000, /db: setup failed: sh ended with exit code 1.*too few nodes/s],
  [() => Promise.reject(new Error('refused')), 30_000, 'db: setup failed: refused'],
  [() => new Promise<void>(() => {}), 1_000, 'db: setup failed: the function took longer than 1.0s'],
  [() => 'redis-cli' as never, 30_000, /db: setup: it must return/],
])('a setup that fails says why: %#', async (setup, readyWithin, message) => {
  await expect(launchPrograms({ db: { command: ['sleep', '600'], ready: 'started', readyWithin, setup } })).rejects.toThrow(
    message,
  );
});

test('a spare member joins, another leaves, and faults choose among those that are there', async () => {
  const { system, addresses, folder } = await launchPrograms({
    db: {
      ...sleeper,
      count: 2,
      spare: 1,
      setup: (member) => note(`${member.addresses('db').length} others`),
      join: (member) => note(`${member.name} joins ${member.addresses('db').length}`),
      leave: ({ name }) => (name === 'db-2' ? ['false'] : note(`${name} leaves`)),
    },
  });
  const surroundings = { ...world({ members: membersOf({ db: 2 }) }).context, system };
  const run = async (fault: UntimedFault) => {
    const active = await beginFault(fault, surroundings);
    await active.end();
    expect((await active.proof()).proven).toBe(true);
    return active.members;
  };
  expect([addresses.names, addresses.services?.['db']?.length]).toEqual([['db-1'], 1]);
  await expect(run({ kind: 'crash', target: 'db-2' })).rejects.toThrow('db-2 has not joined, or has left');
  await expect(run({ kind: 'leave', target: 'db-1' })).rejects.toThrow(
    'db-1 cannot leave, because it is the last instance of db',
  );
  expect(await run({ kind: 'join', target: 'db' })).toEqual(['db-2']);
  await expect(run({ kind: 'join', target: 'db' })).rejects.toThrow('db has no member that could join');
  await expect(run({ kind: 'leave', target: 'db-2' })).rejects.toThrow('db-2: leave failed: false ended with exit code 1');
  expect(await run({ kind: 'leave', target: 'db-1' })).toEqual(['db-1']);
  expect(existsSync(join(folder, 'db-1', 'file'))).toBe(false);
  expect(await run({ kind: 'crash', target: 'all' })).toEqual(['db-2']);
  expect(await run({ kind: 'join', target: 'db-1' })).toEqual(['db-1']);
  expect(notesIn(folder)).toEqual(['db-1', '0 others', 'db-2', 'db-2 joins 1', 'db-1 leaves', 'db-2', 'db-1', 'db-1 joins 1']);
  expect(system.events.filter((event) => event.type === 'exited' && !event.expected)).toEqual([]);
});

test('not every member can be spare', () => {
  const { error } = processesSchema.safeParse(processes({ db: { command: ['db'], count: 2, spare: 2 } }));
  expect(error?.issues[0]?.message).toContain('must be less than count (2)');
});
