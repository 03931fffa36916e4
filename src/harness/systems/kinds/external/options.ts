// Options for systems that already run.

import { z } from 'zod';
import { deferred } from '../../../../runtime/deferred.ts';
import { integer, matching, oneOf, options, text } from '../../../options/options.ts';
import { type FoundPlace, memberName } from '../../found/found-place.ts';
import { type MetricsPaths, metricsPaths, strangersIn } from '../../found/metrics-paths.ts';
import { isOwnNodeHere } from './own-node-here.ts';

export interface ExternalOptions {
  /**
   * host:port of the members, by service. Several members are called 'api-1', 'api-2' and so on.
   * @remarks A service in `containers` that publishes no port has an empty list. Requests that name only a path go to the last
   * service.
   */
  readonly services?: Readonly<Record<string, readonly string[]>>;
  /**
   * Members that faults may kill and pause with all their descendants, as processes of this
   * machine. Maps member names to a process id, or the path of a file that contains it.
   */
  readonly processes?: Readonly<Record<string, number | string>>;
  /** Members that faults may kill and pause, and whose network they may disturb, by container name or id. */
  readonly containers?: Readonly<Record<string, string>>;
  /**
   * Restart commands, by member name. Default: something else restarts the member and updates the PID file.
   * @remarks A command may run the member in the foreground, or exit as `systemctl start` does.
   */
  readonly start?: Readonly<Record<string, readonly string[]>>;
  /** host:port of gRPC servers. Default: the last service. */
  readonly endpoints?: readonly string[];
  /** host:port of HTTP servers. Default: the last service. */
  readonly httpEndpoints?: readonly string[];
  /**
   * Protocol of the gRPC servers, for workloads without a client of their own. Default:
   * 'windtunnel' if `endpoints` is given, else none.
   */
  readonly protocol?: 'windtunnel' | 'etcd';
  /** Where to read Prometheus metrics. Default: nowhere, unless a threshold needs them. */
  readonly metrics?: MetricsPaths;
  /** Ports of the metrics, by service or member, as in `{ api: 9464 }`. Their path defaults to '/metrics'. Default: the services' own ports. */
  readonly metricsPort?: Readonly<Record<string, number>>;
  /** PEM file of the CA that signed the certificates of Windtunnel's nodes. Default: no TLS. */
  readonly ca?: string;
  /** File with the token that Windtunnel's nodes require. Default: none. */
  readonly tokenFile?: string;
}

export interface External extends ExternalOptions {
  readonly kind: 'external';
}

/**
 * Tests a system that is already running, and leaves it running afterwards. The built-in clients of checked workloads write under
 * new names in each run, and do not delete that data.
 * @remarks Examples of such names are the table registers_lk3n8d2f and the key prefix windtunnel_lk3n8d2f/.
 * @example
 * ```ts
 * import { external } from '@windtunnel/harness/scenario';
 * const system = external({ services: { api: ['127.0.0.1:8080'] } });
 * ```
 */
export function external(system: ExternalOptions = {}): External {
  return { ...system, kind: 'external' };
}

/** Symbol key for data that only the launching thread needs. Results and generators skip symbol keys. */
export const says: unique symbol = Symbol('says');

export interface ValidExternal {
  readonly kind: 'external';
  readonly services: Readonly<Record<string, readonly string[]>>;
  readonly endpoints: readonly string[];
  readonly httpEndpoints: readonly string[];
  readonly protocol: 'windtunnel' | 'etcd';
  /** Whether the scenario itself specified `protocol` and `httpEndpoints`, or left them to their defaults. */
  readonly [says]?: {
    /**
     * 'named': the scenario set `protocol`. 'assumed': the servers may be Windtunnel nodes, but only the workload can confirm
     * that.
     */
    readonly protocol: 'named' | 'assumed' | 'unknown';
    readonly httpEndpoints: boolean;
  };
  readonly metrics?: MetricsPaths | undefined;
  readonly metricsPort?: Readonly<Record<string, number>> | undefined;
  readonly ca?: string | undefined;
  readonly tokenFile?: string | undefined;
  /** The members of all services. */
  readonly members: readonly FoundPlace[];
}

const address = () => matching(/^.+:\d+$/, "an address such as '127.0.0.1:7401'");
const addresses = () => z.array(address(), 'must be a list of addresses');
const byMember = <T extends z.ZodType>(what: T, message: string) => z.record(z.string(), what, message).default({});
const PROCESS = "must be a process id > 1, or the path of a file that holds it, such as '/run/postgresql/15-main.pid'";

