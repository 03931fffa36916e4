// Calls of the manager that never settle.

import { expect, test } from 'vitest';
import { ManagerTimeoutError, PoolCreateError, PoolOptionError, type PoolOptions } from './pool.ts';
import { setUp, watch } from './testing/hand-manager.ts';

async function hangInDestroy(options: PoolOptions = {}) {
  const parts = setUp({ max: 1, ...options });
  const destroy = Promise.withResolvers<void>();
  parts.manager.onDestroy = () => destroy.promise;
  (await parts.pool.acquire()).discard('broken');
  return { ...parts, destroy };
}

test.each(['resolve', 'reject'] as const)(
  'a destroy that hangs loses its slot, and frees no second one by a late %s',
  async (end) => {
    const { pool, clock, events, destroy } = await hangInDestroy();
    const next = watch(pool.acquire());
    await clock.advanceAsync(9_999);
    expect(next.state).toBe('pending');
    await clock.advanceAsync(1);
    expect(next.state).toBe('done');
    destroy[end]();
    await clock.advanceAsync(1);
    expect(pool.statistics).toMatchObject({ size: 1, leased: 1, destroying: 0 });
    expect(events.filter(({ type }) => type === 'destroy-failed')).toEqual([
      { type: 'destroy-failed', error: new ManagerTimeoutError('destroy took longer than 10000 ms') },
    ]);
  },
);

test('without a limit the slot stays taken, and the error says by what', async () => {
  const { pool, clock } = await hangInDestroy({ destroyTimeoutMs: Infinity });
  const next = watch(pool.acquire());
  await clock.advanceAsync(30_000);
  expect(String(next.error)).toContain('1 of 1 resources, 0 leased, 0 idle, 1 being destroyed, 1 waiting');
});

test('close reports a destroy that was given up, until it ends', async () => {
  const { pool, clock, destroy } = await hangInDestroy();
  const closed = pool.close({ timeoutMs: Infinity });
  await clock.advanceAsync(10_000);
  expect(await closed).toEqual({ leased: 0, creating: 0, destroying: 1 });
  destroy.resolve();
  await clock.advanceAsync(1);
  expect(await pool.close()).toEqual({ leased: 0, creating: 0, destroying: 0 });
});

test('a create that ignores its signal loses its slot, and its late resource is destroyed', async () => {
  const { pool, clock, manager } = setUp({ max: 1, createTimeoutMs: 100, destroyTimeoutMs: 50 });
  manager.byHand = true;
  const first = watch(pool.acquire());
  const impatient = watch(pool.acquire({ timeoutMs: 149 }));
  const patient = watch(pool.acquire());
  manager.byHand = false;
  await clock.advanceAsync(150);
  expect(first.error).toBeInstanceOf(PoolCreateError);
  expect(String(impatient.error)).toContain('1 being created');
  expect(patient.value?.value).toEqual({ id: 1 });
  manager.pending[0]?.resolve();
  await clock.advanceAsync(1);
  expect(manager.destroyed).toEqual([0]);
  expect(pool.statistics).toMatchObject({ size: 1, leased: 1 });
});

test('a negative limit is refused', () => {
  expect(() => setUp({ destroyTimeoutMs: -1 })).toThrow(PoolOptionError);
});
