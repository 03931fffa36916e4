// A run keeps the meaning of a compose file, and sees the connections that go around a fault. Needs what launch.long.test.ts needs.

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { bothWays } from '../../../faults/network/traffic.ts';
import { baseImage } from '../../testing/base-image.ts';
import { launchComposeFile } from './launch.ts';
import { compose, composeFileSchema } from './options.ts';
import { type ComposeVersion, composeVersions, docker, leftOf, whyNoCompose } from './testing/versions.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoCompose();
if (problem !== undefined) process.stderr.write(`\n!!! SKIPPED: the meaning of compose files was NOT tested: ${problem}\n\n`);

let launches = 0;

async function launch(files: Record<string, unknown>, withSwitch = false) {
  const [folder, systemId] = [makeTemporaryFolder('test'), `same${process.pid}x${++launches}`];
  onTestFinished(() => {
    rmSync(folder, { recursive: true, force: true });
    expect(leftOf(systemId)).toEqual([]);
  });
  for (const [name, content] of Object.entries(files))
    writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  const { running } = await launchComposeFile({
    system: composeFileSchema.parse(compose('.')),
    ...(withSwitch && { packetFaults: { mechanisms: [], problems: [] } }),
    systemId,
    folder,
    logFolder: folder,
    clock: systemClock,
    onNote: () => {},
  });
  onTestFinished(() => running.stop());
  return running;
}

const script = (source: string) => ({ image: image.name, command: ['node', '-e', source] });
const IDLE = 'net.createServer().listen(7000)';
const CONNECT = "net.connect(JSON.parse(fs.readFileSync('/tmp/to')), () => fs.writeFileSync('/tmp/connected', '')).resume()";
/** Keeps one connection open, to the address in the file /tmp/to as soon as that exists. */
const CALLER = ['sh', '-c', 'until [ -s /tmp/to ]; do sleep 0.1; done; exec node -e "$$0"', CONNECT];

for (const version of composeVersions())
  describe.skipIf(problem !== undefined)(`with ${version.name}`, { tags: version.tags, timeout: 240_000 }, () => {
    testVersion(version);
  });

function testVersion({ env, problem: missing }: ComposeVersion): void {
  beforeEach(({ skip }) => {
    skip(missing !== undefined, missing);
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
  });

  test("an image is built on the run's own base, a reader sees a writer's file, and a sidecar gets a note", async () => {
    const built = (dockerfile: string) => ({ context: '.', dockerfile });
    const services = {
      api: { build: built('api.Dockerfile'), command: script(IDLE).command, volumes: ['.:/site:ro'] },
      base: {
        ...script(`fs.writeFileSync('/out/page', 'written'); ${IDLE}`),
        image: 'windtunnel-never-built',
        build: built('base.Dockerfile'),
        volumes: ['./generated:/out'],
      },
      sidecar: { ...script('net.createServer().listen(7001)'), network_mode: 'service:api' },
    };
    const system = await launch({
      'base.Dockerfile': `FROM ${image.name}\nENV VERSION=new\n`,
      'api.Dockerfile': 'FROM windtunnel-never-built\nENV MORE=1\n',
      'compose.yaml': { services },
    });
    const inApi = (line: string) => docker('exec', system.containerName('api'), 'sh', '-c', line);
    expect(inApi('echo $VERSION')).toBe('new');
    await expect.poll(() => inApi('cat /site/generated/page || true'), { timeout: 60_000 }).toBe('written');
    expect(system.notes).toEqual([]);
    await system.processes.crash('api');
    await system.processes.restart('api');
    expect(system.notes).toEqual([expect.stringContaining('sidecar shares the network of api')]);
    expect(docker('exec', system.containerName('sidecar'), 'ls', '/sys/class/net')).not.toContain('eth0');
  });

  test('a subnet that is in use gets a remedy', async () => {
    const [name, subnet] = [`windtunnel-taken${process.pid}`, '10.213.77.0/28'];
    docker('network', 'create', '--subnet', subnet, name);
    onTestFinished(() => void docker('network', 'rm', name));
    const file = { services: { api: script(IDLE) }, networks: { default: { ipam: { config: [{ subnet }] } } } };
    await expect(launch({ 'compose.yaml': file })).rejects.toThrow('Another network has the fixed subnet');
  });
}

test.skipIf(problem !== undefined)('connections around the switch are found', { tags: 'nightly', timeout: 240_000 }, async () => {
  const volumes = ['sockets:/sockets'];
  const store = {
    ...script("net.createServer().listen('/sockets/store', () => net.createServer().listen(7000))"),
    volumes,
    ports: ['7000'],
  };
  const caller = { image: image.name, command: CALLER, volumes };
  const services = { store, named: caller, unix: caller, published: caller };
  const system = await launch({ 'compose.yaml': { services, volumes: { sockets: {} } } }, true);
  const inspect = (format: string) => docker('inspect', `--format=${format}`, system.containerName('store'));
  const host = inspect('{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}');
  const port = inspect('{{range index .NetworkSettings.Ports "7000/tcp"}}{{if eq .HostIp "0.0.0.0"}}{{.HostPort}}{{end}}{{end}}');
  const bypassesOf = async (member: string, to: object) => {
    const line = 'echo "$0" >/tmp/to; until [ -e /tmp/connected ]; do sleep 0.1; done';
    docker('exec', system.containerName(member), 'timeout', '60', 'sh', '-c', line, JSON.stringify(to));
    const { bypasses, unseen } = await known(system.sockets, 'there is a switch')
      .watch(bothWays([member], ['store']))
      .stop();
    return [...bypasses, ...unseen];
  };
  expect(await bypassesOf('named', { host: 'store', port: 7_000 })).toEqual([]);
  expect(await bypassesOf('unix', { path: '/sockets/store' })).toEqual([
    'unix has a connection to store at the Unix socket /sockets/store',
  ]);
  expect(await bypassesOf('published', { host, port })).toEqual([
    `published reaches store at the published port ${host}:${port}`,
  ]);
});
