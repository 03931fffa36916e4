// Links between the containers of a compose file, as the containers see them. Needs a Docker engine, which may be rootless.

import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { withRule } from '../../../faults/network/disturbance.ts';
import { bothWays } from '../../../faults/network/traffic.ts';
import { sharedImages, shareImages } from '../../docker/shared-images.ts';
import { CLIENT } from '../../../links/rule.ts';
import { baseImage } from '../../testing/base-image.ts';
import { launchComposeFile } from './launch.ts';
import { compose, composeFileSchema } from './options.ts';
import { composeVersions, docker, leftOf, whyNoCompose } from './testing/versions.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoCompose();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: links in compose files were NOT tested: ${problem}\n\n`);

const PATIENT = { timeout: 60_000 };

/** Answers / with its name. /HOST:PORT fetches from there, and /udp/HOST sends a datagram. */
const SERVER = `
const { NAME, PORT, BIND } = process.env;
const echo = dgram.createSocket('udp4').on('message', (_, from) => echo.send(NAME, from.port, from.address)).bind(8125);
http.createServer(async ({ url }, response) => {
  if (url === '/') return response.end(NAME);
  if (url === '/die') process.exit(3);
  if (url.startsWith('/udp/'))
    return dgram.createSocket('udp4').on('message', (reply) => response.end(reply)).send('x', 8125, url.slice(5));
  response.end(await fetch('http:/' + url, { headers: { connection: 'close' } }).then((got) => got.text(), (error) => error.cause.code));
}).listen(PORT, BIND);`;

const server = (NAME, PORT, more = {}) => ({
  image: image.name,
  command: ['node', '-e', SERVER],
  ...more,
  environment: { NAME, PORT, ...more.environment },
});

async function launch(file, more = {}, context = { needsLinks: true }) {
  const [folder, systemId] = [makeTemporaryFolder('test'), `links${process.pid}`];
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify(file));
  onTestFinished(() => {
    rmSync(folder, { recursive: true, force: true });
    expect(leftOf(systemId)).toEqual([]);
  });
  const notes = [];
  const { running: system } = await launchComposeFile({
    system: composeFileSchema.parse(compose('.', {}, more)),
    ...context,
    systemId,
    folder,
    logFolder: folder,
    clock: systemClock,
    onNote: (note) => notes.push(note),
  });
  onTestFinished(() => system.stop());
  const ask = (member, path = '') =>
    fetch(`http://${system.members.find(({ id }) => id === member)?.endpoint}/${path}`, {
      headers: { connection: 'close' },
    }).then(
      (response) => response.text(),
      () => 'no connection',
    );
  return {
    system,
    ask,
    notes,
    get network() {
      return known(system.network, 'there are links');
    },
  };
}

