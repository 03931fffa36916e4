import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { Workload } from '../../scenario/scenario.ts';
import type { Call } from '../../workloads/action.ts';
import type { QueueClient } from '../../workloads/checked/queue.ts';
import type { Invoke } from '../../workloads/driver.ts';
import { driverOf } from '../../workloads/testing/driver-of.ts';
import { readBack } from './final-reads.ts';
import { readInitialData } from './initial-reads.ts';
import { planOf } from './plan.ts';
import { closedLoop, scenarioOf } from './testing/fake-server.ts';

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'initial-reads-'));
  vi.stubEnv('TMPDIR', folder);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
});

/** The clock stands still, so a step that waits for a retry never ends. */
async function connect(workload: Workload, isLaunched = false) {
  const clock = new VirtualClock();
  const scenario = scenarioOf({ a: closedLoop(1, '1s', { workload }) });
  const driver = await driverOf<Call>(workload, { clock, namespace: isLaunched ? '' : '_run' });
  onTestFinished(() => driver.close());
  const invoke: Invoke = (operation, signal) => driver.invoke(operation as Call, signal);
  const plan = planOf('a', known(scenario.loads['a'], 'the load').workload, new Random(1), { index: 0, of: 1 });
  const initial: unknown[] = [];
  const context = { scenario, invoke, clock };
  return {
    initial,
    notes: () => driver.notes?.().join() ?? '',
    play: () => invoke(plan.next(), new AbortController().signal),
    readInitial: () =>
      readInitialData({
        ...context,
        drivers: new Map([['a', driver]]),
        isLaunched,
        history: { initial: async (_, value) => void initial.push(value) },
      }),
    drain: () =>
      readBack(plan.finalReads(), {
        ...context,
        drivers: undefined,
        members: [],
        timeoutMs: 30_000,
        history: { final: (_, _now, call) => call(), ofMember: async () => {} },
        elapsedMs: () => 0,
      }),
  };
}

function queueOf(messages: unknown[], more: Partial<QueueClient> = {}, mix = { enqueue: 1, dequeue: 0 }): Workload {
  const client = { enqueue: async (value: unknown) => messages.push(value), dequeue: async () => messages.shift(), ...more };
  return { kind: 'queue', mix, client: () => client };
}

const readCopy = (note = ''): string => readFileSync(/copy in (\S+\.txt)/.exec(note)?.[1] ?? '', 'utf8');

describe('a queue with waiting messages', () => {
  test.for([['invoice'], ['7'], [0], [1_300_000_001], [{ id: 1 }]])('keeps %j as it was, and is refused', async ([first]) => {
    const messages = [first, 'b', 'c'];
    const { refusal } = await (await connect(queueOf(messages))).readInitial();
    expect(messages).toEqual(['b', 'c', first]);
    expect(refusal).toMatch(/^loads\.a: .*took 1 message.*put 1 back/);
    expect(readCopy(refusal)).toBe(`${JSON.stringify(first)}\n`);
  });

  test('is refused behind a system that the run has started, too', async () => {
    const messages = ['a', 'b'];
    expect((await (await connect(queueOf(messages), true)).readInitial()).refusal).toContain('put 1 back');
    expect(messages).toEqual(['b', 'a']);
  });

  test('is not touched if the client has its size', async () => {
    const messages = ['a', 'b'];
    const { refusal } = await (await connect(queueOf(messages, { size: async () => messages.length }))).readInitial();
    expect(refusal).toContain('holds 2 messages');
    expect(messages).toEqual(['a', 'b']);
  });

  test('has a whole copy of a message that cannot be put back', async () => {
    const long = Buffer.alloc(5_000, 0xff);
    const { refusal } = await (
      await connect(queueOf([long], { enqueue: () => Promise.reject(new Error('full')) }))
    ).readInitial();
    expect(refusal).toContain('1 MAY BE MISSING from the queue, because enqueue failed (full)');
    expect(JSON.parse(readCopy(refusal))).toEqual({ base64: long.toString('base64') });
  });

  test('has that message in the refusal if no file can be written', async () => {
    vi.stubEnv('TMPDIR', join(tmpdir(), 'missing'));
    const long = 'x'.repeat(500);
    expect((await (await connect(queueOf([long]))).readInitial()).refusal).toContain(`No copy could be saved of "${long}"`);
  });

  test('gets no NaN in place of a message that the client has converted', async () => {
    const messages = ['a', 'b'];
    const run = await connect(queueOf(messages, { dequeue: async () => Number(messages.shift()) }));
    expect((await run.readInitial()).refusal).toContain(
      '1 MAY BE MISSING from the queue, because your dequeue turned it into NaN',
    );
    expect(messages).toEqual(['b']);
  });

  test('gets no second dequeue from a client that cannot parse them', async () => {
    const messages = ['a', 'b'];
    const run = await connect(queueOf([], { dequeue: async () => JSON.parse(messages.shift() ?? 'null') }));
    expect((await run.readInitial()).refusal).toContain('may have taken one');
    expect(messages).toEqual(['b']);
  });
});

describe('a queue that is empty before the load', () => {
  test("is drained of the run's own messages", async () => {
    const messages: unknown[] = [];
    const run = await connect(queueOf(messages, { dequeue: async () => messages.shift()?.toString() }));
    expect(await run.readInitial()).toEqual({ highestValue: 0, notes: [] });
    await Promise.all([run.play(), run.play()]);
    expect(messages).toEqual([1_300_000_001, 1_300_000_002]);
    expect(await run.drain()).toBeUndefined();
    expect([messages, run.notes()]).toEqual([[], '']);
  });

  test('keeps the messages that the final drain meets', async () => {
    const messages: unknown[] = [];
    const run = await connect(queueOf(messages));
    await run.play();
    messages.push(1, 2);
    expect(await run.drain()).toBe('the final dequeue of queue failed: foreign-message');
    expect(await run.play()).toMatchObject({ outcome: 'fail', code: 'foreign-message' });
    expect(messages).toEqual([2, 1]);
    expect(run.notes()).toContain("may still hold the run's own messages");
  });

  test('keeps the messages that concurrent dequeues take', async () => {
    const messages = ['a', 'b', 'c', 'd'];
    const run = await connect(queueOf(messages, {}, { enqueue: 0, dequeue: 1 }));
    await Promise.all([run.play(), run.play(), run.play()]);
    await run.play();
    expect(messages).toEqual(['d', 'a', 'b', 'c']);
    expect(readCopy(run.notes())).toBe('"a"\n"b"\n"c"\n');
  });

  test('shows the checker a message that a system of the run has made up', async () => {
    const run = await connect(queueOf(['garbage'], {}, { enqueue: 0, dequeue: 1 }), true);
    expect(await run.play()).toEqual({ outcome: 'ok', value: 'garbage' });
  });
});

test.for([
  { value: 42, isLaunched: false, isRefused: true },
  { value: 'text', isLaunched: false, isRefused: true },
  { value: 0, isLaunched: false, isRefused: false },
  { value: 42, isLaunched: true, isRefused: false },
])('a register that holds $value: launched $isLaunched, refused $isRefused', async ({ value, isLaunched, isRefused }) => {
  const client = () => ({ read: async (key: string) => (/\b0$/.test(key) ? value : null), write: async () => {} });
  const run = await connect({ kind: 'registers', keys: 1, client }, isLaunched);
  expect((await run.readInitial()).refusal?.includes('would overwrite') ?? false).toBe(isRefused);
  expect(run.initial).toEqual(isRefused ? [] : [value]);
});
