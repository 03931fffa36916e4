// Adds host names that only the run and its members see, by mounting over /etc/hosts in the run's mount namespace.

import { readFileSync } from 'node:fs';
import { assert } from '../../../runtime/assert.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { discardFolderSync } from '../../../runtime/clean-up.ts';
import { isInside, tool } from './namespaces.ts';
import { runTool } from './run-tool.ts';

const HOSTS = '/etc/hosts';

export interface Host {
  readonly name: string;
  readonly address: string;
}

/**
 * Mounts an edited copy over /etc/hosts. In the copy, the given names resolve only to the given addresses. Resolves with a
 * function that removes the mount.
 * @throws LaunchError
 */
export async function addHosts(hosts: readonly Host[]): Promise<() => Promise<void>> {
  assert(isInside('mounts'), "the machine's own mounts are never changed");
  const folder = makeTemporaryFolder('hosts');
  try {
    await runTool(['/bin/sh', '-ec', MOUNT, 'sh', folder, HOSTS], withHosts(readFileSync(HOSTS, 'utf8'), hosts));
  } finally {
    discardFolderSync(folder);
  }
  return async () => void (await runTool([tool('umount'), '-n', '--lazy', HOSTS]));
}

/** Shell script that mounts the copy of /etc/hosts. The copy is in its own tmpfs, which disappears with the namespace. */
const MOUNT = `mount -n -t tmpfs tmpfs "$1"
trap 'umount -n "$1"' EXIT
cat > "$1/hosts"
chmod 644 "$1/hosts"
mount -n --bind "$1/hosts" "$2"`;

/**
 * Adds `hosts` to the text of a hosts file. Removes older entries for those names. Otherwise a resolver would return both
 * addresses.
 */
export function withHosts(text: string, hosts: readonly Host[]): string {
  const names = new Set(hosts.map(({ name }) => name.toLowerCase()));
  const others = text.split('\n').flatMap((line) => {
    const [address, ...all] = line.replace(/#.*/, '').trim().split(/\s+/);
    const kept = all.filter((name) => !names.has(name.toLowerCase()));
    return kept.length === 0 ? [] : [[address, ...kept].join(' ')];
  });
  return `${[...hosts.map(({ name, address }) => `${address} ${name}`), ...others].join('\n')}\n`;
}
