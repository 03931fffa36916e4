// State that the clients of one virtual user share: their defaults, and their requests in flight.

import { type Duration, parseDuration } from '../../../runtime/duration.ts';
import type { IterationOfLoad } from '../action.ts';
import { isDefinite } from '../function-errors.ts';
import type { Hints } from '../hints.ts';
import { handOver } from '../stray-errors.ts';
import type { GrpcClient, FlowHttp } from './inputs.ts';
import { LoginWatch } from './login-watch.ts';

export interface UserClients {
  readonly http: FlowHttp;
  readonly grpc: GrpcClient;
  readonly use: ClientUse;
}

export interface ClientDefaults {
  /** The load whose statistics count the requests. If undefined, the requests are not measured. */
  readonly load: string | undefined;
  /** Time limit of a request, unless `clients` or the request sets its own limit. */
  readonly timeoutMs: number;
  /**
   * Whether the clients belong to a flow. By default, only the clients of a flow follow redirects, keep cookies and measure
   * unnamed requests.
   */
  readonly isFlow: boolean;
  /** Receives hints about requests that are probably wrong. Default: they are not collected. */
  readonly hints?: Hints | undefined;
}

/** A time limit of a request, and the name of the option that sets it. */
export interface RequestTimeout {
  readonly ms: number;
  readonly option: string;
}

/** Returns the advice that ends the message of a request that has timed out. */
export function adviseOnTimeout({ option }: RequestTimeout): string {
  return `to wait longer, raise ${option === 'operationTimeout' ? 'operationTimeout (--timeout)' : option}`;
}

export interface KeptSample {
  readonly name: string;
  readonly value: number;
}

/** Limit on kept samples, which go to the run in one message. */
const MAX_SAMPLES = 200_000;

/** A WebSocket that a flow has opened, or a connection of a k6 script. */
interface OpenSocket {
  readonly isKept: boolean;
  /** Whether a script waits for its events. That is no work, so the end of the load does not fail the iteration. */
  readonly isListening?: boolean;
  findUnnoticedLoss?(): Error | undefined;
  close(): void;
}

interface Cancellable {
  cancel(): void;
}

/** The few requests that one user has in flight. A Set would keep each ended request alive, for the reason that InFlight gives. */
class Requests {
  readonly #all: Cancellable[] = [];

  get size(): number {
    return this.#all.length;
  }

  add(request: Cancellable): void {
    this.#all.push(request);
  }

  /** Removes a request that was added. */
  delete(request: Cancellable): void {
    const last = this.#all.pop() as Cancellable;
    if (last !== request) this.#all[this.#all.lastIndexOf(request)] = last;
  }

  cancelAll(): void {
    for (const request of this.#all.slice()) request.cancel();
  }
}

export class ClientUse implements ClientDefaults {
  readonly load: string | undefined;
  readonly timeoutMs: number;
  readonly isFlow: boolean;
  readonly hints: Hints | undefined;
  readonly underWay = new Requests();
  readonly login = new LoginWatch();
  /** The user's own HTTP connections. Undefined if the user shares those of the generator. */
  connections: { close(): void } | undefined = undefined;
  readonly sockets = new Set<OpenSocket>();
  isCancelled = false;
  /** The user's current or last iteration of a flow. */
  iteration: IterationOfLoad | undefined = undefined;
  /** The rows of data files that this iteration got. */
  data: object = {};
  /** The error of an invalid request. It is kept here, because the user's code may not have awaited that request. */
  mistake: Error | undefined = undefined;
  /** Whether a request may have changed something. A checked workload resets it for each operation. */
  mayHaveWritten = false;
  /** Whether a request of the current iteration has failed in a way that callers retry. */
  hasRetryableRequest = false;
  /** Samples of a k6 script outside its loads, such as in `setup`. No generator reports samples then. */
  readonly samples: KeptSample[] = [];
  /** The promises of the requests, as long as one of them may be pending. */
  #promises: Promise<unknown>[] = [];

  constructor({ load, timeoutMs, isFlow, hints }: ClientDefaults) {
    this.hints = hints;
    this.load = load;
    this.timeoutMs = timeoutMs;
    this.isFlow = isFlow;
  }

  /**
   * Chooses the time limit of a request: the request's own limit, or else the limit in `clients`, or else the scenario's limit.
   */
  chooseTimeout(protocol: 'http' | 'grpc', own: Duration | undefined, clientMs: number | undefined): RequestTimeout {
    if (own !== undefined) return { ms: parseDuration(own), option: 'the option timeout of the call' };
    if (clientMs !== undefined) return { ms: clientMs, option: `clients.${protocol}.timeout` };
    return { ms: this.timeoutMs, option: this.load === undefined ? 'setupTimeout' : 'operationTimeout' };
  }

  /**
   * Tracks the promise of a request that has just begun, and returns the promise to give to the user's code. If that code does
   * not handle a rejection, the rejection is reported as a stray error.
   */
  keep<T>(promise: Promise<T>): Promise<T> {
    if (this.underWay.size <= 1 || this.#promises.length >= MAX_KEPT) this.#promises = [promise];
    else this.#promises.push(promise);
    return handOver(promise, this.#rejected);
  }

  readonly #rejected = (error: unknown): void => {
    if (error instanceof TypeError && isDefinite(error)) this.mistake ??= error;
  };

  keepSample(name: string, value: number): void {
    if (this.samples.length < MAX_SAMPLES) this.samples.push({ name, value });
  }

  get isOnlyListening(): boolean {
    return this.underWay.size === 0 && [...this.sockets].some(({ isListening }) => isListening);
  }

  /** Waits for the requests in flight. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#promises.splice(0));
  }

  /**
   * Cancels all requests in flight, refuses new ones, and closes the user's connections. Each request rejects with an error that
   * says whether it was sent.
   */
  cancel(): void {
    this.isCancelled = true;
    this.underWay.cancelAll();
    this.disconnect();
  }

  /** Closes the user's own HTTP connections, and all its WebSockets. */
  disconnect(): void {
    this.connections?.close();
    for (const socket of this.sockets) socket.close();
    this.sockets.clear();
  }

  /** Closes the WebSockets that end with their iteration. Returns the error of one that broke without the flow noticing. */
  closeIterationSockets(): Error | undefined {
    if (this.sockets.size === 0) return undefined;
    let loss: Error | undefined;
    for (const socket of this.sockets) {
      if (socket.isKept) continue;
      loss ??= socket.findUnnoticedLoss?.();
      socket.close();
      this.sockets.delete(socket);
    }
    return loss;
  }
}

/** Limit on kept promises. Without it, a user whose requests always overlap would keep all responses in memory. */
const MAX_KEPT = 1_000;
