import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { MUTANTS } from './mutants.ts';
import { changed, MutantError } from './mutate.ts';
import { search } from './search.ts';
import { simulate } from './simulation.ts';
import { FAULTS } from './weather.ts';

const SOURCES = resolve(import.meta.dirname, '..');

/** Far more than needed, because the machine may be busy. No result depends on it. */
const TIMEOUT_MS = 600_000;

/** `.ci/run` and the nightly workflow try hundreds more. */
const SEEDS = 20;

describe('simulation', () => {
  test(
    `${SEEDS} seeds hold every invariant, and meet what they are for`,
    async () => {
      const { failed, done, coverage } = await search({ from: 1, seeds: SEEDS, signal: new AbortController().signal });
      expect(failed).toBeUndefined();
      expect(done).toBe(SEEDS);
      // About a third of the values measured when this was written.
      const least = {
        committed: 30,
        acknowledged: 40,
        truncations: 0.06,
        rejoined: 0.2,
        digest: 5,
        'lease-reads': 2,
        overloaded: 2,
      };
      for (const [name, count] of Object.entries(least))
        expect((coverage.get(name) ?? 0) / SEEDS, name).toBeGreaterThanOrEqual(count);
      for (const fault of FAULTS) expect(coverage.get(fault), fault).toBeGreaterThan(0);
    },
    TIMEOUT_MS,
  );

  test(
    'a seed repeats itself to the last event, and another one does not',
    async () => {
      const lives = [7, 7, 8].map(async (seed) => {
        const lines: string[] = [];
        const { violation } = await simulate({ seed, onLine: (line) => lines.push(line) });
        expect(violation).toBeUndefined();
        return lines.join('\n');
      });
      const [first, again, other] = await Promise.all(lives);
      expect(again).toBe(first);
      expect(other).not.toBe(first);
    },
    TIMEOUT_MS,
  );
});

test.each([
  ['a cluster that takes long to find its first leader', 182_535_378_100_438],
  ['a node that only ever voted for itself, loses its disk and founds the cluster with the others', 205_107_089_224_119],
  ['a removal that the only remaining voter has not received', 167_594_798_421_890],
  ['a node that lags when the database of another is to be altered', 113_750_839_917_482],
  ['a node that has no table yet when its database is to be altered', 19_410_722_568_342],
  ['a transfer to a node that has just lost its disk', 278_799_294_571_533],
  ['a deposed leader that lists a node which its successor removes', 238_882_083_190_093],
  ['an abandoned transfer whose messages arrive after an election timeout', 270_868_828_500_582],
])('%s is no violation', async (_, seed) => expect((await simulate({ seed })).violation).toBeUndefined(), TIMEOUT_MS);

describe('mutants', () => {
  test.each(MUTANTS)('$name fits the source', ({ name, file, change }) => {
    const source = readFileSync(join(SOURCES, `${file}.ts`), 'utf8');
    expect(changed(name, source, ...change)).not.toBe(source);
  });

  test('a text that is not there, or there twice, is refused; line breaks do not matter', () => {
    expect(() => changed('a', 'one two', 'three', '')).toThrow(MutantError);
    expect(() => changed('a', 'one two one', 'one', '')).toThrow(/but matches 2/);
    expect(changed('a', 'if (a)\n    return b;', 'if (a) return b;', '$&')).toBe('$&');
  });
});
