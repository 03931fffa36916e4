import { expect, test } from 'vitest';
import { withFault } from './scenario-result.ts';

const faults = [
  { kind: 'partition', target: 'api and redis', startMs: 5_000, endMs: 7_000 },
  { kind: 'crash', target: 'redis', startMs: 12_000, endMs: 13_000 },
];
const check = { checker: 'linearizability', verdict: 'violated', operations: 9, durationMs: 1, counts: {} } as const;

test.each([
  [4_000, 'a stale read; 4.0s after the start, 1.0s before partition of api and redis'],
  [6_000, 'a stale read; 6.0s after the start, during partition of api and redis'],
  [8_500, 'a stale read; 8.5s after the start, 1.5s after the end of partition of api and redis'],
  [12_000, 'a stale read; 12.0s after the start, during crash of redis'],
  [20_000, 'a stale read; 20.0s after the start, 7.0s after the end of crash of redis'],
])('a violation at %i ms says which fault it met', (atMs, reason) => {
  expect(withFault({ ...check, atMs, reason: 'a stale read' }, faults).reason).toBe(reason);
});

test('the explanation that begins with the reason says it as well, so that nobody reads it twice', () => {
  const explained = withFault({ ...check, atMs: 1, reason: 'a stale read', explanation: 'violated\n  a stale read\n  ...' }, []);
  expect(explained.explanation).toContain(explained.reason);
});

test('of several writes that were lost it says when the first one was made', () => {
  const lost = { ...check, atMs: 11_990, reason: '2 lost (7, 8)', counts: { lost: 2 } };
  expect(withFault(lost, faults).reason).toBe('2 lost (7, 8); the first 12.0s after the start, 10.0ms before crash of redis');
});

test('one without a name or a time says what is known', () => {
  expect(withFault({ ...check, atMs: 12_500 }, faults).reason).toBe('12.5s after the start, during crash of redis');
  expect(withFault(check, faults)).toBe(check);
});
