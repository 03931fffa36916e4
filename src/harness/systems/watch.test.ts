import { expect, test } from 'vitest';
import { ClusterWatch } from './watch.ts';
import type { ClusterEvent } from './running-system.ts';

const exited = { type: 'exited', expected: true, how: 'SIGKILL' } as const;

test('a member that was killed and came back is up, also if it never says whether it leads', () => {
  const events: ClusterEvent[] = [
    { type: 'started', node: 'postgres', wallMs: 900 },
    { ...exited, node: 'postgres', wallMs: 2_000 },
    { type: 'started', node: 'postgres', wallMs: 3_000 },
  ];
  expect(new ClusterWatch(events).roles(1_000)).toEqual([
    { atMs: 1_000, node: 'postgres', role: 'down', term: 0 },
    { atMs: 2_000, node: 'postgres', role: 'up', term: 0 },
  ]);
});

test('one that says its role before it serves keeps it', () => {
  const events: ClusterEvent[] = [
    { ...exited, node: 'n1', wallMs: 1 },
    { type: 'role', node: 'n1', wallMs: 2, role: 'follower', term: 3 },
    { type: 'started', node: 'n1', wallMs: 3 },
  ];
  expect(new ClusterWatch(events).roles(0).map(({ role }) => role)).toEqual(['down', 'follower']);
});
