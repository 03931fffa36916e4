// The client and the servers with many requests, connections and bytes, and every way in which a request ends. They talk over
// loopback. The server's backend ends each query in the way that its first parameter names.

import type { SizedBenchmark, SizedState } from '../../src/harness/benchmarks/micro/benchmark.ts';
import type { Entry, Message } from '../../src/reference/raft/protocol.ts';
import type { QueryBackend } from '../../src/reference/rpc/backend.ts';
import { type ConnectedClient, createClient, type ExecuteOptions } from '../../src/reference/rpc/client.ts';
import { peerService } from '../../src/reference/rpc/contract.ts';
import { RpcError } from '../../src/reference/rpc/errors.ts';
import { readMessage, writeMessage } from '../../src/reference/rpc/peer-wire.ts';
import { openSession } from '../../src/reference/rpc/session.ts';
import { type QueryAnswer, writeQuery } from '../../src/reference/rpc/wire.ts';
import { onAbort } from '../../src/runtime/abort.ts';
import { known } from '../../src/runtime/assert.ts';
import { Random } from '../../src/runtime/random.ts';
import { settle } from '../../src/runtime/virtual-clock.ts';
import { startQueryServer } from './query-server.ts';
import { CANCELLED, expectFailure, FOREVER_MS, HOUR_MS, keepWaiting, repeat, sized, WaitingClock } from './sized-benchmark.ts';

const READ = 'SELECT v FROM kv WHERE k = ?';
const WRITE = 'UPDATE kv SET v = 1 WHERE k = ?';

/** Requests of one turn share a frame, whose cost would otherwise hide theirs. */
const BURST = 32;

/** A session takes 8,192 requests at once. */
const IN_FLIGHT = [1, 4_000] as const;

class ScriptedBackend implements QueryBackend {
  rows = 1;
  /** Queries that the backend holds until their callers give up. */
  held = 0;
  endpoint = '';
  /** Writes whose first attempt was refused, and whose second will succeed. */
  readonly #refused = new Set<number>();

  readonly execute: QueryBackend['execute'] = async ({ params: [ending], sequence }, { signal }): Promise<QueryAnswer> => {
    if (ending === 'fail') throw new RpcError('constraint', 'the key exists');
    if ((ending === 'redirect' || ending === 'overloaded') && !this.#refused.delete(sequence)) {
      this.#refused.add(sequence);
      if (ending === 'overloaded') throw new RpcError('overloaded', 'too much work');
      throw new RpcError('not-leader', 'ask the leader', { leader: { id: 'n1', endpoint: this.endpoint } });
    }
    if (ending === 'hold') {
      this.held++;
      await new Promise<void>((resolve) => void onAbort(signal, resolve));
      this.held--;
    }
    const rows = repeat(this.rows, (at) => [at, 'value']);
    return { results: [{ columns: ['k', 'v'], rows, rowsAffected: 0 }], executionTimeMs: 0.1, nodeId: 'n1' };
  };

  health(): ReturnType<QueryBackend['health']> {
    return {};
  }

  async waitUntilHeld(queries: number): Promise<void> {
    while (this.held !== queries) await settle();
  }
}

interface Link {
  readonly client: ConnectedClient;
  readonly backend: ScriptedBackend;
  readonly clock: WaitingClock;
  /** The signal lives as long as the client. */
  readonly call: ExecuteOptions;
}

function linked(
  name: string,
  sizes: SizedBenchmark['sizes'],
  start: (link: Link, size: number) => SizedState | Promise<SizedState>,
): SizedBenchmark {
  return sized(name, sizes, async (size) => {
    const backend = new ScriptedBackend();
    const server = await startQueryServer(backend);
    backend.endpoint = `127.0.0.1:${server.port}`;
    const clock = new WaitingClock();
    const patient = { timeoutMs: FOREVER_MS, attemptTimeoutMs: HOUR_MS, connectTimeoutMs: FOREVER_MS };
    const client = await createClient({ endpoints: [backend.endpoint], ...patient, clock, random: new Random(1) }).connect();
    const state = await start({ client, backend, clock, call: { signal: new AbortController().signal } }, size);
    const close = async (): Promise<void> => {
      await state.close?.();
      await client.disconnect();
      await server.close(0);
    };
    return { ...state, close };
  });
}

function burst<T>(send: () => Promise<T>): Promise<T[]> {
  return Promise.all(repeat(BURST, send));
}

/** The session has many reads in flight, which the backend holds. */
function ending(name: string, operate: (link: Link, held: number) => Promise<unknown>): SizedBenchmark {
  return linked(name, IN_FLIGHT, async (link, held) => {
    keepWaiting(held, () => link.client.execute(READ, ['hold'], link.call));
    await link.backend.waitUntilHeld(held);
    return { operationsPerCall: BURST, operation: () => operate(link, held) };
  });
}

