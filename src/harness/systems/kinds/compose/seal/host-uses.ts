// Finds how a service can reach the engine's machine, where the user's own project may hold the published ports.

import { hostname } from 'node:os';
import { ENGINE_HOST_NAME, listOwnAddresses } from '../../../../../runtime/this-machine.ts';
import { DESKTOP_HOSTS } from '../../../docker/published-ports.ts';
import type { ModelService } from '../model.ts';
import type { ServiceSetting } from './settings.ts';

export interface HostUse {
  /** The option, variable or file, and the address in it. */
  readonly cause: string;
  /** Undefined if the service may connect to any port. */
  readonly port: number | undefined;
}

export type HostTest = (host: string) => boolean;

/** Matches a host name with a dot or an IPv4 address, and its port. A subnet does not match. */
const ADDRESS = /(?<![\w.-])([\w-]+(?:\.[\w-]+)+)(?![\w.-]|\/\d\d?\b)(?::(\d+))?/g;
/** Matches settings that list the clients of a service or its debugger, and no server. */
const NO_SERVER = /allow|trust|real_?ip|internal_?ips|whitelist|no_proxy|xdebug|cors/i;
const READS_GATEWAY = /\/proc\/net\/route|\bip (-4 )?r(oute)?\b|\broute -n\b|\bnetstat -(nr|rn)\b/;

/** Returns a test for the addresses of the engine's machine. @param more addresses that only the engine knows */
export function createHostTest(more: readonly string[] = []): HostTest {
  const name = hostname().toLowerCase();
  const hosts = new Set([...DESKTOP_HOSTS, ...listOwnAddresses(), ...more, name, `${name}.local`]);
  return (host) => {
    const address = /(\d+[.-]){3}\d+(?=\.(nip|sslip)\.io$)/.exec(host)?.[0].replaceAll('-', '.') ?? host;
    // The gateways of Docker's default pools count also before their networks exist.
    return hosts.has(address) || /^(host-gateway|172\.(1[7-9]|2\d|3[01])\.0\.1)$/.test(address);
  };
}

export function listExtraHosts({ extra_hosts: entries = [] }: ModelService): [name: string, address: string][] {
  const lines = Array.isArray(entries) ? entries : Object.entries(entries).map((entry) => entry.join('='));
  return lines.map((line) => [line.replace(/[=:].*/, ''), line.replace(/^[^=:]*[=:]/, '').replaceAll(/[[\]]/g, '')]);
}

/** Returns the names such as host.docker.internal that occur in the settings. */
export function findEngineHostNames(settings: readonly ServiceSetting[]): string[] {
  const hosts = settings.flatMap(({ text }) => [...text.matchAll(ADDRESS)].map(([, host = '']) => host));
  return [...new Set(hosts)].filter((host) => ENGINE_HOST_NAME.test(host));
}

/**
 * Returns the ways to the engine's machine that no relay can take over.
 * @param service the service whose network is used
 */
export function findDirectUses(service: ModelService, settings: readonly ServiceSetting[], isHost: HostTest): HostUse[] {
  if (service.network_mode === 'none') return [];
  if (service.network_mode === 'host') return [{ cause: 'network_mode: host', port: undefined }];
  const lookups = settings.filter(({ text }) => READS_GATEWAY.test(text) && !/xdebug/i.test(text));
  return [
    ...findMentions(settings, isHost),
    ...lookups.map(({ name }) => ({ cause: `${name} looks up the gateway`, port: undefined })),
  ];
}

/** Returns a use for each place where the settings name one of the hosts as a server. */
export function findMentions(settings: readonly ServiceSetting[], isHost: HostTest): HostUse[] {
  return settings.flatMap(({ kind, name, text }) =>
    [...text.matchAll(ADDRESS)].flatMap(({ 1: host = '', 2: written, index }) => {
      if (!isHost(host.toLowerCase())) return [];
      const key = kind === 'variable' ? name : text.slice(Math.max(index - 60, text.lastIndexOf('\n', index) + 1), index);
      if (written === undefined && NO_SERVER.test(key)) return [];
      const port = written ?? (kind === 'variable' ? findPortVariable(settings, name) : undefined);
      return [{ cause: `${name} has ${host}`, port: port === undefined ? undefined : Number(port) }];
    }),
  );
}

/** Returns the value of DB_PORT for DB_HOST, and so on. */
export function findPortVariable(settings: readonly ServiceSetting[], hostVariable: string): string | undefined {
  const wanted = hostVariable.toUpperCase().replace(/(?<=.)(HOST(_?NAME)?|ADDR(ESS)?|SERVER|IP)$/, 'PORT');
  return settings.find(({ name, text }) => name.toUpperCase() === wanted && /^\d{1,5}$/.test(text))?.text;
}
