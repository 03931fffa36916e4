import { deferred } from '../../../runtime/deferred.ts';
import { duration, integer } from '../../options/options.ts';
import { ClosedLoop } from './closed-loop.ts';
import type { Executor, ExecutorContext, User } from './executor.ts';
import { defineExecutor, type LoadData } from './executor-kind.ts';
import { partOf } from './share.ts';
import { MAX_ITERATIONS } from './shared-iterations.ts';

export interface Connections {
  readonly connections: number;
  readonly pipelining: number;
  readonly durationMs: number;
  /** Total number of requests. Undefined means no limit. */
  readonly amount: number | undefined;
}

/**
 * The executor that sends with autocannon. Requests are timed and counted as in any other load. autocannon's own statistics are
 * not used, because they include made-up samples. A closed loop waits for a slow server, so it cannot show the latency that users
 * would see. autocannon does not verify certificates, and does not support HEAD or 1xx responses.
 */
export const autocannon = defineExecutor({
  kind: 'autocannon',
  summary: 'closed loop over HTTP at full speed, to find the maximum throughput of a server',
  options: deferred(() => ({
    /** Number of connections, of all generators together. */
    connections: integer(1, 10_000),
    /** Concurrent requests on each connection, 1 to 1,000. Default 1. */
    pipelining: integer(1, 1_000).default(1),
    /** How long the load lasts. */
    duration: duration({ zero: 'refused' }),
    /** Ends the load early after this many requests, at least `connections`. Default: no limit. */
    amount: integer(1, MAX_ITERATIONS).optional(),
  })),
  workloads: ['http'],
  data: ({ duration: durationMs, amount, ...same }): Connections => ({ ...same, durationMs, amount }),
  problems: (path, { workload, connections, amount }) => [
    ...requestProblems(`${path}.workload`, workload),
    ...(amount !== undefined && amount < connections
      ? [`${path}.amount must be at least connections (${connections}), not ${amount}`]
      : []),
  ],
  demand: ({ connections }) => ({ users: connections }),
  withUsers: (load, connections) => ({ ...load, connections }),
  part: (load, share) => ({
    ...load,
    connections: partOf(load.connections, share),
    amount: load.amount === undefined ? undefined : partOf(load.amount, share),
  }),
  iterations: ({ amount }) => amount,
  start: (load, context) => new EngineLoop(load, context),
});

/** Options of http workloads that autocannon does not support. Maps each internal name to the name that users write. */
const UNKNOWN_TO_IT = {
  isMade: 'request',
  isChecked: 'check',
  timeoutMs: 'timeout',
  connections: 'connections',
  http2: 'http2',
  tls: 'tls',
  socketPath: 'socketPath',
  followRedirects: 'followRedirects',
  hosts: 'hosts',
  proxy: 'proxy',
};

/** Reports options that autocannon cannot honour. autocannon only repeats one request over TCP and checks the status. */
function requestProblems(path: string, workload: { readonly kind: string }): string[] {
  const given = new Map(Object.entries(workload));
  if (given.get('method') === 'HEAD') return [`${path}.method must not be 'HEAD': autocannon would wait for a body`];
  return Object.entries(UNKNOWN_TO_IT)
    .filter(([name]) => given.get(name) !== undefined)
    .map(([, option]) => `${path}.${option} cannot be used with autocannon: choose another executor, such as 'constant-vus'`);
}

/**
 * A closed loop in which a library (the engine), such as autocannon, sends the requests. The engine calls back before each
 * request, so that the requests are scheduled, timed and recorded like other operations.
 */
class EngineLoop implements Executor {
  readonly #load: Connections & LoadData;
  readonly #context: ExecutorContext;
  readonly #loop: ClosedLoop;
  readonly #free: User[] = [];
  #begun = 0;
  #ended = 0;
  #running = true;

  constructor(load: Connections & LoadData, context: ExecutorContext) {
    this.#load = load;
    this.#context = context;
    this.#loop = new ClosedLoop(load.startTimeMs + load.durationMs, { ...context, finished: () => this.#finish() }, () => false);
  }

  start(): void {
    this.#loop.start(this.#load.startTimeMs, () => {
      // A rejection is not caught on purpose. An error of the engine is a bug, and should end the generator's thread.
      void this.#context.engine(() => this.#begin()).then(() => this.stop());
    });
  }

  stop(): void {
    this.#loop.stop();
  }

  freed(user: User): void {
    this.#free.push(user);
    this.#ended++;
    if (this.#ended === this.#load.amount) this.stop();
  }

  #begin(): User | undefined {
    if (!this.#running || this.#begun === this.#load.amount) return undefined;
    this.#begun++;
    const { users } = this.#context;
    const nowMs = this.#context.elapsedMs();
    const user = this.#free.pop() ?? users.allocate();
    this.#context.scheduled(nowMs);
    users.beginForEngine(user, nowMs);
    return user;
  }

  #finish(): void {
    this.#running = false;
    this.#context.finished();
  }
}
