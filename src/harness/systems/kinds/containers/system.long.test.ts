// Needs a Docker engine and a base image: see testing/base-image.ts.

import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { GenericContainer } from 'testcontainers';
import { describe, expect, test, vi } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../../runtime/random.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { containers, containersSchema, type ContainerService } from './options.ts';
import { type ContainerSystemOptions, launchContainerSystem } from './system.ts';
import { dockerEngine } from '../../docker/docker-engine.ts';
import { attachExternal } from '../external/system.ts';
import { external, externalSchema } from '../external/options.ts';
import { baseImage } from '../../testing/base-image.ts';
import { systemContract } from '../../testing/system-contract.ts';

const source = readFileSync(join(import.meta.dirname, '../../testing/member-program.ts'), 'utf8');
const { name: image, problem } = await baseImage();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: systems of containers were NOT tested: ${problem}\n\n`);

const node = ['node', '--input-type=module-typescript', '-e', source];

const docker = (...args: string[]): string => execFileSync('docker', args, { encoding: 'utf8' }).trim();

function launch(
  services: Readonly<Record<string, ContainerService>>,
  options: Omit<ContainerSystemOptions, 'system' | 'tracing'>,
  settings = {},
) {
  return launchContainerSystem({
    ...options,
    system: containersSchema.parse(containers(services, settings)),
    tracing: undefined,
  });
}

const packetFaults = { mechanisms: [], problems: [] };

describe.skipIf(problem !== undefined)('containers on packets', () => {
  testContract('packets');
});
describe.skipIf(problem !== undefined)('containers on links', { tags: 'nightly' }, () => {
  testContract('links');
});

describe.skipIf(problem !== undefined)('containers on link containers', { tags: 'nightly' }, () => {
  testContract('link-containers');
});

function testContract(network: 'links' | 'packets' | 'link-containers'): void {
  systemContract(network, {
    launch: (options) =>
      launch(
        {
          store: {
            image,
            // The file is missing only in a new container.
            command: [
              'sh',
              '-c',
              'test -e /tmp/value || printf fresh >/tmp/value; exec node --input-type=module-typescript -e "$0"',
              source,
            ],
            port: 80,
            env: { PORT: 80, HOST: '0.0.0.0', DATA: '/tmp' },
            ready: { http: '/healthz' },
          },
          front: {
            container: () => new GenericContainer(image).withCommand(node),
            count: 2,
            after: network === 'links' ? [] : ['store'],
            port: 8_080,
            env: ({ address, port }) => ({
              PORT: port,
              HOST: '0.0.0.0',
              PEER: network === 'links' ? address('store') : 'store:80',
            }),
            role: async ({ index, endpoint }) => {
              await fetch(`http://${endpoint}/healthz`);
              return index === 0 ? 'leader' : 'follower';
            },
          },
        },
        { ...options, packetFaults, prefersLinks: true },
        network === 'link-containers' ? {} : { network },
      ),
    async remains(systemId) {
      const filters = { label: ['windtunnel.cluster'] };
      const { dockerode } = (await dockerEngine()).container;
      const [left, networks] = await Promise.all([
        dockerode.listContainers({ all: true, filters }),
        dockerode.listNetworks({ filters }),
      ]);
      const names = [...left.flatMap(({ Names: all }) => all), ...networks.map(({ Name: name }) => name)];
      return names.filter((name) => name.includes(`windtunnel-${systemId}-`));
    },
  });
}

