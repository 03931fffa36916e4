// Names each protected member of GenericContainer that we use. Its public methods cannot publish a
// port on loopback only, choose a control group, read the mounts, or attach before the start. A
// scenario may bring its own container, so a subclass is not always possible.

import { createRequire } from 'node:module';
import { GenericContainer } from 'testcontainers';
import { expect, test, vi } from 'vitest';

interface Inside {
  readonly createOpts: object;
  readonly hostConfig: { readonly Binds?: string[] };
}

const runtime = createRequire(import.meta.url)('testcontainers/build/container-runtime/clients/client.js') as {
  getContainerRuntimeClient: () => Promise<object>;
};

const STARTED = 'the engine was asked to start the container';

/** Starts a container on a mock engine. Adds what the engine creates to `events`. */
async function start(container: GenericContainer, events: unknown[]): Promise<void> {
  const create = (options: object) => {
    events.push(options);
    return Promise.resolve({ id: 'c1' });
  };
  const engine = { image: { pull: () => {} }, container: { create, start: () => Promise.reject(new Error(STARTED)) } };
  using _search = vi.spyOn(runtime, 'getContainerRuntimeClient').mockResolvedValue(engine);
  await expect(container.withAutoCleanup(false).start()).rejects.toThrow(STARTED);
}

test('what is assigned to createOpts and hostConfig reaches the engine', async () => {
  const container = new GenericContainer('shop:1');
  const { createOpts, hostConfig } = container as unknown as Inside;
  const own = { ExposedPorts: { '80/tcp': {} }, NetworkingConfig: { EndpointsConfig: { net: { Aliases: ['api-1'] } } } };
  const ofHost = { CgroupParent: 'run', PortBindings: { '80/tcp': [{ HostIp: '127.0.0.1', HostPort: '8080' }] } };
  Object.assign(createOpts, own);
  Object.assign(hostConfig, ofHost);
  const events: unknown[] = [];
  await start(container, events);
  expect(events).toMatchObject([{ Image: 'shop:1', ...own, HostConfig: ofHost }]);
});

test("hostConfig.Binds has a container's mounts as source:target:mode, and nothing else has them", async () => {
  const container = new GenericContainer('shop:1').withBindMounts([
    { source: '/srv/a', target: '/a' },
    { source: 'volume', target: '/b', mode: 'ro' },
  ]);
  const { hostConfig } = container as unknown as Inside;
  expect(hostConfig.Binds).toEqual(['/srv/a:/a:rw', 'volume:/b:ro']);
  Object.assign(hostConfig, { Binds: ['/copy:/a:rw'] });
  const events: unknown[] = [];
  await start(container, events);
  expect(events).toMatchObject([{ HostConfig: { Binds: ['/copy:/a:rw'] } }]);
  expect(JSON.stringify(events)).not.toContain('/srv/a');
});

test('containerCreated receives the id, and is awaited before the container starts', async () => {
  const events: unknown[] = [];
  const containerCreated = async (id: string) => {
    await new Promise(setImmediate);
    events.push(id);
  };
  await start(Object.assign(new GenericContainer('shop:1'), { containerCreated }), events);
  expect(events).toMatchObject([{ Image: 'shop:1' }, 'c1']);
});

test('imageName has the image, and createOpts.Env the variables', () => {
  expect(new GenericContainer('shop:1').withEnvironment({ A: 'b' })).toMatchObject({
    imageName: { string: 'shop:1' },
    createOpts: { Env: ['A=b'] },
  });
});
