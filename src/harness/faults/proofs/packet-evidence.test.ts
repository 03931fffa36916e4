// Tests the proofs of network faults that act on packets, with fake counters of the kernel.

import { expect, test } from 'vitest';
import { CLIENT, type DirectionCounters, directionKey, type PacketCounters } from '../../links/rule.ts';
import { beginFault } from '../scheduling/begin-fault.ts';
import type { UntimedFault } from '../fault-kind.ts';
import { fakeLinks } from '../testing/fake-links.ts';
import { world } from '../testing/world.ts';

type Counters = Partial<Omit<DirectionCounters, 'packets'> & PacketCounters>;
type Rises = Readonly<Record<string, Counters>>;

const BEFORE: PacketCounters = { passed: 50, blocked: 20, overflowedQueue: 3, overflowedRelay: 4, burstBytes: 0, readingMs: 0 };

/**
 * Runs a fault between n1 and n2 for one second. No counter starts at 0, so a proof must subtract.
 * @param during how much the counters of each direction rise while the rules are in force
 * @param beginning how much they rise while the rules take effect
 */
async function prove(fault: UntimedFault, during: Rises, beginning: Rises = {}) {
  const links = fakeLinks(['n1', 'n2', CLIENT]);
  const packets = new Map([...links.counts.keys()].map((key) => [key, { ...BEFORE }]));
  for (const counts of links.counts.values())
    Object.assign(counts, { bytesForwarded: 100, chunksLost: 5, chunksDelayed: 6, chunksThrottled: 7, connectionsRefused: 8 });
  const raise = (rises: Rises): void => {
    for (const [key, counters] of Object.entries(rises))
      for (const [name, rise] of Object.entries(counters)) {
        const counts = (name in BEFORE ? packets.get(key) : links.counts.get(key)) as Record<string, number>;
        counts[name] = (counts[name] as number) + (rise as number);
      }
  };
  links.probeMs = (_, rules) => (rules.length > 0 ? 60 : 1);
  const network: typeof links = {
    ...links,
    apply(rules) {
      raise(beginning);
      return links.apply(rules);
    },
    counters: async () =>
      (await links.counters()).map((each) => ({ ...each, packets: { ...(packets.get(directionKey(each)) as PacketCounters) } })),
  };
  const { context } = world({ nodes: 2 });
  const active = await beginFault({ ...fault, between: ['n1', 'n2'] }, { ...context, system: { members: [], network } });
  raise(during);
  links.nowMs += 1_000;
  await active.end();
  return active.proof();
}

const proofWith = (proven: boolean, observation: string) => ({ proven, observations: expect.arrayContaining([observation]) });

test.each<[string, Rises, boolean, string]>([
  ['dropped packets', { 'n1->n2': { blocked: 9 } }, true, 'the kernel dropped 9 packets from n1 to n2, and passed none'],
  ['passed one of them', { 'n1->n2': { blocked: 9, passed: 1 } }, false, '1 packet passed during it'],
  ['passed one the other way', { 'n1->n2': { blocked: 9 }, 'n2->n1': { passed: 1 } }, false, '1 packet passed during it'],
  ['passed all packets', { 'n1->n2': { passed: 9 } }, false, '9 packets passed during it'],
  ['met no packet', {}, false, 'no traffic was attempted during it: the kernel dropped no packet'],
])('a partition that %s', async (_, during, proven, observation) => {
  expect(await prove({ kind: 'partition', mode: 'hold' }, during)).toEqual(proofWith(proven, observation));
});

test('packets that pass before a partition is in force, or in other directions, do not count', async () => {
  const during = { 'n1->n2': { blocked: 1 }, [`${CLIENT}->n1`]: { passed: 9 } };
  expect(await prove({ kind: 'partition', mode: 'hold' }, during, { 'n1->n2': { passed: 2 } })).toMatchObject({ proven: true });
});

