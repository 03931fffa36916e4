// Runs a real Kubernetes with one node, until Ctrl-C or SIGTERM, and prints how to use it:
//
//   node src/harness/systems/kinds/kubernetes/testing/cluster/main.ts
//
// The cluster has namespaces and a cgroup of its own. This machine reaches its node, pods and
// Services over a veth pair. With --until-input-ends it also ends with the process that started it.

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { makeCgroups } from './cgroups.ts';
import { addressesOf, CLUSTER_VARIABLE, obstacleToCluster, SLOTS } from './layout.ts';

/** Joins this machine to the network of a process. A device's name reserves its slot. */
function connect(pid: string): number {
  for (let slot = 0; slot < SLOTS; slot++) {
    const { device, host, node, all } = addressesOf(slot);
    if (spawnSync('ip', ['link', 'add', device, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', pid]).status !== 0) continue;
    const input = `address add ${host}/30 dev ${device}\nlink set ${device} up\nroute add ${all} via ${node}\n`;
    execFileSync('ip', ['-batch', '-'], { input });
    return slot;
  }
  throw new Error('no veth pair can be made');
}

const obstacle = obstacleToCluster();
if (obstacle !== undefined) {
  process.stderr.write(`no cluster can start: ${obstacle}\n`);
  process.exit(1);
}

/** It has a process group of its own, so it also cleans up after this process got SIGKILL. */
const KEEPER = `
sh -c 'for each in $CGROUPS; do echo $$ >"$each/cgroup.procs" || exit; done; export OUTER_PID=$$; exec "$@"' sh "$@"
code=$?
for each in $CGROUPS; do find "$each" -depth -type d -exec rmdir {} +; done
rm -rf "$FOLDER"
exit $code`;

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-kubernetes-'));
const unshare = 'unshare --net --mount --uts --ipc --cgroup --pid --fork --mount-proc --kill-child'.split(' ');
// The shell stays as process 1, and reaps the orphans.
const inside = ['sh', '-c', '"$@"; exit', 'sh', process.execPath, fileURLToPath(new URL('./node.ts', import.meta.url)), folder];
const node = spawn('sh', ['-c', KEEPER, 'sh', ...unshare, ...inside], {
  env: { PATH: process.env['PATH'], CGROUPS: makeCgroups().join(' '), FOLDER: folder },
  stdio: ['pipe', 'pipe', 'inherit'],
  detached: true,
});
const ended = once(node, 'exit');
const stop = () => void node.stdin.end();
for (const stream of [node.stdin, process.stdout]) stream.on('error', stop);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, stop);
if (process.argv.includes('--until-input-ends')) process.stdin.on('close', stop).resume();

try {
  for await (const line of createInterface(node.stdout)) {
    if (line === 'ready') {
      process.stdout.write(`export ${CLUSTER_VARIABLE}=${folder} KUBECONFIG=${join(folder, 'kubeconfig')}\n`);
      continue;
    }
    const slot = connect(line);
    writeFileSync(join(folder, 'slot'), String(slot));
    node.stdin.write(String(slot));
  }
} finally {
  stop();
  const [code] = (await ended) as [number | null];
  process.exitCode = code ?? 1;
  process.stdin.destroy();
}
