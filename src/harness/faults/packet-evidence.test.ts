// Tests the proofs of network faults that act on packets, with fake counters of the kernel.

import { expect, test } from 'vitest';
import { CLIENT, type DirectionCounters, directionKey, type PacketCounters } from '../links/rule.ts';
import { beginFault } from './begin-fault.ts';
import type { UntimedFault } from './fault-kind.ts';
import { fakeLinks } from './testing/fake-links.ts';
import { world } from './testing/world.ts';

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
  ['met no packet', {}, false, 'nobody tried to get through during it: the kernel dropped no packet'],
])('a partition that %s', async (_, during, proven, observation) => {
  expect(await prove({ kind: 'partition', mode: 'hold' }, during)).toEqual(proofWith(proven, observation));
});

test('packets that pass before a partition is in force, or in other directions, do not count', async () => {
  const during = { 'n1->n2': { blocked: 1 }, [`${CLIENT}->n1`]: { passed: 9 } };
  expect(await prove({ kind: 'partition', mode: 'hold' }, during, { 'n1->n2': { passed: 2 } })).toMatchObject({ proven: true });
});
