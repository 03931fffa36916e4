import { expect, test } from 'vitest';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import { outcomeOf } from '../verdict/outcome.ts';
import { scenarioBlocks } from './scenario.ts';
import { surveyTable } from './survey.ts';
import { answerPasses } from '../../../verdict/survey-answers.ts';

const exactly = (value: number) => ({ min: value, median: value, max: value });
const figures = (timeMs: number, more = {}) => ({
  timeMs: exactly(timeMs),
  statements: exactly(1),
  rows: exactly(0),
  calls: exactly(0),
  repeats: 1,
  links: [],
  ...more,
});
const route = (name: string, more: object) => ({ load: 'users', name, sent: 4, failed: 0, ...more });
const surveyOf = (...routes) => ({ durationMs: 900, rounds: 4, routes });
const lines = (survey, maxLines?: number) =>
  renderForTerminal([surveyTable(survey)], { width: 100, colour: false }, maxLines)
    .trimEnd()
    .split('\n')
    .map((line) => line.trim().split(/ {2,}/));

const quick = route('GET /a', { figures: figures(2) });
const loop = route('GET /b', { figures: figures(50, { statements: exactly(21), repeats: 20, cpuMs: { api: 3, db: 4 } }) });
const failing = route('GET /c', { failed: 4, failure: 'HTTP_500' });

test('the table ranks failing and slow routes first, and has no empty column', () => {
  expect(lines(surveyOf(quick, loop, failing)).slice(0, 5)).toEqual([
    ['survey: one request alone', 'time', 'CPU', 'queries', 'repeats'],
    ['GET /c', '–', '–', '–', '–'],
    ['GET /b', '50.0ms', '7.00ms', '21', '20'],
    ['GET /a', '2.00ms', '–', '1', '–'],
    ['GET /c: every request failed (HTTP_500)'],
  ]);
});

test('a count that is open is a range, with its reason', () => {
  const open = route('GET /d', { figures: figures(2, { statements: { min: 2, median: 2, max: 14 } }), open: 'a timer runs' });
  expect(lines(surveyOf(open)).slice(1)).toEqual([['GET /d', '2.00ms', '2 to 14'], ['GET /d: a timer runs']]);
});

test('a full screen keeps the slowest routes', () => {
  const routes = Array.from({ length: 200 }, (_, at) => route(`GET /${at}`, { figures: figures(at + 1) }));
  expect(lines(surveyOf(...routes), 4).map(([name]) => name)).toEqual([
    'survey: one request alone',
    'GET /199',
    'GET /198',
    'and 198 more routes on the page',
  ]);
});

const [sample] = sampleRun().scenarios;

const underLoad = (failed: number) => [{ load: 'users', name: 'GET /c', count: 10, failed }];
const ownSystem = { loadMs: 4_000, requests: 40, folder: 'survey/a' };

test.for([
  ['worked', { survey: surveyOf(quick) }, 'held'],
  ['has a route that fails under load too', { survey: surveyOf(failing), requests: underLoad(10) }, 'held'],
  ['has a route that fails only there', { survey: surveyOf(failing), requests: underLoad(0) }, 'not answered'],
  ['was given up', { outside: { connections: [], stoppedBecause: 'api needs a server' } }, 'outside the scope'],
  ['lost a service', { survey: { ...surveyOf(quick), ownSystem: { ...ownSystem, problem: 'api ended' } } }, 'not answered'],
] as const)('the question of a survey that %s', ([, parts, answer]) => {
  expect(answerPasses({ ...sample, ...parts })).toMatchObject([{ topic: 'survey', answer }]);
});

test.for([
  ['succeeds does not excuse', { figures: figures(1) }, ['not answered']],
  ['fails is listed with', { failed: 4 }, ['held', 'outside the scope', 'outside the scope']],
] as const)('a route with a blocked server that %s another route that fails', ([, parts, answers]) => {
  const survey = surveyOf(route('POST /login', { outside: ['10.0.0.5:443'], ...parts }), failing);
  expect(answerPasses({ ...sample, survey, requests: underLoad(0) }).map(({ answer }) => answer)).toEqual(answers);
});

test('a single pass is named, with what it leaves out', () => {
  const [sample] = sampleRun().scenarios;
  const leftOut = [{ topic: 'threshold', name: `${sample.name}: calls max<5` }];
  const scenario = { ...sample, leftOut, configuration: { ...sample.configuration, passes: 'timed' } };
  const text = renderForTerminal(scenarioBlocks(scenario, '.'), { width: 100, colour: false });
  expect(text).toContain('· timed pass ·');
  expect(text).toContain('--passes timed leaves out calls max<5');
});

test('the last lines name a failed threshold beside an open count', () => {
  const failed = { topic: 'threshold', name: 'a', answer: 'failed', exitCode: 99, summary: 'missed', reason: '21 calls' };
  const open = { topic: 'threshold', name: 'b', answer: 'not answered', reason: 'between 1 and 2' };
  const reasonsOf = (...questions) => outcomeOf({ ...sampleRun(), questions }, 'threshold').reasons;
  expect(reasonsOf(failed)).toEqual([]);
  expect(reasonsOf(failed, open)).toEqual(['21 calls', 'between 1 and 2']);
});
