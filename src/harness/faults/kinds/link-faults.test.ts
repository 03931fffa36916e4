import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { CLIENT } from '../../links/rule.ts';
import { beginFault, subjectOf } from '../scheduling/begin-fault.ts';
import type { UntimedFault } from '../fault-kind.ts';
import type { FaultSurroundings } from '../proofs/surroundings.ts';
import { fakeLinks } from '../testing/fake-links.ts';
import { membersOf, rolesOf } from '../testing/world.ts';

/** A cluster of three with n1 as leader, which has been under load. */
function world(options: { succeeded?: number; demand?: number; leader?: string } = {}) {
  const links = fakeLinks(['n1', 'n2', 'n3', CLIENT]);
  for (const count of links.counts.values())
    Object.assign(count, { bytesForwarded: options.demand ?? 100, connectionsOpen: 1, connectionsTotal: 1 });
  const state = { term: 3 };
  const context: FaultSurroundings = {
    clock: new VirtualClock(),
    everybody: membersOf({ node: 3 }),
    signal: new AbortController().signal,
    system: {
      members: [],
      network: links,
      roles: rolesOf(() => options.leader ?? 'n1'),
    },
    witness: { operationsSucceeded: () => options.succeeded ?? 10, highestLeaderTerm: () => state.term },
    random: new Random(1),
  };
  const change = (direction: string, counts: object) => Object.assign(links.counts.get(direction) as object, counts);
  return { context, links, state, change };
}

const partition = (options: object = {}): UntimedFault => ({
  kind: 'partition',
  shape: 'isolate-leader',
  mode: 'hold',
  clients: false,
  ...options,
});
const onLinks = { target: 'n2', links: 'peers' } as const;

