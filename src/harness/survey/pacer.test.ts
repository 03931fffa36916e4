import { expect, test } from 'vitest';
import { sleep } from '../../runtime/clock.ts';
import { Random } from '../../runtime/random.ts';
import { repeat, requestAt, ticks } from '../observe/calls/testing/builders.ts';
import { writesAt } from '../observe/ledger/testing/timed-ledger.ts';
import { Pacer } from './pacer.ts';
import { fakeSystem, runTimers } from './testing/fakes.ts';

function create(calls = []) {
  const { links, clock, signal } = fakeSystem(calls);
  return { pacer: new Pacer(links, clock, signal), clock, links };
}
const ofApi = (times, more) => writesAt(times, { from: 'api', ...more });
const routes = (count, ms, more) => repeat(count, (at) => requestAt(0, ms, { name: `GET /${at}`, ...more }));

test.for([
  ['the next request', routes(1, 100), 1, 102, 12, 900],
  ['the shifted round', routes(1, 100), 2, 2 + 100 + (12 + 100 + 40), 12, 900],
  ['the third round', routes(1, 100), 3, 102, 12, 900],
  ['a later round', routes(1, 100), 4, 102, 100, 900],
  ['a very slow request', routes(1, 5_000), 1, 1_002, 12, 3_300],
  ['a failed request', routes(1, 100, { outcome: 'failed' }), 1, 2, 12, 300],
  ['60 routes', routes(60, 100), 1, 102, 12, 900],
  ['61 routes', routes(61, 100), 1, 2, 12, 900],
  ['an unknown route', [], 1, 2, 12, 300],
])('the idle time for %s', ([, requests, round, fixedMs, jitterMs, finalMs]) => {
  const { pacer } = create();
  pacer.learn(requests);
  expect(pacer.sentInRound).toBe(requests.length);
  pacer.learn([]);
  expect(pacer.planIdleMs(round)).toBeCloseTo(fixedMs + jitterMs * new Random(0).float());
  expect([pacer.planFinalIdleMs(), pacer.sentInRound]).toEqual([finalMs, 0]);
});

test.for([
  ['', 'ad'],
  ['a', 'a'],
  ['aa', 'b'],
  ['aaa', ''],
  ['b', 'c'],
])('after the rounds aabc and d, "%s" may be followed by "%s"', ([sent, expected]) => {
  const { pacer } = create();
  for (const names of ['aabc', '', 'd', '', sent]) pacer.learn(names.split('').map((name) => requestAt(0, 1, { name })));
  expect(['a', 'b', 'c', 'd'].filter((name) => pacer.mayFollow(new Set([`web\n${name}`]))).join('')).toBe(expected);
});

test.for([
  ['no call', [], 150],
  ['a trailing call', ofApi([50]), 150],
  ['a chain of calls', ofApi([92, 51]), 232],
  ['a call after a silence', ofApi([52]), 150],
  ['a burst at its end', ofApi([141, 145]), 285],
  ['an earlier burst', ofApi([140, 145]), 150],
  ['the calls of a worker', writesAt([51, 92]), 150],
  ['calls that wait by design', ofApi([51, 92], { role: 'wait' }), 150],
])('a pause of 100 ms after a response at 10 ms, with %s', async ([, calls, endMs]) => {
  const { pacer, clock } = create(calls);
  const pause = await runTimers(clock, pacer.pause([requestAt(0)], 100));
  expect([clock.now(), pause.requests, pause.reports.flatMap((each) => each.calls)]).toEqual([endMs, [requestAt(0)], calls]);
});

test.for([
  [[], 100],
  [[requestAt(0), requestAt(0, 10, { service: 'bank' })], 200],
])('no service is awaited without a request, and all are after requests to several (%#)', async ([requests, endMs]) => {
  const { pacer, clock } = create(writesAt([0, 30, 60]));
  await runTimers(clock, pacer.pause(requests, 100));
  expect(clock.now()).toBe(endMs);
});

test('calls that go on for a second are not awaited again, but those that ended are', async () => {
  const { pacer, clock } = create([...ofApi(ticks(200, 10, 10)), ...ofApi([20, 1_040, 1_070], { name: 'COMMIT' })]);
  await runTimers(clock, pacer.pause([requestAt(0)], 60));
  expect(clock.now()).toBe(1_010);
  await runTimers(clock, pacer.pause([requestAt(1_010)], 60));
  expect(clock.now()).toBe(1_170);
});

test('an abandoned request ends with a second of silence, in which a known timer does not count', async () => {
  const { pacer, clock } = create([...ofApi(ticks(40, 100, 100), { name: 'PING' }), ...ofApi([5, 900, 1_800])]);
  await runTimers(clock, pacer.pause([requestAt(0)], 100));
  const { requests } = await runTimers(clock, pacer.pause([requestAt(150), requestAt(150, 160, { outcome: 'abandoned' })], 0));
  expect([clock.now(), requests.map(({ quietFromMs }) => quietFromMs)]).toEqual([2_800, [undefined, 1_800]]);
});

test('links that have failed give no report', async () => {
  const { pacer, links } = create();
  links.read = async () => undefined;
  expect(await pacer.takeReports()).toEqual([]);
});

test('a slow reading beside the links lengthens only the first pause', async () => {
  const { pacer, clock } = create();
  const lengths = [];
  for (const idleMs of [20, 20, 3]) {
    const fromMs = clock.now();
    await runTimers(
      clock,
      pacer.pause([], idleMs, () => sleep(clock, 5)),
    );
    lengths.push(clock.now() - fromMs);
  }
  expect(lengths).toEqual([25, 20, 5]);
});
