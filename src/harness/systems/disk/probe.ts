// Tests whether a simulated disk works on this machine, and reports what is missing.

import { closeSync, openSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { endianness } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { SimulatedDisk } from './simulated-disk.ts';

export interface DiskProblem {
  readonly problem: string;
  readonly remedy: string;
}

const CONTAINER = '--device /dev/fuse --cap-add SYS_ADMIN --security-opt apparmor=unconfined';

/**
 * Mounts a disk, and checks that a power failure loses an unsynced write. Call this inside the mount namespace. Returns undefined
 * if it works.
 */
export async function probeDisk(): Promise<DiskProblem | undefined> {
  const missing = probeDevice();
  if (missing !== undefined) return missing;
  const folder = makeTemporaryFolder('disk-probe');
  let disk: SimulatedDisk | undefined;
  try {
    disk = await SimulatedDisk.mount({ folder, onFailure: () => {} });
    const file = join(folder, 'file');
    await writeFile(file, 'synced');
    await disk.settle();
    await writeFile(file, ' and not', { flag: 'a' });
    await disk.loseUnsynced();
    const left = await readFile(file, 'utf8');
    if (left === 'synced') return undefined;
    return {
      problem: `a power failure left "${left}" instead of "synced"`,
      remedy: 'Report this as a bug, with the output of `uname -a`.',
    };
  } catch (error) {
    const problem = errorMessage(error);
    const remedy = /spawn \w+ ENOENT/.test(problem)
      ? 'Install the programs mount, umount, stat and sync: `apt-get install mount coreutils`.'
      : `Run as root, or allow user namespaces to mount. Start a container with \`${CONTAINER}\`.`;
    return { problem, remedy };
  } finally {
    await disk?.unmount();
    await discardFolder(folder);
  }
}

/** The part of `probeDisk` that needs no namespace and no process. */
export function probeDevice(): DiskProblem | undefined {
  if (process.platform !== 'linux' || endianness() !== 'LE')
    return {
      problem: 'a simulated disk needs Linux on a little-endian CPU',
      remedy: `Run in a Linux container with \`${CONTAINER}\`.`,
    };
  try {
    closeSync(openSync('/dev/fuse', 'r+'));
    return undefined;
  } catch (error) {
    const remedy =
      (error as NodeJS.ErrnoException).code === 'EACCES'
        ? 'Run as root, or let users open the device: `sudo chmod 666 /dev/fuse`.'
        : `Load the kernel's module with \`sudo modprobe fuse\`. Start a container with \`${CONTAINER}\`.`;
    return { problem: `/dev/fuse cannot be opened: ${errorMessage(error)}`, remedy };
  }
}