test.each<[string, Rises, Rises, string]>([
  [
    'refused connections',
    { 'n1->n2': { connectionsRefused: 2 } },
    {},
    'the kernel refused or dropped 2 packets from n1 to n2, and passed none',
  ],
  ['broke a connection', { 'n1->n2': { blocked: 1 } }, { 'n1->n2': { resets: 1 } }, '1 connection broke'],
])('a cut that %s is proven', async (_, during, beginning, observation) => {
  expect(await prove({ kind: 'partition', mode: 'cut' }, during, beginning)).toEqual(proofWith(true, observation));
});

test.each<[Counters, boolean, string]>([
  [{ chunksLost: 1, passed: 3 }, true, 'the kernel dropped 1 of 4 packets (25.0%)'],
  [{ passed: 4 }, false, 'no packet was lost'],
])('a loss with %j is proven: %s', async (counters, proven, observation) => {
  const fault = { kind: 'loss', probability: 0.2, retransmit: 200 };
  expect(await prove(fault, { 'n1->n2': counters })).toEqual(proofWith(proven, observation));
});

test.each<[Counters, boolean, string]>([
  [{ chunksDelayed: 1 }, true, 'the kernel sent 1 packet of the system through the delay'],
  [{ passed: 4 }, false, 'no traffic of the system was delayed'],
  [{ chunksDelayed: 100, overflowedRelay: 1 }, true, '1 packet came faster than the relay could take them, and got lost'],
  [
    { chunksDelayed: 100, overflowedRelay: 2 },
    false,
    '2 packets came faster than the relay could take them, and got lost: lower the load',
  ],
])('a latency with %j is proven: %s', async (counters, proven, observation) => {
  // Every direction reports the overflow of the one relay.
  const during = { 'n1->n2': counters, 'n2->n1': { overflowedRelay: counters.overflowedRelay ?? 0 } };
  expect(await prove({ kind: 'latency', delay: 60, jitter: 0 }, during)).toEqual(proofWith(proven, observation));
});

test.each<[Counters, boolean, string]>([
  [{ chunksThrottled: 1 }, true, 'the kernel held packets back 1 time'],
  [
    { chunksThrottled: 2, overflowedQueue: 3 },
    true,
    'the kernel held packets back 2 times, and dropped 3 packets at a full queue',
  ],
  [{ bytesForwarded: 500 }, false, 'nothing had to wait'],
  [{ chunksThrottled: 1, bytesForwarded: 1_550, burstBytes: 500 }, true, '1,050 bytes/s at most (n2->n1) of 1,000 allowed'],
  [
    { chunksThrottled: 1, bytesForwarded: 1_551, burstBytes: 500 },
    false,
    '1,051 bytes/s at most (n2->n1), more than the 1,000 allowed',
  ],
])('a bandwidth limit with %j is proven: %s', async (counters, proven, observation) => {
  expect(await prove({ kind: 'bandwidth', bytesPerSecond: 1_000 }, { 'n2->n1': counters })).toEqual(
    proofWith(proven, observation),
  );
});

test('the time that it takes to read the kernel counts towards a bandwidth limit', async () => {
  const during = { 'n1->n2': { chunksThrottled: 1, bytesForwarded: 1_250 } };
  expect(await prove({ kind: 'bandwidth', bytesPerSecond: 1_000 }, during, { 'n1->n2': { readingMs: 250 } })).toEqual(
    proofWith(true, '1,000 bytes/s at most (n1->n2) of 1,000 allowed'),
  );
});

test.each(['hold', 'cut'])(
  'a partition in the mode %s names its busiest direction first, and no connection if none broke',
  async (mode) => {
    const { observations } = await prove({ kind: 'partition', mode }, { 'n1->n2': { blocked: 1 }, 'n2->n1': { blocked: 2 } });
    expect(observations.slice(3, -1)).toEqual([
      `the kernel ${mode === 'cut' ? 'refused or dropped' : 'dropped'} 3 packets (2 from n2 to n1, 1 from n1 to n2), and passed none`,
    ]);
  },
);
