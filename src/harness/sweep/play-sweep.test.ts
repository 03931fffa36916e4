import { describe, expect, test } from 'vitest';
import { EXIT } from '../../runtime/exit-code.ts';
import { renderSweepPage } from '../report/page/sweep-page.ts';
import { sweepBlocks } from '../report/text/blocks/sweep.ts';
import { renderForTerminal } from '../report/text/layout/terminal-renderer.ts';
import { askAboutSweep, judgeSweep } from '../verdict/sweep-questions.ts';
import { renderSweepMarkdown } from './sweep-files.ts';
import { playStory, type SweepStory } from './testing/played-sweep.ts';
import { combineSettings, parseSettings } from './variants.ts';

const vary = (...texts) => parseSettings(texts);
const FIVE = vary('N=1,2,3,4,5');
const noise = (random, size) => Math.exp(size * 2 * (random.float() + random.float() + random.float() - 1.5));
const timed = (value, failedShare = 0) => ({
  sample: { value },
  load: { p50: value, p95: value, okPerSecond: 100, failedShare },
});
const commitsOf = (count) => {
  const commits = Array.from({ length: count }, (_, at) => ({ id: `c${at}`, parents: [], subject: `Change <b>${at}</b>` }));
  return [{ kind: 'commit', name: 'commit', values: commits.map(({ id }) => id), commits }];
};

async function countSweeps(story, isCounted, sweeps = 60) {
  let count = 0;
  for (let seed = 1; seed <= sweeps; seed++) if (isCounted(await playStory({ ...story, seed }))) count++;
  return count;
}

async function sweepOf(story, status = 'complete') {
  const { table, effects } = await playStory(story);
  const variants = combineSettings(story.settings, (_, value) => value).map(({ name, choices, commit }) => ({
    name,
    choices,
    subject: commit?.subject,
  }));
  const settings = story.settings.map((setting, at) => ({ ...setting, hasEffect: effects[at] }));
  const measured = { id: 'id', status, settings, variants, tables: [table], notes: [] };
  const questions = askAboutSweep(measured);
  return { ...measured, questions, exit: judgeSweep({ ...measured, questions }) };
}

const screenOf = (sweep) => renderForTerminal(sweepBlocks(sweep), { colour: false, width: 120 });
const isBest = ({ table }) => table.ranking.kind === 'best';

describe('the best variant', () => {
  test.each([
    ['five', FIVE],
    ['two', vary('N=1,2')],
  ])('is hardly ever named among %s equal ones that scatter', async (_, settings) => {
    expect(await countSweeps({ settings, read: ({ random }) => timed(noise(random, 0.2)) }, isBest)).toBeLessThanOrEqual(2);
  });

  test('is not the one that ran first on a machine that gets slower', async () => {
    const read = ({ position, random }) => timed(1.1 ** position * noise(random, 0.005));
    expect(await countSweeps({ settings: vary('N=1,2'), read }, isBest, 20)).toBe(0);
  });

  test('is found if it is 10 % faster than four others', async () => {
    const read = ({ variant, random }) => timed((variant === 2 ? 1 : 1.1) * noise(random, 0.03));
    const isRight = ({ table }) => table.ranking.kind === 'best' && table.ranking.variant === 2;
    expect(await countSweeps({ settings: FIVE, read }, isRight, 40)).toBe(40);
  });

  test('is not named if another one is as fast, or slower by less than 3 %', async () => {
    const { table } = await playStory({ settings: vary('N=1,2,3'), read: ({ variant }) => timed([2, 1, 1.02][variant]) });
    expect(table.ranking).toEqual({ kind: 'tie', variants: [1, 2] });
  });

  test('needs three rounds', async () => {
    const story = { settings: vary('N=1,2'), read: ({ variant }) => timed(variant + 1) };
    expect((await playStory({ ...story, rounds: 2 })).table.ranking.kind).toBe('tie');
    expect((await playStory({ ...story, rounds: 3 })).table.ranking).toEqual({ kind: 'best', variant: 0 });
  });

  test('has the highest figure if higher is better', async () => {
    const { table } = await playStory({
      settings: FIVE,
      figure: { better: 'higher' },
      read: ({ variant }) => timed(variant + 1),
    });
    expect(table.ranking).toEqual({ kind: 'best', variant: 4 });
  });

  test('is never one that fails many requests, even if its thresholds allow that', async () => {
    const read = ({ variant }) => [timed(1, 0.4), timed(20), timed(10)][variant];
    const { table } = await playStory({ settings: vary('N=1,2,3'), read });
    expect(table).toMatchObject({ reference: 1, ranking: { kind: 'best', variant: 2 } });
    expect(table.rows.map(({ isRanked }) => isRanked)).toEqual([false, true, true]);
  });

  test('is not named if all variants fail most requests', async () => {
    const { table } = await playStory({ settings: vary('N=1,2'), read: ({ variant }) => timed(variant + 1, 0.9) });
    expect(table.ranking.kind).toBe('none');
  });
});

