import { connect, type Socket } from 'node:net';
import type { Clock } from '../../runtime/clock.ts';
import type { ConnectionTap } from './recorder/tap/call-observer.ts';
import type { DirectionState, MutableCounters, MutableDeadCounters, Resettable } from './direction-state.ts';
import { CallerSession } from './plans/caller-session.ts';
import { Pipe, type PipeSink, type PipeSource } from './pipe.ts';
import { type Inlet, InterceptedConnection } from './faults/intercepted-connection.ts';

/** A pipe cannot slow the link's own responses as it slows the member. A client that leaves this much unread is cut off. */
const MAX_UNREAD_RESPONSE_BYTES = 32 << 20;

/** One direction of a TCP connection: from client to member, or back. */
export interface Way {
  readonly state: DirectionState;
  /** The traffic counters to update. Normally these are the counters of `state`. A latency probe has separate counters. */
  readonly counters: MutableCounters;
}

/** Where a connection goes, and the state of its traffic in each direction. */
export interface Route {
  readonly upstream: Address;
  /** The direction from the client, which opened the connection, to the member. */
  readonly forward: Way;
  readonly backward: Way;
  /** Called if the member refuses a connection. */
  readonly onRefusal?: () => void;
  /** Returns the tap for a new connection, if its calls are observed. */
  readonly openTap?: () => ConnectionTap | undefined;
}

