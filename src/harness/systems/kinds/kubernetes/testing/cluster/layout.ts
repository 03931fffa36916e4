// Where the parts of a cluster for tests are, and what it needs.

import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Names the folder of a running cluster. */
export const CLUSTER_VARIABLE = 'WINDTUNNEL_TEST_CLUSTER';
export const CNI_FOLDER = '/usr/lib/cni';
export const PAUSE_IMAGE = 'windtunnel.test/pause:1';
/** Clusters that can run on a machine at once. */
export const SLOTS = 64;

const KUBERNETES = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kube-proxy', 'kubelet', 'kubectl'];
const OTHERS = ['etcd', 'containerd', 'ctr', 'runc', 'iptables', 'ip', 'unshare', 'openssl', 'tar', 'ldd'];

/** Addresses from the range that is reserved for benchmarks. */
export function addressesOf(slot: number) {
  const net = (at: number) => `198.18.${slot * 4 + at}`;
  return {
    device: `wtkube${slot}`,
    all: `${net(0)}.0/22`,
    host: `${net(0)}.1`,
    node: `${net(0)}.2`,
    pods: `${net(1)}.0/24`,
    services: `${net(2)}.0/24`,
    apiService: `${net(2)}.1`,
  };
}

export type Addresses = ReturnType<typeof addressesOf>;

export function pathOf(program: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path));
}

/** Why no cluster can start on this machine. Undefined if one can. */
export function obstacleToCluster(): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'it needs root on Linux';
  const missing = [...KUBERNETES, ...OTHERS].filter((program) => pathOf(program) === undefined);
  if (missing.length > 0) return `these programs are not on the PATH: ${missing.join(', ')}`;
  return existsSync(join(CNI_FOLDER, 'bridge')) ? undefined : `${CNI_FOLDER} lacks Debian's containernetworking-plugins`;
}
