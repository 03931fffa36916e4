import { expect, test } from 'vitest';
import { repeat, ticks } from '../../observe/calls/testing/builders.ts';
import { writesAt } from '../../observe/ledger/testing/timed-ledger.ts';
import { callKey } from '../../result/parts/calls.ts';
import { fakeSystem, runTimers } from '../testing/fakes.ts';
import { JobSurvey } from './job-survey.ts';

/** An earlier survey has sent each route three times from 1 s on. The clock is at 10 s. */
async function create(jobs, calls = [], limitMs = 30_000) {
  const system = fakeSystem(
    calls,
    Object.fromEntries(Object.keys(jobs).map((name, at) => [name, ticks(3, 1_000 + 100 * at, 1)])),
  );
  const { clock } = system;
  const sender = system.createSender(jobs);
  const survey = new JobSurvey({ ...system, sender, limitMs });
  clock.advance(10_000);
  await runTimers(clock, survey.countTotals());
  async function timeRound(polls = []) {
    const fromMs = clock.now();
    await runTimers(clock, survey.playRound(new Set(polls.map(callKey))));
    return clock.now() - fromMs;
  }
  return { ...system, survey, sender, timeRound };
}
const reads = (count) => Object.fromEntries(repeat(count, (at) => [`GET /${at}`, []]));

// A job has ended after a silence of 200 ms plus 1.5 times the longest delay, which is at least 800 ms at first.
test.for([
  ['no job', { 'POST /a': [] }, [], [1_400, 1_400, 0]],
  ['a job with a pause', { 'POST /a': [100, 500, 600] }, [], [2_000, 2_000, 1_400]],
  ['an earlier job that took 2 s', reads(2), writesAt([3_000]), [6_400, 6_400, 0]],
  ['a job that took very long, and three routes', { ...reads(2), 'POST /a': [] }, writesAt([8_000]), [15_000, 15_000, 0]],
  ['too many routes to await the reads', { ...reads(10), 'POST /a': [] }, [], [1_400, 1_400, 0]],
  ['as many routes that all read', reads(11), [], [15_400, 15_400, 0]],
])('the time of three rounds with %s', async ([, jobs, calls, expected]) => {
  const { timeRound } = await create(jobs, calls);
  expect([await timeRound(), await timeRound(), await timeRound()]).toEqual(expected);
});

test('a job that has always come is awaited for five seconds, within the limit', async () => {
  const jobs = { 'POST /a': [100] };
  const { timeRound } = await create(jobs);
  await timeRound();
  jobs['POST /a'] = [];
  expect([await timeRound(), await timeRound()]).toEqual([5_000, 400]);
  expect(await (await create(jobs, [], 700)).timeRound()).toBe(700);
});

test('a request gets the calls of its job, without polls, control and calls of the API', async () => {
  const others = [{ name: 'SELECT jobs' }, { role: 'control' }, { from: 'api' }].flatMap((more) => writesAt([10_200], more));
  const { survey, sender, timeRound } = await create({ 'POST /a': [100, 300], 'GET /b': [] }, others);
  await timeRound([others[0]]);
  expect(survey.read().map(({ name, calls }) => [name, calls.map(({ toMs }) => toMs)])).toEqual([
    ['POST /a', [10_100, 10_300]],
    ['GET /b', []],
  ]);
  expect(sender.step).toHaveBeenCalledWith({ originMs: -0, keepsThinkTime: true });
});

test.for([
  [3, {}, true],
  [2, {}, false],
  [3, { name: 'SELECT a' }, false],
])('%i calls with %j show jobs: %s', async ([count, more, hasJobs]) => {
  const { survey, watch } = await create(reads(1), [
    ...writesAt(ticks(count, 1_100, 1), more),
    ...writesAt([0], { name: 'SELECT b' }),
  ]);
  expect(survey.hasJobs).toBe(hasJobs);
  watch.ledger.roles.timers.add(watch.ledger.accounts[0].id);
  expect(survey.hasJobs).toBe(false);
});

test.for([
  ['a job', [2_000], {}, [], 5_500],
  ['a delayed job', [2_000, 15_500], {}, [], 11_000],
  ['a timer that writes', [2_000, 12_000, 17_000], {}, [true], 11_000],
  ['a timer that reads', [2_000, 12_000, 17_000], { name: 'SELECT a' }, [false], 11_000],
])('two silent waits recognise %s', async ([, times, more, timers, waitedMs]) => {
  const { survey, clock } = await create(reads(1), [...writesAt(times, more), ...writesAt([2_000], { name: 'SELECT b' })]);
  const { calls, ongoing } = await runTimers(clock, survey.separateTimers());
  expect([calls.length, ongoing.map(({ isWrite }) => isWrite), clock.now() - 10_000]).toEqual([
    2 - timers.length,
    timers,
    waitedMs,
  ]);
});

test('nothing is awaited without totals, links or a request, and a failed sender is cancelled', async () => {
  expect(await (await create({})).survey.separateTimers()).toBeUndefined();
  const { sender, links, timeRound } = await create(reads(1));
  links.read = async () => undefined;
  sender.step.mockResolvedValueOnce({ requests: [], isRoundOver: false });
  expect(await timeRound()).toBe(0);
  sender.step.mockRejectedValue(new Error('the generator ended'));
  await expect(timeRound()).rejects.toThrow('the generator ended');
  expect(sender.cancel).toHaveBeenCalledOnce();
});
