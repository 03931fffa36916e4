import { expect, test } from 'vitest';
import { type Bisect, BISECT_VERSION, type BisectChange, bisectSchema } from '../../../result/documents/bisect.ts';
import { renderBisect } from './bisect-text.ts';

const change: BisectChange = {
  row: {
    type: 'timed',
    kind: 'microbenchmark',
    id: 'orders/total',
    experiment: 'orders/total',
    figure: '',
    verdict: 'slower',
    measure: 'time',
    unit: 'ns',
    better: 'lower',
    base: 100,
    head: 300,
    first: { rounds: [], judged: 10, ratio: 3, interval: [2.8, 3.2], confidence: 0.99, pSlower: 0, pFaster: 1 },
    seconds: 1,
    grown: [{ name: 'round src/price.js', base: 10, head: 200 }],
  },
};
const commit = (letter: string, subject = `Commit ${letter}`) => ({ commit: letter.repeat(40), subject });
const step = (letter: string, subject?: string) => ({
  ...commit(letter, subject),
  parent: 'a'.repeat(40),
  isMerge: false,
  change,
});

function render(more: Partial<Bisect>): string {
  const bisect = bisectSchema.parse({
    schema: 'windtunnel-bisect',
    schemaVersion: BISECT_VERSION,
    status: 'complete',
    startedAt: '',
    finishedAt: '',
    command: [],
    seed: 1,
    good: commit('a'),
    bad: commit('f'),
    commitCount: 5,
    outcome: 'found',
    ends: { change },
    ...Object.fromEntries(
      ['steps', 'ranges', 'others', 'reasons', 'warnings', 'comparisons', 'questions'].map((name) => [name, []]),
    ),
    exit: { code: 0, reasons: [] },
    ...more,
  });
  return renderBisect(bisect, { colour: false, width: 120 });
}

test('the answer names the commit, the factor and the function, and a subject cannot steer the terminal', () => {
  const text = render({ commit: commit('b').commit, steps: [step('b', 'Round\u001b[2J prices')] });
  expect(text).toContain('the cause is bbbbbbb (exit code 0)');
  expect(text).toMatch(
    /bbbbbbb Round.* prices\n.*`orders\/total`: .* \(x3\.0\), interval x2\.8 to x3\.2\n.*`round src\/price\.js`/,
  );
  expect(text).not.toContain('\u001b');
});

test('several steps are reported as such', () => {
  const text = render({ commit: commit('c').commit, steps: [step('b'), step('c')] });
  expect(text).toMatch(/in 2 steps, and the largest is ccccccc[^]*Commit b[^]*Commit c/);
});

test('a range lists its commits, and the error of a broken one', () => {
  const [from, to] = [commit('a').commit, commit('c').commit];
  const text = render({
    outcome: 'range',
    ranges: [{ from, to, why: 'broken', commits: [commit('b'), commit('c')], change }],
    comparisons: [{ from, to: commit('b').commit, outcome: 'broken', reason: '--prepare failed', rounds: 0, seconds: 1 }],
    exit: { code: 96, reasons: ['no single commit was confirmed'] },
  });
  expect(text).toMatch(/no answer.*\n.*aaaaaaa\.\.ccccccc remains, with 2 commits[^]*bbbbbbb: --prepare failed[^]*Commit b/);
  expect(text).not.toContain('the cause is');
});
