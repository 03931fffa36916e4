import { expect, test, vi } from 'vitest';
import { withLeader } from './with-leader.ts';

/** Each wait for a leader takes the next answer. */
function roles(elects: boolean, ...answers: boolean[]) {
  const waitForLeader = () => (answers.shift() ? Promise.resolve('n1') : Promise.reject(new Error('no leader')));
  return { elects, leader: () => undefined, waitForLeader };
}

test('clients may make the leader, but there must be one in the end', async () => {
  const connect = vi.fn<() => Promise<string>>(() => Promise.resolve('connected'));
  expect(await withLeader(roles(false, false, true), connect)).toBe('connected');
  expect(connect).toHaveBeenCalledOnce();
  await expect(withLeader(roles(false, false, false), connect)).rejects.toThrow('no leader');
});

test('a setup that needs a leader is tried again when there is one', async () => {
  const failing = () =>
    vi.fn<() => Promise<string>>(() => Promise.resolve('connected')).mockRejectedValueOnce(new Error('read only'));
  expect(await withLeader(roles(false, false, true), failing())).toBe('connected');
  await expect(withLeader(roles(false, false, false), failing())).rejects.toThrow('read only');
  await expect(withLeader(roles(false, true, true), failing())).rejects.toThrow('read only');
});

test('a system that elects by itself must do so first', async () => {
  const connect = vi.fn<() => Promise<void>>(() => Promise.resolve());
  await expect(withLeader(roles(true, false, true), connect)).rejects.toThrow('no leader');
  expect(connect).not.toHaveBeenCalled();
});
