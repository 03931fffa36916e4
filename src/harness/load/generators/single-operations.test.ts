import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { validateScenario } from '../../scenario/validate.ts';
import { SingleOperations } from './single-operations.ts';

const ORDER = { maxOperations: 200, durationMs: 100, timeoutMs: 1_000, users: 3 };

function prepare(workloads, answer = () => ({ outcome: 'ok' }), tookMs = 10) {
  const entries = Object.entries(workloads).map(([name, workload]) => [
    name,
    { executor: 'constant-vus', vus: 8, duration: '1s', workload },
  ]);
  const { loads } = validateScenario(
    { name: 'store', description: 'A store.', warmup: 0, loads: Object.fromEntries(entries) },
    'test',
  );
  const clock = new VirtualClock();
  const sent = [];
  const invoke = async (operation) => (sent.push(operation), await sleep(clock, tookMs), answer(operation));
  const players = { drivers: { loads, invoke }, started: new Map(), generators: 1, random: new Random(1) };
  const operations = new SingleOperations(clock);
  const play = async (kind) => {
    const playing = operations.play({ ...ORDER, kind }, players, new AbortController().signal);
    await clock.advanceAsync(10_000);
    return playing;
  };
  return { kinds: operations.listKinds(players), play, sent };
}

test('reads and writes are sent apart, by each user equally often, with values above those of the load', async () => {
  const { kinds, play, sent } = prepare({ clients: { kind: 'registers', mix: { read: 9, write: 1 } } });
  expect(kinds.map(({ name }) => name)).toEqual(['read', 'write']);
  expect((await play(kinds[1])).timesMs).toEqual(Array(12).fill(10));
  expect(new Set(sent.map(({ operation }) => operation))).toEqual(new Set(['write']));
  expect(sent.map(({ user }) => user).join('')).toBe('012012012012');
  expect(Math.min(...sent.map(({ value }) => value))).toBeGreaterThan(2 ** 30);
});

test('a batch ends after its first failures, and names them', async () => {
  const { kinds, play } = prepare({ clients: { kind: 'set' } }, () => ({ outcome: 'fail', code: 'no-leader' }));
  expect(await play(kinds[0])).toEqual({ timesMs: [], codes: ['no-leader', 'no-leader', 'no-leader'] });
});

test('an operation that hangs is cut off', async () => {
  const { kinds, play } = prepare({ clients: { kind: 'set' } }, undefined, 5_000);
  expect(await play(kinds[0])).toEqual({ timesMs: [], codes: ['cut-off'] });
});
