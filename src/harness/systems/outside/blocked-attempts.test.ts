import { expect, test } from 'vitest';
import { BlockedAttempts } from './blocked-attempts.ts';

test.for([
  ['at its first refusal', 'round round db', true],
  ['after retries during which no round succeeded', 'db minute db minute db', true],
  ['after a retry in the next round', 'db round db', true],
  ['at its only refusal, while the rounds go on without it', 'db round round round', true],
  ['at the refusal of another server than its telemetry', 'telemetry round round telemetry db', true],
  ['without any refusal', 'round', false],
  ['long after a refusal', 'telemetry minute', false],
  ['after it has worked without the server', 'telemetry round round telemetry', false],
] as const)('a member that exits %s (%s) is excused: %s', ([, story, isExcused]) => {
  const attempts = new BlockedAttempts();
  let nowMs = 0;
  for (const step of story.split(' ')) {
    if (step === 'round') attempts.countSuccessfulRound();
    else if (step === 'minute') nowMs += 60_000;
    else attempts.add('worker', step, nowMs);
  }
  expect(attempts.explainsExit('worker', nowMs + 500)).toBe(isExcused);
  expect(attempts.explainsExit('api', nowMs + 500)).toBe(false);
});
