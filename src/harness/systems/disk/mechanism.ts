import { fileURLToPath } from 'node:url';
import { entryPoint } from '../../../runtime/entry-point.ts';
import { type Mechanism, tryInside } from '../namespaces/mechanisms.ts';

const PROBE = fileURLToPath(entryPoint(new URL('./probe-program.ts', import.meta.url), import.meta.url));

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
