import { expect, test } from 'vitest';
import { type MadeUpChange, MadeUpHistory, type Noise } from './testing/made-up-history.ts';

const line = (length: number, changes: Record<number, MadeUpChange>) => new MadeUpHistory().line('m', 'good', length, changes);

function each(from: number, to: number, change: MadeUpChange): Record<number, MadeUpChange> {
  return Object.fromEntries(Array.from({ length: to - from + 1 }, (_, at) => [from + at, change]));
}

async function search(history: MadeUpHistory, noise?: Noise) {
  const { culprit, steps, ranges } = await history.search(noise);
  return {
    culprit: culprit?.to,
    steps: steps.map(({ from, to }) => `${from}..${to}`).sort(),
    ranges: ranges.map(({ from, to, why }) => `${from}..${to} ${why}`),
  };
}

test.each([1, 2, 23, 63, 64])('commit %d of 64 is found with six probes and one confirmation', async (at) => {
  const history = line(64, { [at]: { factor: 1.5 } });
  const parent = at === 1 ? 'good' : `m${at - 1}`;
  expect(await search(history)).toEqual({ culprit: `m${at}`, steps: [`${parent}..m${at}`], ranges: [] });
  expect(history.compared).toHaveLength(7);
});

test('commits that cannot reach the figure are not measured', async () => {
  const history = line(64, { ...each(1, 64, { looksUnrelated: true }), 10: {}, 30: { factor: 2 }, 50: {} });
  expect(await search(history)).toEqual({ culprit: 'm30', steps: ['m29..m30'], ranges: [] });
  expect(new Set(history.compared)).toEqual(new Set(['m10', 'm30']));
});

test('a commit that only looked unrelated is found too', async () => {
  const unrelated = each(11, 29, { looksUnrelated: true });
  expect(await search(line(40, { ...unrelated, 20: { factor: 2, looksUnrelated: true } }))).toMatchObject({ culprit: 'm20' });
});

test.each([
  ['two equal steps', { 10: { factor: 1.5 }, 40: { factor: 1.5 } }, ['m39..m40', 'm9..m10']],
  ['neighbours', { 20: { factor: 2 }, 21: { factor: 1.4 } }, ['m19..m20', 'm20..m21']],
  ['three steps', { 5: { factor: 1.3 }, 25: { factor: 1.3 }, 45: { factor: 2 } }, ['m24..m25', 'm44..m45', 'm4..m5'].sort()],
])('every step is reported: %s', async (_, changes, steps) => {
  expect(await search(line(50, changes))).toMatchObject({ steps, ranges: [] });
});

test('the answer for several steps is the largest', async () => {
  expect(await search(line(50, { 5: { factor: 1.6 }, 45: { factor: 1.9 } }))).toMatchObject({ culprit: 'm45' });
});

test.each([1.01, 1.05])('a rise by a factor of %d in each of 60 commits names none of them', async (factor) => {
  const { culprit, ranges } = await search(line(60, each(1, 60, { factor })));
  expect(culprit).toBeUndefined();
  expect(ranges).not.toEqual([]);
});

test('a slowdown that was undone is not blamed', async () => {
  const history = line(64, { 20: { factor: 2 }, 40: { factor: 0.5, rewrites: 'm20' }, 55: { factor: 2 } });
  expect(await search(history)).toEqual({ culprit: 'm55', steps: ['m54..m55'], ranges: [] });
});

test.each([5, 19, 47, 60])('broken commits elsewhere do not hide commit %d', async (at) => {
  const history = line(64, { ...each(20, 45, { isBroken: true }), [at]: { factor: 2 } });
  expect(await search(history)).toMatchObject({ culprit: `m${at}`, ranges: [] });
});

test.each([30, 34])('if commit %d is among the broken ones or follows them, their range remains', async (at) => {
  const history = line(64, { ...each(28, 33, { isBroken: true }), [at]: { factor: 2, isBroken: at < 34 } });
  expect(await search(history)).toEqual({ culprit: undefined, steps: [], ranges: ['m27..m34 broken'] });
});

function merged(branch: Record<number, MadeUpChange>, merge: MadeUpChange = {}, main: Record<number, MadeUpChange> = {}) {
  return line(10, main).line('b', 'm3', 8, branch).add('merge', ['m10', 'b8'], merge).line('n', 'merge', 10);
}

test('the search descends into a merged branch', async () => {
  expect(await search(merged({ 5: { factor: 2 } }))).toEqual({ culprit: 'b5', steps: ['b4..b5'], ranges: [] });
});

test('a merged branch of one commit is judged once', async () => {
  const history = line(4, {}).add('only', ['m1'], { factor: 2 }).add('merge', ['m4', 'only']);
  expect(await search(history)).toEqual({ culprit: 'only', steps: ['m1..only'], ranges: [] });
  expect(history.compared.filter((id) => id === 'only')).toHaveLength(1);
});

test('a merge is the cause if its branch is not worse by itself', async () => {
  expect(await search(merged({}, { factor: 2 }))).toEqual({ culprit: 'merge', steps: ['m10..merge'], ranges: [] });
});

test('a merge is not blamed for a small step of its branch', async () => {
  const history = line(4, { 1: { factor: 1.45 } })
    .line('b', 'm2', 3, { 2: { factor: 1.1 } })
    .add('merge', ['m4', 'b3'])
    .line('n', 'merge', 4, { 3: { factor: 1.9 } });
  expect(await search(history)).toMatchObject({ culprit: 'n3', steps: ['good..m1', 'n2..n3'] });
  expect(history.compared).toContain('b3');
});

test('a merge is not blamed if its branch cannot be measured', async () => {
  const history = merged({ 5: { factor: 2 }, 8: { isBroken: true } });
  expect(await search(history)).toEqual({ culprit: undefined, steps: [], ranges: ['m10..merge merge'] });
});

test('a branch that has merged the main line is searched from its start', async () => {
  const history = line(10, {})
    .line('b', 'm2', 4, { 2: { factor: 2 } })
    .add('update', ['b4', 'm8'])
    .line('c', 'update', 3)
    .add('merge', ['m10', 'c3']);
  expect(await search(history)).toMatchObject({ culprit: 'b2', steps: ['b1..b2'] });
});

test('an interrupted search names no commit', async () => {
  expect(await search(line(64, { 9: { factor: 2 } }), { interruptAfter: 3 })).toEqual({
    culprit: undefined,
    steps: [],
    ranges: ['good..m64 interrupted'],
  });
});

test.for([
  ['a rise of 20 % in rounds that scatter by 10 %', 1.2, { scatter: 0.1 }, 57],
  ['one probe in five is wrong', 1.5, { scatter: 0.03, lies: 0.2 }, 57],
  ['a rise of 5 % in rounds that scatter by 15 %', 1.05, { scatter: 0.15 }, 0],
] as const)('of 60 searches, none names a wrong commit: %s', { tags: 'heavy' }, async ([, factor, noise, minFound]) => {
  let found = 0;
  for (let seed = 1; seed <= 60; seed++) {
    const at = 1 + ((seed * 7) % 50);
    const { culprit, ranges } = await line(50, { [at]: { factor } }).search({ ...noise, seed });
    if (culprit === undefined) expect(ranges, `seed ${seed}`).not.toEqual([]);
    else expect(culprit.to, `seed ${seed}`).toBe(`m${at}`);
    found += Number(culprit !== undefined);
  }
  expect(found).toBeGreaterThanOrEqual(minFound);
});