for (const version of composeVersions())
  describe.skipIf(problem !== undefined)(`with ${version.name}`, { tags: version.tags, timeout: 240_000 }, () => {
    beforeEach(({ skip }) => {
      skip(version.problem !== undefined, version.problem);
      for (const [name, value] of Object.entries(version.env)) vi.stubEnv(name, value);
      return () => vi.unstubAllEnvs();
    });

    test('every name of a member leads through the links of its caller, which refuse while it is down', async () => {
      const taken = createServer().listen(0, '127.0.0.1');
      await once(taken, 'listening');
      onTestFinished(() => void taken.close());
      const services = {
        // Declares no port, binds to its own name, and would be called healthy only after an hour.
        Store: server('store', 81, {
          container_name: 'the-store',
          hostname: 'store-host',
          environment: { BIND: 'store-host' },
          restart: 'on-failure',
          networks: { back: { aliases: ['db'], ipv4_address: '10.213.7.2' } },
          healthcheck: { test: 'bash -c "</dev/tcp/store-host/81"', interval: '1h' },
        }),
        api: server('api', 80, {
          deploy: { replicas: 2 },
          expose: [80],
          links: ['Store:legacy'],
          networks: ['front', 'back'],
          depends_on: { Store: { condition: 'service_healthy' } },
        }),
        edge: server('edge', 80, { ports: [`127.0.0.1:${taken.address().port}:80`], networks: ['front'] }),
      };
      const networks = { front: {}, back: { internal: true, ipam: { config: [{ subnet: '10.213.7.0/24' }] } } };
      const { system, ask, network } = await launch({ services, networks }, { ports: 'free' });
      const names = ['Store', 'the-store', 'store-host', 'db', 'legacy'];
      const askAll = (member) => Promise.all(names.map((name) => ask(member, `${name}:81`)));
      const connections = async (from, to) =>
        (await network.counters()).find((each) => each.from === from && each.to === to)?.connectionsTotal;

      expect([await askAll('api-1'), await ask('edge', 'api'), await ask('api-2', 'udp/db')]).toEqual([
        names.map(() => 'store'),
        'api',
        'store',
      ]);
      expect([
        await connections('api-1', 'Store'),
        await connections('api-2', 'Store'),
        await connections(CLIENT, 'edge'),
      ]).toEqual([5, 0, 1]);
      expect([network.joins({ from: 'edge', to: 'Store' }), network.joins({ from: 'edge', to: 'api-1' })]).toEqual([false, true]);
      const { CapAdd, CapDrop, PidMode, Privileged } = JSON.parse(
        docker('inspect', '--format={{json .HostConfig}}', `${system.containerName('Store')}.links`),
      );
      expect([CapAdd, CapDrop, PidMode, Privileged]).toEqual([null, ['ALL'], '', false]);

      const cut = await network.apply(withRule(bothWays(['api-1'], ['Store']), { block: 'cut' }));
      expect([await askAll('api-1'), await ask('api-2', 'db:81')]).toEqual([
        names.map(() => expect.stringMatching(/^E|^UND/)),
        'store',
      ]);
      await Promise.all(['Store', 'api-1'].map((member) => system.processes.crash(member)));
      for (const member of ['Store', 'api-1']) await system.processes.restart(member);
      expect([await ask('api-1', 'db:81'), await ask('api-2', 'db:81')]).toEqual([expect.stringMatching(/^E|^UND/), 'store']);
      await cut.lift();
      await system.processes.crash('Store');
      expect(await ask('api-2', 'db:81')).toBe('ECONNREFUSED');
      await system.processes.restart('Store');

      // The restart policy brings the store back, and the links find it.
      await ask('api-1', 'db:81/die');
      await expect.poll(() => system.events.filter(({ member }) => member === 'Store').length, PATIENT).toBe(7);
      await expect.poll(() => ask('api-1', 'db:81'), PATIENT).toBe('store');
      expect(system.events.filter(({ member }) => member === 'links')).toEqual([]);
    });
  });

