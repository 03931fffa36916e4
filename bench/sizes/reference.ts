// A node with as many traced requests as it takes, and every way in which it ends them. See instant-node.ts for what is left out.

import type { SizedBenchmark } from '../../src/harness/benchmarks/micro/benchmark.ts';
import { startHttpServer } from '../../src/reference/node/http-server.ts';
import type { QueryAnswer } from '../../src/reference/rpc/wire.ts';
import { assert } from '../../src/runtime/assert.ts';
import { settle } from '../../src/runtime/virtual-clock.ts';
import { toBinary } from '../../src/telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../src/telemetry/context.ts';
import { Tracer } from '../../src/telemetry/tracer.ts';
import { HEAVY_WRITE, type InstantNode, READ, SCAN, startInstantNode, WRITE } from './instant-node.ts';
import { CANCELLED, expectFailure, FOREVER_MS, keepWaiting, repeat, sized, WaitingClock } from './sized-benchmark.ts';

/** A node refuses more requests in progress. */
const MAX_REQUESTS = 10_000;

interface Caller extends InstantNode {
  readonly clock: WaitingClock;
  readonly send: (sql: string, options?: { readonly timeoutMs?: number; readonly signal?: AbortSignal }) => Promise<QueryAnswer>;
}

async function startCaller(): Promise<Caller> {
  const clock = new WaitingClock();
  // The spans are made and dropped. A recorder would fill for longer than the benchmark runs, which looks like a leak.
  const tracer = new Tracer({ wallTime: () => clock.wallTime(), onWork: (work) => work.pack?.() ?? work.draw() });
  const node = await startInstantNode(clock, tracer);
  const lasting = new AbortController().signal;
  const traceparent = toBinary(DistributedContext.root({ sampled: false }));
  const send: Caller['send'] = (sql, { timeoutMs = FOREVER_MS, signal = lasting } = {}) =>
    node.service.execute(
      { sql, params: [17], timeoutMs, clientId: 'client-1', sequence: 1, oldestPending: 1 },
      { signal, context: {}, traceparent, called: undefined },
    );
  await send(WRITE);
  return { ...node, clock, send };
}

/** Sends writes and reads at once, and lets the node compact its log afterwards. */
function bursting(
  name: string,
  limit: number,
  operate: (caller: Caller, statements: readonly string[]) => Promise<unknown>,
): SizedBenchmark {
  return sized(name, [100, limit], async (requests) => {
    const caller = await startCaller();
    const statements = repeat(requests, (at) => (at % 2 === 0 ? WRITE : READ));
    const operation = async (): Promise<unknown> => {
      const ends = await operate(caller, statements);
      await caller.send(WRITE);
      await caller.clock.advanceAsync(100);
      return ends;
    };
    return { operationsPerCall: requests, operation };
  });
}

/** Ends requests that wait for the disk. @param end makes them fail */
async function failHeld(caller: Caller, failures: () => Promise<unknown>[], end: () => void): Promise<unknown> {
  const release = caller.holdDisk();
  const all = Promise.all(failures());
  await settle();
  end();
  release();
  return all;
}

export const REFERENCE_SIZES: readonly SizedBenchmark[] = [
  bursting('many-requests', MAX_REQUESTS, ({ send }, statements) => Promise.all(statements.map((sql) => send(sql)))),
  bursting('requests-end-at-deadline', 2_000, (caller, statements) =>
    failHeld(
      caller,
      () => statements.map(() => expectFailure('deadline-exceeded', caller.send(WRITE, { timeoutMs: 5 }))),
      () => caller.clock.advance(5),
    ),
  ),
  bursting('requests-end-cancelled', 2_000, (caller, statements) => {
    const controller = new AbortController();
    const failures = statements.map((sql) => expectFailure('cancelled', caller.send(sql, controller)));
    controller.abort(CANCELLED);
    return Promise.all(failures);
  }),
  bursting('reads-wait-for-readers', 2_000, ({ send }, statements) => Promise.all(statements.map(() => send(SCAN)))),
  bursting('reads-end-while-waiting', 2_000, (caller, statements) =>
    failHeld(
      caller,
      () => statements.map(() => expectFailure('deadline-exceeded', caller.send(SCAN, { timeoutMs: 5 }))),
      () => caller.clock.advance(5),
    ),
  ),
  bursting('writes-wait-for-a-trial-run', 2_000, ({ send }, statements) =>
    Promise.all(statements.map((_, at) => send(at === 0 ? HEAVY_WRITE : WRITE))),
  ),
  bursting('requests-end-invalid', 1_000, ({ send }, statements) =>
    Promise.all(statements.map(() => expectFailure('forbidden-sql', send('ATTACH ? AS other')))),
  ),
  sized('requests-end-overloaded', [1, 64], async (refused) => {
    const { send, holdDisk } = await startCaller();
    holdDisk();
    keepWaiting(MAX_REQUESTS, () => send(WRITE));
    await settle();
    return {
      operationsPerCall: refused,
      operation: () => Promise.all(repeat(refused, () => expectFailure('overloaded', send(WRITE)))),
    };
  }),
  sized('large-http-body', [100, 30_000], async (size) => {
    const { service } = await startCaller();
    const server = await startHttpServer({ address: '127.0.0.1:0' }, service);
    const body = JSON.stringify({ query: READ, params: repeat(size, (at) => at) });
    const operation = async (): Promise<string> => {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`http://127.0.0.1:${server.port}/query`, { method: 'POST', headers, body });
      const text = await response.text();
      assert(response.ok, text);
      return text;
    };
    return { operationsPerCall: size, operation, close: () => server.close() };
  }),
];
