import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { aFunction, integer, matching, options } from '../../options/options.ts';
import { maxAnswerBytes, requestOptions } from '../request-options.ts';
import { grpcTransportOptions, normalizeTls, type ValidGrpcTransport } from './transport-options.ts';

const MAX_REPLIES = 1_000_000_000;

const message = deferred(() => z.record(z.string(), z.unknown()));

export const grpc = deferred(() =>
  options({
    kind: z.literal('grpc'),
    method: matching(/^[\w.]+\/\w+$/, "a method such as 'package.Service/Method'"),
    request: z
      .union([message, z.array(message), aFunction()], 'must be an object, a list of objects, or a function that returns either')
      .default({}),
    metadata: z.record(z.string(), z.string('must be text'), 'must be an object of strings').default({}),
    replies: integer(1, MAX_REPLIES).optional(),
    ...requestOptions,
    maxAnswerBytes,
    ...grpcTransportOptions,
  }),
);

export interface ValidGrpc extends ValidGrpcTransport {
  readonly kind: 'grpc';
  readonly method: string;
  /** The service to call. Undefined means the system's gRPC servers. */
  readonly service?: string | undefined;
  /** The request. Undefined if a function in the scenario's module makes each request. */
  readonly request: Readonly<Record<string, unknown>> | readonly Readonly<Record<string, unknown>>[] | undefined;
  readonly metadata: Readonly<Record<string, string>>;
  /** Whether a function in the scenario's module checks the replies. */
  readonly isChecked: boolean;
  readonly replies?: number | undefined;
  /** Size limit for one reply. Undefined means the default. */
  readonly maxAnswerBytes?: number | undefined;
  /** Time limit of a call. Undefined means the scenario's timeout. */
  readonly timeoutMs: number | undefined;
}

/** Returns plain data that can be sent to a generator. The generator gets the functions by loading the scenario's module. */
export function validGrpc({ request, check, timeout, tls, ...same }: z.output<typeof grpc>): ValidGrpc {
  return {
    ...same,
    request: typeof request === 'function' ? undefined : (asData(request) as ValidGrpc['request']),
    isChecked: check !== undefined,
    timeoutMs: timeout,
    tls: normalizeTls(tls),
  };
}

/** Converts values that JSON lacks to the form that protobuf's JSON has for them. */
function asData(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof Date) return value.toISOString();
  if (Array.isArray(value)) return value.map(asData);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, asData(each)]));
}