/** Returns an empty address for each container of a service that publishes no port. */
function listUnpublished(service: string, containers: object): string[] {
  if (Object.hasOwn(containers, service)) return [''];
  const addresses: string[] = [];
  while (Object.hasOwn(containers, `${service}-${addresses.length + 1}`)) addresses.push('');
  return addresses;
}

export const externalSchema = deferred(() =>
  options({
    kind: z.literal('external'),
    services: byMember(addresses(), 'must be an object with the addresses of each service'),
    processes: byMember(
      z.union([z.number().int(PROCESS).gt(1, PROCESS), z.string().min(1, PROCESS)], PROCESS),
      "must be an object such as { api: '/run/api.pid' }",
    ),
    containers: byMember(text('the name of a container'), "must be an object such as { api: 'shop-api-1' }"),
    start: byMember(
      z.array(z.string(), 'must be a program with its arguments').min(1, 'must be a program with its arguments'),
      "must be an object such as { api: ['systemctl', 'start', 'api'] }",
    ),
    endpoints: addresses().optional(),
    httpEndpoints: addresses().optional(),
    protocol: oneOf('windtunnel', 'etcd').optional(),
    metrics: metricsPaths(),
    metricsPort: z.record(z.string(), integer(1, 65_535), 'must be a port for each service, such as { api: 9464 }').optional(),
    ca: text('a path').optional(),
    tokenFile: text('a path').optional(),
  }).transform(({ processes, containers, start, endpoints, httpEndpoints, protocol, ...same }, context): ValidExternal => {
    const members = Object.entries(same.services).flatMap(([service, given]) =>
      (given.length > 0 ? given : listUnpublished(service, containers)).map((each, at, all): FoundPlace => {
        const name = memberName(service, at, all.length);
        const [process, container] = [processes[name], containers[name]];
        const common = { name, service, address: each };
        if (container !== undefined) return { ...common, control: { kind: 'container', container } };
        return process === undefined ? common : { ...common, control: { kind: 'process', process, start: start[name] } };
      }),
    );
    const names = members.map(({ name }) => name);
    const refuse = (path: string[], message: string) => context.issues.push({ code: 'custom', path, message, input: undefined });
    for (const service of Object.keys(same.services).filter((each) => !members.some((member) => member.service === each)))
      refuse(['services', service], 'must have at least one address, or a container in the option containers');
    for (const [option, given] of Object.entries({ processes, containers, start }))
      for (const name of Object.keys(given).filter((each) => !names.includes(each)))
        refuse([option, name], `there is no such service instance: the option services defines ${names.join(', ') || 'none'}`);
    for (const name of Object.keys(processes).filter((each) => Object.hasOwn(containers, each)))
      refuse(['processes', name], 'is a container too: list it in either processes or containers');
    for (const name of Object.keys(start).filter((each) => !Object.hasOwn(processes, each)))
      refuse(['start', name], 'applies only to a service that is listed in the option processes');
    for (const name of strangersIn(same.metrics, same.services))
      refuse(['metrics', name], 'is not among the services: use a name from the option services');
    for (const name of Object.keys(same.metricsPort ?? {})) {
      const meant = members.filter((member) => member.service === name || member.name === name);
      const hosts = new Set(meant.map((member) => member.address.replace(/:\d+$/, '')));
      if (meant.length === 0 || hosts.has(''))
        refuse(['metricsPort', name], 'is no service or member with an address: use a name from the option services');
      else if (hosts.size < meant.length)
        refuse(['metricsPort', name], `cannot be one port for several members on one host: name each, such as '${name}-1'`);
    }
    const last = Object.values(same.services).findLast((all) => all.length > 0) ?? [];
    const mayBeOurs = (): boolean => (endpoints ?? same.ca ?? same.tokenFile) !== undefined || last.some(isOwnNodeHere);
    const said = {
      protocol: protocol !== undefined ? 'named' : mayBeOurs() ? 'assumed' : 'unknown',
      httpEndpoints: httpEndpoints !== undefined,
    } as const;
    return {
      ...same,
      protocol: protocol ?? 'windtunnel',
      [says]: said,
      endpoints: endpoints ?? last,
      httpEndpoints: httpEndpoints ?? last,
      members,
    };
  }),
);