describe('the rounds', () => {
  test('end at the first look if the table is settled, and every second one reverses the order', async () => {
    const { table, turns, notes } = await playStory({ settings: vary('N=1,2,3'), read: ({ variant }) => timed(4 ** variant) });
    expect(table.rounds).toBe(5);
    expect(table.rows.map(({ factor }) => factor)).toEqual([1, expect.closeTo(4), expect.closeTo(16)]);
    expect(turns.slice(3, 6)).toEqual(turns.slice(0, 3).toReversed());
    expect(notes[0]).toMatch(/^Measuring 3 variants takes 5 rounds, and up to 20 /);
  });

  test.for<[string, Partial<SweepStory>, number, string]>([
    ['is not guessed in the first round', {}, 1, 'round 1'],
    ['reaches from the next look to the last', {}, 2, 'round 2, about 1m20s to 6m00s left'],
    ['falls within a round', {}, 3, 'round 2, about 1m10s to 6m00s left'],
    [
      'forgets a slow first round',
      { turnMs: (round) => (round === 0 ? 300_000 : 10_000) },
      4,
      'round 3, about 1m00s to 6m00s left',
    ],
    ['ends with the round in which the budget does', { budgetMs: 50_000 }, 2, 'round 2, about 40.0s left'],
  ])('have a time left that %s', async ([, changes, turn, text]) => {
    const { steps } = await playStory({ settings: vary('N=1,2'), read: () => timed(1), ...changes });
    expect(steps[turn]?.split(':')[0]).toBe(text);
  });

  test('give no further turn to a variant that cannot start, which stays a row', async () => {
    const read = ({ variant }) => (variant === 0 ? { problem: { kind: 'error', reason: 'no pool' } } : timed(variant));
    const sweep = await sweepOf({ settings: vary('N=0,1,2,3'), read, failures: new Map([[3, 'the build failed']]) });
    const { turns } = await playStory({ settings: vary('N=0,1,2'), read });
    expect(turns.filter((variant) => variant === 0)).toHaveLength(1);
    expect(sweep.exit.code).toBe(EXIT.passed);
    expect(screenOf(sweep)).toMatch(
      /N=0: no pool\s+N=3: the build failed\s+N=1 is the best of the 2 variants that can be ranked[^]*measured 2 of 4 variants/,
    );
  });

  test('keep their samples after an interruption', async () => {
    const read = ({ position, variant, interrupt }) => (position === 7 ? interrupt() : timed(variant + 1));
    const sweep = await sweepOf({ settings: vary('N=1,2'), read }, 'interrupted');
    expect(sweep.tables[0].rows.flatMap(({ samples }) => samples)).toHaveLength(7);
    expect(sweep.exit.code).toBe(EXIT.interrupted);
  });

  test('end with the budget', async () => {
    const { table, notes } = await playStory({ settings: vary('N=1,2'), budgetMs: 30_000, read: () => timed(1) });
    expect(table.rounds).toBe(2);
    expect(notes).toContain('The budget ended the sweep after 2 rounds');
  });
});

