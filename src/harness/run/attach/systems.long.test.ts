// @module-tag nightly
// Compose environments, many containers, and the errors for a user's mistakes. Needs a Docker engine and Docker Compose.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  DockerComposeEnvironment,
  GenericContainer,
  Network,
  type StartedNetwork,
  type StartedTestContainer,
  Wait,
} from 'testcontainers';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { attach, type AttachedContainers } from './attach.ts';
import { docker, get, HTTP, image, makeResultsFolder, openEcho, problem, SERVER, startServer, until } from './testing/servers.ts';

describe.skipIf(problem !== undefined)('attach', () => {
  test('takes a compose environment with replicas and a finished job, and runs a file that names no system', async () => {
    const folder = makeResultsFolder();
    const server = { image, command: ['node', '-e', SERVER], stop_signal: 'SIGKILL' };
    const services = {
      migrate: { image, command: ['true'] },
      db: { ...server, deploy: { replicas: 2 } },
      api: { ...server, ports: [String(HTTP)], depends_on: { migrate: { condition: 'service_completed_successfully' } } },
    };
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services }));
    await using environment = await new DockerComposeEnvironment(folder, 'compose.yaml')
      .withDefaultWaitStrategy(Wait.forLogMessage('ready'))
      .withWaitStrategy('migrate-1', Wait.forOneShotStartup())
      .up();
    const api = environment.getContainer('api-1');
    await using system = await attach(environment);
    const fault = await system.inject({ kind: 'partition', between: ['api', 'db'], mode: 'cut' });
    expect(await get(api, '/ask/db')).toBe('failed');
    expect((await fault.heal()).observations).toContain('nothing goes between api and db-1, db-2');

    const ofTest = await system.inject({ kind: 'partition', between: ['load', 'api'], mode: 'cut' });
    await expect(get(api)).rejects.toThrow('fetch failed');
    await ofTest.heal();

    const scenario = {
      name: 'file',
      description: 'The run restarts the container that gets the load.',
      warmup: '0s',
      loads: {
        web: {
          executor: 'constant-arrival-rate',
          rate: 10,
          duration: '4s',
          preAllocatedVUs: 50,
          workload: { kind: 'http', url: '/ask/db' },
        },
      },
      faults: [
        { kind: 'latency', between: ['api', 'db'], delay: '50ms', at: '1s', duration: '1s' },
        { kind: 'crash', target: 'api', at: '3s', duration: '500ms' },
      ],
    };
    writeFileSync(join(folder, 'file.mjs'), `export default ${JSON.stringify(scenario)};`);
    const result = await system.run(join(folder, 'file.mjs'), { results: folder });
    expect(
      result.scenario.faults.map(({ proof }) => proof.proven),
      result.output,
    ).toEqual([true, true]);
    expect(await get(api, '/ask/db')).toBe('ok');
  });

  test('divides twelve containers', async () => {
    await using network = await new Network().start();
    await using started = new AsyncDisposableStack();
    const names = Array.from({ length: 12 }, (_, at) => `n${at + 1}`);
    const nodes = await Promise.all(names.map(async (name) => started.use(await startServer(name, network, [HTTP]))));
    await using system = await attach({ node: nodes });
    const fault = await system.inject({ kind: 'partition', between: ['node-1', 'all'], mode: 'cut' });
    const askLast = () => Promise.all(nodes.slice(0, 2).map((node) => get(node, '/ask/n12')));
    await until(async () => expect(await askLast()).toEqual(['failed', 'ok']));
    expect(await fault.heal()).toMatchObject({ proven: true });
    await until(async () => expect(await askLast()).toEqual(['ok', 'ok']));
  });

  test('keeps an open connection with jumbo frames', async () => {
    const name = `jumbo-${process.pid}`;
    await docker('network', 'create', '--opt', 'com.docker.network.driver.mtu=9000', name);
    onTestFinished(async () => void (await docker('network', 'rm', name)));
    await using db = await startServer('db', { getName: () => name, getId: () => name } as StartedNetwork);
    const echo = await openEcho(db);
    await using system = await attach({ db });
    const fault = await system.inject({ kind: 'latency', between: ['load', 'db'], delay: '1ms' });
    await echo.say(`${'x'.repeat(5_000)}.`);
    expect(await fault.heal()).toMatchObject({ proven: true });
  });

  test('rejects the healing of a crash if the container does not come back', async () => {
    await using once = await new GenericContainer(image)
      .withCommand(['node', '-e', `fs.mkdirSync('/tmp/lock'); ${SERVER}`])
      .withWaitStrategy(Wait.forLogMessage('ready'))
      .start();
    await using system = await attach({ once });
    const fault = await system.inject({ kind: 'crash', target: 'once' });
    await expect(fault.heal()).rejects.toThrow('once did not come back after the crash');
  });

  describe('explains a mistake', () => {
    let api: StartedTestContainer;
    let apart: StartedTestContainer;
    let system: AttachedContainers;

    beforeAll(async () => {
      const started = new AsyncDisposableStack();
      api = started.use(await startServer('api'));
      // With an alias, Testcontainers would also leave the container in the default network.
      const network = started.use(await new Network().start());
      const idle = new GenericContainer(image).withCommand(['sleep', 'infinity']).withNetworkMode(network.getName());
      apart = started.use(await idle.start());
      system = started.use(await attach({ api, apart }));
      return () => started.disposeAsync();
    });

    test.each<[() => unknown, string]>([
      [() => ({}), 'needs at least one running container'],
      [() => api, 'needs containers by their names'],
      [() => ({ api: new GenericContainer(image) }), 'api must be a started container'],
      [() => new DockerComposeEnvironment('.', 'compose.yaml'), 'await its up() first'],
      [() => ({ load: api }), "'load' stands for the test's own connections"],
      [() => ({ api, again: api }), 'must be two containers'],
      [() => ({ gone: { getId: () => '0123456789ab' } }), 'gone: the container 0123456789ab was not found'],
    ])('in the containers: %#', async (given, message) => {
      await expect(attach(given() as never)).rejects.toThrow(message);
    });

    test.each<[object, string | RegExp]>([
      [{ kind: 'latncy' }, /latency/],
      [{ kind: 'latency', between: ['load', 'apy'], delay: '1s' }, /between\[1\].*'apy'/],
      [{ kind: 'pause', target: 'api', duration: '1s' }, /duration/],
      [{ kind: 'wipe', target: 'api' }, 'needs a system that the run starts'],
      [{ kind: 'loss', between: ['load', 'api'], probability: 0.1, retransmit: '1s' }, 'retransmit cannot be'],
      [{ kind: 'partition', between: ['api', 'apart'] }, 'the fault would have no effect'],
      [{ kind: 'partition', between: ['load', 'apart'] }, 'the fault would have no effect'],
    ])('in the fault %j', async (fault, message) => {
      await expect(system.inject(fault as never)).rejects.toThrow(message);
      expect(await get(api)).toBe('ok');
    });

    test('in the ports of a run', async () => {
      await expect(system.run({ loads: {} })).rejects.toThrow('api has several mapped ports (7000, 8080)');
      await expect(system.run({ loads: {} }, { ports: { api: 80 } })).rejects.toThrow('the port 80 of api is not mapped');
    });

    test('in a function of a run that uses a variable of the test', async () => {
      const expected = 200;
      const workload = { kind: 'http', url: '/', check: ({ status }: { status: number }) => status === expected } as const;
      const result = await system.run(
        { loads: { web: { executor: 'shared-iterations', vus: 1, iterations: 3, workload } } },
        { ports: { api: HTTP }, results: makeResultsFolder() },
      );
      expect(result.passed).toBe(false);
      expect(result.output).toContain('expected is not defined');
    });
  });
});
