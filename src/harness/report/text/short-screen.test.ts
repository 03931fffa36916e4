import { expect, test } from 'vitest';
import type { Finding } from '../../result/parts/findings.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { renderRunMarkdown } from '../formats/run-markdown.ts';
import { renderContent } from '../page/page.ts';
import type { SurveyResult } from '../../result/parts/survey.ts';
import { explainSurveyColumns } from './blocks/routes.ts';
import { describeSuite } from './figures/suite-sentences.ts';
import { percentileText } from './figures/headline.ts';
import { renderScreen } from './screen.ts';
import { renderSummary } from './summary.ts';

const OPTIONS = { colour: false, width: 100, path: 'results/x/run.json' };

function render(...changes: Partial<ScenarioResult>[]) {
  const sample = sampleRun();
  const scenarios = changes.map((each) => ({ ...sample.scenarios[0], ...each }));
  const run: Run = { ...sample, command: ['run'], microbenchmarks: [], scenarios };
  return {
    screen: renderScreen(run, OPTIONS),
    summary: renderSummary(run, OPTIONS),
    markdown: renderRunMarkdown(run),
    page: renderContent(run, { isBesideResult: false }).body.replaceAll(/<[^>]*>/g, ''),
  };
}

const LOOP: Finding = {
  kind: 'n-plus-one',
  headline: 'N+1 query in GET /orders: 30 times',
  sentence: '`api` runs `SELECT a` 30 times: 90% of the time of `GET /orders`.',
  conclusion: '`api` runs `SELECT a` 30 times.',
  place: 'It is issued in `list` (`orders.js:7`).',
  remedy: 'Fetch all rows with one query.',
  evidence: ['Each takes 2ms.'],
  link: { to: 'calls', member: 'api' },
};

test('a finding takes four lines, and the evidence of every finding is in the summary and on the page', () => {
  const { screen, summary, page } = render({ diagnosis: { findings: [LOOP, LOOP, LOOP, LOOP], notKnown: [], summary: '' } });
  expect(screen.split('▸')[1]?.trim().split(/\n +/)).toEqual([LOOP.headline, LOOP.conclusion, LOOP.place, LOOP.remedy]);
  for (const text of [summary, page]) expect(text.match(/Each takes 2ms\. ?Fetch all rows/g)).toHaveLength(4);
});

test.each([
  [3, ['1.00ms†', '–', '–']],
  [19, ['1.00ms†', '–', '–']],
  [20, ['1.00ms', '2.00ms†', '–']],
  [100, ['1.00ms', '2.00ms†', '3.00ms†']],
])('%d responses have only the percentiles that are not their maximum', (timed, shown) => {
  const row = { ended: timed, failed: 0, dropped: 0, timed, p50: 1, p95: 2, p99: 3, max: 3 };
  expect((['p50', 'p95', 'p99'] as const).map((name) => percentileText(row, name))).toEqual(shown);
});

test.each([
  ['errors', false],
  ['refusals', true],
])('beside an own rate named %s, a threshold on errors has a tick: %s', (name, hasTick) => {
  const texts = render({
    subjects: [],
    thresholds: [{ metric: 'errors', threshold: 'rate<0.1', observed: 0, passed: true }],
    ownMetrics: [{ kind: 'rate', load: 'registers', name, count: 10, passed: 5 }],
  });
  for (const text of Object.values(texts)) {
    expect(/(✓|✅)(held:)? `?errors/.test(text), text).toBe(hasTick);
    expect(/errors.*undecided/.test(text), text).toBe(!hasTick);
  }
  expect(/fast\? +✓/.test(texts.summary)).toBe(hasTick);
});

test('a warning of all scenarios appears once, and that of one scenario stays with it', () => {
  const { screen } = render({ name: 'first', notes: ['SHARED', 'OWN'] }, { name: 'second', notes: ['SHARED'] });
  expect(screen.match(/SHARED|OWN|second|in every scenario/g)).toEqual(['OWN', 'second', 'in every scenario', 'SHARED']);
});

test('all media have the same words for saturation', () => {
  const step = {
    rate: 9,
    startMs: 0,
    endMs: 1,
    offered: 9,
    achieved: 7,
    errors: 0,
    dropped: 2,
    held: false,
    reasons: ['2 dropped'],
  };
  const texts = render({ saturation: { load: 'registers', limitMs: 250, outcome: 'below-first-step', steps: [step] } });
  for (const text of Object.values(texts))
    expect(text).toMatch(/a step holds with p99 below 250ms[^]*2 dropped[^]*below 9\/s: no step held/);
});

test('the heading of a scenario that never began has no duration', () => {
  expect(render({ name: 'shop', durationMs: 0 }).screen).toMatch(/^ +shop +seed /m);
});

test('the notes on a test suite explain only what the screen has', () => {
  const explain = (requests: number, repeats: number): string => {
    const one = { min: 1, median: 1, max: 1 };
    const figures = { timeMs: one, statements: one, rows: one, calls: one, links: [], repeats };
    const survey = { routes: [{ figures }], suite: { requests, log: 'tests.log' } } as unknown as SurveyResult;
    return [explainSurveyColumns(survey), ...describeSuite(survey)].join(' ');
  };
  expect(explain(1, 5)).toMatch(/'repeats'.*one at a time/);
  expect(explain(0, 1)).not.toMatch(/'repeats'|one at a time/);
});