test.each([
  [['violation', undefined], EXIT.violated],
  [['thresholds', undefined], EXIT.passed],
  [['undecided', undefined], EXIT.passed],
  [['thresholds', 'error'], EXIT.thresholds],
  [['undecided', 'error'], EXIT.invalid],
  [['error', 'error'], EXIT.error],
])('variants with the problems %j end the sweep with %d', async (kinds, code) => {
  const read = ({ variant }) => ({ ...timed(1), problem: kinds[variant] && { kind: kinds[variant], reason: 'why' } });
  expect((await sweepOf({ settings: vary('N=1,2'), read })).exit.code).toBe(code);
});

test('a benchmark that is timed beside the reference gets the factor of its pairs', async () => {
  const read = ({ variant }) => ({ sample: variant === 0 ? { value: 10, divisor: 10 } : { value: 60, divisor: 30 } });
  const { table } = await playStory({ settings: vary('N=1,2'), read });
  expect(table.rows[1]).toMatchObject({ factor: expect.closeTo(2), value: expect.closeTo(20) });
});

test('a setting that changes nothing is named, beside one that does', async () => {
  const read = ({ variant, random }) => timed((variant < 2 ? 1 : 3) * noise(random, 0.01));
  const screen = screenOf(await sweepOf({ settings: vary('POOL=1,2', 'TYPO=a,b'), read }));
  expect(screen).toContain('TYPO changed no figure');
  expect(screen).not.toContain('POOL changed no figure');
});

describe('commits', () => {
  test('show their steps, also across a commit that does not build', async () => {
    const read = ({ variant, random }) => timed([1, 1, 1.5, 1.5, 0, 3][variant] * noise(random, 0.01));
    const sweep = await sweepOf({ settings: commitsOf(6), read, failures: new Map([[4, 'the build failed']]) });
    expect(sweep.tables[0].steps).toMatchObject([
      { from: 1, to: 2, factor: expect.closeTo(1.5, 1) },
      { from: 3, to: 5, factor: expect.closeTo(2, 1) },
    ]);
    expect(screenOf(sweep)).toMatch(/Step of x1.\d+ \(.*\) at c2 Change <b>2.*\n.*after c3, at the latest at c5/);
    expect(renderSweepPage(sweep)).toContain('Change &lt;b&gt;2');
    expect(renderSweepMarkdown(sweep)).not.toContain('<b>');
  });

  test('that are equal hardly ever show a step', async () => {
    const story = { settings: commitsOf(6), read: ({ random }) => timed(noise(random, 0.2)) };
    expect(await countSweeps(story, ({ table }) => table.steps.length > 0, 60)).toBeLessThanOrEqual(3);
  });
});

describe('highest rates', () => {
  const search = (ranges) => ({
    settings: vary('REPLICAS=1,2,4'),
    figure: { measure: 'highest rate', unit: 'per second', better: 'higher' },
    looks: [2],
    read: ({ variant }) => ({
      sample: { value: ranges[variant][0], upperBound: ranges[variant][1] },
      limit: { isAtLeast: ranges[variant][1] === Infinity, resource: { kind: 'unknown' } },
    }),
  });

  test('show how they scale', async () => {
    const screen = screenOf(
      await sweepOf(
        search([
          [100, 110],
          [200, 220],
          [300, 330],
        ]),
      ),
    );
    expect(screen).toContain('REPLICAS=4 holds the highest rate.');
    expect(screen).toMatch(/REPLICAS=2 to REPLICAS=4: x1.5 \(x1.36 to x1.65\), which is 75\s?% of linear scaling/);
  });

  test('name no best while another variant has only a lower bound', async () => {
    const sweep = await sweepOf(
      search([
        [100, 110],
        [200, Infinity],
        [300, 330],
      ]),
    );
    expect(sweep.tables[0].ranking).toEqual({ kind: 'tie', variants: [1, 2] });
    expect(screenOf(sweep)).toContain('at least 200/s');
  });
});
