// Faults on the packets of real containers, as their own TCP and UDP traffic sees them. Needs a
// Docker engine on this machine, and a base image: see testing/base-image.ts.

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { systemClock as clock } from '../../../runtime/clock.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { faultKind } from '../../faults/kinds/registry.ts';
import { bothWays } from '../../faults/network/traffic.ts';
import { CLIENT } from '../../links/rule.ts';
import { PACKET_MECHANISMS } from '../network/packet-mechanisms.ts';
import type { SystemEvent } from '../running-system.ts';
import { baseImage } from '../testing/base-image.ts';
import { ContainerSwitch } from './container-switch.ts';
import { dockerEngine, labelsOf, madeFor } from './docker-engine.ts';

const { name: image, problem } = await baseImage();
if (problem !== undefined)
  process.stderr.write(`\n!!! SKIPPED: faults on the packets of containers were NOT tested: ${problem}\n\n`);

const docker = async (...args: string[]) => (await promisify(execFile)('docker', args)).stdout.trim();
const until = <T>(check: () => T | Promise<T>) => vi.waitFor(check, { timeout: 30_000, interval: 50 });
const TRAFFIC = ['node', '/src/harness/systems/network/testing/traffic-program.ts'];
const ECHO = 7_000;

describe.skipIf(problem !== undefined)('faults on the packets of containers', () => {
  const owner = `switch-test-${randomBytes(4).toString('hex')}`;
  const named = (name: string) => `${owner}-${name}`;
  const labels = Object.entries(labelsOf(owner)).flatMap((label) => ['--label', label.join('=')]);
  const logFolder = makeTemporaryFolder('switch');
  const events: SystemEvent[] = [];
  const talkers: ChildProcess[] = [];
  const begunFaults: { end?(): Promise<void> }[] = [];
  let network: ContainerSwitch;

  /** The containers have no tool, no capability and no root. */
  async function run(name: string, [first = '', ...more]: readonly string[]) {
    const where = first === 'none' ? ['--network', 'none'] : ['--network', named(first), '--network-alias', name];
    const poor = ['--user', '1234', '--cap-drop', 'ALL', '--read-only', '--stop-signal', 'SIGKILL'];
    const sources = `${join(import.meta.dirname, '../../..')}:/src:ro`;
    await docker('create', '--name', named(name), ...labels, ...where, ...poor, '-v', sources, image, ...TRAFFIC, 'serve');
    for (const other of more) await docker('network', 'connect', '--alias', name, named(other), named(name));
    await start(name);
  }

  const printed = async (name: string) => (await docker('logs', named(name))).split('\n');
  const starts = async (name: string) => (await printed(name)).filter((line) => line === '"ready"').length;
  async function start(name: string) {
    const before = await starts(name);
    await docker('start', named(name));
    await until(async () => expect(await starts(name)).toBe(before + 1));
  }

  const addressOf = (name: string, where: string) =>
    docker('inspect', '--format', `{{(index .NetworkSettings.Networks "${named(where)}").IPAddress}}`, named(name));
  const traffic = (from: string, mode: string, to: string, amount: number) =>
    docker('exec', named(from), ...TRAFFIC, mode, to, String(amount));
  const datagrams = async (name: string) => (await printed(name)).filter((line) => /^\d+$/.test(line)).length;
  const counted = async (from: string, to: string) =>
    (await network.counters()).find((each) => each.from === from && each.to === to);

  async function expectDelivery(from: string, to: string, address = to) {
    const before = await datagrams(to);
    await traffic(from, 'udp', address, 5);
    await until(async () => expect(await datagrams(to)).toBe(before + 5));
  }

  async function talk(from: string, to: string) {
    const child = spawn('docker', ['exec', '-i', named(from), ...TRAFFIC, 'talk', to]);
    talkers.push(child);
    const lines: string[] = [];
    createInterface(child.stdout).on('line', (line) => lines.push(line));
    await until(() => expect(lines).toEqual(['"connected"']));
    return { lines, say: (text: string) => child.stdin.write(`${text}\n`) };
  }

  /** Begins a real fault. Returns a function that ends it, and resolves with its proof. */
  async function begin(kind: string, one: string, others: readonly string[], options: object = {}) {
    const begun = await faultKind(kind).begin({
      system: { network },
      everybody: ['web', 'api', 'db', 'alone'].map((id) => ({ id, service: id, hasRoles: false })),
      directions: bothWays([one], others),
      sides: [one, others[0]],
      leaders: { replacement: () => [] },
      options: { between: [one === CLIENT ? 'load' : one, others[0]], mode: 'hold', jitter: 0, ...options },
    } as never);
    begunFaults.push(begun);
    return async () => {
      begunFaults.splice(begunFaults.indexOf(begun), 1);
      await begun.end?.();
      const proof = await begun.proof();
      return { proven: proof.every(({ holds }) => holds), text: proof.map(({ text }) => text).join('; ') };
    };
  }

  let early: Awaited<ReturnType<typeof talk>>;

  beforeAll(async () => {
    for (const name of ['front', 'back']) await docker('network', 'create', ...labels, named(name));
    await Promise.all([run('web', ['front']), run('api', ['front', 'back']), run('db', ['back']), run('alone', ['none'])]);
    await run('stranger', ['back']);
    early = await talk('api', 'db');
    network = await ContainerSwitch.start({
      engine: await dockerEngine(),
      owner,
      members: ['web', 'api', 'db', 'alone'].map((id) => ({ id, container: named(id), ports: [ECHO] })),
      faults: { mechanisms: PACKET_MECHANISMS.map(({ name }) => name), problems: [] },
      seed: 1,
      logFolder,
      clock,
    });
    await network.connect((event) => events.push(event));
  }, 180_000);

  afterEach(async () => {
    for (const begun of begunFaults.splice(0)) await begun.end?.();
  });

  afterAll(async () => {
    for (const child of talkers) child.kill('SIGKILL');
    await network?.stop();
    for (const each of await madeFor(await dockerEngine(), owner)) await each.remove();
    rmSync(logFolder, { recursive: true });
  });

  test('a connection from before the switch goes on, and meets the faults', async () => {
    early.say('one');
    await until(() => expect(early.lines.at(-1)).toBe('one'));
    const end = await begin('partition', 'api', ['db']);
    early.say('two');
    await until(async () => expect((await counted('api', 'db'))?.packets?.blocked).toBeGreaterThan(1));
    expect(early.lines.at(-1)).toBe('one');
    expect(await end()).toMatchObject({ proven: true });
    await until(() => expect(early.lines.at(-1)).toBe('two'));
  });

  test('a partition stops one pair, broadcasts too, and its proof counts every packet', async () => {
    const subnet = await docker('network', 'inspect', '--format', '{{(index .IPAM.Config 0).Subnet}}', named('back'));
    const [first = '', bits] = subnet.split('/');
    const last = first.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0) + 2 ** (32 - Number(bits)) - 1;
    const broadcast = [24, 16, 8, 0].map((shift) => (last >>> shift) & 255).join('.');
    const ofStranger = (await datagrams('stranger')) + 5;
    await expectDelivery('api', 'db', broadcast);
    await until(async () => expect(await datagrams('stranger')).toBe(ofStranger));
    const before = await datagrams('db');
    const end = await begin('partition', 'api', ['db']);
    await traffic('api', 'udp', 'db', 25);
    await traffic('api', 'udp', broadcast, 7);
    await until(async () => expect(await datagrams('stranger')).toBe(ofStranger + 7));
    await expectDelivery('api', 'web');
    expect(await datagrams('db')).toBe(before);
    expect(await end()).toEqual({
      proven: true,
      text: expect.stringContaining('dropped 25 packets from api to db, and passed none'),
    });
    await expectDelivery('api', 'db');
    await expectDelivery('api', 'db', broadcast);
  });

  test('networks stay apart, and a container that is no member is reached as before', async () => {
    const before = await datagrams('db');
    await traffic('web', 'udp', await addressOf('db', 'back'), 3);
    await expectDelivery('stranger', 'db');
    await expectDelivery('db', 'stranger');
    expect(await datagrams('db')).toBe(before + 5);
  });

  test('the packets that the kernel counts as lost are those that are missing', async () => {
    await expectDelivery('api', 'web');
    const before = await datagrams('web');
    const end = await begin('loss', 'api', ['web'], { probability: 0.3, retransmit: 200 });
    await traffic('api', 'udp', 'web', 200);
    const { proven, text } = await end();
    const lost = Number(/dropped (\d+) of 200 packets/.exec(text)?.[1]);
    expect([proven, lost > 0]).toEqual([true, true]);
    await until(async () => expect(await datagrams('web')).toBe(before + 200 - lost));
  });

  test('a delay is proven between those that share a network, and data stays whole', async () => {
    const end = await begin('latency', 'db', ['api', 'web', CLIENT], { delay: 150 });
    const sent = JSON.parse(await traffic('api', 'bulk', 'db', 50_000));
    expect(sent.isWhole).toBe(true);
    const { proven, text } = await end();
    expect(text.match(/\w+->\w+(?= took)/g)).toEqual(['db->api', 'api->db', 'db->client', 'client->db']);
    expect(proven, text).toBe(true);
  });

  test('a cut breaks the connections', async () => {
    const { lines } = await talk('web', 'api');
    const end = await begin('partition', 'web', ['api'], { mode: 'cut' });
    await until(() => expect(lines.at(-1)).toMatch(/ECONN(ABORTED|RESET)/));
    await expect(traffic('web', 'bulk', 'api', 1)).rejects.toThrow(/ECONNREFUSED/);
    expect(await end()).toEqual({ proven: true, text: expect.stringContaining('1 connection broke') });
  });

  test('the load reaches a member through the switch, and can be cut off', async () => {
    const { hostname, port } = new URL(`tcp://${network.endpointOf('db', ECHO)}`);
    const socket = connect(Number(port), hostname);
    let heard = '';
    socket.on('data', (text) => (heard += String(text))).write('a');
    await until(() => expect(heard).toBe('a'));
    const end = await begin('partition', CLIENT, ['db']);
    socket.write('b');
    await until(async () => expect((await counted(CLIENT, 'db'))?.packets?.blocked).toBeGreaterThan(1));
    expect(heard).toBe('a');
    expect(await end()).toMatchObject({ proven: true });
    await once(socket.end(), 'close');
    expect(heard).toBe('ab');
  });

  test('faults follow members that start again at one another’s addresses', async () => {
    const places = async () => [await addressOf('api', 'back'), await addressOf('db', 'back')];
    const [ofApi = '', ofDb = ''] = await places();
    const endPartition = await begin('partition', 'api', ['web']);
    const endLimit = await begin('bandwidth', 'api', ['db'], { bytesPerSecond: 100_000 });
    await docker('kill', named('api'), named('db'));
    await until(() => expect(network.joins({ from: 'api', to: 'db' })).toBe(false));
    // The engine gives out the lowest free address.
    for (const name of ofApi < ofDb ? ['db', 'api'] : ['api', 'db']) await start(name);
    expect(await places()).not.toEqual([ofApi, ofDb]);
    await until(() => expect(network.joins({ from: 'api', to: 'db' })).toBe(true));

    const ofWeb = await datagrams('web');
    await traffic('api', 'udp', 'web', 9);
    const sent = JSON.parse(await traffic('api', 'bulk', 'db', 100_000));
    expect(sent.isWhole).toBe(true);
    expect(await datagrams('web')).toBe(ofWeb);
    expect(await endPartition()).toEqual({ proven: true, text: expect.stringContaining('dropped 9 packets from api to web') });
    expect(await endLimit()).toMatchObject({ proven: true });
    await expectDelivery('api', 'web');
    expect(events).toEqual([]);
  });

  test('a fault on a member without a network of its own is refused', async () => {
    await expect(begin('partition', 'api', ['alone'])).rejects.toThrow('cannot act on the packets of alone: it has no network');
    expect(network.endpointOf('alone', ECHO)).toBeUndefined();
  });

  test('the end of the switch is reported as a failure of ours', async () => {
    await docker('kill', `${owner}.switch`);
    await until(() => expect(events).toMatchObject([{ type: 'exited', isOurs: true, how: expect.stringContaining('SIGKILL') }]));
  });
});
