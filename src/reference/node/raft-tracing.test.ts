// What a write waited for, as the host reports it to the tracing.

import { expect, test } from 'vitest';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import type { Span } from '../../telemetry/span.ts';
import type { Message } from '../raft/protocol.ts';
import { accepted, appendRequest, tracedNode, writeTo } from './testing/traced-node.ts';

const named = (spans: readonly Span[], name: string) => spans.filter((span) => span.name === name);
const lasted = ({ startMs, endMs }: Span) => [Math.floor(startMs), Math.floor(endMs)];

test('below the commit of a write is what it waited for, and not the follower that was slower', () => {
  const node = tracedNode();
  const { clock, tracing, append } = node;
  const write = writeTo(node, 7);
  for (const peer of ['n2', 'n3']) tracing.sending(peer, [appendRequest(6, 8)]);
  append(6, 8, 4);
  clock.advance(3);
  tracing.received(accepted('n2', 8));
  write.commit();
  clock.advance(5);
  tracing.received(accepted('n3', 8));
  const spans = write.spans();
  const [quorum] = named(spans, 'raft.quorum');
  expect(quorum).toMatchObject({ attributes: { 'windtunnel.raft.index': 7, 'windtunnel.raft.durable_on': 'n1,n2' } });
  expect(lasted(quorum as Span)).toEqual([1_000, 1_007]);
  const below = spans.filter(({ parentSpanId }) => parentSpanId === quorum?.spanId);
  expect(below.map((span) => [span.name, span.attributes['windtunnel.peer.id'], ...lasted(span)])).toEqual([
    ['raft.append', undefined, 1_000, 1_004],
    ['raft.replicate', 'n2', 1_000, 1_007],
  ]);
  expect(named(spans, 'raft.fsync').map(lasted)).toEqual([[1_002, 1_004]]);
  expect(named(spans, 'store.apply').map(lasted)).toEqual([[1_007, 1_012]]);
  expect(new Set(spans.map(({ traceId }) => traceId))).toEqual(new Set([write.caller.traceId]));
});

test('when both followers are faster than the own disk, the write has not waited for it', () => {
  const node = tracedNode();
  const { clock, tracing } = node;
  const write = writeTo(node, 1);
  const own = tracing.appending(1, 1);
  for (const peer of ['n2', 'n3']) tracing.sending(peer, [appendRequest(1, 1)]);
  clock.advance(2);
  for (const peer of ['n2', 'n3']) tracing.received(accepted(peer, 1));
  write.commit();
  clock.advance(9);
  tracing.appended([own], 0.009, 64);
  const spans = write.spans();
  expect(named(spans, 'raft.quorum')[0]?.attributes['windtunnel.raft.durable_on']).toBe('n2,n3');
  expect(named(spans, 'raft.append')).toEqual([]);
});

test('a follower is asked for its part when somebody wants the trace, and tells it as a part of the replication', () => {
  const clock = new VirtualClock(1_000);
  const leader = tracedNode({ peers: ['n2'], clock });
  const follower = tracedNode({ id: 'n2', peers: ['n1'], clock });
  const write = writeTo(leader, 3);
  leader.tracing.sending('n2', [appendRequest(3, 3)]);
  clock.advance(1);
  follower.append(2, 3, 6);
  leader.tracing.received(accepted('n2', 3));
  write.commit();
  expect(leader.tracing.takeRequests().size).toBe(0);
  const [replicate] = named(write.spans(), 'raft.replicate');
  const requests = leader.tracing.takeRequests().get('n2') ?? [];
  expect(requests).toMatchObject([{ index: 3, context: { traceId: write.caller.traceId, spanId: replicate?.spanId } }]);
  expect(leader.tracing.takeRequests().size).toBe(0);
  follower.tracing.requested([...requests, { context: write.caller, index: 99 }]);
  expect(follower.work).toHaveLength(1);
  const spans = follower.work[0]?.draw() ?? [];
  expect(spans).toMatchObject([
    { name: 'raft.append', parentSpanId: replicate?.spanId, attributes: { 'windtunnel.append.entries': 2 } },
    { name: 'raft.fsync', parentSpanId: spans[0]?.spanId },
  ]);
  expect(lasted(spans[0] as Span)).toEqual([1_001, 1_007]);
});

test('what was sent in vain before counts as one replication with several attempts', () => {
  const node = tracedNode({ peers: ['n2'] });
  const { clock, tracing } = node;
  tracing.sending('n2', [appendRequest(1, 4)]);
  clock.advance(10);
  const write = writeTo(node, 5);
  for (let attempt = 0; attempt < 3; attempt++) {
    clock.advance(10);
    tracing.sending('n2', [appendRequest(5, 5), { ...appendRequest(6, 6), entries: [] } as Message]);
  }
  tracing.received(accepted('n2', 4));
  clock.advance(1);
  tracing.received(accepted('n2', 5));
  write.commit();
  const [replicate] = named(write.spans(), 'raft.replicate');
  expect(replicate?.attributes['windtunnel.replicate.attempts']).toBe(3);
  expect(lasted(replicate as Span)).toEqual([1_020, 1_041]);
});

test('a write whose leader lost its role has waited for a commit in vain', () => {
  const node = tracedNode();
  const write = writeTo(node, 1);
  node.clock.advance(300);
  const spans = write.spans('leadership-lost');
  expect(named(spans, 'raft.quorum')).toMatchObject([{ error: 'leadership-lost' }]);
  expect(lasted(named(spans, 'raft.quorum')[0] as Span)).toEqual([1_000, 1_300]);
  expect(named(spans, 'store.apply')).toEqual([]);
});

test('of a node that has done very much only the last is remembered, in bounded memory', () => {
  const node = tracedNode({ peers: ['n2'] });
  const first = writeTo(node, 1);
  for (let index = 1; index <= 40_000; index++) {
    node.append(index, index, 0.001);
    node.tracing.sending('n2', [appendRequest(index, index)]);
    node.tracing.received(accepted('n2', index));
    if (index === 1) first.commit();
  }
  expect(named(first.spans(), 'raft.quorum')[0]?.attributes['windtunnel.raft.durable_on']).toBe('');
  const last = writeTo(node, 40_001);
  node.append(40_001, 40_001, 1);
  last.commit();
  expect(named(last.spans(), 'raft.append')).toHaveLength(1);
});

test('spans name the term of their write, even if they are made after an election', () => {
  const node = tracedNode();
  node.tracing.happened({ type: 'role', role: 'leader', term: 4, leader: 'n1' });
  const write = writeTo(node, 1);
  node.tracing.received(accepted('n2', 1));
  write.commit();
  node.tracing.happened({ type: 'role', role: 'follower', term: 5, leader: 'n2' });
  expect(write.spans().flatMap(({ attributes }) => attributes['windtunnel.raft.term'] ?? [])).toEqual([4, 4, 4]);
});