describe.skipIf(problem !== undefined)('a run without faults', { timeout: 240_000 }, () => {
  const services = {
    store: server('store', 81, { expose: [81] }),
    api: server('api', 80, { expose: [80], links: ['store:legacy'] }),
  };

  test('reads the calls between services, and leaves the load and the front service alone', async () => {
    const { system, ask } = await launch({ services }, {}, { observesCalls: true });
    const startMs = systemClock.wallTime();
    expect([await ask('api', 'store:81'), await ask('api', 'legacy:81')]).toEqual(['store', 'store']);
    const { totals, calls } = await system.calls.take();
    expect(totals).toMatchObject([{ from: 'api', to: 'store', name: 'GET /', calls: 2, errors: 0 }]);
    expect(calls[0].startMs).toBeGreaterThan(startMs);
    expect(system.members.filter(({ endpoint, directEndpoint }) => endpoint !== directEndpoint)).toEqual([]);
    expect(docker('ps', '--quiet', `--filter=name=${system.containerName('api')}.links`).trim()).toBe('');
    expect([system.network, system.notes]).toEqual([undefined, []]);
  });

  test('goes on without links if they cannot start', { tags: 'nightly' }, async () => {
    vi.stubEnv('WINDTUNNEL_SWITCH_IMAGE', 'Not An Image');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { system, ask } = await launch({ services }, {}, { observesCalls: true });
    expect([await ask('api', 'legacy:81'), system.calls]).toEqual(['store', undefined]);
    expect(system.notes).toEqual([expect.stringMatching(/were not read.*proxies between the containers could not be started/)]);
    expect(system.linkGaps).toMatchObject([{ isFailure: true }]);
  });

  test('goes on without links if a service checks addresses at its start', { tags: 'nightly' }, async () => {
    const tell = "net.createServer((socket) => socket.on('error', () => {}).end(socket.remoteAddress)).listen(81, '0.0.0.0')";
    const check = `(function ask() {
      const socket = net.connect(81, 'store').on('error', ask);
      socket.on('data', (seen) => (String(seen) === socket.localAddress ? http.createServer().listen(80) : process.exit(1)));
    })()`;
    const checking = {
      store: { ...services.store, command: ['node', '-e', tell] },
      api: { ...services.api, command: ['node', '-e', check] },
    };
    const { system } = await launch({ services: checking }, {}, { observesCalls: true });
    expect(system.notes).toEqual([
      expect.stringMatching(/were not read, because the system did not start with proxies between its services \(api /),
    ]);
  });
});

describe.skipIf(problem !== undefined)('with any version', { tags: 'nightly', timeout: 240_000 }, () => {
  const services = { store: server('store', 81), api: server('api', 80, { expose: [80] }) };

  test('links follow a wipe and a disconnection, and the end of a link container is a failure of ours', async () => {
    const { system, ask, network } = await launch({ services });
    await system.data.wipe('store');
    await system.processes.restart('store');
    await expect.poll(() => ask('api', 'store:81'), PATIENT).toBe('store');
    for (const member of ['store', 'api']) {
      await system.disconnecting.disconnect(member);
      await system.disconnecting.reconnect(member);
      await expect.poll(() => ask('api', 'store:81'), PATIENT).toBe('store');
    }
    await network.apply(withRule(bothWays(['api'], ['store']), { block: 'cut' }));
    expect(await ask('api', 'store:81')).toMatch(/^E|^UND/);
    docker('kill', `${system.containerName('store')}.links`);
    await expect.poll(() => system.events.at(-1), PATIENT).toMatchObject({ member: 'links', isOurs: true });
  });

  test('faults act on links if they cannot act on packets', async () => {
    const packetFaults = { mechanisms: [], problems: ['faults[0] works only on links'] };
    await expect(launch({ services }, { network: 'packets' }, { packetFaults })).rejects.toThrow('works only on links');
    const { ask, notes } = await launch({ services }, {}, { packetFaults });
    await expect.poll(() => ask('api', 'store:81'), PATIENT).toBe('store');
    expect(notes.at(-1)).toContain('so faults act on TCP proxies');
  });

  test('runs that share images build once, and the owner removes the images', async () => {
    const { image: _, ...api } = services.api;
    const sharing = await shareImages();
    // Other tests share images in the same engine.
    const { name } = sharedImages();
    const shared = () => docker('image', 'ls', '--quiet', '--filter=label=windtunnel.harness', `--filter=reference=${name}`);
    const before = shared();
    // Only builds from the same folder share an image.
    const context = makeTemporaryFolder('test');
    onTestFinished(() => rmSync(context, { recursive: true, force: true }));
    writeFileSync(join(context, 'Dockerfile'), `FROM ${image.name}\nRUN date +%N > /built\n`);
    const stamps = [];
    for (const _run of [1, 2]) {
      const { system } = await launch({ services: { api: { ...api, build: { context, no_cache: true } } } });
      stamps.push(docker('exec', system.containerName('api'), 'cat', '/built'));
      await system.stop();
    }
    const during = shared();
    expect(sharing.spentMs()).toBeGreaterThan(0);
    await sharing[Symbol.asyncDispose]();
    expect([new Set(stamps).size, during === before, shared()]).toEqual([1, false, before]);
  });
});
