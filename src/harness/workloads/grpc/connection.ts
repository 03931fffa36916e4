// One HTTP/2 connection to a gRPC server.

import { connect as connectTcp, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { adviseOnTrust } from '../../../runtime/certificate-trust.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { unbracketed } from '../../../runtime/loopback.ts';
import type { HostAddresses } from '../host-addresses.ts';
import { plainMessage, type TlsClientOptions } from '../tls.ts';
import { ConnectionError } from '../../../runtime/http2/connection-error.ts';
import { Http2Session } from '../../../runtime/http2/client/session.ts';
import type { Http2Stream, StreamListener } from '../../../runtime/http2/client/stream.ts';
import { addRequestHeaders, type CallHead } from './request-headers.ts';

export interface GrpcConnectionOptions {
  /** host:port */
  readonly endpoint: string;
  /** TLS options, or undefined for no TLS. */
  readonly tls: TlsClientOptions | undefined;
  readonly clock: Clock;
  /** The addresses over which connections are spread, if there are any. */
  readonly addresses: HostAddresses | undefined;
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

const CLOSED = 'the connection was closed';

/** One connection. States: connecting -> ready -> gone, or connecting -> gone. */
export class GrpcConnection {
  readonly #options: GrpcConnectionOptions;
  readonly #socket: Socket;
  readonly #session: Http2Session;
  readonly #cancelTimeout: Cancel;
  readonly beganMs: number;
  #state: 'connecting' | 'ready' | 'gone' = 'connecting';
  #connectedMs = 0;
  #securedMs = 0;
  #readyMs: number | undefined;
  #timesTaken = false;
  #reason: string | undefined;
  #cancelProbe: Cancel | undefined;
  #wasSilent = false;

  constructor(options: GrpcConnectionOptions) {
    this.#options = options;
    const { clock } = options;
    this.beganMs = clock.now();
    const socket = (this.#socket = this.#connect());
    this.#session = new Http2Session({
      write: (bytes) => void (socket.writable && socket.write(bytes)),
      hasBacklog: () => socket.writableLength > 0,
      onSettings: () => this.#settle(),
      onStreamClosed: () => (this.#state === 'ready' ? options.onRoom(this) : this.#closeIfDrained()),
      onDraining: () => this.#drain(),
    });
    this.#cancelTimeout = clock.schedule(CONNECT_TIMEOUT_MS, () => {
      this.#wasSilent = true;
      this.#reason = `no HTTP/2 server responded within ${CONNECT_TIMEOUT_MS / 1_000} s`;
      this.destroy();
    });
    const onClose = (): void => {
      this.#reason ??= this.#closed;
      this.destroy();
    };
    socket.on('data', (bytes: Buffer) => this.#receive(bytes));
    socket.on('error', (error) => this.#fail(error));
    socket.on('end', onClose).on('close', onClose);
  }

  /** Whether the connection ever accepted calls. */
  get wasReady(): boolean {
    return this.#readyMs !== undefined;
  }

  /** Whether the connection was closed because the server did not send its SETTINGS in time. */
  get wasSilent(): boolean {
    return this.#wasSilent;
  }

  get streams(): number {
    return this.#session.streams;
  }

  /** Number of concurrent calls that the server allows. Infinity until the server sets a limit. */
  get maxStreams(): number {
    return this.#session.maxStreams;
  }

  get hasRoom(): boolean {
    return this.#state === 'ready' && this.streams < this.maxStreams;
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
  request(head: CallHead, body: readonly Buffer[], listener: StreamListener, expectsMore = false): Http2Stream {
    return this.#session.open(
      { addHeaders: (encoder) => addRequestHeaders(encoder, this.#options, head), body, expectsMore },
      listener,
    );
  }

  extend(stream: Http2Stream, pieces: readonly Buffer[], isLast: boolean): void {
    this.#session.extend(stream, pieces, isLast);
  }

  cancel(stream: Http2Stream): void {
    this.#session.cancel(stream);
  }

  /**
   * Probes the server after a call has timed out. Unless the server shows that it is alive, the connection gets no more calls.
   * The probe is an empty SETTINGS frame, which every HTTP/2 server acknowledges. A ping would not do: gRPC servers close the
   * connection after a few pings (gRPC proposal A8).
   */
  suspect(): void {
    if (this.#cancelProbe !== undefined || this.#state !== 'ready') return;
    let isAnswered = false;
    this.#cancelProbe = this.#options.clock.scheduleBackground(PROBE_TIMEOUT_MS, () => {
      this.#cancelProbe = undefined;
      if (!isAnswered) this.#drain();
    });
    this.#session.probe(() => (isAnswered = true));
  }

  /** @param error the server's violation of the protocol, if that is the cause */
  destroy(error?: ConnectionError): void {
    // Leave the channel first, so that no call is sent on this connection while its calls are being ended.
    this.#leave(this.#reason ?? CLOSED);
    this.#session.close(error);
    this.#socket.destroy();
  }

  #receive(bytes: Buffer): void {
    try {
      this.#session.receive(bytes);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.#reason ??= this.wasReady
        ? `${error.message}. Check the server, and any proxy in front of it`
        : 'the server does not speak HTTP/2, so it is not a gRPC server';
      this.destroy(error);
    }
  }

  /** Takes no more calls, and lets those in flight finish. */
  #drain(): void {
    this.#leave(undefined);
    this.#closeIfDrained();
  }

  /** Destroys the connection after its last stream, because a frozen server would never close its side. */
  #closeIfDrained(): void {
    if (this.streams === 0) this.destroy();
  }

  get #closed(): string {
    if (this.#state !== 'connecting') return CLOSED;
    const advice = this.#options.tls === undefined ? '; does it expect TLS?' : '';
    return `the server closed the connection before the HTTP/2 handshake${advice}`;
  }

  #connect(): Socket {
    const { endpoint, tls, clock, addresses } = this.#options;
    const address = { ...parseEndpoint(endpoint), ...(addresses !== undefined && { lookup: addresses.lookup }) };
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
    addresses?.watch(socket);
    socket.once('connect', () => (this.#connectedMs = clock.now()));
    socket.once('secureConnect', () => (this.#securedMs = clock.now()));
    return socket.setNoDelay();
  }

  /** Keeps the first error as the reason. Later errors are its consequences. */
  #fail(error: NodeJS.ErrnoException): void {
    this.#reason ??= describeSocketError(error);
    this.destroy();
  }

  #settle(): void {
    if (this.#state === 'ready') this.#options.onRoom(this);
    if (this.#state !== 'connecting') return;
    this.#state = 'ready';
    this.#readyMs = this.#options.clock.now();
    this.#cancelTimeout();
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

/** @param endpoint host:port */
export function parseEndpoint(endpoint: string): { readonly host: string; readonly port: number } {
  const { hostname, port } = new URL(`http://${endpoint}`);
  // A URL omits the port if it is the default.
  return { host: unbracketed(hostname), port: port === '' ? 80 : Number(port) };
}

/** Adds advice to errors of TLS. The reports cannot do that, because a failed call has only a gRPC status as its code. */
function describeSocketError(error: NodeJS.ErrnoException): string {
  if (error.message.includes('wrong version number')) return 'the server does not speak TLS there: leave out tls (--tls)';
  const message = plainMessage(error) || error.code || error.name;
  const advice = adviseOnTrust(error.code ?? '');
  // Node's own advice follows a semicolon, and names a flag of Node.
  return advice === undefined ? message : `${message.replace(/;.*|: *$/, '')}; ${advice}`;
}