describe.skipIf(problem !== undefined)('containers', () => {
  test('faults act on links where they cannot act on packets, unless the scenario insists', async () => {
    using cleanup = new DisposableStack();
    const logFolder = cleanup.adopt(makeTemporaryFolder('test'), (path) => rmSync(path, { recursive: true }));
    const empty = execFileSync('docker', ['import', '-', `empty-${process.pid}:1`], {
      input: Buffer.alloc(1_024),
      encoding: 'utf8',
    });
    cleanup.defer(() => void docker('rmi', empty.trim()));
    vi.stubEnv('WINDTUNNEL_SWITCH_IMAGE', `empty-${process.pid}:1`);
    const said = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    cleanup.defer(() => (said.mockRestore(), void vi.unstubAllEnvs()));
    const services = { api: { image, command: node, port: 80, env: { PORT: 80, HOST: '0.0.0.0' } } };
    const options = {
      systemId: 'no-switch',
      logFolder,
      clock: systemClock,
      random: new Random(freshSeed()),
      links: { seed: 1 },
      packetFaults,
    };
    await expect(launch(services, options, { network: 'packets' })).rejects.toThrow(
      /cannot be applied to the containers' packets.*\/bin\/sh/s,
    );
    const system = await launch(services, options);
    const counters = await system.network?.counters();
    await system.stop();
    expect(counters?.map(({ packets }) => packets)).toEqual([undefined, undefined]);
    expect(said.mock.calls.join('')).toContain('so faults act on TCP proxies');
  });

  test('members write to copies of folders and to new volumes', async () => {
    using cleanup = new DisposableStack();
    const folder = cleanup.adopt(makeTemporaryFolder('test'), (path) => rmSync(path, { recursive: true }));
    mkdirSync(join(folder, 'data/old'), { recursive: true });
    const volume = cleanup.adopt(docker('volume', 'create'), (name) => docker('volume', 'rm', name));
    const container = () =>
      new GenericContainer(image)
        .withBindMounts([
          { source: join(folder, 'data'), target: '/data' },
          { source: volume, target: '/volume' },
        ])
        .withCommand([
          'sh',
          '-c',
          'trap exit TERM; rmdir /data/old && touch /volume/new && while echo written; do sleep 0.1; done',
        ]);
    const options = { systemId: 'mounts', logFolder: folder, clock: systemClock, random: new Random(freshSeed()) };
    await (await launch({ api: { container, ready: { output: 'written' } } }, options)).stop();
    expect(readdirSync(join(folder, 'data'))).toEqual(['old']);
    expect(docker('run', '--rm', '--volume', `${volume}:/volume`, image, 'ls', '/volume')).toBe('');
    expect(docker('volume', 'ls', '--quiet', '--filter', 'name=windtunnel-mounts')).toBe('');
  });

  test('external() neither starts a stopped container, nor kills one that the engine would remove', async () => {
    using cleanup = new DisposableStack();
    const folder = cleanup.adopt(makeTemporaryFolder('test'), (path) => rmSync(path, { recursive: true }));
    // Like `docker run --rm --interactive`, it ends when an attached input closes.
    const id = cleanup.adopt(docker('create', '--rm', '--interactive', image, 'cat'), (it) => docker('rm', '--force', it));
    const system = externalSchema.parse(external({ services: { api: ['127.0.0.1:1'] }, containers: { api: id } }));
    const attach = () => attachExternal({ system, folder, logFolder: folder, clock: systemClock });
    await expect(attach()).rejects.toThrow('does not run (created)');
    docker('start', id);
    const cluster = await attach();
    await expect(cluster.processes.crash('api')).rejects.toThrow('the engine would remove its container');
    await cluster.stop();
    expect(docker('exec', id, 'echo', 'runs')).toBe('runs');
  });

  test.each<[ContainerService, string | RegExp]>([
    [
      { image, command: ['sh', '-c', 'echo no license; exit 3'], port: 80 },
      /api ended before it was ready \(exit code 3\).*no license/s,
    ],
    [{ container: () => 5 as never, port: 80 }, 'api: container must return a container of Testcontainers'],
  ])('what is wrong with %o is said', async (service, message) => {
    const logFolder = join(process.env['TMPDIR'] ?? '/tmp', `windtunnel-containers-${process.pid}`);
    const random = new Random(freshSeed());
    const launched = launch({ api: service }, { systemId: 'wrong', logFolder, clock: systemClock, random });
    await expect(launched).rejects.toThrow(message);
  });

  test("a container that listens nowhere is not ready, however late the engine's proxy closes a connection", async () => {
    // On a busy machine, a short timer may fire before the close arrives.
    const clock = {
      ...systemClock,
      schedule: (delayMs, callback) =>
        delayMs <= 50 ? systemClock.scheduleImmediate(callback) : systemClock.schedule(delayMs, callback),
    };
    const logFolder = join(process.env['TMPDIR'] ?? '/tmp', `windtunnel-containers-${process.pid}`);
    const api = { image, command: ['sleep', '60'], port: 80, readyWithin: '5s' } as const;
    const launched = launch({ api }, { systemId: 'deaf', logFolder, clock, random: new Random(freshSeed()) });
    await expect(launched.then((system) => system.stop())).rejects.toThrow(
      "api was not ready after 5.0s: nothing listens on the container's port 80",
    );
  });
});