describe('a partition', () => {
  test('is proven by traffic before, none during it, pressure, and a new leader', async () => {
    const { context, links, state, change } = world();
    const fault = await beginFault(partition(), context);
    expect(links.calls).toEqual(['n1->n2', 'n2->n1', 'n1->n3', 'n3->n1'].map((key) => `apply ${key} {"block":"hold"}`));
    change('n1->n2', { bytesHeld: 40 });
    change('n3->n1', { bytesHeld: 2, connectionsTotal: 2 });
    // This direction is not blocked.
    change('n2->n3', { bytesForwarded: 5_000 });
    state.term = 4;
    await fault.end();
    expect(links.calls.at(-1)).toBe('lift');
    expect(fault.members).toEqual(['n1']);
    expect(await fault.proof()).toEqual({
      proven: true,
      observations: [
        '10 operations had succeeded before',
        'n1 cut off from n2, n3',
        '400 bytes had been sent that way before the fault',
        'not one byte passed the links during it',
        '42 bytes waited, 1 connection was tried',
        'a new leader in term 4, after term 3',
        'bypassing connections were not checked: the run can inspect sockets only of processes on Linux, and of containers whose faults act on packets',
      ],
    });
  });

  test.each([
    [[], [], true, /^no socket bypassed the fault, in 7 samples/],
    [[], ['the sockets of n2'], true, /^not inspected: the sockets of n2$/],
    [
      ['n1 has a TCP connection to n2'],
      [],
      false,
      /^traffic could bypass the fault: n1 has a TCP connection to n2\. .*network: 'private'/,
    ],
  ])('is proven only if no socket goes around it: %j %j', async (bypasses, unseen, proven, text) => {
    const { context, state, change } = world();
    const sockets = { watch: () => ({ stop: () => Promise.resolve({ looks: 7, bypasses, unseen }) }) };
    const fault = await beginFault(partition(), { ...context, system: { ...context.system, sockets } });
    change('n1->n2', { bytesHeld: 40 });
    state.term = 4;
    await fault.end();
    expect(await fault.proof()).toEqual({ proven, observations: expect.arrayContaining([expect.stringMatching(text)]) });
  });

  test('is proven by bytes that waited until their connection ended', async () => {
    const { context, state, change } = world();
    change('n1->n2', { bytesDiscarded: 5 });
    const fault = await beginFault(partition(), context);
    change('n1->n2', { bytesDiscarded: 45 });
    state.term = 4;
    await fault.end();
    expect(await fault.proof()).toEqual({ proven: true, observations: expect.arrayContaining(['40 bytes waited']) });
  });

  test('that cuts is proven by the connections that broke, too', async () => {
    const { context, links, state, change } = world();
    const apply = links.apply.bind(links);
    // A cut breaks connections when it takes effect.
    links.apply = (rules) => {
      change('n1->n2', { resets: 2 });
      return apply(rules);
    };
    const fault = await beginFault(partition({ mode: 'cut' }), context);
    change('n1->n2', { connectionsTotal: 5, connectionsRefused: 4 });
    state.term = 4;
    await fault.end();
    expect((await fault.proof()).proven).toBe(true);
    expect((await fault.proof()).observations).toContain('2 connections broke');
  });

  test.each<[string, (change: ReturnType<typeof world>['change'], state: { term: number }) => void, string]>([
    ['a byte passed', (change) => change('n2->n1', { bytesForwarded: 101 }), '1 byte passed during it'],
    ['nobody tried', (change) => change('n1->n2', { bytesHeld: 0 }), 'no traffic was attempted during it'],
    ['no leader came', (_, state) => (state.term = 3), 'no new leader after term 3'],
  ])('is not proven when %s', async (_name, spoil, observation) => {
    const { context, state, change } = world();
    const fault = await beginFault(partition(), context);
    change('n1->n2', { bytesHeld: 40 });
    state.term = 4;
    spoil(change, state);
    await fault.end();
    expect((await fault.proof()).proven).toBe(false);
    expect((await fault.proof()).observations).toContain(observation);
  });

  test.each([
    ['nothing had been sent that way before the fault', { demand: 0 }],
    ['no operation had succeeded before, so nothing was disturbed', { succeeded: 0 }],
  ])('is not proven when %s', async (observation, options) => {
    const { context, state, change } = world(options);
    const fault = await beginFault(partition(), context);
    change('n1->n2', { bytesHeld: 40 });
    state.term = 4;
    await fault.end();
    expect((await fault.proof()).proven).toBe(false);
    expect((await fault.proof()).observations).toContain(observation);
  });

  test('that cuts is not proven if no connection broke', async () => {
    const { context, state, change } = world();
    const fault = await beginFault(partition({ mode: 'cut' }), context);
    change('n1->n2', { connectionsTotal: 5 });
    state.term = 4;
    await fault.end();
    expect(await fault.proof()).toEqual({
      proven: false,
      observations: expect.arrayContaining(['4 connections were tried', 'no connection broke when it was cut']),
    });
  });

  test('that leaves the leader its majority needs no election', async () => {
    const { context, change } = world();
    const fault = await beginFault(partition({ shape: 'majority' }), context);
    change('n1->n2', { bytesHeld: 1 });
    change('n1->n3', { bytesHeld: 1 });
    await fault.end();
    expect((await fault.proof()).proven).toBe(true);
  });

  test.each([
    ['outgoing', ['n1->n2', 'n1->n3'], 'one-way from n1 to all'],
    ['incoming', ['n2->n1', 'n3->n1'], 'one-way from all to n1'],
  ])('between two sides blocks only the %s traffic of the first', async (direction, blocked, subject) => {
    const { context, links } = world();
    const fault = partition({ between: ['n1', 'all'], direction });
    await beginFault(fault, context);
    expect(links.calls).toEqual(blocked.map((key) => `apply ${key} {"block":"hold"}`));
    expect(subjectOf(fault)).toBe(subject);
  });

  test('that is one-way befalls the target', async () => {
    const { context, links } = world();
    const fault = partition({ shape: 'one-way', target: 'n3' });
    await beginFault(fault, context);
    expect(links.calls).toEqual(['n3->n1', 'n3->n2'].map((key) => `apply ${key} {"block":"hold"}`));
    expect(subjectOf(fault)).toBe('one-way from n3');
  });

  test.each([
    ['nothing', 0, true],
    ['a byte', 1, false],
  ])('that is one-way and incoming lets the target send, and is judged by what it hears: %s', async (_, leaked, proven) => {
    const { context, links } = world();
    const add = (key: string, counts: object) => Object.assign(links.counts.get(key) ?? {}, counts);
    const incoming = partition({ shape: 'one-way', target: 'n3', direction: 'incoming' });
    for (const key of ['n1->n3', 'n3->n2']) add(key, { bytesForwarded: 100 });
    const fault = await beginFault(incoming, context);
    expect(links.calls).toEqual(['n1->n3', 'n2->n3'].map((key) => `apply ${key} {"block":"hold"}`));
    expect(subjectOf(incoming)).toBe('one-way to n3');
    add('n1->n3', { bytesForwarded: 100 + leaked, bytesHeld: 7 });
    add('n3->n2', { bytesForwarded: 140 });
    await fault.end();
    expect(await fault.proof()).toMatchObject({
      proven,
      observations: expect.arrayContaining(['nothing from n1, n2 reaches n3', '40 bytes passed the other way']),
    });
  });
});

