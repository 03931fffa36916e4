// The node of a cluster for tests. main.ts runs it in new namespaces, with the cluster's folder as
// its argument. It prints the id of a process in its network, reads its slot, and prints 'ready'
// when pods can run. It exits when its input ends. The kernel then ends every process of the cluster.

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sleep, systemClock } from '../../../../../../runtime/clock.ts';
import { hierarchies } from './cgroups.ts';
import { importPrograms } from './images.ts';
import { type Addresses, addressesOf, PAUSE_IMAGE } from './layout.ts';
import { configure } from './programs.ts';

/** Settings of the whole machine that the kubelet writes, unless they have these values. */
const KUBELET_WANTS = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
};
const START_TIMEOUT_MS = 180_000;

const folder = process.argv[2] ?? '';
const run = (program: string, ...args: string[]) => execFileSync(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });

function fail(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}

function makeMounts(): void {
  const cgroups = hierarchies();
  run('mount', '--make-rshared', '/');
  // A new /sys shows our network devices, and our cgroup as the root.
  run('umount', '--lazy', '/sys');
  run('mount', '-t', 'sysfs', 'sysfs', '/sys');
  run('mount', '-t', 'tmpfs', 'tmpfs', '/sys/fs/cgroup');
  for (const { mountPoint, type, options } of cgroups) {
    mkdirSync(mountPoint, { recursive: true });
    run('mount', '-t', type, '-o', options, type, mountPoint);
  }
  for (const path of ['/run', '/var/log', '/var/lib']) run('mount', '-t', 'tmpfs', 'tmpfs', path);
  for (const [name, value] of Object.entries(KUBELET_WANTS)) {
    const file = join('/run', name.replaceAll('/', '.'));
    writeFileSync(file, `${value}\n`);
    run('mount', '--bind', file, `/proc/sys/${name}`);
  }
}

/** There is no default route, so nothing in the cluster reaches beyond this machine. */
function makeNetwork({ node, services }: Addresses): void {
  run('ip', 'link', 'set', 'lo', 'up');
  run('ip', 'address', 'add', `${node}/30`, 'dev', 'eth0');
  run('ip', 'link', 'set', 'eth0', 'up');
  run('ip', 'route', 'add', services, 'dev', 'eth0');
  writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
  writeFileSync('/proc/sys/kernel/hostname', 'node');
}

function kubectl(...args: string[]): boolean {
  const options = [`--kubeconfig=${join(folder, 'kubeconfig')}`, `--cache-dir=${join(folder, 'cache')}`, '--request-timeout=10s'];
  return spawnSync('kubectl', [...options, ...args], { stdio: 'ignore' }).status === 0;
}

async function until(what: string, isSo: () => boolean): Promise<void> {
  const deadlineMs = systemClock.now() + START_TIMEOUT_MS;
  while (!isSo()) {
    if (systemClock.now() > deadlineMs) fail(`waited in vain for ${what}`);
    await sleep(systemClock, 500);
  }
}

process.stdin.on('end', () => process.exit(0));
process.stdout.write(`${process.env['OUTER_PID']}\n`);
const addresses = addressesOf(Number(String(await once(process.stdin, 'data'))));
makeMounts();
makeNetwork(addresses);
const programs = configure(folder, addresses);

function start(...names: (keyof typeof programs)[]): void {
  for (const name of names) {
    const file = join(folder, `${name}.log`);
    const log = openSync(file, 'a');
    spawn(name, programs[name], { stdio: ['ignore', log, log] }).on('exit', (code, signal) =>
      fail(`${name} ended with ${signal ?? code}:\n${readFileSync(file, 'utf8').slice(-2_000)}`),
    );
  }
}

start('etcd', 'containerd', 'kube-apiserver');
await until('containerd', () => existsSync(join(folder, 'containerd.sock')));
await importPrograms(folder, PAUSE_IMAGE, ['sleep'], ['sleep', 'infinity']);
await until('the API server', () => kubectl('get', '--raw=/readyz'));
start('kube-controller-manager', 'kube-scheduler', 'kubelet', 'kube-proxy');
await until('the node', () => kubectl('wait', 'node/node', '--for=condition=Ready', '--timeout=9s'));
await until('the controllers', () => kubectl('get', 'serviceaccount/default'));
process.stdout.write('ready\n');
