// Schemas of the scenario's option `clients`.

import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { duration, matching, oneOf, options, trueOrFalse } from '../../options/options.ts';
import {
  grpcTransportOptions,
  listGrpcFiles,
  moveGrpcFiles,
  normalizeTls,
  type ValidGrpcTransport,
} from '../grpc/transport-options.ts';
import { httpTransportOptions, httpTransportProblems, type ValidHttpTransport } from '../http/transport-options.ts';
import { pemFiles, tlsAt } from '../tls-options.ts';

const texts = z.record(z.string(), z.string('must be text'), 'must be an object of strings').default({});
const timeout = duration({ zero: 'refused' }).optional();

const http = deferred(() =>
  options({
    baseUrl: matching(/^https?:\/\/[^?#@]+$/, 'a URL that begins with http:// or https://, without a user or a query')
      .refine((url) => URL.canParse(url), 'must be a URL')
      .optional(),
    headers: texts,
    timeout,
    cookies: trueOrFalse().optional(),
    connectionsPer: oneOf('user', 'iteration', 'generator').optional(),
    ...httpTransportOptions,
  }).transform(({ timeout: timeoutMs, ...same }) => ({ ...same, timeoutMs })),
);

const grpc = deferred(() =>
  options({
    metadata: texts,
    timeout,
    ...grpcTransportOptions,
  }).transform(({ timeout: timeoutMs, tls, ...same }) => ({ ...same, timeoutMs, tls: normalizeTls(tls) })),
);

export const clientsOptions = deferred(() => options({ http: http.optional(), grpc: grpc.optional() }));

type ConnectionOwner = 'user' | 'iteration' | 'generator';

export interface ValidHttpClient extends ValidHttpTransport {
  readonly timeoutMs: number | undefined;
  readonly baseUrl?: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly cookies?: boolean | undefined;
  readonly connectionsPer?: ConnectionOwner | undefined;
}

export interface ValidGrpcClient extends ValidGrpcTransport {
  readonly timeoutMs: number | undefined;
  readonly metadata: Readonly<Record<string, string>>;
}

export interface ValidClients {
  readonly http?: ValidHttpClient | undefined;
  readonly grpc?: ValidGrpcClient | undefined;
}

/** Returns who owns the HTTP connections of flows. `connections` alone limits a generator's connections, so it implies sharing. */
export function connectionOwnerOf({ http }: ValidClients = {}): ConnectionOwner {
  return http?.connectionsPer ?? (http?.connections === undefined ? 'user' : 'generator');
}

/** Reports options of `clients` that exclude each other. */
export function clientsProblems({ http }: ValidClients = {}): string[] {
  return http === undefined ? [] : httpTransportProblems('clients.http', http);
}

/** The files that `clients` names, for generators on other machines. */
export const clientFiles = {
  paths: async ({ http, grpc }: ValidClients): Promise<string[]> => [
    ...pemFiles(http?.tls),
    ...(grpc === undefined ? [] : await listGrpcFiles(grpc)),
  ],
  moved: ({ http, grpc }: ValidClients, place: (path: string) => string): ValidClients => ({
    http: http && { ...http, tls: tlsAt(http.tls, place) },
    grpc: grpc && moveGrpcFiles(grpc, place),
  }),
};
