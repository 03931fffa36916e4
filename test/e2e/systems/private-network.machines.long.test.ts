// A private network as users meet it: the command enters namespaces, and still behaves as always.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { chmodSync, globSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import { childrenOf } from '../../../src/harness/systems/members/process-family.ts';
import { tryMechanisms } from '../../../src/harness/systems/namespaces/mechanisms.ts';
import { isRoot } from '../../../src/harness/systems/namespaces/namespaces.ts';
import { PACKET_FILTER } from '../../../src/harness/systems/network/packet-mechanisms.ts';
import { BRIDGE_AND_VETH, REWRITING } from '../../../src/harness/systems/network/private-network.ts';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { attempt } from '../../../src/runtime/attempt.ts';
import { listen } from '../../../src/runtime/listen.ts';
import { openCollector } from '../../../src/telemetry/testing/collector.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { waitForSuccess } from '../testing/wait-for-success.ts';

const TIMEOUT_MS = 240_000;
const PATIENCE = { timeout: 60_000, interval: 50 };
const PROGRAM = join(import.meta.dirname, '../../../src/harness/systems/testing/member-program.ts');
const folder = scenarioFolder('network');

const trials = await tryMechanisms([BRIDGE_AND_VETH, REWRITING, PACKET_FILTER]);
const missing = trials.find(({ problem }) => problem !== undefined);
if (missing) process.stderr.write(`SKIPPED: private networks, for lack of ${missing.mechanism.name}: ${missing.problem}\n`);

const LOOK_AROUND = `echo fresh >"$0"/value; echo "I am $(hostname), user $(id -u)"
  ip link add extra type bridge || echo 'no new link'; mount -t tmpfs tmpfs "$0" || echo 'no mount'
  echo left >/dev/shm/"$1"`;
const SEND_SPANS = `const { status } = await fetch(process.env.OTEL_EXPORTER_OTLP_ENDPOINT + '/v1/traces',
  { method: 'POST', body: '{}', headers: { 'content-type': 'application/json' } }); console.log('the receiver says', status);`;

/** Both fronts have the same port, and find the store by its name. */
const scenario = (duration: string, faults = '') =>
  folder.writeOwn(`
  system: {
    kind: 'processes',
    network: 'private',
    services: {
      store: {
        command: [process.execPath, '${PROGRAM}', '${folder.scenario}-store'],
        port: 8080,
        prepare: ({ data }) => ['sh', '-c', 'echo fresh >"$0"/value', data],
        env: ({ data, host }) => ({ DATA: data, HOST: host }),
        ready: async () => (await fetch('http://store:8080/value')).ok,
      },
      front: {
        count: 2,
        after: ['store'],
        port: 8080,
        ports: { peer: 2380 },
        prepare: ({ address, ports }) =>
          [process.execPath, '--input-type=module', '-e', ${JSON.stringify(SEND_SPANS)} + 'console.log(...process.argv.slice(1))',
            address('store'), address('front-1', 'peer'), String(ports.peer)],
        command: ({ name }) => [process.execPath, '${PROGRAM}', '${folder.scenario}-' + name],
        env: ({ host }) => ({ PEER: 'store:8080', HOST: host }),
        metrics: '/metrics',
      },
    },
  },
  warmup: '500ms', recovery: '500ms',
  loads: {
    values: {
      executor: 'constant-arrival-rate', rate: 20, duration: '${duration}', preAllocatedVUs: 100,
      workload: { kind: 'http', url: '/peer' },
    },
  },
  faults: [${faults}],`);

const results = () => join(folder.path, 'results');
/** Without the times of its lines. */
const logOf = (member: string) =>
  readFileSync(globSync(join(results(), '*', '*', `${member}.log`))[0] ?? '', 'utf8').replaceAll(/^\S+Z /gm, '');
const machine = () => [Object.keys(networkInterfaces()), readFileSync('/etc/hosts', 'utf8')];

