// Tests that public projects do with Toxiproxy, written anew with `attach`. Each group names its model.

import { createClient } from '@redis/client';
import { attach, type AttachedContainers } from '@windtunnel/harness/testcontainers';
import { Pool } from 'pg';
import { GenericContainer, type StartedTestContainer, Wait } from 'testcontainers';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

const PATIENTLY = { timeout: 30_000 };
const CUT = { kind: 'partition', between: ['load', 'redis'], mode: 'cut' } as const;
const MORE_PORTS = Array.from({ length: 32 }, (_, at) => 6000 + at);

const started = new AsyncDisposableStack();
let redis: StartedTestContainer;
let spare: StartedTestContainer;
let db: StartedTestContainer;
let system: AttachedContainers;

beforeAll(async () => {
  const start = async (container: GenericContainer) => started.use(await container.start());
  const redisImage = () => new GenericContainer('redis:7').withWaitStrategy(Wait.forLogMessage('Ready to accept'));
  [redis, spare, db] = await Promise.all([
    start(redisImage().withExposedPorts(6379)),
    start(redisImage().withExposedPorts(...MORE_PORTS, 6379)),
    start(new GenericContainer('postgres:15').withEnvironment({ POSTGRES_PASSWORD: 'local-only' }).withExposedPorts(5432)),
  ]);
  system = started.use(await attach({ redis, spare, db }));
});

afterAll(() => started.disposeAsync());

async function connect(server: StartedTestContainer) {
  const socket = { host: server.getHost(), port: server.getMappedPort(6379) };
  const client = createClient({ socket, disableOfflineQueue: true }).on('error', () => {});
  onTestFinished(() => client.destroy());
  await client.connect();
  await client.set('tea', 'green');
  return client;
}

describe("testcontainers-node, the tests of the module 'toxiproxy'", () => {
  test('a client works at its usual address', async () => {
    const client = await connect(redis);
    expect(await client.get('tea')).toBe('green');
  });

  test('a server is taken away and given back', async () => {
    const client = await connect(redis);
    const fault = await system.inject(CUT);
    await expect(client.ping()).rejects.toBeInstanceOf(Error);
    await fault.heal();
    await expect.poll(() => client.ping(), PATIENTLY).toBe('PONG');
  });

  test('latency is added and removed', async () => {
    const client = await connect(redis);
    const fault = await system.inject({ kind: 'latency', between: ['load', 'redis'], delay: '250ms', jitter: '25ms' });
    const startMs = performance.now();
    await client.ping();
    expect(performance.now() - startMs).toBeGreaterThan(500);
    expect(await fault.heal()).toMatchObject({ proven: true });
  });

  test('two clients need no two proxies', async () => {
    const clients = [await connect(redis), await connect(redis)];
    for (const client of clients) expect(await client.get('tea')).toBe('green');
    await using _fault = await system.inject(CUT);
    for (const client of clients) await expect(client.ping()).rejects.toBeInstanceOf(Error);
  });

  test('there is no limit of 32 ports', async () => {
    const client = await connect(spare);
    await using _fault = await system.inject({ ...CUT, between: ['load', 'spare'] });
    await expect(client.ping()).rejects.toBeInstanceOf(Error);
  });
});

describe('testcontainers-java, ToxiproxyTest', () => {
  test('a silent network holds the calls to one of two servers', async () => {
    const toRedis = await connect(redis);
    const toSpare = await connect(spare);
    const fault = await system.inject({ kind: 'partition', between: ['load', 'redis'] });
    const held = toRedis.get('tea');
    expect(await Promise.race([held, toSpare.echo('the spare server')])).toBe('the spare server');
    expect(await fault.heal()).toMatchObject({ proven: true });
    expect(await held).toBe('green');
  });
});

describe('toxiproxy-rails-example, PostTest', () => {
  test('a page has no tags while their store is down', async () => {
    const client = await connect(redis);
    const listTags = () => client.sMembers('tags').catch(() => []);
    await client.sAdd('tags', 'oolong');
    expect(await listTags()).toEqual(['oolong']);
    await using _fault = await system.inject(CUT);
    expect(await listTags()).toEqual([]);
  });
});

describe('PgDog, tcp_spec', () => {
  test('a pool loses few queries when its connections are reset', async () => {
    const pool = new Pool({ host: db.getHost(), port: db.getMappedPort(5432), user: 'postgres', password: 'local-only' });
    onTestFinished(() => pool.end());
    pool.on('error', () => {});
    await expect.poll(() => pool.query('select 1'), PATIENTLY).toMatchObject({ rowCount: 1 });
    const fault = await system.inject({ kind: 'reset', between: ['load', 'db'] });
    let failures = 0;
    for (let query = 0; query < 25; query++) await pool.query('select 1').catch(() => failures++);
    expect(failures).toBeLessThanOrEqual(1);
    expect(await fault.heal()).toMatchObject({ proven: true });
  });
});
