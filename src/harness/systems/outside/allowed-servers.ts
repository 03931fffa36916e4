// The servers outside a run that the user lets its extra requests reach.

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { UsageError } from '../../../runtime/exit-code.ts';
import { shownUrl } from '../../../runtime/hidden-values.ts';
import { isThisMachine } from '../../../runtime/this-machine.ts';

/** The variable that --allow-outside sets, so that the processes of a command share its values. Commas separate them. */
export const ALLOW_OUTSIDE = 'WINDTUNNEL_ALLOW_OUTSIDE';

/** A server without any field stands for all servers. */
export interface AllowedServer {
  readonly host?: string;
  readonly port?: number;
  /** The path of a Unix socket, or of a file or folder whose writes last. */
  readonly path?: string;
}

const HOST_AND_PORT = /^(?:\[(?<v6>[\da-f:.]+)\]|(?<name>\w[\w.-]*)|\*)(?::(?<port>\d+))?$/;

/** @throws UsageError */
export function readAllowedServers(text: string = process.env[ALLOW_OUTSIDE] ?? ''): AllowedServer[] {
  return text.split(',').flatMap((entry) => (entry.trim() === '' ? [] : parseServer(entry.trim())));
}

export function allowsAll(servers: readonly AllowedServer[]): boolean {
  return servers.some((server) => Object.keys(server).length === 0);
}

/** Adds the present IP addresses of each name. A name that does not resolve here allows no address. */
export async function resolveServers(servers: readonly AllowedServer[]): Promise<AllowedServer[]> {
  const found = servers.map(async (server) => {
    const { host } = server;
    if (host === undefined || isIP(host) !== 0 || isThisMachine(host)) return [];
    const addresses = await lookup(host, { all: true }).catch(() => []);
    return addresses.map(({ address }) => ({ ...server, host: address }));
  });
  return [...servers, ...(await Promise.all(found)).flat()];
}

function parseServer(entry: string): AllowedServer {
  if (entry === 'all') return {};
  if (entry.startsWith('/')) return { path: entry };
  const parts = HOST_AND_PORT.exec(entry.toLowerCase())?.groups;
  const host = parts?.['v6'] ?? parts?.['name'];
  const port = parts?.['port'] === undefined ? undefined : Number(parts['port']);
  const isBadHost = host !== undefined && /^[\d.]+$|:/.test(host) && isIP(host) === 0;
  if (parts === undefined || isBadHost || (port !== undefined && (port < 1 || port > 65_535)))
    throw new UsageError(
      `--allow-outside and ${ALLOW_OUTSIDE} take HOST, HOST:PORT, '*:PORT', the absolute path of a Unix socket or folder, or 'all', not '${shownUrl(entry)}'`,
    );
  return { ...(host !== undefined && { host }), ...(port !== undefined && { port }) };
}