/** Lets time pass until the work has ended, which ends the pauses between attempts, and refills their budget. */
async function hurry<T>(clock: WaitingClock, work: Promise<T>): Promise<T> {
  const progress = { isOver: false };
  const ended = work.finally(() => (progress.isOver = true));
  ended.catch(() => {});
  while (!progress.isOver) await clock.advanceAsync(200);
  return ended;
}

function retried(name: string, refusal: string): SizedBenchmark {
  return ending(name, ({ client, clock, call }) =>
    hurry(
      clock,
      burst(() => client.execute(WRITE, [refusal], call)),
    ),
  );
}

export const RPC_SIZES: readonly SizedBenchmark[] = [
  ending('ends-well', ({ client, call }) => burst(() => client.execute(WRITE, ['ok'], call))),
  ending('ends-failed', ({ client, call }) => burst(() => expectFailure('constraint', client.execute(WRITE, ['fail'], call)))),
  retried('ends-after-a-redirect', 'redirect'),
  retried('ends-after-overload', 'overloaded'),
  ending('ends-cancelled', async ({ client, backend }, held) => {
    const controller = new AbortController();
    const failures = burst(() => expectFailure('cancelled', client.execute(WRITE, ['hold'], { signal: controller.signal })));
    await backend.waitUntilHeld(held + BURST);
    controller.abort(CANCELLED);
    await backend.waitUntilHeld(held);
    return failures;
  }),
  ending('ends-at-deadline', async ({ client, backend, clock, call }, held) => {
    const failures = burst(() =>
      expectFailure('deadline-exceeded', client.execute(WRITE, ['hold'], { ...call, timeoutMs: 1_000 })),
    );
    await backend.waitUntilHeld(held + BURST);
    clock.advance(1_000);
    await backend.waitUntilHeld(held);
    // A success closes the breaker, if the timeouts have opened it.
    await hurry(clock, client.execute(READ, ['ok'], call));
    return failures;
  }),
  linked('connection-is-lost', [10, 2_000], ({ backend, clock }, inFlight) => {
    const request = writeQuery({ sql: READ, params: ['hold'], timeoutMs: 60_000, clientId: '', sequence: 0, oldestPending: 0 });
    const { signal } = new AbortController();
    const operation = async (): Promise<unknown> => {
      const session = await openSession(backend.endpoint, { clock, timeoutMs: FOREVER_MS });
      const failures = repeat(inFlight, () => expectFailure('connection-lost', session.submit(request, FOREVER_MS, signal)));
      await backend.waitUntilHeld(inFlight);
      session.close();
      await backend.waitUntilHeld(0);
      return Promise.all(failures);
    };
    return { operationsPerCall: inFlight, operation };
  }),
  // A client has up to 1,000 writes without a response in one of its sessions.
  linked('many-pending-writes', [10, 2_000], ({ client, call }, writes) => ({
    operationsPerCall: writes,
    operation: () => Promise.all(repeat(writes, () => client.execute(WRITE, ['ok'], call))),
  })),
  linked('many-sessions', [1, 200], async ({ client, backend, clock, call }, size) => {
    const sessions = await Promise.all(repeat(size, () => openSession(backend.endpoint, { clock, timeoutMs: FOREVER_MS })));
    const close = (): void => sessions.forEach((session) => session.close());
    return { operationsPerCall: BURST, operation: () => burst(() => client.execute(READ, ['ok'], call)), close };
  }),
  linked('large-response', [100, 20_000], ({ client, backend, call }, rows) => {
    backend.rows = rows;
    return { operationsPerCall: rows, operation: () => client.execute(READ, ['ok'], call) };
  }),
  linked('many-parameters', [100, 32_766], ({ client, call }, size) => {
    const params = repeat(size, (at) => at);
    return { operationsPerCall: size, operation: () => client.execute(WRITE, params, call) };
  }),
  sized('large-append-message', [8, 1_024], (size) => {
    const entries = repeat(size, (at): Entry => ({ index: at + 1, term: 1, kind: 'command', data: new Uint8Array(1_024) }));
    const position = { previousIndex: 0, previousTerm: 0, commitIndex: 0, round: 0 };
    const message: Message = { type: 'append-request', from: 'a', to: 'b', term: 1, entries, ...position };
    const { requestSerialize, requestDeserialize } = peerService.Exchange;
    const operation = (): Message => {
      const { messages } = requestDeserialize(requestSerialize({ messages: [writeMessage(message)] }));
      return readMessage(known(messages?.[0], 'the frame has the message'), 'a', 'b');
    };
    return { operationsPerCall: size, operation };
  }),
];
