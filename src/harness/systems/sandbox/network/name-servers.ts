// Passes the DNS queries of a private network to the machine's name servers.

import { createSocket, type Socket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { isIP, isIPv6 } from 'node:net';
import { attempt } from '../../../../runtime/attempt.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { DNS_PORT } from '../../outside/boundary.ts';

/** The longest timeout of resolv.conf(5). */
const QUERY_TIMEOUT_MS = 30_000;

/** Without an entry, the C library asks this machine. */
export function listNameServers(): string[] {
  const text = attempt(() => readFileSync('/etc/resolv.conf', 'utf8')) ?? '';
  const listed = [...text.matchAll(/^nameserver\s+(\S+)/gm)].map(([, address = '']) => address);
  const usable = listed.filter((address) => isIP(address) !== 0 && !address.includes('%'));
  return usable.length === 0 ? ['127.0.0.1'] : [...new Set(usable)];
}

/** @param inner is bound to `address` in the private network */
export function relayQueries(inner: Socket, address: string, clock: Clock): void {
  inner.on('error', () => {});
  inner.on('message', (query, client) => {
    const outer = createSocket(isIPv6(address) ? 'udp6' : 'udp4').unref();
    const close = (): void => {
      cancel();
      attempt(() => outer.close());
    };
    const cancel = clock.scheduleBackground(QUERY_TIMEOUT_MS, close);
    outer.on('error', close).once('message', (response) => {
      attempt(() => inner.send(response, client.port, client.address));
      close();
    });
    outer.connect(DNS_PORT, address, () => attempt(() => outer.send(query)));
  });
}