export interface ConnectionOptions extends Route {
  /** The client's socket, as the link accepted it. It must allow half-open connections, and must not have been read yet. */
  readonly dialler: Socket;
  readonly clock: Clock;
  /** Whether the connection carries latency probes. Faults do not reset such a connection, and do not count it. */
  readonly forProbe: boolean;
  readonly onClosed: (connection: Connection) => void;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** One TCP connection through a link (a user-space proxy). It has a socket to each side and a pipe in each direction. */
export class Connection implements Resettable {
  readonly #options: ConnectionOptions;
  readonly #dialler: Socket;
  readonly #forward: Pipe;
  readonly #backward: Pipe;
  readonly #intercepted: InterceptedConnection | undefined;
  /** Present if the connection's calls are read. */
  readonly #session: CallerSession | undefined;
  #upstream: Socket | undefined;
  /** Set while the connection is dead. It receives what the client sends. */
  #deadEnd: Inlet | undefined;
  #open = 1;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    const { dialler, forward, backward, clock } = options;
    this.#dialler = dialler;
    const tap = options.openTap?.();
    const near = tap === undefined ? endOf(() => dialler) : tapEnd(dialler, tap);
    const far = endOf(() => this.#upstream);
    this.#forward = new Pipe({
      direction: forward.state,
      counters: forward.counters,
      source: near,
      sink: far,
      clock,
      sinkReady: false,
    });
    this.#backward = new Pipe({
      direction: backward.state,
      counters: backward.counters,
      source: far,
      sink: near,
      clock,
      sinkReady: true,
    });
    this.#intercepted = this.#intercept();
    this.#session = tap && this.#createSession(tap);
    if (!options.forProbe) forward.state.isDialler = true;
    for (const { state, counters } of this.#ways) {
      if (options.forProbe) state.addFollower(this);
      else state.addConnection(this);
      counters.connectionsTotal++;
      counters.connectionsOpen++;
    }
    // If the client closes before the link has connected to the member, only the client's socket must be closed.
    const onEnd = () => this.#upstream === undefined && this.#deadEnd === undefined && resetSocket(dialler);
    this.#join(dialler, () => this.#session?.fromCaller ?? this.#fromCaller, this.#backward, onEnd);
    this.reconsider();
    dialler.resume();
  }

  /**
   * Connects to the member as soon as neither direction is blocked, because TCP's handshake needs both directions. Meanwhile the
   * client is already connected to the link, and waits for a response.
   */
  reconsider(): void {
    const { upstream, forward, backward } = this.#options;
    if (this.#deadEnd !== undefined) return forward.state.rule.killsOpenConnections ? undefined : resetSocket(this.#dialler);
    const blocked = forward.state.rule.block !== undefined || backward.state.rule.block !== undefined;
    if (this.#upstream !== undefined || this.#dialler.destroyed || blocked) return;
    const socket = connect({ ...upstream, allowHalfOpen: true, noDelay: true });
    this.#upstream = socket;
    this.#open++;
    socket.once('connect', () => this.#forward.sinkReady());
    socket.once('error', ({ code }: NodeJS.ErrnoException) => code === 'ECONNREFUSED' && this.#options.onRefusal?.());
    this.#join(
      socket,
      () => this.#session?.fromMember ?? this.#fromMember,
      this.#forward,
      () => {},
    );
  }

  /** Resets both ends. With `closeDelayMs`, resets only the end that opened the connection; the other end notices later. */
  reset(): void {
    resetSocket(this.#dialler);
    if (this.#upstream && this.#options.forward.state.rule.closeDelayMs === undefined) resetSocket(this.#upstream);
  }

  /** Resets both ends now. */
  cut(): void {
    resetSocket(this.#dialler);
    if (this.#upstream) resetSocket(this.#upstream);
  }

  /** The member's end is closed, as if its server were gone. So it frees the locks and the session of the connection. */
  kill(direction: DirectionState, counters: MutableDeadCounters): void {
    if (direction !== this.#options.forward.state || this.#deadEnd !== undefined || this.#dialler.destroyed) return;
    this.#deadEnd = createDeadEnd(counters, this.#options.forward.counters);
    this.#forward.destroy();
    this.#backward.destroy();
    this.#upstream?.destroy();
    this.#dialler.resume();
  }

  get #fromCaller(): Inlet {
    return this.#deadEnd ?? this.#intercepted?.fromCaller ?? this.#forward;
  }

  get #fromMember(): Inlet {
    return this.#intercepted?.fromMember ?? this.#backward;
  }

  #createSession(tap: ConnectionTap): CallerSession {
    const fromCaller: Inlet = {
      // The tap must get a request before a fault can respond to it.
      push: (bytes) => {
        tap.add('caller', bytes);
        this.#fromCaller.push(bytes);
      },
      end: () => this.#fromCaller.end(),
      abort: () => this.#fromCaller.abort(),
    };
    return new CallerSession(tap.plans, {
      isClear: () => this.#deadEnd === undefined && this.#forward.heldBytes + this.#backward.heldBytes === 0,
      send: (bytes) => void this.#upstream?.write(bytes),
      fromCaller,
      fromMember: this.#fromMember,
    });
  }

  #intercept(): InterceptedConnection | undefined {
    const { forward, forProbe, clock } = this.#options;
    const [toMember, pipe, hooks] = [this.#forward, this.#backward, forward.state.calls];
    if (forProbe || hooks === undefined) return undefined;
    const toCaller: Inlet = {
      push: (bytes) => (pipe.heldBytes > MAX_UNREAD_RESPONSE_BYTES ? this.cut() : pipe.push(bytes)),
      end: () => pipe.end(),
      abort: () => pipe.abort(),
    };
    return new InterceptedConnection({ toMember, toCaller }, hooks, clock);
  }

  get #ways(): readonly Way[] {
    return [this.#options.forward, this.#options.backward];
  }

  /**
   * Connects a socket's events to the two pipes.
   * @param outgoing returns the receiver of the bytes that the socket reads
   * @param incoming supplies the bytes to write to the socket
   */
  #join(socket: Socket, outgoing: () => Inlet, incoming: Pipe, onEnd: () => void): void {
    socket.on('data', (bytes: Buffer) => outgoing().push(bytes));
    socket.on('drain', () => incoming.sinkReady());
    socket.on('end', () => {
      outgoing().end();
      onEnd();
    });
    // Errors are ignored, because a 'close' event follows.
    socket.on('error', () => {});
    socket.on('close', () => {
      incoming.destroy();
      const complete = socket.readableEnded && socket.writableFinished && !socket.errored;
      if (!complete) outgoing().abort();
      this.#closed();
    });
  }

  #closed(): void {
    if (--this.#open > 0) return;
    // Both sockets are closed, so the queued data has no receiver.
    this.#intercepted?.close();
    this.#forward.destroy();
    this.#backward.destroy();
    for (const { state, counters } of this.#ways) {
      state.removeFollower(this);
      state.removeConnection(this);
      counters.connectionsOpen--;
    }
    this.#options.onClosed(this);
  }
}

/** Returns the receiver of a dead connection, which only counts. */
function createDeadEnd(dead: MutableDeadCounters, traffic: MutableCounters): Inlet {
  let [isUsed, isClosed] = [false, false];
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    dead.closed++;
    if (isUsed) dead.kept--;
  };
  dead.connections++;
  return {
    push({ length }) {
      if (!isUsed) [dead.used, dead.kept] = [dead.used + 1, dead.kept + 1];
      isUsed = true;
      traffic.bytesIn += length;
      traffic.bytesDiscarded += length;
    },
    end: close,
    abort: close,
  };
}

/**
 * Resets a connection. A half-closed connection is closed instead: libuv refuses to reset it, and Node would then leave it open.
 */
export function resetSocket(socket: Socket): void {
  if (socket.writableEnded || socket.destroyed) socket.destroy();
  else socket.resetAndDestroy();
}

/** Like `endOf`, for a client's socket whose responses the tap gets. */
function tapEnd(dialler: Socket, tap: ConnectionTap): PipeSource & PipeSink {
  dialler.on('close', () => tap.close());
  return {
    ...endOf(() => dialler),
    write(bytes) {
      tap.add('member', bytes as Buffer);
      return dialler.write(bytes);
    },
    end() {
      tap.close();
      dialler.end();
    },
  };
}

/** Adapts a socket as the source or sink of a pipe. The methods do nothing while the socket does not exist yet. */
function endOf(socket: () => Socket | undefined): PipeSource & PipeSink {
  return {
    pause: () => void socket()?.pause(),
    resume: () => void socket()?.resume(),
    write: (bytes) => socket()?.write(bytes) ?? true,
    end: () => void socket()?.end(),
    abort() {
      const there = socket();
      if (there) resetSocket(there);
    },
  };
}
