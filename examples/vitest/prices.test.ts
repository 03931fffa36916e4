// Latency and a partition between a gRPC service and its database. The test starts both containers itself.

import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import { attach, type AttachedContainers } from '@windtunnel/harness/testcontainers';
import { GenericContainer, Network, Wait } from 'testcontainers';
import { afterAll, beforeAll, expect, test } from 'vitest';

const started = new AsyncDisposableStack();
let system: AttachedContainers;
const metricsPort = { api: 9464 };

beforeAll(async () => {
  const network = started.use(await new Network().start());
  const startDb = new GenericContainer('postgres:15')
    .withNetwork(network)
    .withNetworkAliases('db')
    .withEnvironment({ POSTGRES_PASSWORD: 'local-only' })
    .withWaitStrategy(Wait.forSuccessfulCommand('pg_isready -h 127.0.0.1'))
    .start();
  // Your project has an image of its service. This example mounts the source instead.
  const startApi = new GenericContainer('node:26-bookworm-slim')
    .withNetwork(network)
    .withBindMounts([
      { source: join(import.meta.dirname, 'prices'), target: '/app/prices', mode: 'ro' },
      { source: realpathSync(join(import.meta.dirname, '../node_modules')), target: '/app/node_modules', mode: 'ro' },
    ])
    .withCommand(['node', '/app/prices/server.mjs'])
    .withEnvironment({ DATABASE_URL: 'postgres://postgres:local-only@db' })
    .withExposedPorts(50_051, 9464)
    .withWaitStrategy(Wait.forLogMessage('listening'))
    .start();
  const [api, db] = await Promise.all([startApi.then((each) => started.use(each)), startDb.then((each) => started.use(each))]);
  system = started.use(await attach({ api, db }));
});

afterAll(() => started.disposeAsync());

const getPrice = {
  kind: 'grpc',
  proto: join(import.meta.dirname, 'prices/prices.proto'),
  method: 'shop.Prices/Get',
  request: { item: 7 },
  check: (reply: { cents: number }) => reply.cents === 700,
} as const;

test('a price costs one round trip to a slow database, and stays right', async () => {
  const fault = await system.inject({ kind: 'latency', between: ['api', 'db'], delay: '50ms' });
  const result = await system.run(
    {
      warmup: '0s',
      operationTimeout: '20s',
      loads: { prices: { executor: 'shared-iterations', vus: 5, iterations: 100, workload: getPrice } },
      thresholds: { response_time: ['min>=100', 'p(99)<5s'], operations_failed: ['rate==0'] },
    },
    { metricsPort },
  );
  expect(result.passed, result.output).toBe(true);
  expect(result.scenario.totals.ok).toBe(100);
  expect(await fault.heal()).toMatchObject({ proven: true });
});

test('the breaker opens in a partition, and the service recovers', async () => {
  const result = await system.run(
    {
      warmup: '0s',
      operationTimeout: '20s',
      recovery: '3s',
      loads: {
        prices: { executor: 'constant-arrival-rate', rate: 20, duration: '12s', preAllocatedVUs: 200, workload: getPrice },
      },
      faults: [{ kind: 'partition', between: ['api', 'db'], at: '2s', duration: '5s' }],
      thresholds: {
        'metric{name:breaker_open,fault:partition}': ['max==1'],
        'metric{name:breaker_open,phase:after}': ['max==0'],
        'operations_failed{phase:after}': ['rate==0'],
      },
    },
    { metricsPort },
  );
  expect(result.passed, result.output).toBe(true);
  expect(result.scenario.failures).toContainEqual(expect.objectContaining({ code: 'UNAVAILABLE' }));
});