test('a hold keeps everything from everybody, and is proven like a partition', async () => {
  const { context, links, change } = world();
  const fault = await beginFault({ kind: 'hold', ...onLinks, links: 'all' }, context);
  expect(links.calls.length).toBe(6);
  expect(links.calls).toContain('apply client->n2 {"block":"hold"}');
  expect((await fault.proof()).proven).toBe(false);
  change('client->n2', { bytesHeld: 7 });
  await fault.end();
  expect(await fault.proof()).toMatchObject({ proven: true });
});

describe('latency', () => {
  const latency = { kind: 'latency', ...onLinks, delay: 100, jitter: 50 };

  async function proofWith(probeMs: ReturnType<typeof fakeLinks>['probeMs'], delayed = 5) {
    const { context, links, change } = world();
    links.probeMs = probeMs;
    const fault = await beginFault(latency, context);
    change('n2->n1', { chunksDelayed: delayed });
    await fault.end();
    return { proof: await fault.proof(), links };
  }

  test('is proven by probes of every direction', async () => {
    const { proof, links } = await proofWith((_, rules) => (rules.length > 0 ? 110 : 0.3));
    expect(links.calls[0]).toBe('apply n2->n1 {"delayMs":100,"jitterMs":50}');
    expect(proof.proven).toBe(true);
    expect(proof.observations).toContain('n3->n2 took 300us before and 110ms during it');
    expect(proof.observations).toContain("5 chunks of the system's traffic arrived late");
  });

  test('is not proven if no direction could be probed, although packets were delayed', async () => {
    const { context, links, change } = world();
    Object.assign(links, { joins: () => false });
    const fault = await beginFault(latency, context);
    change('n2->n1', { chunksDelayed: 5 });
    await fault.end();
    const { proven, observations } = await fault.proof();
    expect([proven, observations]).toEqual([false, expect.arrayContaining([expect.stringContaining('no delay was measured')])]);
  });

  test('is not proven when one direction is as fast as before, slow by itself, or silent', async () => {
    const fast = await proofWith(({ from }, rules) => (rules.length > 0 && from !== 'n3' ? 110 : 0.3));
    expect(fast.proof.proven).toBe(false);
    const slow = await proofWith(({ from }, rules) => (rules.length > 0 || from === 'n3' ? 110 : 0.3));
    expect(slow.proof.proven).toBe(false);
    const silent = await proofWith((_, rules) => (rules.length > 0 ? undefined : 0.3));
    expect(silent.proof.proven).toBe(false);
    expect(silent.proof.observations).toContain('n2->n1: the probe did not arrive');
  });

  test('is not proven when nothing of the cluster was delayed', async () => {
    const { proof } = await proofWith((_, rules) => (rules.length > 0 ? 110 : 0.3), 0);
    expect(proof.proven).toBe(false);
  });
});

describe('bandwidth', () => {
  const bandwidth = { kind: 'bandwidth', ...onLinks, bytesPerSecond: 1_000 };

  test.each([
    ['within the limit, with something waiting', 2_000, 3, true],
    ['above the limit', 2_500, 3, false],
    ['with nothing waiting', 500, 0, false],
  ])('%s', async (_name, bytes, chunksThrottled, proven) => {
    const { context, links, change } = world();
    const fault = await beginFault(bandwidth, context);
    expect(links.calls[0]).toBe('apply n2->n1 {"bytesPerSecond":1000}');
    links.nowMs = 2_000;
    change('n1->n2', { bytesForwarded: 100 + bytes, chunksThrottled });
    await fault.end();
    expect((await fault.proof()).proven).toBe(proven);
  });
});

