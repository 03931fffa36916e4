import { expect, test } from 'vitest';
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
