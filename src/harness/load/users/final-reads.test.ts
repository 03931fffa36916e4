import { describe, expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { ClientContext, Workload } from '../../scenario/scenario.ts';
import type { Call } from '../../workloads/action.ts';
import type { Driver, KnownMember } from '../../workloads/driver.ts';
import { toOwnMessage } from '../../workloads/checked/queue-guard.ts';
import { driverOf } from '../../workloads/testing/driver-of.ts';
import { readBack } from './final-reads.ts';
import { closedLoop, scenarioOf } from './testing/fake-server.ts';

const member = (id: string, runs = true): KnownMember => ({
  id,
  service: 'db',
  endpoint: `${id}:1`,
  httpEndpoint: `${id}:1`,
  runs,
});

/** Returns what the members last answered, what ordinary reads got, and when all was over. */
async function readAll(
  workloadAt: (nowMs: () => number) => Workload,
  members = [member('a'), member('b')],
  awaited: number[] = [],
) {
  const clock = new VirtualClock();
  const elapsedMs = () => clock.now();
  const workload = workloadAt(elapsedMs);
  const driver = await driverOf<Call>(workload, { clock, services: { other: ['x:1', 'y:1'], db: ['a:1', 'b:1'] } });
  const seen = { members: {} as Record<string, unknown>, ordinary: [] as unknown[] };
  const operation = workload.kind === 'queue' ? 'dequeue' : 'read-all';
  let ended: { problem: string | undefined; endMs: number } | undefined;
  void readBack([{ load: 'a', kind: 'call', workload: workload.kind, operation, awaited }], {
    scenario: scenarioOf({ a: closedLoop(1, '10s', { workload }) }),
    invoke: (read, signal, timeoutMs) => driver.invoke(read as Call, signal, timeoutMs),
    drivers: new Map([['a', driver as Driver]]),
    members,
    timeoutMs: 30_000,
    clock,
    elapsedMs,
    history: {
      async final(_read, _nowMs, invoke) {
        const answer = await invoke();
        seen.ordinary.push(answer.outcome === 'ok' ? answer.value : answer.code);
        return answer;
      },
      async ofMember(name, _read, _atMs, answer) {
        seen.members[name] = answer.outcome === 'ok' ? answer.value : answer.outcome;
      },
    },
  }).then((problem) => (ended = { problem, endMs: clock.now() }));
  // oxlint-disable-next-line no-unmodified-loop-condition -- the reads set it.
  while (ended === undefined) await clock.advanceAsync(200);
  await driver.close();
  return { ...seen, ...ended };
}

/** A set whose member `a` has [1, 2]. */
function set(ofOthers: (nowMs: number) => number[], more = {}) {
  return (nowMs: () => number): Workload => ({
    kind: 'set',
    ...more,
    client({ address }: ClientContext) {
      const own = address();
      return { add: async () => {}, readAll: async () => (own === 'a:1' ? [1, 2] : ofOthers(nowMs())) };
    },
  });
}

const refuse = (message: string) => (): never => {
  throw new Error(message);
};

describe('the members of the service that the client uses', () => {
  test('are asked once if they agree', async () => {
    expect(await readAll(set(() => [2, 1]))).toEqual({ members: { a: [1, 2], b: [2, 1] }, ordinary: [[1, 2]], endMs: 0 });
  });

  test('are asked until they agree', async () => {
    const { members, endMs } = await readAll(set((nowMs) => (nowMs < 3_000 ? [1] : [1, 2])));
    expect(members).toEqual({ a: [1, 2], b: [1, 2] });
    expect(endMs).toBeLessThan(4_000);
  });

  test('get the stated time, and no more', async () => {
    const { members, endMs } = await readAll(set((nowMs) => (nowMs < 3_000 ? [1] : [1, 2]), { convergeWithin: '2s' }));
    expect(members).toEqual({ a: [1, 2], b: [1] });
    expect(endMs).toBeGreaterThanOrEqual(2_000);
  });

  test('get that time from when they are back', async () => {
    const late = set((nowMs) => (nowMs < 15_000 ? refuse('starting')() : nowMs < 20_000 ? [] : [1, 2]));
    expect((await readAll(late)).members).toEqual({ a: [1, 2], b: [1, 2] });
  });

  test('are waited for if they fail, but not if they name a leader', async () => {
    expect(await readAll(set(refuse('disk is broken')))).toMatchObject({ members: { b: 'info' }, endMs: 30_000 });
    expect(await readAll(set(refuse('this is not the leader')))).toMatchObject({ members: { b: 'fail' }, endMs: 0 });
  });

  test.each([
    ['NotWritablePrimary', 'fail'],
    ['not primary and secondaryOk=false', 'fail'],
    ['node is not in primary or secondary state', 'info'],
    ['not master or secondary', 'info'],
    ['could not reach master', 'info'],
  ])('that say "%s" are recorded as %s', async (message, outcome) => {
    expect((await readAll(set(refuse(message)))).members).toMatchObject({ b: outcome });
  });

  test('may not decline as followers if other followers respond', async () => {
    const client = ({ address }: ClientContext) => {
      const own = address();
      return { add: async () => {}, readAll: async () => (own === 'c:1' ? refuse('not the leader')() : [1]) };
    };
    const { members } = await readAll(
      () => ({ kind: 'set', client }),
      ['a', 'b', 'c'].map((id) => member(id)),
    );
    expect(members).toEqual({ a: [1], b: [1], c: 'info' });
  });

  test('include one that joined, but none that has ended', async () => {
    const members = [member('a'), member('b', false), member('c')];
    expect(
      (
        await readAll(
          set(() => [1, 2]),
          members,
        )
      ).members,
    ).toEqual({ a: [1, 2], c: [1, 2] });
  });

  test('are left alone on request, and then the stated time passes', async () => {
    const unasked = set(() => [], { compareMembers: false, convergeWithin: '3s' });
    expect(await readAll(unasked)).toEqual({ members: {}, ordinary: [[1, 2]], endMs: 3_000 });
  });
});

test('the ordinary read waits for acknowledged writes, for 10 s at most', async () => {
  const showingAt =
    (atMs: number) =>
    (nowMs: () => number): Workload => ({
      kind: 'set',
      client: () => ({ add: async () => {}, readAll: async () => (nowMs() < atMs ? [1] : [1, 2]) }),
    });
  expect(await readAll(showingAt(3_000), [], [1, 2])).toMatchObject({ ordinary: [[1, 2]], endMs: 3_000 });
  expect(await readAll(showingAt(11_000), [], [1, 2])).toMatchObject({ ordinary: [[1]], endMs: 10_000 });
});

describe('a queue', () => {
  const queue = (take: (nowMs: number, address: string) => unknown, more = {}) =>
    readAll((nowMs) => ({
      kind: 'queue',
      ...more,
      client({ address }: ClientContext) {
        const own = address();
        return { enqueue: async () => {}, dequeue: async () => take(nowMs(), own) };
      },
    }));

  test('is emptied through every member', async () => {
    const held: Record<string, number[]> = { 'a:1': [1].map(toOwnMessage), 'b:1': [2, 3].map(toOwnMessage) };
    const { ordinary, problem } = await queue((_, address) => held[address]?.shift());
    expect([ordinary.filter(Boolean), ordinary.at(-1), problem]).toEqual([[1, 2, 3].map(toOwnMessage), null, undefined]);
  });

  test('that delivers at least once has time to deliver again', async () => {
    const late = [toOwnMessage(7)];
    const { ordinary, endMs } = await queue((nowMs) => (nowMs >= 8_000 ? late.shift() : null), { consistency: 'at-least-once' });
    expect([ordinary.filter(Boolean), endMs]).toEqual([[toOwnMessage(7)], 18_000]);
  });
});
