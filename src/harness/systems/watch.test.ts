import { expect, test } from 'vitest';
import { SystemWatch } from './watch.ts';
import type { SystemEvent } from './running-system.ts';

const exited = { type: 'exited', expected: true, how: 'SIGKILL' } as const;

test('a member that was killed and came back is up, also if it never says whether it leads', () => {
  const events: SystemEvent[] = [
    { type: 'started', member: 'postgres', wallMs: 900 },
    { ...exited, member: 'postgres', wallMs: 2_000 },
    { type: 'started', member: 'postgres', wallMs: 3_000 },
  ];
  expect(new SystemWatch(events).roles(1_000)).toEqual([
    { atMs: 1_000, node: 'postgres', role: 'down', term: 0 },
    { atMs: 2_000, node: 'postgres', role: 'up', term: 0 },
  ]);
});

test('one that says its role before it serves keeps it', () => {
  const events: SystemEvent[] = [
    { ...exited, member: 'n1', wallMs: 1 },
    { type: 'role', member: 'n1', wallMs: 2, role: 'follower', term: 3 },
    { type: 'started', member: 'n1', wallMs: 3 },
  ];
  expect(new SystemWatch(events).roles(0).map(({ role }) => role)).toEqual(['down', 'follower']);
});
