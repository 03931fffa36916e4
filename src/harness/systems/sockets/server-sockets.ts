import { accessSync, constants, readFileSync, realpathSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { unixPaths } from './socket-tables.ts';

/** Sockets that any program may need, for names, users, logs and displays. */
const SYSTEM_SOCKET =
  /^\/(dev|run\/(systemd|nscd|dbus|udev)|var\/lib\/sss|nix|tmp\/\.X11-unix)\/|\/snapd[^/]*$|^\/run\/user\/\d+\/bus$/;

/**
 * Returns the Unix sockets of this machine's servers, which no network namespace blocks. A database's client may prefer one, and a
 * daemon such as Docker, pm2 or Spring would run the application's commands outside the namespaces.
 */
export function listServerSockets(): string[] {
  const table = attempt(() => readFileSync('/proc/net/unix', 'utf8')) ?? '';
  const paths = unixPaths(table).flatMap(([, path]) => (path.startsWith('/') && attempt(() => realpathSync(path))) || []);
  const isWritable = (path: string): boolean => attempt(() => (accessSync(path, constants.W_OK), true)) === true;
  return [...new Set(paths)].filter((path) => !SYSTEM_SOCKET.test(path) && isWritable(path));
}
