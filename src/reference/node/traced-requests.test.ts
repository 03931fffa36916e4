// The real client and one real node. A request's trace must reach the node in either form.

import { rmSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { toBinary } from '../../telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../telemetry/context.ts';
import { withContext } from '../../telemetry/current-context.ts';
import { Tracing } from '../../telemetry/tracing.ts';
import { type ConnectedClient, createClient } from '../rpc/client.ts';
import { openSession } from '../rpc/session.ts';
import type { RunningNode } from './node.ts';
import { startLoneNode } from './testing/lone-node.ts';

const PATIENCE_MS = 60_000;

const folder = makeTemporaryFolder('traced');
const [atClient, atNode] = [await Tracing.start({ resource: {} }), await Tracing.start({ resource: {} })];
let node: RunningNode;
let client: ConnectedClient;

beforeAll(async () => {
  node = await startLoneNode({ dataFolder: folder, tracer: atNode.tracer });
  const limits = { timeoutMs: PATIENCE_MS, attemptTimeoutMs: PATIENCE_MS, connectTimeoutMs: PATIENCE_MS };
  client = await createClient({ endpoints: [`127.0.0.1:${node.grpcPort}`], tracer: atClient.tracer, ...limits }).connect();
  await client.execute('create table t (v)');
}, PATIENCE_MS);

afterAll(async () => {
  await client.disconnect();
  await node.stop();
  rmSync(folder, { recursive: true });
}, PATIENCE_MS);

async function metrics(): Promise<string> {
  const headers = { accept: 'application/openmetrics-text; version=1.0.0' };
  return (await fetch(`http://127.0.0.1:${node.httpPort}/metrics`, { headers })).text();
}

test.each([
  ['a binary context', toBinary],
  ['a plain context', (root: DistributedContext) => root],
  ['a context with baggage', (root: DistributedContext) => root.withBaggage('tenant', 'a')],
])("with %s, the node's spans are below the client's attempt", async (_, contextOf) => {
  const root = DistributedContext.root({ sampled: true });
  await withContext(contextOf(root), () => client.execute('insert into t values (1)'));
  const [call, attempt] = [...atClient.take([root.traceId])].flat();
  const [server, ...steps] = [...atNode.take([root.traceId])].flat();
  expect(call).toMatchObject({ traceId: root.traceId, parentSpanId: root.spanId });
  expect(attempt).toMatchObject({ kind: 'client', parentSpanId: call?.spanId });
  expect(server).toMatchObject({ kind: 'server', traceId: root.traceId, parentSpanId: attempt?.spanId, random: true });
  expect(steps.map(({ name }) => name)).toEqual(['raft.mailbox', 'raft.append', 'raft.fsync', 'raft.quorum', 'store.apply']);
  expect(await metrics()).toContain(`trace_id="${root.traceId}"`);
});

test('a malformed binary traceparent is counted, and its request is answered', async () => {
  const session = await openSession(`127.0.0.1:${node.grpcPort}`, { clock: systemClock, timeoutMs: PATIENCE_MS });
  const answer = session.submit({ query: 'select 7', traceparent: [1, 2, 3] }, PATIENCE_MS);
  expect((await answer.finally(() => session.close())).results[0]?.rows).toEqual([[7]]);
  expect(await metrics()).toMatch(/^distributed_context_problems_total\{.*transport="grpc".*\} 1$/m);
});
