// Handlers and hooks that never settle.

import { expect, test } from 'vitest';
import { recordedSystem } from './testing/recorder.ts';

const never = (): Promise<void> => new Promise(() => {});

test.each(['started', 'receive', 'stopped'])('a stop gives up on a hanging %s, names it, and frees the id', async (callback) => {
  const { system, clock, story } = recordedSystem();
  const actor = system.spawn<number>(() => ({ receive() {}, [callback]: never }), { id: 'a' });
  actor.tell(1);
  await clock.advanceAsync(60_000);
  const stopped = actor.stop();
  await clock.advanceAsync(29_999);
  expect(system.lookup('a')).toBeDefined();
  await clock.advanceAsync(1);
  expect(system.lookup('a')).toBeUndefined();
  await stopped;
  expect(story()).toEqual(['spawned a', expect.stringContaining(`${callback}() did not end within 30000 ms`), 'stopped a']);
});

test('neither a hanging child nor a hanging hook keeps an actor from restarting', async () => {
  const { system, clock } = recordedSystem({ defaults: { supervision: { stopTimeoutMs: 50, backoffBaseMs: 0 } } });
  const seen: string[] = [];
  const parent = system.spawn<string>((context) => {
    context.spawn<number>(() => ({ receive: never }), { id: 'child' }).tell(1);
    return {
      receive(message) {
        if (message === 'bad') throw new Error(message);
        seen.push(message);
      },
      stopped: never,
    };
  });
  await clock.advanceAsync(1);
  parent.tell('bad');
  parent.tell('good');
  await clock.advanceAsync(100);
  expect(seen).toEqual(['good']);
});

test.each([
  { end: 'resolve', stopTimeoutMs: 50, state: 'stopped' },
  { end: 'reject', stopTimeoutMs: 50, state: 'stopped' },
  { end: 'resolve', stopTimeoutMs: 500, state: 'busy' },
  { end: 'resolve', stopTimeoutMs: Infinity, state: 'busy' },
] as const)(
  'the hook stopped runs once, after a slow handler ($end, limit $stopTimeoutMs)',
  async ({ end, stopTimeoutMs, state }) => {
    const { system, clock } = recordedSystem({ defaults: { supervision: { stopTimeoutMs } } });
    const handler = Promise.withResolvers<void>();
    let hooks = 0;
    const actor = system.spawn<number>(() => ({ receive: () => handler.promise, stopped: async () => void hooks++ }));
    actor.tell(1);
    await clock.advanceAsync(1);
    void actor.stop();
    await clock.advanceAsync(100);
    expect([actor.statistics().state, hooks]).toEqual([state, 0]);
    handler[end]();
    await clock.advanceAsync(1);
    expect([actor.statistics().state, hooks, clock.pendingTimers]).toEqual(['stopped', 1, 0]);
  },
);

test('a negative limit is refused', () => {
  expect(() => recordedSystem({ defaults: { supervision: { stopTimeoutMs: -1 } } })).toThrow('supervision.stopTimeoutMs must be');
});