test('loss is proven by what was lost', async () => {
  const { context, links, change } = world();
  const fault = await beginFault({ kind: 'loss', ...onLinks, probability: 0.1, retransmit: 200 }, context);
  expect(links.calls[0]).toBe('apply n2->n1 {"lossProbability":0.1,"retransmitMs":200}');
  change('n2->n1', { chunksDelayed: 5 });
  await fault.end();
  expect((await fault.proof()).proven).toBe(false);
  change('n2->n1', { chunksLost: 2 });
  await fault.end();
  expect(await fault.proof()).toMatchObject({ proven: true });
  expect((await fault.proof()).observations).toContain('2 chunks lost a packet, 5 came late');
});

describe('a reset', () => {
  test('happens once, and is proven by the connections that it broke', async () => {
    const { context, links } = world();
    const fault = await beginFault({ kind: 'reset', ...onLinks }, context);
    expect(links.calls.filter((call) => call.startsWith('reset'))).toEqual(['reset n2->n1', 'reset n2->n3']);
    await fault.end();
    expect(await fault.proof()).toMatchObject({ proven: true });
    expect((await fault.proof()).observations).toContain('2 connections reset, 0 made anew');
  });

  test('again and again is left to the links', async () => {
    const { context, links, change } = world();
    const fault = await beginFault({ kind: 'reset', ...onLinks, every: 100 }, context);
    expect(links.calls).toEqual(['n2->n1', 'n2->n3'].map((key) => `apply ${key} {"resetEveryMs":100}`));
    await fault.end();
    expect((await fault.proof()).proven).toBe(false);
    change('n2->n3', { resets: 1, connectionsTotal: 2 });
    await fault.end();
    expect(await fault.proof()).toMatchObject({ proven: true });
  });

  test('that fails leaves no rule behind', async () => {
    const { context, links } = world();
    links.reset = () => Promise.reject(new Error('the link proxy process has ended'));
    await expect(beginFault({ kind: 'reset', ...onLinks }, context)).rejects.toThrow('the link proxy process has ended');
    expect(links.calls.at(-1)).toBe('lift');
  });
});

test('a slow close is proven by connections that broke and ends that came late', async () => {
  const { context, links, change } = world();
  const fault = await beginFault({ kind: 'slow-close', ...onLinks, delay: 500 }, context);
  expect(links.calls).toEqual([
    ...['n2->n1', 'n1->n2', 'n2->n3', 'n3->n2'].map((key) => `apply ${key} {"closeDelayMs":500}`),
    'reset n2->n1',
    'reset n2->n3',
  ]);
  await fault.end();
  expect((await fault.proof()).proven).toBe(false);
  change('n2->n1', { closesDelayed: 2 });
  await fault.end();
  expect(await fault.proof()).toMatchObject({ proven: true });
});

test('a slow close is not proven if no connection broke', async () => {
  const { context, links, change } = world();
  for (const direction of links.counts.keys()) change(direction, { connectionsOpen: 0 });
  const fault = await beginFault({ kind: 'slow-close', ...onLinks, delay: 500 }, context);
  change('n2->n1', { closesDelayed: 2 });
  await fault.end();
  expect(await fault.proof()).toEqual({ proven: false, observations: expect.arrayContaining(['no connection broke']) });
});

test('the rules are lifted also when the counters cannot be read any more', async () => {
  const { context, links } = world();
  const fault = await beginFault(partition(), context);
  links.counters = () => Promise.reject(new Error('gone'));
  await expect(fault.end()).rejects.toThrow('gone');
  expect(links.calls.at(-1)).toBe('lift');
});

test('a cluster without links cannot be disturbed', async () => {
  const { context } = world();
  const without = { ...context, system: { ...context.system, network: undefined } };
  await expect(beginFault(partition(), without)).rejects.toThrow('this fault needs links between the members');
});
