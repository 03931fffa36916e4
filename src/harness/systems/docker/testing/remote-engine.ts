// A Docker engine on "another machine", as Docker-in-Docker is in CI. The engine and its clients
// each have a network namespace, and a veth pair joins the two. So nothing changes in the network of
// this machine. The engine has its own temporary folders, and answers only by TLS.

import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { sleep, systemClock } from '../../../../runtime/clock.ts';

const run = promisify(execFile);

export const ENGINE_ADDRESS = '10.213.0.2';
export const CLIENT_ADDRESS = '10.213.0.1';

type Command = readonly [string, ...string[]];

export interface RemoteEngine {
  /** DOCKER_HOST, DOCKER_TLS_VERIFY and DOCKER_CERT_PATH, as GitLab's service has them. */
  readonly env: Readonly<Record<string, string>>;
  /** The engine's socket, as if `ssh -L` had forwarded it to this machine. */
  readonly socket: string;
  /** Words before a command that runs on the client's machine. Only there does `env` work. */
  readonly onClient: Command;
  /** Words before a command that runs on the engine's machine. */
  readonly onEngine: Command;
  /** Runs `docker` against the engine. Resolves with the trimmed output. */
  docker(...args: string[]): Promise<string>;
  /** Copies images from the engine that this process uses. */
  load(...images: string[]): Promise<void>;
  /** Also removes everything that was in the engine. */
  stop(): Promise<void>;
}

/** Why `startRemoteEngine` cannot work here, if so. */
export function whyNoRemoteEngine(): string | undefined {
  const programs = ['dockerd', 'docker', 'ip', 'nsenter', 'openssl'];
  const missing = programs.find((name) => spawnSync('sh', ['-c', 'command -v "$0"', name]).status !== 0);
  if (missing !== undefined) return `${missing} is not installed`;
  return spawnSync('unshare', ['--net', '--mount', 'true']).status === 0 ? undefined : 'namespaces need root';
}

export async function startRemoteEngine(): Promise<RemoteEngine> {
  // Outside the temporary folder, which the engine does not see.
  const folder = mkdtempSync('/var/tmp/windtunnel-engine-');
  const [client, machine] = await Promise.all([
    holdNamespaces(['--net'], 'true'),
    holdNamespaces(['--net', '--mount'], 'for each in /run "$0" /tmp; do mount -t tmpfs tmpfs "$each"; done'),
  ]);
  const onClient: Command = ['nsenter', `--target=${client.pid}`, '--net'];
  const onEngine: Command = ['nsenter', `--target=${machine.pid}`, '--net', '--mount'];
  const shell = ([name, ...args]: Command, script: string) => run(name, [...args, 'sh', '-ec', script]);
  await shell(onClient, `ip link add eth0 type veth peer name eth0 netns ${machine.pid}`);
  await shell(onClient, `ip address add ${CLIENT_ADDRESS}/24 dev eth0; ip link set eth0 up`);
  await shell(onEngine, `ip address add ${ENGINE_ADDRESS}/24 dev eth0; ip link set eth0 up`);
  const certificates = await makeCertificates(folder);
  const socket = '/run/docker.sock';
  const env = { DOCKER_HOST: `tcp://${ENGINE_ADDRESS}:2376`, DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: certificates };
  const config = {
    hosts: [env.DOCKER_HOST, `unix://${socket}`],
    // The engine's /run is in memory, where images are loaded and removed much faster.
    'data-root': '/run/data',
    'deprecated-key-path': join(folder, 'key.json'),
    'shutdown-timeout': 1,
    tlsverify: true,
    tlscacert: join(certificates, 'ca.pem'),
    tlscert: join(certificates, 'cert.pem'),
    tlskey: join(certificates, 'key.pem'),
  };
  writeFileSync(join(folder, 'daemon.json'), JSON.stringify(config));
  // The engine ends when its input closes, so also if the test is killed.
  const script = 'dockerd --config-file "$0/daemon.json" >"$0/log" 2>&1 & read -r _; kill $!; wait';
  const daemon = spawn(onEngine[0], [...onEngine.slice(1), 'sh', '-c', script, folder], {
    env: { ...process.env, TMPDIR: '/tmp' },
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  const dockerThere = [...onEngine, 'env', '-i', `PATH=${process.env['PATH']}`, 'docker'];
  const engine: RemoteEngine = {
    env,
    socket: `/proc/${machine.pid}/root${socket}`,
    onClient,
    onEngine,
    docker: async (...args) => (await run(onEngine[0], [...dockerThere.slice(1), ...args])).stdout.trim(),
    async load(...images) {
      for (const image of images) await run('sh', ['-c', 'docker save "$0" | "$@" load', image, ...dockerThere]);
    },
    async stop() {
      for (const each of [daemon, machine, client]) await end(each);
      rmSync(folder, { recursive: true, force: true });
    },
  };
  for (let tries = 0; (await engine.docker('version').catch(() => undefined)) === undefined; tries++) {
    if (tries === 300) {
      const log = readFileSync(join(folder, 'log'), 'utf8');
      await engine.stop();
      throw new Error(`the engine did not start:\n${log.slice(-2_000)}`);
    }
    await sleep(systemClock, 300);
  }
  return engine;
}

/** Resolves with a process that keeps new namespaces until its input closes. */
async function holdNamespaces(kinds: readonly string[], setUp: string): Promise<ChildProcess> {
  const script = `ip link set lo up; ${setUp}; echo; exec cat`;
  const holder = spawn('unshare', [...kinds, 'sh', '-ec', script, tmpdir()], { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(holder.stdout, 'readable');
  return holder;
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.stdin?.end();
  await once(child, 'exit');
}

/** One certificate serves the engine and its clients. Resolves with its folder. */
async function makeCertificates(parent: string): Promise<string> {
  const folder = join(parent, 'certs');
  mkdirSync(folder);
  const request = 'req -x509 -days 1 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256';
  const openssl = (args: string) => run('openssl', `${request} ${args}`.split(' '), { cwd: folder });
  await openssl('-subj /CN=authority -keyout ca-key.pem -out ca.pem');
  await openssl(
    `-subj /CN=docker -keyout key.pem -out cert.pem -CA ca.pem -CAkey ca-key.pem -addext subjectAltName=IP:${ENGINE_ADDRESS}`,
  );
  return folder;
}
