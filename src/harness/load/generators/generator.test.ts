import { expect, test } from 'vitest';
import { STOP_GRACE_MS } from '../../../runtime/step-timeout.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { Generator } from './generator.ts';
import type { FromGenerator } from './protocol.ts';

/** Asks a generator to run `setup`, and interrupts the run a minute later. */
async function interruptHook() {
  const clock = new VirtualClock();
  const interruption = new AbortController();
  const told: string[] = [];
  const respond = Promise.withResolvers<(message: FromGenerator) => void>();
  const generator = new Generator({
    name: 'the generator',
    wire: {
      listen: ({ message }) => respond.resolve(message),
      tell: ({ type }) => void told.push(type),
      terminate: async () => {},
    },
    ids: undefined,
    clock,
    startLimitMs: Infinity,
    silenceLimitMs: Infinity,
    signal: interruption.signal,
  });
  const send = await respond.promise;
  send({ type: 'ready' });
  await generator.ready;
  const outcome = generator.ask({ type: 'hook', name: 'setup' }, 'hook-ended').then(({ type }) => type, String);
  await clock.advanceAsync(60_000);
  interruption.abort();
  return { clock, generator, told, send, outcome };
}

test('a hook may end within the grace period', async () => {
  const { clock, generator, told, send, outcome } = await interruptHook();
  await clock.advanceAsync(STOP_GRACE_MS - 1);
  send({ type: 'hook-ended' });
  await clock.advanceAsync(60_000);
  expect([await outcome, told, generator.failure]).toEqual(['hook-ended', ['hook'], undefined]);
});

test('a generator that gives up its hook stays available for teardown', async () => {
  const { clock, generator, told, send, outcome } = await interruptHook();
  await clock.advanceAsync(STOP_GRACE_MS);
  expect(told).toEqual(['hook', 'give-up']);
  send({ type: 'hook-ended' });
  await clock.advanceAsync(60_000);
  expect([await outcome, generator.failure]).toEqual(['hook-ended', undefined]);
});

test('a generator that does not respond after an interruption is ended', async () => {
  const { clock, generator, outcome } = await interruptHook();
  await clock.advanceAsync(60_000);
  expect(generator.failure).toBeDefined();
  expect(await outcome).toContain('the generator was stopped, because the run was interrupted');
});
