// The ports of a service, in the forms that Compose v1 and later versions print.

import type { ModelService, PrintedPort } from './model.ts';

export interface Publication {
  /** Address on the engine's machine, without brackets. '' means all. */
  readonly hostIp: string;
  /** A port or a range. '' leaves the choice to the engine. */
  readonly published: string;
  /** Port inside the container. */
  readonly target: number;
  readonly protocol: string;
}

/** Parses a port entry that Compose printed. Compose has already split ranges of container ports into single ports. */
export function publicationOf(port: PrintedPort): Publication {
  if (typeof port === 'object') {
    const { host_ip: hostIp = '', published = '', target, protocol = 'tcp' } = port;
    return { hostIp, published: String(published).replace(/^0$/, ''), target: Number(target), protocol };
  }
  const [address = '', protocol = 'tcp'] = String(port).split('/');
  const parts = address.split(':');
  const [target, published = ''] = [parts.pop(), parts.pop()];
  return publicationOf({ host_ip: parts.join(':').replaceAll(/[[\]]/g, ''), published, target: Number(target), protocol });
}

/** Formats a port as 'host:published:target/protocol'. Compose v1 accepts an address or a range only in this short form. */
export function shortForm({ hostIp, published, target, protocol }: Publication): string {
  const host = hostIp.includes(':') ? `[${hostIp}]` : hostIp;
  const outside = host === '' ? [published].filter(Boolean) : [host, published];
  return `${[...outside, target].join(':')}/${protocol}`;
}

/** Whether the compose file names exactly one published port, so that the engine does not choose it. */
export function isFixed({ published }: Publication): boolean {
  return /^\d+$/.test(published);
}

export function publishedTcp({ ports = [] }: ModelService): Publication[] {
  return ports.map(publicationOf).filter(({ protocol }) => protocol === 'tcp');
}

/** TCP ports among entries such as '80', '80/tcp' and '53/udp'. A range stands for its first port. */
export function exposedTcp(entries: readonly (string | number)[] = []): number[] {
  return entries.map(String).flatMap((entry) => (/^[\d-]+(\/tcp)?$/.test(entry) ? [Number.parseInt(entry, 10)] : []));
}

/** Ports of SSH, DNS, TLS and debuggers. Such a port is chosen as a service's main port only if the service has no other port. */
const ON_THE_SIDE = new Set([22, 53, 443, 2345, 4369, 5005, 5671, 5678, 5858, 8443, 9229, 9230, 35_729, 40_000]);

export function isSidePort(port: number): boolean {
  return ON_THE_SIDE.has(port);
}

/** Removes duplicates, and puts the likely main port first. */
export function mainFirst(ports: readonly number[]): number[] {
  return [...new Set(ports)].toSorted((a, b) => Number(ON_THE_SIDE.has(a)) - Number(ON_THE_SIDE.has(b)));
}
