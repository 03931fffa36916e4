import { expect, test } from 'vitest';
import { sleep, systemClock } from '../../runtime/clock.ts';
import { collect, prepareCollected } from './collector.ts';
import { getReady } from './ready-benchmark.ts';
import * as standIn from './vitest-stand-in.ts';

/** Calls each benchmark that `file` declares once, and returns their names. */
async function runOnce(file: () => void): Promise<string[]> {
  const { collected } = await collect(
    async () => file(),
    () => false,
  );
  const suite = await prepareCollected(collected);
  for (const benchmark of suite.benchmarks) await getReady(benchmark);
  await suite.close?.();
  return suite.benchmarks.map(({ name }) => name);
}

test('beforeEach and afterEach run around each benchmark of their describe', async () => {
  const calls: string[] = [];
  const note = (word: string) => () => calls.push(word);
  await runOnce(() => {
    standIn.beforeAll(note('first'));
    standIn.afterAll(note('last'));
    standIn.beforeEach(note('('));
    standIn.describe('inner', () => {
      standIn.beforeEach(note('['));
      standIn.afterEach(note(']'));
      standIn.bench('a', note('a'));
      standIn.bench('b', note('b'));
    });
    standIn.bench('c', note('c'));
    standIn.afterEach(note(')'));
  });
  expect(calls.join(' ')).toBe('first ( [ a ] ) ( [ b ] ) ( c ) last');
});

test('a benchmark in a test sees what the hooks and its own test prepared', async () => {
  const seen: string[] = [];
  const names = await runOnce(() => {
    let state: string[] = [];
    standIn.beforeEach(() => (state = ['open']));
    standIn.afterEach(() => state.push('closed'));
    for (const name of ['a', 'b'])
      standIn.test(name, () => {
        const captured = state;
        state.push(name);
        standIn.bench('shared', () => seen.push(state.join()));
        standIn.bench('captured', () => seen.push(captured.join()));
      });
  });
  expect(names).toEqual(['a-shared', 'a-captured', 'b-shared', 'b-captured']);
  expect(seen).toEqual(['open,a', 'open,a', 'open,b', 'open,b']);
});

test.each(['describe', 'test'])('beforeAll and afterAll run around their own benchmarks in a %s', async (place) => {
  const seen: number[] = [];
  await runOnce(() => {
    let size = 0;
    const declare = () => standIn.bench('sum', () => seen.push(size));
    const add = place === 'test' ? () => standIn.test('test', declare) : declare;
    for (const each of [1_000, 10])
      standIn.describe(each, () => {
        standIn.beforeAll(() => (size += each));
        standIn.afterAll(() => (size = 0));
        add();
        add();
      });
    add();
  });
  expect(seen).toEqual([1_000, 1_000, 10, 10, 0]);
});

test('an async describe keeps its name and its hooks after an await', async () => {
  const calls: string[] = [];
  const names = await runOnce(() => {
    for (const name of ['a', 'b'])
      standIn.describe(name, async () => {
        await sleep(systemClock, 1);
        standIn.beforeEach(() => calls.push(name));
        standIn.describe('inner', async () => {
          await sleep(systemClock, 1);
          standIn.bench('sum', () => calls.push('sum'));
        });
      });
  });
  expect(names).toEqual(['a-inner-sum', 'b-inner-sum']);
  expect(calls).toEqual(['a', 'sum', 'b', 'sum']);
});

test('an async describe that fails makes its file fail', async () => {
  await expect(runOnce(() => standIn.describe('a', () => Promise.reject(new Error('no data'))))).rejects.toThrow('no data');
});
