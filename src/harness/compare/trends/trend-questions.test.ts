import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { trendsOutcome } from '../../report/text/comparison/trend-changes.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { judgeQuestions } from '../../verdict/questions.ts';
import { emptyRun, recorded, sample } from '../testing/recordings.ts';
import { type TrendOptions, trendsOf } from './trends.ts';

const [STEADY] = sample().scenarios as [ScenarioResult];
const TIMED = recorded(new Random(1), 'text/parse', 500);

/**
 * Returns a history with a commit for each night. '|' marks the commit of --since. The letters say what became of
 * each night's scenario: ok, slow, 50 times slower ('S'), failed, invalid, absent, unreadable, another configuration, or slow without a commit ('?').
 * The benchmarks run every night, except at '-'.
 */
function record(history: string, options: Partial<TrendOptions> = {}) {
  const nights = history.replace('|', '').split('');
  const commits = nights.map((_, day) => `abcde${10 + day}`);
  const random = new Random(1);
  const runs = nights.flatMap((night, day): Run[] => {
    if (night === '-') return [];
    const git = night === '?' ? undefined : { commit: commits[day] as string, dirty: false };
    const common = { startedAt: new Date(day * 86_400_000).toISOString(), environment: { ...emptyRun().environment, git } };
    const scenario: ScenarioResult = {
      ...STEADY,
      statistics: [],
      status: night === 'f' ? 'failed' : 'complete',
      invalid: night === 'i' ? ['late'] : [],
      target: night === 'c' ? 'etcd' : STEADY.target,
      totals: { ...STEADY.totals, okPerSecond: (night === 'S' ? 2 : 's?'.includes(night) ? 50 : 100) + random.float() },
    };
    return [
      ...('au'.includes(night) ? [] : [emptyRun({ ...common, id: `run-${day}`, command: ['run'], scenarios: [scenario] })]),
      emptyRun({ ...common, id: `micro-${day}`, command: ['micro'], microbenchmarks: [TIMED] }),
    ];
  });
  return trendsOf(runs, {
    refused: nights.flatMap((night, day) =>
      night === 'u' ? { path: `20260101T000000Z-${commits[day]}/run.json`, reason: 'it is empty' } : [],
    ),
    graph: {
      parents: new Map(commits.map((commit, at) => [commit, commits.slice(0, at).slice(-1)])),
      hashes: new Map(commits.map((commit) => [commit, commit])),
      mainTips: commits.slice(-1),
    },
    since: { ref: 'v1', commits: new Set(commits.slice(history.indexOf('|'))) },
    ...options,
  });
}

function judge(history: string, options?: Partial<TrendOptions>): number {
  return judgeQuestions(record(history, options).questions ?? []).code;
}

test.each([
  ['sound nights', 'oooooooooooo|ooo', 0],
  ['the first nights', '|oos', 0],
  ['first nights that failed', '|fofu', 0],
  ['the first nights of another configuration', 'oooooooooooo|occ', 0],
  ['no new commit', 'oooooooooooo|', 0],
  ['a failed night before a sound one', 'oooooooooooo|ofo', 0],
  ['a scenario that was retired earlier', 'ooooooooooaaa|aa', 0],
  ['a scenario that was run once', 'aaa|aoaaaaaaaaaaa', 0],
  ['a scenario that runs every third night', `${'oaa'.repeat(10)}|oaa`, 0],
  ['an old unreadable result', 'oouooooooooo|ooo', 0],
  ['a slowdown', 'oooooooooooo|sss', 94],
  ['a slowdown before a failed night', 'oooooooooooo|sssf', 94],
  ['a failed last night', 'oooooooooooo|oof', 96],
  ['an invalid last night', 'oooooooooooo|ooi', 96],
  ['failures that began earlier', 'ooooooooooff|fff', 96],
  ['a scenario that never ran well', 'ffffffff|fff', 96],
  ['a scenario that vanished', 'oooooooooooo|oaa', 96],
  ['a scenario that vanished one night before the range', 'oooooooooooa|aaa', 96],
  ['an overdue scenario', `${'oaa'.repeat(10)}|oaaa`, 96],
  ['new commits without a result', 'oooooooooooo|---', 96],
  ['a recent unreadable result', 'oooooooooooo|ouo', 96],
  ['failed nights that hide a slowdown', 'oooooooooooo|ffs', 96],
  ['a slowdown at an unknown commit', 'oooooooooooo|?ss', 96],
])('%s: %s gives %d', (_, history, code) => {
  expect(judge(history)).toBe(code);
});

test('a gap is accepted by --skip, left out by --metric, and not judged without --since', () => {
  for (const options of [{ skip: ['steady'] }, { metric: 'text/' }, { since: undefined }])
    expect(judge('oooooooooooo|oof', options)).toBe(0);
  expect(judge('oooooooooooo|sss', { skip: ['steady'] })).toBe(94);
});

test('no loss of evidence makes a failing history pass', { tags: 'heavy' }, () => {
  for (let seed = 0; seed < 150; seed++) {
    const random = new Random(seed);
    const history = random
      .pick(['oooooooooooo|sss', 'oooooooooo|oossss'])
      .replaceAll(/\w/g, (night) => (random.chance(night === 's' ? 0.5 : 0.1) ? random.pick(['f', 'i', 'a', 'u']) : night));
    expect(judge(history), history).not.toBe(0);
  }
});

test.each([
  [
    'oooooooooo|ooccc',
    '?',
    'the newest 3 results are undecided, because the set-up changed: record more results with the new one',
  ],
  ['oooooooooo|coc', '?', 'the newest result is undecided, because the set-up changed: record more results with the new one'],
  ['oooooooooo|oco', '✓', 'no change for the worse in 5 results since v1'],
  ['oooooooooocccccccc|cc', '✓', 'no change for the worse in 4 results since v1'],
])('the headline of %s is %s %s', (history, symbol, words) => {
  expect(trendsOutcome(record(history))).toMatchObject({ symbol, words, exitCode: 0 });
});

test.each([
  ['oooooo|SSS', 94],
  ['o|SSS', 94],
  ['oooooooo|S', 96],
  ['oooooooooooo|SS', 96],
  ['oooooo|sss', 0],
  ['oooo|oSoo', 0],
  ['oooSSS|SS', 0],
])('a plain step needs no long series: %s ends with %i', (history, code) => {
  expect(judgeQuestions(record(history).questions).code).toBe(code);
});
