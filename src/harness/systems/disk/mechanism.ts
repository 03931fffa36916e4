import { sourcePath } from '../../../runtime/package-files.ts';
import { type Mechanism, tryInside } from '../namespaces/mechanisms.ts';

const PROBE = sourcePath('harness/systems/disk/probe-program.ts');

export const FUSE: Mechanism = {
  name: 'simulated disk (FUSE)',
  need: 'mounts',
  probe: () => tryInside(['mounts'], 'exec "$@"', [process.execPath, PROBE]),
  remedy: [
    'load the module with sudo modprobe fuse',
    'let users open /dev/fuse with sudo chmod 666 /dev/fuse, or run as root',
    'install the programs mount and umount',
    'start a container with --device /dev/fuse too',
  ].join('; '),
};
