// Recognises a Windtunnel node on this machine by inspecting its process, so that no request has to be sent to the node.

import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { attempt } from '../../../../runtime/attempt.ts';

const LOOPBACK = /^(?:127\.0\.0\.1|localhost|\[::1\]):(\d+)$/;
/** State of a listening socket in /proc/net/tcp. */
const LISTENS = '0A';

/** Whether `windtunnel node` listens at host:port. False if that cannot be determined, as outside Linux. */
export function isOwnNodeHere(address: string): boolean {
  const port = LOOPBACK.exec(address)?.[1];
  const sockets = port === undefined ? [] : socketsAt(Number(port));
  if (sockets.length === 0) return false;
  const held = readdirSync('/proc')
    .filter(
      (pid) =>
        /^\d+$/.test(pid) && /windtunnel(\.js)?\0node\0/.test(or('', () => readFileSync(`/proc/${pid}/cmdline`, 'latin1'))),
    )
    .flatMap((pid) =>
      or([], () => readdirSync(`/proc/${pid}/fd`)).map((fd) => or('', () => readlinkSync(`/proc/${pid}/fd/${fd}`))),
    );
  return sockets.every((socket) => held.includes(socket));
}

function socketsAt(port: number): string[] {
  const lines = ['tcp', 'tcp6'].flatMap((table) => or('', () => readFileSync(`/proc/net/${table}`, 'latin1')).split('\n'));
  return lines.flatMap((line) => {
    const fields = line.trim().split(/\s+/);
    const isThere = fields[3] === LISTENS && Number.parseInt(fields[1]?.split(':')[1] ?? '', 16) === port;
    return isThere ? [`socket:[${fields[9]}]`] : [];
  });
}

/** Returns `otherwise` if `read` fails: a process may have exited, or belong to another user. */
function or<T>(otherwise: T, read: () => T): T {
  return attempt(read) ?? otherwise;
}
