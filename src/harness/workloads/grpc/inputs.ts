import type { Duration } from '../../../runtime/duration.ts';
import type { IterationContext } from '../inputs.ts';
import type { GrpcTransportOptions } from './transport-options.ts';

/** A message as protobuf's JSON. */
export type GrpcMessage = Readonly<Record<string, unknown>>;

/**
 * Calls a method of any gRPC service, round-robin across the service's instances. A call is retried only if the server says that
 * it did not process the call.
 *
 * Each call is timed as one operation, including all its messages, until the server's final status arrives.
 * @remarks A failed call has the name of its gRPC status as its error code. The time to the first reply is reported separately.
 * Time spent waiting for a connection or a free HTTP/2 stream counts in the metric `response_time`, but not in `service_time`.
 * Windtunnel assumes that the call had no effect if it was never sent, or if the status means that the server refused it:
 * INVALID_ARGUMENT, NOT_FOUND, ALREADY_EXISTS, PERMISSION_DENIED, FAILED_PRECONDITION, OUT_OF_RANGE, UNIMPLEMENTED,
 * UNAUTHENTICATED. After any other status the call may have been carried out: UNAVAILABLE on a broken connection,
 * DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, ABORTED, RESOURCE_EXHAUSTED, DATA_LOSS.
 */
export interface GrpcWorkload extends GrpcTransportOptions {
  readonly kind: 'grpc';
  /** 'package.Service/Method', unary or streaming. */
  readonly method: string;
  /**
   * Service to call, such as 'api'. Default: the last service.
   * @remarks Its members take turns.
   */
  readonly service?: string;
  /**
   * The request as protobuf's JSON. For a stream, a list of messages. A function that returns either is called for each
   * operation. It may be async. Default {}.
   * @remarks Give fields by their names in the .proto file or in camel case, enumerations by name or number, bytes in base64, and
   * 64-bit numbers beyond 2^53 as text or bigint.
   */
  readonly request?:
    | GrpcMessage
    | readonly GrpcMessage[]
    | ((context: IterationContext) => GrpcMessage | readonly GrpcMessage[] | Promise<GrpcMessage | readonly GrpcMessage[]>);
  /**
   * Metadata of every call.
   * @remarks Keys are in lower case. If a key ends in '-bin', its value is bytes in base64.
   */
  readonly metadata?: Readonly<Record<string, string>>;
  /**
   * Checks the reply of a successful call, or the list of replies of a stream. See docs/reference/requests.md.
   * @remarks If it throws, or returns false, null, 0, NaN or a text that says what is wrong, the call is an error with the code
   * CHECK_FAILED. Returning nothing passes, for checks that only assert. Replies are protobuf's JSON: fields in camel case,
   * enumerations by name, bytes in base64, 64-bit numbers as text.
   */
  // oxlint-disable-next-line typescript/no-explicit-any -- only the .proto file knows what it is.
  readonly check?: (reply: any) => unknown;
  /**
   * Number of replies after which the call is cancelled and counts as ok.
   * @remarks A stream that ends sooner fails with TRUNCATED_STREAM.
   */
  readonly replies?: number;
  /** Limit in bytes for one reply, before and after decompression. Default 4 MiB. */
  readonly maxAnswerBytes?: number;
  /** Time limit of a call. Default: the scenario's operationTimeout. */
  readonly timeout?: Duration;
}
