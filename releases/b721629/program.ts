// Uses each building block as its release offered it, and asserts what came out there.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ActorStoppedError, ActorSystem, type ReplyTo } from '@windtunnel/harness/actor';
import type { Benchmark } from '@windtunnel/harness/benchmark';
import { CircuitBreaker } from '@windtunnel/harness/breaker';
import { createClient } from '@windtunnel/harness/client';
import { systemClock } from '@windtunnel/harness/clock';
import { LostLogError, startNode } from '@windtunnel/harness/node';
import { fanOut } from '@windtunnel/harness/partial';
import { Pool } from '@windtunnel/harness/pool';
import { tcpManager } from '@windtunnel/harness/pool/tcp';
import { RaftCore } from '@windtunnel/harness/raft';
import { Random } from '@windtunnel/harness/random';
import { retry } from '@windtunnel/harness/retry';
import { RetryBudget } from '@windtunnel/harness/retry/budget';
import { openStore } from '@windtunnel/harness/store';
import { DistributedMetrics } from '@windtunnel/harness/telemetry';
import { DistributedContext } from '@windtunnel/harness/telemetry/context';
import { extractFromHeaders, injectIntoHeaders } from '@windtunnel/harness/telemetry/propagation';

const random = new Random(1);

const system = new ActorSystem();
const echo = system.spawn<{ replyTo: ReplyTo<number> }>(() => ({ receive: ({ replyTo }) => replyTo.tell(42) }));
assert.equal(await echo.ask<number>((replyTo) => ({ replyTo }), { timeoutMs: 60_000 }), 42);
await system.shutdown({ timeoutMs: 60_000 });
assert.equal(new ActorStoppedError('echo').mayHaveHappened, false);

const benchmark: Benchmark = { name: 'one', kind: 'sync', operation: () => 1 };
assert.equal(
  await new CircuitBreaker({ failureThreshold: 1, resetTimeoutMs: 100 }).execute(async () => benchmark.operation()),
  1,
);

let calls = 0;
const flaky = async () => (++calls < 2 ? Promise.reject(Object.assign(new Error('once'), { maybeApplied: false })) : calls);
assert.equal(
  await retry(flaky, { attempts: 3, baseMs: 1, capMs: 2, random, budget: new RetryBudget({ ratio: 1, capacity: 5 }) }),
  2,
);
assert.equal((await fanOut(['a', 'b'], async (node) => node, { quorum: 2, timeoutMs: 60_000 })).kind, 'complete');

const hardState = { term: 3, votedFor: undefined };
const core = new RaftCore({ id: 'a', peers: ['a', 'b'], random, hardState, entries: [], appliedIndex: 0 });
core.step({ type: 'tick' });
assert.deepEqual([core.status.term, core.status.followers.size], [3, 0]);

const metrics = new DistributedMetrics();
metrics.recordRequest('GET', 'ok', 0.01);
assert.match((await metrics.expose()).text, /^distributed_requests_total\{method="GET",outcome="ok"\} 1$/m);
const context = DistributedContext.root().withBaggage('shop', 'tea');
const headers: Record<string, string> = {};
injectIntoHeaders(context, headers);
assert.equal(extractFromHeaders(headers).context.baggageValue('shop'), 'tea');

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-release-'));
const store = await openStore({ path: join(folder, 'store.db') });
assert.equal(store.appliedIndex, 0);
await store.close();

const node = await startNode({
  id: 'n1',
  clusterId: 'shop',
  listen: '127.0.0.1:0',
  http: '127.0.0.1:0',
  dataFolder: join(folder, 'n1'),
  peers: new Map(),
  clock: systemClock,
  random,
  lostDisk: false,
  onEvent: (event) => assert.notEqual(event.event, 'spans-sent'),
  onFatal: (error) => assert.fail(error instanceof LostLogError ? 'the log is lost' : error),
});
const endpoints = [`127.0.0.1:${node.grpcPort}`];
const pool = new Pool(tcpManager({ endpoints }), { max: 1 });
assert.equal(await pool.with(async (socket) => socket.remotePort), node.grpcPort);
await pool.close();
const client = await createClient({ endpoints, timeoutMs: 60_000, connectTimeoutMs: 60_000 }).connect();
await client.execute('create table t (k text primary key, v integer)');
await client.execute('insert into t values (?, ?)', ['answer', 'yes']);
assert.deepEqual((await client.execute('select k, v from t')).results[0]?.rows, [['answer', 'yes']]);
await client.disconnect();
await node.stop();
rmSync(folder, { recursive: true });
