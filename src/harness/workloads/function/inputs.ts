import type { Duration } from '../../../runtime/duration.ts';
import type { GrpcClient, FlowHttp } from '../clients/inputs.ts';
import type { IterationContext } from '../inputs.ts';
import type { Tags } from '../tags.ts';

/**
 * The type AbortSignal, if the user's project has it. The type comes from the types of Node or of browsers, which some projects
 * lack.
 */
type Signal = typeof globalThis extends { readonly AbortSignal: { readonly prototype: infer Known } }
  ? Known
  : { readonly aborted: boolean; throwIfAborted(): void };

export interface FlowContext extends IterationContext {
  /**
   * Sends HTTP requests with this user's cookies.
   * @remarks Each is measured and traced under its name.
   */
  readonly http: FlowHttp;
  /**
   * Makes gRPC calls.
   * @remarks Each is measured and traced under its name.
   */
  readonly grpc: GrpcClient;
  /**
   * Records whether a condition holds, and returns the result. The flow continues either way.
   * @remarks A value that cannot be false, such as a function, a response or an object of conditions, fails the
   * iteration.
   */
  readonly check: <Value>(name: string, holds: NoPromise<Value>, tags?: Tags) => boolean;
  /**
   * Keeps a value that the system has acknowledged, such as the id of an order, for the scenario's `verify`. The value must be
   * data that JSON can hold.
   */
  readonly acknowledge: (name: string, value: unknown) => void;
  /** Increases a custom counter by a number >= 0. Default 1. */
  readonly count: (name: string, by?: number, tags?: Tags) => void;
  /** Adds a value to a custom rate, which is the share of true values. */
  readonly rate: (name: string, isTrue: unknown, tags?: Tags) => void;
  /** Adds a number to a custom trend, which has percentiles. */
  readonly trend: (name: string, value: number, tags?: Tags) => void;
  /** Returns host:port of a service's members, round-robin. Default: the last service. */
  readonly address: (service?: string) => string;
  /** host:port of the system's gRPC servers. */
  readonly endpoints: readonly string[];
  /** host:port of the system's HTTP servers. */
  readonly httpEndpoints: readonly string[];
  /** Runs a statement through Windtunnel's client, on systems with its SQL interface. */
  execute(sql: string, params?: readonly (number | string | null)[]): Promise<{ readonly rows: readonly (readonly unknown[])[] }>;
  /** Aborted when the operation is abandoned. */
  readonly signal: Signal;
  /**
   * Runs a named part of the operation, such as 'login', and returns its result. Each step has a row in the statistics, a span,
   * and thresholds: 'response_time{operation:login}'.
   * @remarks Await every step, because an operation fails if it ends while a step still runs. At most 100 names are allowed. If
   * its result is a Response of `fetch`, the step ends with the body, which can still be read, and rejects for a status other
   * than 200 to 299. For an event stream, the step ends once the stream is open.
   */
  readonly step: <T>(name: string, carryOut: () => T | Promise<T>) => Promise<T>;
  /**
   * Waits for the user's think time, which is not included in the time of the operation or of its steps.
   * @remarks The virtual user stays busy. Run nothing else meanwhile, because that time is not counted either.
   */
  readonly pause: (duration: Duration) => Promise<void>;
}

/**
 * Runs your async function `run` as one operation. The operation succeeds if the function resolves, unless it resolves with a
 * `fetch` Response whose status is outside 200 to 299. If the function throws, the operation fails, and Windtunnel assumes that
 * it may still have changed data, unless the error has `maybeApplied: false`.
 * @remarks The function runs in a worker thread that loads the scenario file again, so it shares no module-level variables with
 * the main thread. The report groups errors by their `code`, and shows a message and one stack trace for each group.
 */
export interface FunctionWorkload {
  readonly kind: 'function';
  /** Carries out one operation. */
  readonly run: (context: FlowContext) => Promise<unknown>;
  /** Limit in bytes for the body of a Response that a step returns. Default 32 MiB. */
  readonly maxAnswerBytes?: number;
}

/** Any value but a promise, which would mean that an `await` is missing. */
type NoPromise<Value> = Value extends PromiseLike<unknown> ? never : Value;
