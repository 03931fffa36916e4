// What ending a benchmark early saves and costs, beside the same rule with looks alone.

import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { nightly } from '../../../runtime/testing/nightly.ts';
import { readChecked } from '../../result/storage/checked-json.ts';
import { validationSchema } from '../../result/documents/gate-validation.ts';
import { type Judgement, judgeLooks, judgeRounds } from '../rounds/gate-rule.ts';
import { logRatio } from '../rounds/gate-validation.ts';
import { normal } from '../testing/recordings.ts';

const isChange = ({ verdict }: Judgement) => verdict === 'slower' || verdict === 'faster';
const roundsOf = (all: readonly Judgement[]) => all.reduce((sum, { rounds }) => sum + rounds, 0);

function judgedBothWays(gates: readonly ReadonlyMap<string, readonly number[]>[]) {
  return {
    early: gates.flatMap((gate) => [...judgeRounds(gate).values()]),
    looks: gates.flatMap((gate) => [...judgeLooks(gate).values()]),
  };
}

/** Gates of ten benchmarks. One round in twenty is disturbed. */
function drawn(change: number, scatter: number) {
  const random = new Random(34);
  const round = () => Math.log(1 + change) + (random.chance(0.05) ? 5 : 1) * scatter * normal(random);
  const gate = () => new Map(Array.from({ length: 10 }, (_, at) => [`b${at}`, Array.from({ length: 30 }, round)]));
  return judgedBothWays(Array.from({ length: 60 }, gate));
}

test('recorded gates find the same changes in fewer rounds', async () => {
  const folder = resolve(import.meta.dirname, '../../../../bench/gate/results/gate-validation');
  const [oldest = 'none'] = readdirSync(folder).sort();
  const { gates } = await readChecked(join(folder, oldest), validationSchema, 'recorded validation');
  const { early, looks } = judgedBothWays(
    gates.map(({ benchmarks }) => new Map(benchmarks.map(({ id, first }) => [id, first.map(logRatio)]))),
  );
  expect(early.map(isChange)).toEqual(looks.map(isChange));
  const unchanged = (all: readonly Judgement[]) => all.filter(({ verdict }) => verdict === 'same');
  expect(roundsOf(unchanged(early))).toBeLessThan(0.9 * roundsOf(unchanged(looks)));
});

test.each([0.025, ...nightly(0.01, 0.05)])('the same code that scatters by %d has no new alarm, and fewer rounds', (scatter) => {
  const { early, looks } = drawn(0, scatter);
  expect(early.filter(isChange).length).toBeLessThanOrEqual(looks.filter(isChange).length);
  // Rounds that scatter as widely as the limit seldom agree, so they save little.
  expect(roundsOf(early)).toBeLessThan((scatter < 0.05 ? 0.8 : 1) * roundsOf(looks));
});

test.each([0.025, ...nightly(0.01, 0.05, 0.08)])(
  'a twentieth more that scatters by %d is found as often, and seldom called the same',
  (scatter) => {
    const { early, looks } = drawn(0.05, scatter);
    expect(looks.filter(isChange).length - early.filter(isChange).length).toBeLessThanOrEqual(0.01 * early.length);
    expect(early.filter(({ verdict }) => verdict === 'same').length).toBeLessThanOrEqual(0.05 * early.length);
  },
);
