// For each postmortem, the trigger of its report and what the service's own log then shows.

import { sleep, systemClock } from '../../../src/runtime/clock.ts';
import { type Confirmation, neverRecovers } from './confirmations.ts';
import { restart, silence, startWithoutDependency } from './failures.ts';
import type { Rig } from './rig.ts';

/** Largest share of failed requests that is no outage. */
const MAX_FAILED_SHARE = 0.1;

/** Sends requests at a rate per second, without waiting for their responses. */
async function offer(rig: Rig, rate: number, seconds: number, send: () => Promise<unknown> = () => rig.send()): Promise<void> {
  const startMs = systemClock.now();
  for (let sent = 1; sent <= rate * seconds; sent++) {
    void send();
    const aheadMs = startMs + (1_000 * sent) / rate - systemClock.now();
    // Even a sleep of 0 ms waits for the event loop, so a busy process could never catch up.
    if (aheadMs > 0) await sleep(systemClock, aheadMs);
  }
}

/** Returns the count and the last log line of the last route's failures during `work`, unless there are only a few. */
async function countFailures(rig: Rig, work: () => Promise<unknown>): Promise<string | undefined> {
  const finished = rig.watch('api', new RegExp(`^finished ${rig.outage.routes.at(-1)} `));
  await work();
  const failed = finished().filter((line) => !line.includes(' 200'));
  if (failed.length < MAX_FAILED_SHARE * finished().length) return undefined;
  return `${failed.length} of ${finished().length} failed: ${failed.at(-1)}`;
}

/** The outage is that a rate which worked before the trigger still fails ten seconds after it. The load never pauses. */
function failsAfter(
  shows: RegExp,
  rate: number,
  seconds: number,
  trigger: (rig: Rig, seconds: number) => Promise<unknown>,
): Confirmation {
  async function run(rig: Rig) {
    const before = await countFailures(rig, () => offer(rig, rate, 3));
    if (before !== undefined) throw new Error(`before the trigger, ${before}`);
    await Promise.all([trigger(rig, seconds), offer(rig, rate, seconds + 10)]);
    return countFailures(rig, () => offer(rig, rate, 5));
  }
  return { run, shows };
}

/** The outage is that the last route, which worked before, fails while the trigger lasts. */
function failsDuring(shows: RegExp, trigger: (rig: Rig) => Promise<unknown>): Confirmation {
  return { run: (rig) => countFailures(rig, () => rig.underLoad(() => trigger(rig), rig.outage.routes.slice(-1))), shows };
}

/** The outage is that the queue still grows after a peak, because callers give up and try again. */
async function keepsBacklog(rig: Rig): Promise<string | undefined> {
  const [received, finished] = [rig.watch('api', /^received /), rig.watch('api', /^finished /)];
  const countQueued = () => received().length - finished().length;
  const attempt = () => rig.send('GET /auth', 'api', 3_000);
  const send = async () => (await attempt()) === 'hangs' && attempt();
  await offer(rig, 60, 10, send);
  await offer(rig, 30, 5, send);
  const queued = countQueued();
  await offer(rig, 30, 10, send);
  return countQueued() > queued + 30 ? `the queue grew from ${queued} to ${countQueued()}` : undefined;
}

/** The outage is that the process ends although the presence service was away for only a second. */
async function runsOutOfMemory(rig: Rig): Promise<string | undefined> {
  const ends = rig.watch('api', /^(out of memory|ended with)/);
  const joins = rig.watch('presence', /^received PUT/);
  await restart(rig, 1);
  await offer(rig, 20, 30);
  return ends().map((end) => `${end} after ${joins().length} joins`)[0];
}

/** The outage is that the switches keep resetting each other. A few overlapping calls still succeed between two resets. */
async function keepsResetting(rig: Rig): Promise<string | undefined> {
  const resets = rig.watch('api', /is corrupt/);
  await restart(rig, 0);
  await offer(rig, 10, 15);
  const failures = await countFailures(rig, () => offer(rig, 10, 5));
  return failures && `${resets().length} resets, and ${failures}`;
}

const addPeak = (rig: Rig, seconds: number) => offer(rig, 40, seconds);

export const POSTMORTEM_CONFIRMATIONS: Readonly<Record<string, Confirmation>> = {
  'zerodha-order-fills': failsAfter(/no free slot/, 10, 1, (rig) => rig.send('POST /orders?quantity=1000000')),
  'duo-request-queue': { run: keepsBacklog, shows: /^the queue grew/ },
  'pythonanywhere-file-server': failsDuring(/no free slot/, (rig) => Promise.all([silence(rig, 10), offer(rig, 10, 10)])),
  'cloudflare-replica-rebuild': failsAfter(/no free slot/, 20, 6, silence),
  'filestore-global-quota': failsDuring(/global quota/, (rig) => offer(rig, 50, 5)),
  // The rate is a third of the capacity, so the fixed form keeps up on a busy machine.
  'buildkite-health-check': failsAfter(/no server is in service/, 10, 10, addPeak),
  // The rate is 40% above the consumer's capacity.
  'honeycomb-consumer-lag': failsDuring(/stale/, (rig) => offer(rig, 35, 20)),
  'roblox-channel-contention': failsAfter(/store responded with 503/, 20, 5, addPeak),
  'spotify-retry-storm': failsAfter(/aborted/, 10, 5, addPeak),
  'discord-reconnect-herd': { run: runsOutOfMemory, shows: /^out of memory after \d{4,} joins/ },
  'joyent-cold-start': neverRecovers(/in maintenance/, startWithoutDependency),
  'att-recovery-race': { run: keepsResetting, shows: /^[2-9] resets/ },
};
