// What the clients of one virtual user have in common: their defaults, and their requests under way.

import { type Duration, parseDuration } from '../../../runtime/duration.ts';
import { isDefinite } from '../function-errors.ts';
import { handOver } from '../stray-errors.ts';
import type { GrpcClient, FlowHttp } from './inputs.ts';

export interface UserClients {
  readonly http: FlowHttp;
  readonly grpc: GrpcClient;
  readonly use: ClientUse;
}

export interface ClientDefaults {
  /** Requests are counted for this load. Undefined: they are not measured. */
  readonly load: string | undefined;
  /** Time limit of a request, unless `clients` or the request has one. */
  readonly timeoutMs: number;
  /** Whether redirects are followed, cookies kept, and requests without a name are measured. */
  readonly isFlow: boolean;
}

/** A time limit of a request, and the name of the option that sets it. */
export interface RequestTimeout {
  readonly ms: number;
  readonly option: string;
}

/** Ends the message of a request that has timed out. */
export function adviseOnTimeout({ option }: RequestTimeout): string {
  return `to wait longer, raise ${option}`;
}

export class ClientUse implements ClientDefaults {
  readonly load: string | undefined;
  readonly timeoutMs: number;
  readonly isFlow: boolean;
  readonly underWay = new Set<{ cancel(): void }>();
  isCancelled = false;
  /** The error of a request that was written wrongly. Nobody may have waited for it. */
  mistake: Error | undefined = undefined;
  /** Whether a request may have changed something. A checked workload resets it for each operation. */
  mayHaveWritten = false;
  /** The promises of the requests, as long as one of them may be pending. */
  #promises: Promise<unknown>[] = [];

  constructor({ load, timeoutMs, isFlow }: ClientDefaults) {
    this.load = load;
    this.timeoutMs = timeoutMs;
    this.isFlow = isFlow;
  }

  /** Chooses the time limit of a request: its own, that of its client in `clients`, or the scenario's. */
  chooseTimeout(protocol: 'http' | 'grpc', own: Duration | undefined, clientMs: number | undefined): RequestTimeout {
    if (own !== undefined) return { ms: parseDuration(own), option: 'the option timeout of the call' };
    if (clientMs !== undefined) return { ms: clientMs, option: `clients.${protocol}.timeout` };
    return { ms: this.timeoutMs, option: this.load === undefined ? 'setupTimeout' : 'operationTimeout' };
  }

  /** Returns the user's promise for a request that has just begun. If nothing handles its rejection, that is a stray error. */
  keep<T>(promise: Promise<T>): Promise<T> {
    if (this.underWay.size <= 1 || this.#promises.length >= MAX_KEPT) this.#promises = [promise];
    else this.#promises.push(promise);
    return handOver(promise, this.#rejected);
  }

  readonly #rejected = (error: unknown): void => {
    if (error instanceof TypeError && isDefinite(error)) this.mistake ??= error;
  };

  /** Waits for the requests under way. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#promises.splice(0));
  }

  /** Ends all requests under way, and refuses new ones. Each rejects, and says if it was sent. */
  cancel(): void {
    this.isCancelled = true;
    for (const request of this.underWay) request.cancel();
  }
}

/** A user whose requests always overlap would keep all of its answers. */
const MAX_KEPT = 1_000;
