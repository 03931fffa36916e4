// Leads connections to a port that a compose file publishes to the run's own service. The user's own project may listen at the
// file's port, and a client may get that address from anywhere: its code, a redirect, or a broker's metadata. All clients that
// are written in JavaScript connect through `Socket.prototype.connect`, so that method is wrapped.

import { lookup } from 'node:dns';
import { isIP, Socket, type TcpSocketConnectOpts } from 'node:net';
import { isThisMachine } from '../../../runtime/this-machine.ts';
import { ScenarioError } from '../../options/options.ts';
import { keepPublishedHosts } from '../../workloads/http/published-hosts.ts';

/**
 * Acts on the TCP connections of this thread, until the result is disposed.
 * @param movedPorts see `SystemAddresses`
 * @param exceptUrl a server of the harness whose port stays as it is, such as that of --traces
 */
export function followMovedPorts(movedPorts: Readonly<Record<string, string>> = {}, exceptUrl = ''): Disposable {
  if (Object.keys(movedPorts).length === 0) return { [Symbol.dispose]() {} };
  const exceptPort = Number(URL.parse(exceptUrl)?.port);
  const original = Reflect.get(Socket.prototype, 'connect') as (this: Socket, ...args: unknown[]) => Socket;
  Socket.prototype.connect = function connect(this: Socket, ...given: unknown[]): Socket {
    // `net.connect` passes its arguments as one array.
    const args: unknown[] = Array.isArray(given[0]) ? given[0] : given;
    const options = parseConnectOptions(args);
    const endpoint = options.path || Number(options.port) === exceptPort ? undefined : movedPorts[Number(options.port)];
    if (endpoint === undefined) return original.apply(this, given);

    const colon = endpoint.lastIndexOf(':');
    const moved = { host: endpoint.slice(0, colon).replaceAll(/[[\]]/g, ''), port: Number(endpoint.slice(colon + 1)) };
    const isMoved = (host: string): boolean => host === moved.host || isThisMachine(host);
    const listeners = args.filter((each) => typeof each === 'function');
    const connectFor = (hosts: readonly string[]): Socket =>
      original.apply(this, hosts.some(isMoved) ? [{ ...options, ...moved }, ...listeners] : given);
    const host = options.host || 'localhost';
    if (isIP(host) !== 0 || isMoved(host)) return connectFor([host]);

    // Any name may lead to this machine. Node holds writes back while `connecting` is set.
    const wasDestroyed = this.destroyed;
    Object.assign(this, { connecting: true });
    (options.lookup ?? lookup)(host, { all: true }, (error, found) => {
      if (this.destroyed && !wasDestroyed) return;
      connectFor(error ? [] : typeof found === 'string' ? [found] : found.map(({ address }) => address));
    });
    return this;
  };
  const hosts = keepPublishedHosts(movedPorts);
  return {
    [Symbol.dispose]() {
      hosts[Symbol.dispose]();
      Socket.prototype.connect = original;
    },
  };
}

/** @throws ScenarioError if this thread has connected to a moved port before `followMovedPorts` could act */
export function refuseEarlyConnections(movedPorts: Readonly<Record<string, string>> = {}): void {
  if (Object.keys(movedPorts).length === 0) return;
  const { libuv: handles } = process.report.getReport() as {
    libuv: { remoteEndpoint?: { host?: string; ip4?: string; ip6?: string; port: number } | null }[];
  };
  for (const { remoteEndpoint: end } of handles)
    if (end && end.port in movedPorts && isThisMachine(end.ip4 ?? end.ip6 ?? end.host ?? ''))
      throw new ScenarioError([
        `the scenario's module has connected to the port ${end.port} before the run's own service started, so it has reached another program. Connect inside the workload's function, or stop that program`,
      ]);
}

/** Parses the arguments of `Socket.prototype.connect`. */
export function parseConnectOptions([first, second]: readonly unknown[]): Partial<TcpSocketConnectOpts> & {
  readonly path?: string;
} {
  if (typeof first === 'object') return first ?? {};
  if (typeof first === 'string' && Number.isNaN(Number(first))) return { path: first };
  return { port: Number(first), ...(typeof second === 'string' && { host: second }) };
}
