// The scenario's option `clients`.

import { z } from 'zod';
import { duration, matching, options, text, trueOrFalse } from '../../result/options/options.ts';
import { httpTransportOptions, httpTransportProblems, type ValidHttpTransport } from '../http/transport-options.ts';
import { pemFiles, tlsAt, tlsOptions, type ValidTls } from '../tls-options.ts';

const texts = z.record(z.string(), z.string('must be text'), 'must be an object of strings').default({});
const timeout = duration({ zero: 'refused' }).optional();

const http = options({
  baseUrl: matching(/^https?:\/\/[^?#@]+$/, 'a URL that begins with http:// or https://, without a user or a query')
    .refine((url) => URL.canParse(url), 'must be a URL')
    .optional(),
  headers: texts,
  timeout,
  cookies: trueOrFalse().optional(),
  ...httpTransportOptions,
}).transform(({ timeout: timeoutMs, ...same }) => ({ ...same, timeoutMs }));

const grpc = options({
  proto: text('the path of a .proto file').optional(),
  importPaths: z.array(text('the path of a folder'), 'must be a list of folders').default([]),
  metadata: texts,
  timeout,
  tls: z.union([z.boolean(), tlsOptions], "must be true, or an object such as { ca: 'ca.pem' }").default(false),
}).transform(({ timeout: timeoutMs, tls, ...same }) => ({
  ...same,
  timeoutMs,
  tls: tls === true ? { insecure: false } : tls === false ? undefined : tls,
}));

export const clientsOptions = options({ http: http.optional(), grpc: grpc.optional() });

interface ValidClient {
  readonly timeoutMs: number | undefined;
  readonly tls?: ValidTls | undefined;
}

export interface ValidHttpClient extends ValidHttpTransport {
  readonly timeoutMs: number | undefined;
  readonly baseUrl?: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly cookies?: boolean | undefined;
}

export interface ValidGrpcClient extends ValidClient {
  readonly proto?: string | undefined;
  readonly importPaths: readonly string[];
  readonly metadata: Readonly<Record<string, string>>;
}

export interface ValidClients {
  readonly http?: ValidHttpClient | undefined;
  readonly grpc?: ValidGrpcClient | undefined;
}

/** Reports options of `clients` that exclude each other. */
export function clientsProblems({ http }: ValidClients = {}): string[] {
  return http === undefined ? [] : httpTransportProblems('clients.http', http);
}

/** The files that `clients` names, for generators on other machines. */
export const clientFiles = {
  paths: async ({ http, grpc }: ValidClients): Promise<string[]> => [
    ...pemFiles(http?.tls),
    ...pemFiles(grpc?.tls),
    ...(grpc?.proto === undefined
      ? []
      : await (await import('../grpc/protobuf-files.ts')).protoFiles(grpc.proto, grpc.importPaths)),
  ],
  moved: ({ http, grpc }: ValidClients, place: (path: string) => string): ValidClients => ({
    http: http && { ...http, tls: tlsAt(http.tls, place) },
    grpc: grpc && {
      ...grpc,
      tls: tlsAt(grpc.tls, place),
      // Imports are also looked up in the working directory.
      ...(grpc.proto !== undefined && { proto: place(grpc.proto), importPaths: [...grpc.importPaths, process.cwd()].map(place) }),
    },
  }),
};
