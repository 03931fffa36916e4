// One HTTP/2 connection to a gRPC server.

import { type ClientHttp2Session, type ClientHttp2Stream, connect, type OutgoingHttpHeaders } from 'node:http2';
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { plainMessage, type TlsClientOptions } from '../tls.ts';

export interface GrpcConnectionOptions {
  /** host:port */
  readonly endpoint: string;
  /** TLS options, or undefined for no TLS. */
  readonly tls: TlsClientOptions | undefined;
  readonly clock: Clock;
  readonly onReady: (connection: GrpcConnection) => void;
  /** Called when a stream has ended, or the server has changed its limit. */
  readonly onRoom: (connection: GrpcConnection) => void;
  /**
   * Called when no more calls can be sent. Calls in flight may still finish. `reason` is undefined if the connection is still
   * open.
   */
  readonly onGone: (connection: GrpcConnection, reason: string | undefined) => void;
}

/** Connect timeout, for servers that accept a connection but never respond. */
const CONNECT_TIMEOUT_MS = 5_000;
/** Time for the server to acknowledge a probe, which is sent after a call has timed out. Also the minimum time between probes. */
const PROBE_TIMEOUT_MS = 5_000;

/** Flow-control windows for one stream and for the whole connection. Large enough not to slow the server. */
const STREAM_WINDOW_BYTES = 1 << 20;
const CONNECTION_WINDOW_BYTES = 16 << 20;

const CLOSED = 'the connection was closed';

/** One connection. States: connecting -> ready -> gone, or connecting -> gone. */
export class GrpcConnection {
  readonly #options: GrpcConnectionOptions;
  readonly #session: ClientHttp2Session;
  readonly #cancelTimeout: Cancel;
  readonly beganMs: number;
  #state: 'connecting' | 'ready' | 'gone' = 'connecting';
  #streams = 0;
  #maxStreams = Infinity;
  #connectedMs = 0;
  #securedMs = 0;
  #readyMs: number | undefined;
  #timesTaken = false;
  #reason: string | undefined;
  #cancelProbe: Cancel | undefined;
  #wasSilent = false;
  #wasDrained = false;

