import { expect, test } from 'vitest';
import { repeat, requestAt, ticks } from '../../observe/calls/testing/builders.ts';
import { digestOf } from '../../observe/ledger/call-account.ts';
import { makeLedger, writesAt } from '../../observe/ledger/testing/timed-ledger.ts';
import { fakeSystem, runTimers } from '../testing/fakes.ts';
import { learnSingleEffects, planAfterLoad, planAfterSurvey, settleWork } from './single-effects.ts';

const API = { from: 'api' };
const routes = (method, count) => Object.fromEntries(repeat(count, (at) => [`${method} /${at}`, [0, 1_000]]));

test.for([
  ['three jobs', 'POST', writesAt([-200, -100, 0]), 1, 1_000],
  ['one job', 'POST', writesAt([0]), 0, 1_000],
  ['a timer of the worker', 'POST', writesAt(ticks(50, -200, 200)), 0, 8_000],
  ['a timer of the API', 'POST', writesAt(ticks(50, -200, 200), API), 0, 2_500],
  ['one write of the API', 'POST', writesAt([0], API), 0, 0],
  ['writes of the API after a GET', 'GET', writesAt([-200, -100, 0], API), 0, 0],
] as const)('settling %s', async ([, method, calls, writes, waitedMs]) => {
  const { watch, clock } = fakeSystem(calls, { [`${method} /a`]: [-1_000] });
  expect([(await runTimers(clock, settleWork(watch))).length, clock.now()]).toEqual([writes, waitedMs]);
});

// A pause is 300 ms plus 1.5 times the delay of a job.
test.for([
  [[700, 2_100], 600, 1_200],
  [[600, 2_400], 900, 1_050],
  [[500, 2_000], 300, 900],
  [[300, 2_000], 600, 600],
  [[9_000, 9_100], 4_000, 4_000],
  [[0, 2_000], 4_000, 4_000],
])('the pause for jobs at %j', ([times, afterSurvey, afterLoad]) => {
  const ledger = makeLedger({ 'POST /a': [100, 1_000], 'POST /b': [500, 2_000] }, writesAt(times));
  expect([planAfterSurvey(ledger, ledger.accounts).pauseMs, planAfterLoad(ledger, ledger.accounts, false).pauseMs]).toEqual([
    afterSurvey,
    afterLoad,
  ]);
});

test.for([
  [3, 1, false, 4],
  [4, 1, false, 1],
  [0, 5, false, 0],
  [1, 24, true, 24],
  [1, 25, true, 0],
])('of %i reads and %i writes that cost 5 s each (needed: %s), %i are awaited', ([reads, writes, isNeeded, awaited]) => {
  const ledger = makeLedger({ ...routes('GET', reads), ...routes('POST', writes), 'POST /login': [0] }, writesAt([2_200 / 1.5]));
  expect(planAfterLoad(ledger, ledger.accounts, isNeeded)).toMatchObject({
    routes: { length: awaited },
    pauseMs: 2_500,
    limitMs: isNeeded ? 240_000 : 40_000,
  });
});

async function learn(jobs, names, { limitMs = 40_000, prepare } = {}) {
  const { watch, clock, progress, createSender } = fakeSystem();
  const sender = createSender(jobs);
  prepare?.(sender);
  const effects = await runTimers(
    clock,
    learnSingleEffects(watch, sender, { routes: names.map((name) => digestOf(`web\n${name}`)), pauseMs: 300, limitMs }),
  );
  return {
    causes: effects.flatMap((each) => each.causes.map(({ name, times }) => `${times} ${name}`)),
    endMs: clock.now(),
    progress,
    sender,
  };
}

test('each planned route is awaited twice', async () => {
  const learned = await learn({ 'GET /c': [], 'POST /a': [100, 200], 'POST /b': [] }, ['POST /a', 'POST /b']);
  expect(learned).toMatchObject({
    causes: ['2 POST /a'],
    endMs: 1_200,
    sender: { sentMs: [0, 0, 300, 600, 600, 900] },
    progress: [1, 2].map((round) => `learning the background work of each route, round ${round}`),
  });
  expect(learned.sender.step).toHaveBeenCalledWith({ originMs: -0, keepsThinkTime: false });
});

test.for([
  ['a route never comes', ['POST /a', 'POST /login'], 40_000, ['1 POST /a'], 7, 1_000],
  ['the time ends before a route came', ['POST /a', 'POST /login'], 600, [], 2, 600],
  ['the time ends with the last request', ['POST /a'], 600, ['1 POST /a'], 2, 600],
  ['no route is planned', [], 600, [], 0, 0],
])('the rounds if %s', async ([, names, limitMs, causes, length, endMs]) => {
  expect(await learn({ 'POST /a': [100] }, names, { limitMs })).toMatchObject({ causes, progress: { length }, endMs });
});

test.for(['POST /a', 'POST /b'])('a request that is sent together with %s teaches nothing', async (other) => {
  const requests = ['POST /a', other].map((name) => requestAt(0, 0, { name }));
  const prepare = ({ step }) => step.mockResolvedValueOnce({ requests, isRoundOver: true });
  expect(await learn({ 'POST /a': [100], 'POST /b': [] }, ['POST /a', 'POST /b'], { prepare })).toMatchObject({
    causes: ['1 POST /a'],
    endMs: 1_500,
  });
});

test('a sender that fails is cancelled', async () => {
  const { causes, sender } = await learn({}, ['POST /a'], { prepare: ({ step }) => step.mockRejectedValue(new Error('ended')) });
  expect([causes, sender.cancel.mock.calls.length]).toEqual([[], 1]);
});
