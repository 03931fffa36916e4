import { expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { describeLinkCost } from '../../../report/text/figures/link-cost.ts';
import { LinkMeter } from './link-meter.ts';

/** Plays a baseline of 10 s between a costly warm-up and a costly fault. */
async function measure({ requests = 500, meanMs = 4, cpuMs = 2, backgroundCores = 0, waitFactor = 0, hasEnded = false }) {
  const clock = new VirtualClock();
  let usedMs = 0;
  const read = () =>
    hasEnded
      ? Promise.reject(new Error('ended'))
      : Promise.resolve([{ cpuMs: usedMs + backgroundCores * clock.now(), waitMs: waitFactor * usedMs }]);
  const meter = new LinkMeter(read, clock);
  for (const factor of [3, 1, 5]) {
    meter.setBaseline(factor === 1);
    for (let sent = 0; sent < requests; sent++) meter.ended({ sentMs: 0, atMs: factor * meanMs, exchange: {} });
    usedMs += factor * requests * cpuMs;
    clock.advance(10_000);
  }
  const cost = meter.finish(new AbortController().signal);
  await clock.advanceAsync(200);
  return cost;
}

test.each([
  ['requests that are alone', {}, 'added about 2.00ms to a request, which is 50% of the mean time'],
  ['the same beside a worker', { backgroundCores: 0.3 }, 'added about 2.00ms to'],
  ['100 users at the limit', { requests: 10_000, meanMs: 100, cpuMs: 0.5 }, 'added about 1.00ms to 50.0ms to'],
  ['on a busy machine', { requests: 1_500, meanMs: 100, cpuMs: 1, waitFactor: 3 }, 'to 60% of the mean time'],
  ['jobs that outlast their requests', { cpuMs: 8 }, 'used 8.00ms of CPU time for each request'],
])('says what links cost %s', async (_, load, text) => {
  expect(describeLinkCost({ linkUse: { used: true, cost: await measure(load) } })).toEqual([expect.stringContaining(text)]);
});

test.each([
  ['a slow service', { meanMs: 200 }],
  ['the traffic of a worker', { cpuMs: 0.1, backgroundCores: 0.5 }],
  ['a few requests', { requests: 5 }],
  ['links that have ended', { hasEnded: true }],
])('says nothing about %s', async (_, load) => {
  expect(describeLinkCost({ linkUse: { used: true, cost: await measure(load) } })).toEqual([]);
});

test('the remedy names the option that would keep the links', async () => {
  const [sentence] = describeLinkCost({ linkUse: { used: true, keptFor: 'faults', cost: await measure({}) } });
  expect(sentence).toContain('leave out the faults and use --read-calls off');
});