  constructor(options: GrpcConnectionOptions) {
    this.#options = options;
    const { endpoint, tls, clock } = options;
    this.beganMs = clock.now();
    const session = connect(`${tls === undefined ? 'http' : 'https'}://${endpoint}`, {
      createConnection: () => this.#connect(),
      settings: { enablePush: false, initialWindowSize: STREAM_WINDOW_BYTES },
      // This limit is in megabytes. Node refuses calls once the session uses more memory, so the limit is set high: only the
      // scenario should limit concurrent calls.
      maxSessionMemory: 1_000_000,
    });
    this.#session = session;
    this.#cancelTimeout = clock.schedule(CONNECT_TIMEOUT_MS, () => {
      this.#wasSilent = true;
      this.#reason = `no HTTP/2 server responded within ${CONNECT_TIMEOUT_MS / 1_000} s`;
      this.destroy();
    });
    session.on('remoteSettings', ({ maxConcurrentStreams = Infinity }) => this.#settle(maxConcurrentStreams));
    session.on('goaway', () => this.#leave(undefined));
    session.on('error', (error) => this.#fail(error));
    session.on('close', () => this.#leave(this.#reason ?? this.#closed));
  }

  /** Whether the connection ever accepted calls. */
  get wasReady(): boolean {
    return this.#readyMs !== undefined;
  }

  /** Whether the connection was closed because the server did not send its SETTINGS in time. */
  get wasSilent(): boolean {
    return this.#wasSilent;
  }

  /** Whether the calls in flight can no longer get a response. */
  get isBroken(): boolean {
    return this.#session.destroyed && !this.#wasDrained;
  }

  get streams(): number {
    return this.#streams;
  }

  /** Number of concurrent calls that the server allows. Infinity until the server sets a limit. */
  get maxStreams(): number {
    return this.#maxStreams;
  }

  get hasRoom(): boolean {
    // Also check the session's `closed` and `destroyed` flags, which are set slightly before its events fire.
    return this.#state === 'ready' && !this.#session.closed && !this.#session.destroyed && this.#streams < this.#maxStreams;
  }

  /**
   * Returns the milliseconds that the TCP connect and the TLS handshake took. Only the first call of this method returns these
   * times.
   */
  takeTimes(): { readonly connectMs?: number; readonly tlsMs?: number } {
    if (this.#timesTaken) return {};
    this.#timesTaken = true;
    const tlsMs = this.#options.tls === undefined ? undefined : this.#securedMs - this.#connectedMs;
    return { connectMs: (this.#readyMs ?? this.beganMs) - this.beganMs - (tlsMs ?? 0), ...(tlsMs !== undefined && { tlsMs }) };
  }

  /** Opens a stream. Call it only if `hasRoom`. */
  request(headers: OutgoingHttpHeaders): ClientHttp2Stream {
    const stream = this.#session.request(headers);
    this.#streams++;
    stream.once('close', () => {
      this.#streams--;
      if (this.#state === 'ready') this.#options.onRoom(this);
      else this.#closeIfDrained();
    });
    return stream;
  }

  /**
   * Probes the server after a call has timed out. Unless the server shows that it is alive, the connection gets no more calls.
   * The probe is an empty SETTINGS frame, which every HTTP/2 server acknowledges. A ping would not do: gRPC servers close the
   * connection after a few pings (gRPC proposal A8).
   */
  suspect(): void {
    if (this.#cancelProbe !== undefined || this.#state !== 'ready' || this.#session.destroyed) return;
    let isAnswered = false;
    this.#cancelProbe = this.#options.clock.scheduleBackground(PROBE_TIMEOUT_MS, () => {
      this.#cancelProbe = undefined;
      if (isAnswered) return;
      this.#leave(undefined);
      this.#closeIfDrained();
    });
    this.#session.settings({}, () => (isAnswered = true));
  }

  destroy(): void {
    this.#session.destroy();
    this.#leave(this.#reason ?? CLOSED);
  }

  /** Destroys the connection after its last stream, because a frozen server would never close its side. */
  #closeIfDrained(): void {
    if (this.#streams > 0 || this.#session.destroyed) return;
    this.#wasDrained = true;
    this.destroy();
  }

  get #closed(): string {
    if (this.#state !== 'connecting') return CLOSED;
    const advice = this.#options.tls === undefined ? '; does it expect TLS?' : '';
    return `the server closed the connection before the HTTP/2 handshake${advice}`;
  }

  #connect(): Socket {
    const { endpoint, tls, clock } = this.#options;
    const { hostname, port } = new URL(`http://${endpoint}`);
    // Remove the brackets around an IPv6 address, which only URLs have. A URL omits the port if it is the default.
    const address = { host: hostname.replace(/^\[|\]$/g, ''), port: port === '' ? 80 : Number(port) };
    const socket =
      tls === undefined
        ? connectTcp(address)
        : connectTls({
            ...address,
            ALPNProtocols: ['h2'],
            secureContext: tls.context,
            rejectUnauthorized: !tls.insecure,
            // TLS does not allow an IP address as the server name. The certificate is still checked against the address.
            ...((tls.serverName !== undefined || isIP(address.host) === 0) && { servername: tls.serverName ?? address.host }),
          });
    socket.once('connect', () => (this.#connectedMs = clock.now()));
    socket.once('secureConnect', () => (this.#securedMs = clock.now()));
    // Watch the socket too. If a server rejects the client's certificate after the handshake, the HTTP/2 session never closes.
    socket.once('error', (error) => {
      this.#fail(error);
      this.destroy();
    });
    return socket;
  }

  /** Keeps the first error as the reason. Later errors are its consequences. */
  #fail(error: NodeJS.ErrnoException): void {
    if (error.code === 'ERR_HTTP2_ERROR' && this.#state === 'connecting')
      this.#reason ??= 'the server does not speak HTTP/2, so it is not a gRPC server';
    // Fall back to the code, because Node's error for a host name with several addresses has no message.
    this.#reason ??= plainMessage(error) || error.code || error.name;
  }

  #settle(maxStreams: number): void {
    this.#maxStreams = maxStreams;
    if (this.#state === 'ready') this.#options.onRoom(this);
    if (this.#state !== 'connecting') return;
    this.#state = 'ready';
    this.#readyMs = this.#options.clock.now();
    this.#cancelTimeout();
    this.#session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    this.#options.onReady(this);
  }

  #leave(reason: string | undefined): void {
    if (this.#state === 'gone') return;
    this.#cancelProbe?.();
    this.#state = 'gone';
    this.#cancelTimeout();
    this.#options.onGone(this, reason);
  }
}
