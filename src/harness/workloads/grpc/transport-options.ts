// The options that say how to connect to a gRPC server, and where its methods are described. The
// `grpc` workload and `clients.grpc` share them.

import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { text } from '../../options/options.ts';
import type { TlsOptions } from '../inputs.ts';
import { requestOptions } from '../request-options.ts';
import { pemFiles, tlsAt, tlsOptions, type ValidTls } from '../tls-options.ts';

export interface GrpcTransportOptions {
  /** Path of the .proto file, relative to the working directory. Default: server reflection. */
  readonly proto?: string;
  /** Folders to search for imported .proto files, before the file's own folder and the working directory. */
  readonly importPaths?: readonly string[];
  /**
   * Connections from each generator to each endpoint. Default: one for each address, or as many as calls need.
   * @remarks A call uses the least busy one, so calls that do not overlap all use the same, unless the host has several addresses.
   */
  readonly connections?: number;
  /** Enables TLS. `true` trusts the default certificate authorities. Default false. */
  readonly tls?: boolean | TlsOptions;
}

/** `GrpcTransportOptions` after validation. */
export interface ValidGrpcTransport {
  /** Path of the .proto file. Undefined means server reflection. */
  readonly proto?: string | undefined;
  readonly importPaths: readonly string[];
  readonly connections?: number | undefined;
  /** TLS options. Undefined means no encryption. */
  readonly tls?: ValidTls | undefined;
}

export const grpcTransportOptions = deferred(() => ({
  proto: text('the path of a .proto file').optional(),
  importPaths: z.array(text('the path of a folder'), 'must be a list of folders').default([]),
  connections: requestOptions.connections,
  tls: z.union([z.boolean(), tlsOptions], "must be true, or an object such as { ca: 'ca.pem' }").default(false),
}));

export function normalizeTls(tls: boolean | ValidTls): ValidTls | undefined {
  if (typeof tls !== 'boolean') return tls;
  return tls ? { insecure: false } : undefined;
}

/** Returns the paths of the files that a generator on another machine needs. */
export async function listGrpcFiles({ proto, importPaths, tls }: ValidGrpcTransport): Promise<string[]> {
  // The parser is imported only if needed, because it loads slowly.
  const protos = proto === undefined ? [] : await (await import('./protobuf-files.ts')).protoFiles(proto, importPaths);
  return [...protos, ...pemFiles(tls)];
}

/** Returns the options with each file path replaced by the result of `place`, for a generator on another machine. */
export function moveGrpcFiles<Options extends ValidGrpcTransport>(options: Options, place: (path: string) => string): Options {
  const { proto, importPaths, tls } = options;
  // Add the working directory to the import paths, because imports are also looked up there.
  const protos = proto !== undefined && { proto: place(proto), importPaths: [...importPaths, process.cwd()].map(place) };
  return { ...options, tls: tlsAt(tls, place), ...protos };
}
