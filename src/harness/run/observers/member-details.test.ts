import { expect, test } from 'vitest';
import type { SeenMember } from '../../systems/members/seen-member.ts';
import { MemberDetails } from './member-details.ts';

test('readiness is polled once a second, and only while operations fail after a fault has begun', async () => {
  let nowMs = 0;
  const api = { id: 'api', readinessPath: '/ready?token=abc', pollReadiness: async () => nowMs < 4_000 } as unknown as SeenMember;
  const events = [
    { type: 'exited', member: 'job', wallMs: 900, expected: true, how: 'exit code 0', code: 0, signal: null } as const,
  ];
  const details = new MemberDetails({ seen: [api], events }, () => nowMs);
  for (; nowMs < 5_000; nowMs += 100) {
    if (nowMs === 1_000) details.faultBegan();
    details.ended({ outcome: nowMs >= 1_000 && nowMs < 3_000 ? 'ok' : 'fail' });
    await Promise.resolve();
  }
  const polls = [
    { atMs: 3_000, isReady: true },
    { atMs: 4_000, isReady: false },
  ];
  expect(details.finish(1_000)).toEqual({
    exits: [{ member: 'job', atMs: -100, code: 0 }],
    readiness: [{ member: 'api', path: '/ready', polls }],
  });
});
