import { expect, test, vi } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { processes } from '../../scenario/scenario.ts';
import { validateScenario } from '../../scenario/validate.ts';
import { requireReadableRoles, withLeader } from './with-leader.ts';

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

test.each([
  ['returns a wrong value', { hasWrongValue: true }, 'a fault needs the leader of b, but it says Leader'],
  ['returns a wrong value until the election', { hasWrongValue: true, electedMs: 5_000 }, 'begins'],
  ['returns a wrong value, and the fault is optional', { hasWrongValue: true, optional: true }, 'begins'],
  ['knows no leader yet', { hasWrongValue: false }, 'begins'],
])(
  'the role of a second service %s',
  async (_, given: { hasWrongValue: boolean; electedMs?: number; optional?: boolean }, outcome) => {
    const { hasWrongValue, electedMs = Infinity, optional = false } = given;
    const service = { count: 3, command: ['db'], role: async () => undefined };
    const scenario = validateScenario(
      {
        name: 'two',
        description: 'For a test.',
        warmup: '0s',
        system: processes({ a: service, b: service }),
        loads: { a: { executor: 'constant-vus', vus: 1, duration: '20s', workload: { kind: 'http', url: '/' } } },
        faults: [{ kind: 'crash', target: 'leader of b', at: '2s', duration: '1s', optional }],
      },
      'two',
    );
    const clock = new VirtualClock();
    const electedAtMs = clock.now() + electedMs;
    const ofBoth = {
      ...roles(false),
      leader: (name?: string) => (name !== 'b' || clock.now() >= electedAtMs ? 'somebody' : undefined),
      answers: () => ({ text: 'it says Leader', hasWrongValue }),
    };
    const ended = requireReadableRoles(scenario, ofBoth, { clock, signal: new AbortController().signal }).then(
      () => 'begins',
      (error: Error) => error.message,
    );
    await clock.advanceAsync(31_000);
    expect(await ended).toBe(outcome);
  },
);
