// Writes values of the types that this release added by hand, and reads its new members.

import assert from 'node:assert/strict';
import { ActorError, StopTimeoutError, type SupervisionOptions } from '@windtunnel/harness/actor';
import type { CountBenchmark, Counts } from '@windtunnel/harness/benchmark';
import type { PoolOptions } from '@windtunnel/harness/pool';
import { compose, type HostApp, type HostTests } from '@windtunnel/harness/scenario';

export const app: HostApp = { command: 'npm start', files: 'copy' };
const tests: HostTests = { tests: 'npm test', testFiles: ['e2e'], testsTimeout: '5m', testsWait: '2s' };
assert.partialDeepStrictEqual(compose('compose.yaml', {}, { app: tests }), { app: tests });

const counts: Counts = { operations: 10, counted: { messages: 40 }, tolerances: { messages: 0.1 } };
export const counted: CountBenchmark = { kind: 'count', name: 'append', count: () => counts };

export const supervision: SupervisionOptions = { stopTimeoutMs: Infinity };
export const destroyTimeoutMs: PoolOptions['destroyTimeoutMs'] = 10_000;
export const isStuck = (error: unknown): boolean => error instanceof StopTimeoutError && error.code === 'stop-timeout';
assert.ok(StopTimeoutError.prototype instanceof ActorError);
