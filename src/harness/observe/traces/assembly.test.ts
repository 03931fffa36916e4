import { describe, expect, test } from 'vitest';
import type { SpanName } from '../../../telemetry/catalogue.ts';
import { kindOf } from './received-span.ts';
import { addRead, addWrite, TraceBuilder } from '../../../../bench/traces/trace-builder.ts';

/** What is reported as missing from a write without these spans. */
function missingWithout(...lost: readonly (SpanName | `${SpanName} of ${string}`)[]): readonly string[] {
  const builder = new TraceBuilder();
  const root = addWrite(builder, { network: 1, mailbox: 1, append: 1, fsync: 1, peerNetwork: 1, peerFsync: 1, apply: 1 });
  const left = builder.spans.filter((span) => {
    const kind = kindOf(span);
    return !lost.some((each) => each === kind || each === `${kind} of ${span.instance}`);
  });
  builder.spans.splice(0, Infinity, ...left);
  return builder.assemble(root).missing;
}

describe('a trace', () => {
  test('of a write or a read of which everything arrived is complete', () => {
    expect(missingWithout()).toEqual([]);
    const builder = new TraceBuilder();
    const root = addRead(builder, { index: 1, readerWait: 1, read: 1, network: 1 });
    expect(builder.assemble(root)).toMatchObject({ root: { spanId: root.spanId }, missing: [] });
  });

  test.each<[string, readonly (SpanName | `${SpanName} of ${string}`)[], readonly string[]]>([
    ['the root', ['load.operation'], ['the root', 'the parent of INSERT registers of 1']],
    [
      'the node',
      ['rpc.server', 'raft.mailbox', 'raft.quorum', 'store.apply', 'raft.append', 'raft.fsync', 'raft.replicate'],
      ["the node's side of attempt 1"],
    ],
    ['a parent in another process', ['raft.append of n2'], ['the parent of raft.fsync of n2', 'the append of n2']],
    ['what a disk did that it waited for', ['raft.append of n2', 'raft.fsync of n2'], ['the append of n2']],
  ])('is incomplete without %s, and says so', (_, lost, missing) => {
    expect([...missingWithout(...lost)].sort()).toEqual([...missing].sort());
  });

  test('of a failed attempt needs no node, and of a write that was not committed no disk', () => {
    const builder = new TraceBuilder();
    const root = builder.add('load.operation', '1', 0, 10);
    const execute = builder.add('client.execute', '1', 0, 10, root);
    const attempt = builder.add('retry.attempt', '1', 0, 10, execute, { error: 'unavailable' });
    expect(builder.assemble(root).missing).toEqual([]);
    const server = builder.add('rpc.server', 'n1', 0, 10, attempt, { error: 'leadership-lost' });
    builder.add('raft.quorum', 'n1', 0, 10, server, { error: 'leadership-lost' });
    expect(builder.assemble(root).missing).toEqual([]);
  });

  test('of which nothing arrived lacks every span', () => {
    expect(new TraceBuilder().assemble({ traceId: 'a'.repeat(32) })).toMatchObject({ spans: [], missing: ['every span'] });
  });
});
