// Other programs fill the machine, so that a run is slow although its system is not.

import { expect, test } from 'vitest';
import { compareRuns } from '../../compare/recorded/compare.ts';
import { describeSurveyPass } from '../../run/observers/survey-pass.ts';
import { surveyedRun } from '../page/testing/surveyed-run.ts';
import { renderScreen } from './screen.ts';
import { asJson } from '../../compare/testing/documents.ts';

const FAILURES = { metric: 'operations_failed', threshold: 'rate<0.01', observed: 0.1, passed: false };
const SPEED = { metric: 'response_time', threshold: 'p(95)<10', observed: 90, passed: false };

/** Makes a run on two cores, whose generator uses `ownCores`, and whose route takes `aloneMs` without load. */
function makeRun({ busyCores = 2, ownCores = 0.4, aloneMs = 20, code = 'HTTP_500', thresholds = [] } = {}) {
  const run = surveyedRun(1);
  const [scenario] = run.scenarios;
  scenario.survey.routes[0].figures.timeMs = { min: aloneMs, median: aloneMs, max: aloneMs };
  Object.assign(scenario, {
    thresholds,
    memberResources: [],
    instrument: { ...scenario.instrument, cpu: ownCores },
    machineUse: { cores: 2, at: [1_000, 2_000], busyCores: [busyCores, busyCores] },
    failures: [{ load: 'shop', operation: 'GET', phase: 'baseline', code, outcome: 'fail', count: 5 }],
  });
  return run;
}

test.for([
  ['a missed threshold on speed', { thresholds: [SPEED] }, true],
  ['too many timeouts', { thresholds: [FAILURES], code: 'deadline-exceeded' }, true],
  ['too many other errors', { thresholds: [FAILURES] }, false],
  ['a threshold that held', { thresholds: [{ ...SPEED, passed: true }] }, false],
  ['a machine with idle time', { thresholds: [SPEED], busyCores: 1.5 }, false],
  ['a machine that the run itself has filled', { thresholds: [SPEED], ownCores: 1.8 }, false],
])('whether the screen names other programs for %s', ([, options, isNamed]) => {
  const screen = renderScreen(makeRun(options), { colour: false, width: 100, path: 'run.json' });
  expect(screen.includes('other programs used 80')).toBe(isNamed);
});

const IDLE = { busyCores: 0.5 };

test.for([
  [IDLE, { ...IDLE, aloneMs: 400 }, 'slower', []],
  [IDLE, { aloneMs: 400 }, 'inconclusive', ['HEAD']],
  [{}, { ...IDLE, aloneMs: 400 }, 'slower', ['BASE']],
  [{ aloneMs: 400 }, IDLE, 'inconclusive', ['BASE']],
  [{ ...IDLE, aloneMs: 400 }, {}, 'faster', ['HEAD']],
])('from %j to %j, the time of a request alone is %s', ([base, head, verdict, crowded]) => {
  const { survey, onTimes } = asJson(compareRuns(makeRun(base), makeRun(head)));
  expect(survey.find(({ figure }) => figure === 'time alone').verdict).toBe(verdict);
  expect(onTimes.match(/(?<=of the machine during )\w+/g) ?? []).toEqual(crowded);
});

function makeTwoPasses(survey, timed) {
  const run = makeRun(timed);
  Object.assign(run.scenarios[0], describeSurveyPass({ result: makeRun(survey).scenarios[0] }));
  return run;
}

test.for([
  ['the survey', {}, IDLE, 'inconclusive'],
  ['the timed pass', IDLE, {}, 'slower'],
])('whether a request alone is slower if other programs have crowded only %s', ([, ofSurvey, ofTimedPass, verdict]) => {
  const { survey, onTimes } = asJson(
    compareRuns(makeTwoPasses(IDLE, IDLE), makeTwoPasses({ ...ofSurvey, aloneMs: 400 }, ofTimedPass)),
  );
  expect(survey.find(({ figure }) => figure === 'time alone').verdict).toBe(verdict);
  expect(onTimes).toContain('of the machine during HEAD');
});
