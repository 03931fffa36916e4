import { hostname, networkInterfaces } from 'node:os';
import { isLoopback } from './loopback.ts';

/** Matches the names that Docker Desktop, Podman and their like give to the machine of the engine. */
export const ENGINE_HOST_NAME =
  /^((host|gateway|kubernetes)\.(docker|containers|lima|orb|rancher-desktop)\.internal|docker\.for\.(mac|win)\.(localhost|host\.internal))$/;

/** Returns the IP addresses of this machine, without those of the loopback interface. */
export function listOwnAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((some = []) =>
    some.filter(({ internal }) => !internal).map(({ address }) => address),
  );
}

/** Whether a host name or an IP address means this machine. Makes no DNS query. */
export function isThisMachine(given: string): boolean {
  const host = given.toLowerCase().replace(/^\[(.*)\]$/, '$1');
  if (isLoopback(host) || host.endsWith('.localhost') || ENGINE_HOST_NAME.test(host)) return true;
  return ['0.0.0.0', '::', hostname().toLowerCase(), ...listOwnAddresses()].includes(host);
}
