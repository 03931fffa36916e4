// What a survey does around each request: think time, meters, profilers and the guard against outside servers.

import { expect, test, vi } from 'vitest';
import { sleep } from '../../runtime/clock.ts';
import { between, mapOf, repeat, requestAt } from '../observe/calls/testing/builders.ts';
import { Survey } from './survey.ts';
import { fakeSystem, runTimers } from './testing/fakes.ts';

/** Each round has an empty first step, and then a step of 10 ms for each route. @param change alters such a step */
function create({ change = () => ({}), ...options } = {}) {
  const { clock, links, signal, interrupt } = fakeSystem();
  const orders = [];
  const sender = {
    cancel: vi.fn<() => void>(),
    async step(order) {
      const name = [undefined, 'GET /a', 'GET /b'][(orders.push(order) - 1) % 3];
      const empty = { requests: [], failures: [], hasCutThinkTime: false, isRoundOver: name === 'GET /b' };
      if (name === undefined) return empty;
      await sleep(clock, 10);
      const { outcome = 'ok', count = 1, ...more } = change({ ...order, name });
      return { ...empty, requests: repeat(count, () => requestAt(clock.now() - 10, clock.now(), { name, outcome })), ...more };
    },
  };
  // The service always uses half a core.
  const startCpuMeter =
    (fromMs = clock.now()) =>
    () =>
      mapOf({ api: (clock.now() - fromMs) / 2 });
  const survey = new Survey({ sender, links, clock, signal, startCpuMeter, ...options });
  async function play(...focuses) {
    await runTimers(clock, survey.warmUp());
    for (const focus of focuses) await runTimers(clock, survey.playRound(focus));
    return runTimers(clock, survey.read());
  }
  return { survey, clock, links, orders, sender, interrupt, play };
}
const ALL = undefined;
const only = (name, more) => ({ routes: new Set([`web\n${name}`]), ...more });

test.for([
  ['works without it', () => ({ hasCutThinkTime: true }), [false, false]],
  ['fails, and has none', () => ({ outcome: 'failed' }), [false, false]],
  ['fails either way', () => ({ outcome: 'failed', hasCutThinkTime: true }), [false, true, false]],
  [
    'fails only without it',
    ({ keepsThinkTime, name }) => (keepsThinkTime || name === 'GET /b' ? {} : { failures: [{}], hasCutThinkTime: true }),
    [false, true, true],
  ],
])('the think time of each round if a flow %s', async ([, change, kept]) => {
  const { play, orders } = create({ change });
  await play(ALL);
  expect(orders.filter((_, at) => at % 3 === 0).map(({ keepsThinkTime }) => keepsThinkTime)).toEqual(kept);
});

test('a round counts failed requests and failed iterations', async () => {
  const { survey, clock } = create({ change: () => ({ outcome: 'failed', failures: [{}, {}] }) });
  expect(await runTimers(clock, survey.playRound())).toBe(6);
});

test('only a request that is alone after the warm-up has a CPU time', async () => {
  const reading = await create({ change: ({ name }) => ({ count: name === 'GET /a' ? 1 : 2 }) }).play(ALL);
  expect(reading.warmUp.map(({ round, cpuMs }) => [round, cpuMs])).toEqual(repeat(3, () => [0, undefined]));
  expect(reading.sent.map(({ round, cpuMs, idleCores }) => [round, cpuMs?.get('api'), idleCores.get('api')])).toEqual([
    [1, expect.closeTo(5), 0.5],
    [1, undefined, 0.5],
    [1, undefined, 0.5],
  ]);
  expect([reading.unpaced, reading.hasMergedRoutes]).toEqual([undefined, undefined]);
});

test.for([
  ['GET /a', 'GET /b'],
  ['GET /b', 'GET /a'],
])('a focus on %s leaves %s without pauses', async ([paced, other]) => {
  const { play, orders } = create();
  const { rounds, sent, unpaced } = await play(only(paced), only(paced, { keepsThinkTime: true }));
  const list = (requests) => requests.map(({ name, idleCores }) => [name, idleCores?.get('api')]);
  expect([rounds, list(sent), list(unpaced.sent)]).toEqual([
    0,
    repeat(2, () => [paced, 0.5]),
    repeat(2, () => [other, undefined]),
  ]);
  expect(orders.at(-1).keepsThinkTime).toBe(true);
});

test.for([
  ['ok', 0],
  ['abandoned', 1_000],
])('outside the focus, the pause after a request that is %s takes %i ms', async ([outcome, pauseMs]) => {
  const { unpaced } = await create({ change: () => ({ outcome }) }).play(only('GET /rare'));
  expect(unpaced.sent[1].fromMs - unpaced.sent[0].toMs).toBe(pauseMs);
});

test('only the first reading waits for timers, and the time before a resumption is unknown', async () => {
  const { survey, clock, play } = create();
  expect(survey.traffic()).toEqual({ requests: [], calls: [], complete: [] });
  await play();
  clock.advance(1_000);
  await survey.resume();
  await runTimers(clock, survey.read());
  expect(survey.traffic().complete).toEqual([between(60, 420)]);
});

test('requests get the samples of both kinds of profiler', async () => {
  const empty = { samples: [], waits: [] };
  const profiler = {
    start: async () => {},
    stop: async () => [
      { service: 'api', member: 'api', processes: [empty] },
      { service: 'db', member: 'db', processes: [] },
    ],
  };
  const { survey, clock, play } = create({
    profiler,
    goProfiler: { begin: async () => async () => mapOf({ bank: empty }), notes: ['no pprof'] },
  });
  await play(ALL);
  expect(await survey.endProfiles()).toContain('no pprof');
  expect(survey.profiled).toEqual(['api']);
  expect((await runTimers(clock, survey.read())).single[0].profiles).toEqual(mapOf({ api: empty, bank: empty }));
});

test.for([
  ['no request', () => ({}), 5, 0],
  ['one route', ({ name }) => (name === 'GET /a' ? { outcome: 'failed' } : {}), 0, 0],
  ['every route', () => ({ outcome: 'failed' }), 0, 1],
])('the guard against outside servers if %s fails', async ([, change, successes, stops]) => {
  const heard = { takes: 0, matches: 0, successes: 0, stops: 0 };
  const outsideGuard = {
    take: async () => [`server${++heard.takes}`],
    matchClosed: async () => heard.matches++,
    countSuccessfulRound: () => heard.successes++,
    stopIfBlocked: async () => heard.stops++,
  };
  const { warmUp } = await create({ change, outsideGuard }).play(ALL, ALL, ALL, ALL);
  // The guard is asked after each step and each pause. Sockets are matched up to the third round.
  expect(heard).toEqual({ takes: 5 * 3 + 4 * 2 + 1, matches: 4 * 6, successes, stops });
  expect(warmUp.map(({ outside }) => outside)).toEqual([['server2'], ['server3']]);
});

test('an interrupt cancels the sender, and waits for its step', async () => {
  const { survey, clock, sender, interrupt } = create();
  clock.schedule(5, () => interrupt.abort(new Error('interrupted')));
  expect(
    await runTimers(
      clock,
      survey.warmUp().catch(({ message }) => [message, clock.now()]),
    ),
  ).toEqual(['interrupted', 10]);
  expect(sender.cancel).toHaveBeenCalledOnce();
});
