// Uses what this release added to the building blocks, and asserts what came out there.

import assert from 'node:assert/strict';
import type { OperationBenchmark } from '@windtunnel/harness/benchmark';
import { BreakerOpenError, type BreakerOptions, CircuitBreaker } from '@windtunnel/harness/breaker';
import { RpcError } from '@windtunnel/harness/client';
import { DamagedDataError, DataFolderError, type NodeOptions } from '@windtunnel/harness/node';
import { Pool, PoolClosedError } from '@windtunnel/harness/pool';
import { type Input, RaftCore, type RaftOptions } from '@windtunnel/harness/raft';
import { Random } from '@windtunnel/harness/random';
import { retry, RetryError } from '@windtunnel/harness/retry';

const random = new Random(1);
const broken: OperationBenchmark = { name: 'broken', operation: () => Promise.reject(new RpcError('internal', 'broken')) };

const options: BreakerOptions = { failureThreshold: 1, resetTimeoutMs: 600_000 };
const breaker = new CircuitBreaker(options);
const guarded = () => breaker.execute(async () => broken.operation());
await assert.rejects(guarded, RpcError);
await assert.rejects(guarded, BreakerOpenError);
await assert.rejects(
  retry(async () => broken.operation(), { attempts: 2, baseMs: 1, capMs: 2, random }),
  RetryError,
);

const pool = new Pool({ create: async () => ({}), recycle() {}, destroy() {} }, { max: 1 });
await pool.close();
await assert.rejects(pool.acquire(), PoolClosedError);

const raft: RaftOptions = {
  id: 'a',
  peers: ['a', 'b'],
  random,
  hardState: { term: 3, votedFor: undefined },
  entries: [],
  appliedIndex: 0,
};
const core = new RaftCore(raft);
const tick: Input = { type: 'tick' };
core.step(tick, 10);
assert.deepEqual([core.status.baseIndex, core.followers.size, core.configurationAt(0).voters], [0, 0, ['a', 'b']]);

export const access: Pick<NodeOptions, 'secret' | 'token' | 'founders'> = { secret: undefined, token: 'a', founders: ['a'] };
assert.deepEqual([DamagedDataError.name, DataFolderError.name], ['DamagedDataError', 'DataFolderError']);
