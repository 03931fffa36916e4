// The module `k6/net/grpc`.

import { GRPC_STATUS } from '../../../workloads/grpc/status-names.ts';
import type { Exports } from '../../loading/instances.ts';
import type { ScriptUser } from '../../user.ts';
import { ScriptEvents } from '../events.ts';
import type { CallParams, ScriptCall } from './call.ts';
import { PREPARE_CALL, ScriptGrpcClient } from './client.ts';
import { loadHealthService } from './definitions.ts';

const STREAM_EVENTS = ['data', 'error', 'end', 'status'];

/** Converts 'NOT_FOUND' to 'StatusNotFound'. */
function nameStatus(name: string): string {
  const words = name.replace('CANCELLED', 'CANCELED').split('_');
  return `Status${name === 'OK' ? name : words.map((word) => word.charAt(0) + word.slice(1).toLowerCase()).join('')}`;
}

const CONSTANTS = {
  ...Object.fromEntries(Object.entries(GRPC_STATUS).map(([name, code]) => [nameStatus(name), code])),
  HealthCheckServing: 'SERVING',
  HealthCheckNotServing: 'NOT_SERVING',
  HealthCheckUnknown: 'UNKNOWN',
  HealthCheckServiceUnknown: 'SERVICE_UNKNOWN',
  // The types of k6 have this spelling.
  HealthCheckServiceUnkown: 'SERVICE_UNKNOWN',
};

/** An iteration lasts until its streams have ended. */
class ScriptStream {
  readonly #user: ScriptUser;
  readonly #call: ScriptCall;
  readonly #events: ScriptEvents;
  readonly #unsent: Buffer[] = [];
  #write: ((frames: readonly Buffer[], isLast: boolean) => void) | undefined;
  #hasEnded = false;

  constructor(user: ScriptUser, client: unknown, path: unknown, params: CallParams | undefined) {
    if (!(client instanceof ScriptGrpcClient)) throw new TypeError('the first argument of Stream must be a gRPC client');
    const host = user.requireRunning('a gRPC stream');
    const events = (this.#events = new ScriptEvents(user, host));
    const emit = (name: string, value?: unknown): Promise<void> => events.emit(name, value, { ts: host.clock.wallTime() });
    this.#user = user;
    this.#call = client[PREPARE_CALL](path, params);
    this.#count('grpc_streams');
    const response = this.#call.send([], {
      onWritable: (write) => {
        this.#write = write;
        this.#flush();
      },
      onData: (message) => {
        this.#count('grpc_streams_msgs_received');
        void emit('data', message);
      },
    });
    user.track(response.then(({ error }) => Promise.all([error && emit('error', error), emit('end')])));
  }

  on(name: string, listener: unknown): void {
    if (!STREAM_EVENTS.includes(name)) throw new TypeError(`a stream has no event '${name}'; it has data, error and end`);
    this.#events.on(name, listener);
  }

  write(message: unknown): void {
    if (this.#hasEnded) return;
    // Messages that are written together go to the connection together.
    if (this.#unsent.push(...this.#call.encode(message)) === 1) queueMicrotask(() => this.#flush());
    this.#count('grpc_streams_msgs_sent');
    // A server waits for the end of a request that is no stream.
    if (!this.#call.takesStream) this.end();
  }

  end(): void {
    this.#hasEnded = true;
    this.#flush();
  }

  #flush(): void {
    this.#write?.(this.#unsent.splice(0), this.#hasEnded);
  }

  #count(metric: string): void {
    this.#user.record(metric, 1, this.#call.tags);
    this.#user.show('counter', metric, 1);
  }
}

export function grpc(user: ScriptUser): Exports {
  if (user.script.files.mentions('healthCheck')) loadHealthService();
  return {
    ...CONSTANTS,
    Client: class extends ScriptGrpcClient {
      constructor() {
        super(user);
      }
    },
    Stream: class extends ScriptStream {
      constructor(client: unknown, path: unknown, params?: CallParams) {
        super(user, client, path, params);
      }
    },
  };
}
