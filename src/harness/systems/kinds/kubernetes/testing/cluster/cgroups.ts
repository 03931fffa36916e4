// A cgroup around a whole cluster. The kubelet takes it for the root, so all that it makes is
// below it, and can be removed.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Hierarchy {
  readonly mountPoint: string;
  readonly type: string;
  readonly options: string;
}

export function hierarchies(): Hierarchy[] {
  return readFileSync('/proc/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, mountPoint, type]) => type?.startsWith('cgroup') && mountPoint?.startsWith('/sys/fs/cgroup'))
    .map(([, mountPoint = '', type = '', options = '']) => ({ mountPoint, type, options }));
}

/** Makes a cgroup in every hierarchy, and returns their folders. */
export function makeCgroups(): string[] {
  const own = readFileSync('/proc/self/cgroup', 'utf8')
    .split('\n')
    .map((line) => line.split(':'));
  return hierarchies().map(({ mountPoint, type, options }) => {
    // Below our own cgroup, whose limits then hold. Version 2 allows no controllers there.
    const [, , path = ''] = own.find(([, names = '']) => options.split(',').includes(names.split(',')[0] ?? '')) ?? [];
    const parent = type === 'cgroup' ? join(mountPoint, path) : mountPoint;
    const folder = join(parent, `windtunnel-kubernetes-${process.pid}`);
    mkdirSync(folder);
    for (const file of options.split(',').includes('cpuset') ? ['cpuset.cpus', 'cpuset.mems'] : [])
      writeFileSync(join(folder, file), readFileSync(join(parent, file)));
    return folder;
  });
}
