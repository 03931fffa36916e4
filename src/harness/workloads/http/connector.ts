// Opens the sockets of HTTP connections: to the server, to an address that overrides the server's host, or through a proxy.

import { request } from 'node:http';
import { connect as connectTcp, type OnReadOpts, type Socket } from 'node:net';
import type { buildConnector } from 'undici';
import type { Clock } from '../../../runtime/clock.ts';
import { unbracketed } from '../../../runtime/loopback.ts';
import { findHostAddresses, type HostAddresses } from '../host-addresses.ts';
import { defaultSecureContext, type TlsClientOptions } from '../tls.ts';
import { proxyHeaders } from './proxy.ts';
import { createConnector } from './undici-parts.ts';

export interface ConnectorOptions {
  /** Origin of the server, such as http://127.0.0.1:8080. */
  readonly origin: string;
  readonly clock: Clock;
  /** Uses HTTP/2, without negotiation if there is no TLS. */
  readonly http2: boolean;
  /** TLS options. Undefined means that the default certificate authorities are trusted. */
  readonly tls: TlsClientOptions | undefined;
  /** Path of a unix socket to connect to, instead of the origin's host. */
  readonly socketPath: string | undefined;
  /** IP addresses to use instead of DNS, by 'host:port' or 'host'. */
  readonly hosts?: Readonly<Record<string, string>> | undefined;
  /** URL of an HTTP proxy. */
  readonly proxy?: string | undefined;
  /** Name for TLS, if `tls` has none. Default: the origin's host. A Host header never changes it. */
  readonly serverName?: string | undefined;
  /** Prefers the resolver's first address for every connection. Default: the addresses of a name take turns. */
  readonly prefersFirstAddress?: boolean | undefined;
  /** Asks a proxy for a tunnel even without TLS or HTTP/2, as a WebSocket needs. */
  readonly needsTunnel?: boolean;
}

/** Opens a connection. It returns the socket at once, so that the socket's events can be timed. */
export type Connector = (options: buildConnector.Options, callback: buildConnector.Callback) => Socket;

/**
 * Returns the function that opens sockets for these options.
 * @param onread how the sockets should read; the sockets of a tunnel emit 'data' instead
 */
export function connectorOf(given: ConnectorOptions, onread?: OnReadOpts): Connector {
  const { origin, http2, tls, socketPath, hosts, proxy, needsTunnel = false } = given;
  const isSecure = origin.startsWith('https:');
  const isTunnel = proxy !== undefined && (isSecure || http2 || needsTunnel);
  const addresses = findServerAddresses(given);
  const servername = tls?.serverName ?? given.serverName;
  const build = createConnector({
    timeout: 0,
    ...(addresses !== undefined && { lookup: addresses.lookup }),
    ...(onread !== undefined && !isTunnel && { onread }),
    allowH2: http2,
    preferH2: http2,
    ...(http2 && !isSecure && { useH2c: true }),
    ...(socketPath !== undefined && { socketPath }),
    ...(isSecure && { secureContext: tls?.context ?? defaultSecureContext() }),
    ...(tls !== undefined && { rejectUnauthorized: !tls.insecure }),
    ...(isSecure && servername !== undefined && { servername }),
  }) as unknown as Connector;
  const direct: Connector = (options, callback) => {
    const socket = build(options, http2 ? demandingHttp2(callback) : callback);
    addresses?.watch(socket);
    return socket;
  };
  if (hosts === undefined && proxy === undefined) return direct;
  const next = new URL(proxy ?? origin);
  const [hostname, port] = [addressOf(next, hosts), portOf(next)];
  // Keep the original name in `options.host`, because the certificate is checked against it.
  if (!isTunnel) return (options, callback) => direct({ ...options, hostname, port }, callback);
  return (options, callback) => {
    const socket = connectTcp({ host: hostname, port: Number(port), noDelay: true });
    tunnel(socket, new URL(origin), proxy, callback, () => {
      if (!isSecure) callback(null, Object.assign(socket, { alpnProtocol: 'h2' }));
      else direct({ ...options, httpSocket: socket }, callback).once('secureConnect', () => socket.emit('secureConnect'));
    });
    return socket;
  };
}

/** Returns the addresses over which the connections are spread. Undefined if the options decide where they go. */
export function findServerAddresses(options: ConnectorOptions): HostAddresses | undefined {
  const { origin, clock, socketPath, hosts, proxy, prefersFirstAddress } = options;
  if (socketPath !== undefined || proxy !== undefined || prefersFirstAddress === true) return undefined;
  const url = new URL(origin);
  return findHostAddresses(addressOf(url, hosts), portOf(url), clock);
}

function portOf({ port, protocol }: URL): string {
  return port || (protocol === 'https:' ? '443' : '80');
}

function addressOf(url: URL, hosts: ConnectorOptions['hosts'] = {}): string {
  const name = [`${url.hostname}:${portOf(url)}`, url.hostname].find((each) => Object.hasOwn(hosts, each));
  return (name === undefined ? url.hostname : (hosts[name] as string)).replace(/^\[(.*)\]$/, '$1');
}

/** Asks the proxy at the other end of `socket` for a tunnel (RFC 9110, section 9.3.6). */
function tunnel(socket: Socket, to: URL, proxy: string, onError: buildConnector.Callback, onOpen: () => void): void {
  const host = `${to.hostname}:${portOf(to)}`;
  request({ createConnection: () => socket, method: 'CONNECT', path: host, headers: { host, ...proxyHeaders(proxy) } })
    .on('error', (error) => onError(error, null))
    .on('connect', ({ statusCode = 0 }, _, early) => {
      if (statusCode >= 200 && statusCode <= 299) {
        // Put back the bytes that followed the proxy's response, because an HTTP/2 server may send data first.
        if (early.length > 0) socket.unshift(early);
        onOpen();
        return;
      }
      socket.destroy();
      onError(
        Object.assign(new Error(`the proxy refused a tunnel to ${host} with the status ${statusCode}`), {
          code: 'PROXY_REFUSED',
        }),
        null,
      );
    })
    .end();
}

/** Fails if the TLS handshake has not chosen HTTP/2. */
function demandingHttp2(callback: buildConnector.Callback): buildConnector.Callback {
  return (error, socket) => {
    if (error !== null || (socket as { readonly alpnProtocol?: unknown }).alpnProtocol === 'h2') {
      callback(...([error, socket] as Parameters<buildConnector.Callback>));
      return;
    }
    socket.destroy();
    callback(noHttp2(), null);
  };
}

export function noHttp2(): Error {
  const message = 'the server does not speak HTTP/2: leave out the option http2 (--http2)';
  return Object.assign(new Error(message), { code: 'NO_HTTP2' });
}

/** Returns the argument of a `Connector` for an origin. */
export function toConnectOptions(origin: string): buildConnector.Options {
  const { host, hostname, protocol, port } = new URL(origin);
  return { host, hostname: unbracketed(hostname), protocol, port };
}