describe.skipIf(missing)('a private network', { timeout: TIMEOUT_MS }, () => {
  test('members have addresses and names, and the page, the metrics and the traces reach the outside', async () => {
    const before = machine();
    const collector = await openCollector(200);
    const observers = ['--ui', '--metrics-port=0', `--traces=otlp=${collector.origin}`, '--sample=1'];
    const file = scenario('10m', `{ kind: 'disconnect', target: 'store', at: '6s', duration: '2500ms' }`);
    const run = folder.start(['run', file, '--results', results(), ...observers]);
    await waitForSuccess(run, results(), 'after');
    expect(readlinkSync(`/proc/${run.child.pid}/ns/net`)).not.toBe(readlinkSync('/proc/self/ns/net'));
    expect(machine()).toEqual(before);
    const printed = (pattern: RegExp) => pattern.exec(run.err())?.[1] ?? '';
    expect(await (await fetch(printed(/own metrics: (\S+)/))).text()).toContain('distributed_load_dropped_total');
    const page = printed(/live page: (\S+)/);
    expect(await (await fetch(page)).text()).toContain('on a private network');
    const events = (await fetch(`${page}events`)).text();

    run.child.kill('SIGINT');
    expect(await run.ended, run.err()).toEqual({ code: 105, signal: null });
    expect((await events).trim().split('\n').at(-1)).toContain('"isOver":true');
    const [result] = (await folder.resultOf(results())).scenarios;
    expect(result).toMatchObject({ status: 'interrupted', memberNetwork: 'private' });
    expect(result?.faults, JSON.stringify(result?.faults)).toMatchObject([{ proof: { proven: true } }]);
    // The fronts time out while the store is silent, and only then.
    const phasesWith = (isOk: boolean) =>
      result?.statistics.filter(({ outcome, count }) => count > 0 && (outcome === 'ok') === isOk).map(({ phase }) => phase);
    expect(phasesWith(false)).toContain('fault');
    expect(phasesWith(true)).toContain('after');
    expect(result?.memberMetrics?.map(({ name }) => name)).toContain('answers_total');
    expect(logOf('front-2')).toContain('the receiver says 200\n10.77.0.11:8080 10.77.0.12:2380 2380\n');
    expect(Buffer.concat(collector.bodies).includes(folder.scenario)).toBe(true);
    await vi.waitFor(
      () => expect(readdirSync(folder.path).filter((name) => name.startsWith('windtunnel-'))).toEqual([]),
      PATIENCE,
    );
  });

  test('a member cannot change the namespaces, and nothing outlives a run that is killed with its guard', async () => {
    const udp = createSocket('udp4');
    onTestFinished(() => void udp.close());
    await once(udp.bind(0, '127.0.0.1'), 'listening');
    const spans = new Promise<void>((resolve) => udp.on('message', (bytes) => bytes.includes(folder.scenario) && resolve()));
    const service = (more: string) => `{ ${more} ready: { output: 'looked' },
      command: ({ data }) => ['sh', '-c', ${JSON.stringify(`${LOOK_AROUND}; echo looked; exec bash -c 'exec -a "$0" sleep 600' "$1"`)}, data, '${folder.scenario}-'] }`;
    // Other users must reach their folders.
    const temporary = join(folder.path, 'tmp');
    mkdirSync(temporary, { mode: 0o755 });
    chmodSync(folder.path, 0o755);
    const file = folder.writeOwn(`
      system: { kind: 'processes', network: 'private', services: { plain: ${service('')}, other: ${service("user: 'nobody', after: ['plain'],")} } },
      loads: { none: { executor: 'constant-arrival-rate', rate: 5, duration: '10m', preAllocatedVUs: 5, workload: { kind: 'http', url: '/' } } }`);
    const traces = [`--traces=jaeger=udp://localhost:${udp.address().port}`, '--sample=1'];
    const run = folder.start(['run', file, '--results', results(), ...traces], { env: { TMPDIR: temporary } });
    await Promise.race([spans, run.ended]);
    expect(run.child.exitCode, run.out() + run.err()).toBeNull();
    const own = process.getuid?.();
    expect(logOf('plain')).toMatch(new RegExp(`^I am plain, user ${own}$`, 'm'));
    expect(logOf('other')).toMatch(new RegExp(`^I am other, user ${isRoot() ? 65_534 : own}$`, 'm'));
    for (const member of ['plain', 'other']) expect(logOf(member)).toMatch(/^no new link$[^]*^no mount$/m);
    expect(readdirSync('/dev/shm')).not.toContain(`${folder.scenario}-`);
    expect(processesNaming(`${folder.scenario}-`)).toHaveLength(2);

    const pid = run.child.pid as number;
    const namespace = readlinkSync(`/proc/${pid}/ns/mnt`);
    const guards = childrenOf(pid).filter((child) => readFileSync(`/proc/${child}/cmdline`, 'utf8').includes('guard-program'));
    expect(guards).toHaveLength(1);
    for (const each of [...guards, pid]) process.kill(each, 'SIGKILL');
    const inside = () =>
      globSync('/proc/[0-9]*').filter(
        (path) =>
          attempt(() => readlinkSync(`${path}/ns/mnt`)) === namespace &&
          attempt(() => readFileSync(`${path}/environ`, 'utf8'))?.includes(temporary),
      );
    await vi.waitFor(() => expect([...inside(), ...processesNaming(temporary)]).toEqual([]), PATIENCE);
  });

  test('the gate plays each side on a private network, with the system of its commit', { tags: 'nightly' }, async () => {
    using repository = new GatedRepository();
    const seen = join(folder.path, 'seen');
    writeFileSync(seen, '');
    const commit = (side: string) => {
      const server = `fs.appendFileSync('${seen}', '${side} ' + os.hostname() + ' ' + os.networkInterfaces().eth0[0].address + '\\n');
        http.createServer((_, response) => response.end()).listen(process.env.PORT)`;
      const system = { kind: 'processes', network: 'private', services: { api: { command: [process.execPath, '-e', server] } } };
      const load = { executor: 'constant-vus', vus: 1, duration: '1h', workload: { kind: 'http', url: '/' } };
      const shop = { name: 'shop', description: 'x', system, loads: { load } };
      writeFileSync(join(repository.folder, 'shop.cjs'), `module.exports = ${JSON.stringify(shop)};`);
      repository.commit({ steps: 1, messages: 1 });
    };
    commit('base');
    commit('head');
    const args = ['--base=HEAD~1', '--benchmarks=off', '--scenarios=./shop.cjs', '--window=1s', '--budget=10m'];
    const gate = folder.start(['gate', ...args, '--allow-outside', seen], { cwd: repository.folder });
    const sides = () => new Set(readFileSync(seen, 'utf8').trim().split('\n'));
    await vi.waitFor(
      () => expect(sides(), gate.err()).toEqual(new Set(['base api 10.77.0.11', 'head api 10.77.0.11'])),
      PATIENCE,
    );
    gate.child.kill('SIGINT');
    expect((await gate.ended).code, gate.err()).toBe(105);
    expect(processesNaming(seen)).toEqual([]);
  });

  test('a port of the live page that is taken is reported as it is outside', async () => {
    const taken = createServer();
    onTestFinished(() => void taken.close());
    const port = await listen(taken);
    const run = folder.start(['run', scenario('1s'), '--results', results(), `--ui=${port}`]);
    expect((await run.ended).code).toBe(1);
    expect(run.err()).toContain(`127.0.0.1:${port}: another program listens there`);
  });

  test('a missing mechanism is refused before anything starts, and doctor names the remedy', async () => {
    const tools = join(folder.path, 'tools');
    mkdirSync(tools);
    writeFileSync(join(tools, 'nft'), '#!/bin/sh\necho "Operation not supported" >&2; exit 1\n', { mode: 0o755 });
    const env = { PATH: `${tools}:${process.env['PATH']}`, DOCKER_HOST: `unix://${tools}/no-engine` };
    const run = folder.start(['run', scenario('1s'), '--results', results()], { env });
    expect((await run.ended).code).toBe(104);
    expect(run.err()).toMatch(/Operation not supported\n +remedy: install nftables/);
    expect(readdirSync(folder.path)).not.toContain('results');
    const doctor = folder.start(['doctor'], { env });
    await doctor.ended;
    expect(doctor.out()).toMatch(/^ {2}bridge and veth +works$/m);
    expect(doctor.out()).toMatch(/^! nftables.* missing \(Operation not supported\).*install nftables/m);
  });
});
