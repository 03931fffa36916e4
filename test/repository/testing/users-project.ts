// Files of a project that installs the package.

/** Files of an otherwise empty project. */
export const PROJECT = {
  'package.json': '{ "name": "shop", "private": true, "type": "module" }',
  '.gitignore': 'node_modules\nresults\n',
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      target: 'es2023',
      lib: ['es2023'],
      module: 'nodenext',
      strict: true,
      noUncheckedIndexedAccess: true,
      exactOptionalPropertyTypes: true,
      noPropertyAccessFromIndexSignature: true,
      noUnusedLocals: true,
      noEmit: true,
    },
  }),
  'src/order.ts': `export enum Status { Open = 'open', Paid = 'paid' }
export interface Order { status: Status; price: number }
export class Shop {
  constructor(private readonly orders: readonly Order[]) {}
  total(): number {
    return this.orders.reduce((sum, { status, price }) => (status === Status.Paid ? sum + price : sum), 0);
  }
}
`,
  'bench/shop.ts': `import type { Suite } from '@windtunnel/harness/benchmark';
import { Order, Shop, Status } from '../src/order.js';
const orders: Order[] = Array.from({ length: 1_000 }, (_, price) => ({ price, status: price % 3 === 0 ? Status.Paid : Status.Open }));
const suite: Suite = {
  name: 'shop',
  prepare: () => ({ benchmarks: [{ name: 'total', operation: () => new Shop(orders).total() }] }),
};
export default suite;
`,
  // `init` replaces it.
  'web.scenario.ts': `import { defineScenario } from '@windtunnel/harness/scenario';
export default defineScenario({ name: 'web', description: 'None yet.', loads: {} });
`,
  'orders.scenario.ts': `import { defineScenario } from '@windtunnel/harness/scenario';
import { Status } from './src/order.js';
import { Service } from './src/service.js';
import web from './web.scenario.js';
export default defineScenario({
  ...web,
  name: 'orders',
  thresholds: { operations_failed: ['rate<0.01'] },
  loads: {
    orders: {
      executor: 'constant-vus',
      vus: 2,
      duration: '1s',
      workload: { kind: 'http', url: Service.Url + '/' + Status.Paid, check: (answer) => answer.json().path === '/paid' },
    },
  },
});
`,
};

/** Needs all subpaths, and Node's types. */
export const BLOCKS = `import { ActorStoppedError, ActorSystem } from '@windtunnel/harness/actor';
import type { OperationBenchmark, Suite } from '@windtunnel/harness/benchmark';
import { BreakerOpenError, type BreakerOptions, CircuitBreaker } from '@windtunnel/harness/breaker';
import { createClient, RpcError, type ClientOptions } from '@windtunnel/harness/client';
import { type Clock, systemClock } from '@windtunnel/harness/clock';
import { startNode, DamagedDataError, type NodeOptions } from '@windtunnel/harness/node';
import { fanOut, NodeTimeoutError, type FanOutOptions } from '@windtunnel/harness/partial';
import { Pool, PoolTimeoutError, type PoolOptions } from '@windtunnel/harness/pool';
import { tcpManager, TcpConnectionError, PoolOptionError } from '@windtunnel/harness/pool/tcp';
import { RaftCore, RaftOptionsError, type RaftOptions } from '@windtunnel/harness/raft';
import { Random } from '@windtunnel/harness/random';
import { retry, RetryError, type RetryOptions } from '@windtunnel/harness/retry';
import { RetryBudget, type RetryBudgetOptions } from '@windtunnel/harness/retry/budget';
import { run, RunError, type RunOptions, type RunResult } from '@windtunnel/harness/run';
import { defineScenario, type Scenario } from '@windtunnel/harness/scenario';
import { openStore, StoreFailedError, type StoreOptions } from '@windtunnel/harness/store';
import { DistributedMetrics, type MetricsOptions } from '@windtunnel/harness/telemetry';
import { DistributedContext, BaggageError } from '@windtunnel/harness/telemetry/context';
import { injectIntoHeaders } from '@windtunnel/harness/telemetry/propagation';
import { attach, type AttachedContainers } from '@windtunnel/harness/testcontainers';
export const values = [ActorStoppedError, ActorSystem, BreakerOpenError, CircuitBreaker, createClient, RpcError, startNode, DamagedDataError, fanOut, NodeTimeoutError, Pool, PoolTimeoutError, tcpManager, TcpConnectionError, PoolOptionError, RaftCore, RaftOptionsError, retry, RetryError, RetryBudget, openStore, StoreFailedError, DistributedMetrics, DistributedContext, BaggageError, injectIntoHeaders, systemClock, Random, defineScenario, run, RunError, attach];
export type Types = [BreakerOptions, ClientOptions, NodeOptions, FanOutOptions, PoolOptions, RaftOptions, RetryOptions, RetryBudgetOptions, StoreOptions, MetricsOptions, OperationBenchmark, Suite, Clock, Scenario, RunOptions, RunResult, AttachedContainers];
`;

/** Prints 'complete 42 2'. */
export const USE = `import { ActorSystem } from '@windtunnel/harness/actor';
import { CircuitBreaker } from '@windtunnel/harness/breaker';
import { Pool } from '@windtunnel/harness/pool';
import { retry } from '@windtunnel/harness/retry';
import { fanOut } from '@windtunnel/harness/partial';
import { Random } from '@windtunnel/harness/random';
const system = new ActorSystem();
const echo = system.spawn(() => ({ receive: ({ value, replyTo }) => replyTo.tell(value) }));
const answer = await echo.ask((replyTo) => ({ value: 42, replyTo }), { timeoutMs: 1_000 });
const guarded = await new CircuitBreaker({ failureThreshold: 1, resetTimeoutMs: 100 }).execute(async () => answer);
const pool = new Pool({ create: async () => ({}), recycle() {}, destroy() {} }, { max: 1 });
const pooled = await pool.with(async () => guarded);
await pool.close();
let calls = 0;
const flaky = async () => {
  if (++calls < 2) throw Object.assign(new Error('x'), { maybeApplied: false });
  return pooled;
};
const retried = await retry(flaky, { attempts: 3, baseMs: 1, capMs: 2, random: new Random(1) });
const all = await fanOut(['a', 'b'], async () => retried, { quorum: 2, timeoutMs: 1_000 });
await system.shutdown({ timeoutMs: 1_000 });
process.stdout.write(all.kind + ' ' + answer + ' ' + calls);
`;
