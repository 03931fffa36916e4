// Plays fixed seeds in virtual time. `npm run test:generated -- --seed SEED --shrink` examines one that fails.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { examine } from './examine.ts';
import { findKnownKind, KNOWN_KINDS } from './known-kinds.ts';
import { drawTrial } from './model/draw-trial.ts';

const SEEDS = Array.from({ length: 200 }, (_, at) => at + 1);
/** A known kind would also excuse a new fault in its applications. So this file holds the mistakes of each fixed seed. */
const RECORD = join(import.meta.dirname, 'wrong-seeds.txt');
const isUpdating = process.env['UPDATE_SEEDS'] === '1';
const recorded = isUpdating ? [] : readFileSync(RECORD, 'utf8').split('\n');

test.for([...new Set([...SEEDS, ...KNOWN_KINDS.map(({ seed }) => seed)])])('the seed %d', async (seed) => {
  const trial = drawTrial(seed);
  const mistakes = await examine(trial);
  const wrong = mistakes.filter(({ category }) => category !== 'open figure');
  const lines = [...new Set(mistakes.map(({ category, check }) => `${seed} ${category}: ${check}`))];
  if (isUpdating) recorded.push(...lines);

  expect(wrong.filter((each) => findKnownKind(each, trial) === undefined)).toEqual([]);
  expect(lines, JSON.stringify(mistakes)).toEqual(recorded.filter((line) => line.startsWith(`${seed} `)));
  const expected = KNOWN_KINDS.filter((kind) => kind.seed === seed).map(({ name }) => name);
  expect(
    wrong.map((each) => findKnownKind(each, trial)?.name),
    'remove a kind that is repaired',
  ).toEqual(expect.arrayContaining(expected));
});

afterAll(() => {
  if (isUpdating) writeFileSync(RECORD, `${recorded.join('\n')}\n`);
});
