// Plays fixed seeds in virtual time.

import { writeFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { expectSeed, QUICK_SEEDS, RECORD } from './fixed-seeds.ts';
import { KNOWN_KINDS } from './known-kinds.ts';
import { drawTrial } from './model/draw-trial.ts';
import { playVirtual } from './virtual/play-virtual.ts';

/** Each of these has shown a fault that the first seeds do not: in jobs, timers, rare loops, names or lists. */
const REPAIRED = [
  241, 300, 388, 668, 1189, 1223, 1265, 2693, 2815, 5919, 6300, 8276, 8595, 9366, 20_422, 20_603, 20_681, 20_912, 22_494, 20_975,
  33_530, 34_981, 35_801, 36_163, 43_764, 44_941, 50_293, 56_559, 56_681, 61_026, 61_838, 63_167, 63_892, 65_106, 291_075_536,
  291_077_097, 291_079_959, 844_062_114, 799_357_933, 799_358_355, 799_364_398, 968_289_466, 2_002_295, 291_082_633, 2_001_259,
];
const SEEDS = new Set([...Array.from({ length: 200 }, (_, at) => at + 1), ...REPAIRED, ...KNOWN_KINDS.map(({ seed }) => seed)]);
const newRecord = process.env['UPDATE_SEEDS'] === '1' ? [] : undefined;

test.for([...SEEDS].filter((seed) => newRecord !== undefined || !QUICK_SEEDS.includes(seed)))('the seed %d', (seed) =>
  expectSeed(seed, newRecord),
);

test('the seed 291082413 is undecided, because its lost writes could be retries', async () => {
  expect((await playVirtual(drawTrial(291_082_413))).exitCode).toBe(96);
});

test('the seed 2006345 is undecided, because its load is too high even without a failure', { tags: 'nightly' }, async () => {
  expect(await playVirtual(drawTrial(2_006_345))).toMatchObject({
    exitCode: 96,
    weaknesses: [],
    reasons: expect.arrayContaining([expect.stringContaining('had not caught up with the load')]),
  });
});

test(
  'the seed 2004422 blames the stop of a worker for repeated work, but not for a load that is too high',
  { tags: 'nightly' },
  async () => {
    expect(await playVirtual(drawTrial(2_004_422))).toMatchObject({ exitCode: 99, weaknesses: ['repeated-work'] });
  },
);

afterAll(() => {
  if (newRecord !== undefined) writeFileSync(RECORD, `${newRecord.join('\n')}\n`);
});
