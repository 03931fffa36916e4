// Asks a gRPC server for its services by server reflection, in version 1 or else v1alpha.

import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fromBinary } from '@bufbuild/protobuf';
import { type FileDescriptorProto, FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { decodeMessage } from './protobuf-decode.ts';
import { servicesOfDescriptors } from './protobuf-descriptors.ts';
import { encodeMessage } from './protobuf-encode.ts';
import { readProto } from './protobuf-files.ts';
import type { Method, Services } from './protobuf-schema.ts';
import { callGrpc } from './call.ts';
import type { GrpcChannel } from './channel.ts';
import { frameOf } from '../../../runtime/http2/grpc-frames.ts';
import { GRPC_STATUS, GRPC_STATUSES } from './status-names.ts';

/** The error for a server that does not describe its services. */
class ReflectionError extends Error {
  override readonly name = 'ReflectionError';
}

/** Versions of the reflection protocol, newest first. */
const VERSIONS = ['v1', 'v1alpha'];
const TIMEOUT_MS = 10_000;
/** Limits for the description of one service, because a server could send imports without end. */
const MAX_FILES = 1_000;
const MAX_BYTES = 16 << 20;

/** The part of ServerReflectionRequest that is used. */
type Question = { readonly fileByFilename: string } | { readonly fileContainingSymbol: string } | { readonly listServices: '' };

/** The part of ServerReflectionResponse that is used. */
interface Answer {
  /** File descriptors, each in base64. */
  readonly fileDescriptorResponse?: { readonly fileDescriptorProto: readonly string[] };
  readonly listServicesResponse?: { readonly service: readonly { readonly name: string }[] };
}

/** Names of a server's services, except reflection itself. @throws ReflectionError */
export async function listServices(channel: GrpcChannel, clock: Clock): Promise<string[]> {
  const { listServicesResponse } = await new Reflection(channel, clock).ask({ listServices: '' });
  const names = listServicesResponse?.service.map(({ name }) => name) ?? [];
  return names.filter((name) => !name.startsWith('grpc.reflection.'));
}

/**
 * Returns the descriptors of a service, or an empty result if the server does not have it.
 * @throws ReflectionError
 */
export async function describeService(channel: GrpcChannel, clock: Clock, service: string): Promise<Services> {
  const reflection = new Reflection(channel, clock);
  const files = new Map<string, FileDescriptorProto>();
  let bytes = 0;
  const add = async (question: Question) => {
    const { fileDescriptorResponse } = await reflection.ask(question);
    for (const each of fileDescriptorResponse?.fileDescriptorProto ?? []) {
      const descriptor = Buffer.from(each, 'base64');
      const file = fromBinary(FileDescriptorProtoSchema, descriptor);
      // Skip files that are already known, because servers repeat the imports in every response.
      if (files.has(file.name)) continue;
      files.set(file.name, file);
      bytes += descriptor.length;
      if (files.size > MAX_FILES || bytes > MAX_BYTES)
        throw new ReflectionError(`the server describes the service in more than ${MAX_FILES} files or ${MAX_BYTES >> 20} MiB`);
    }
  };
  await add({ fileContainingSymbol: service });
  // Ask for each import that is still missing. Some servers send imported files along, and others only on request.
  for (const file of files.values())
    for (const name of file.dependency) {
      if (!files.has(name)) await add({ fileByFilename: name });
      if (!files.has(name)) throw new ReflectionError(`the server does not describe ${name}, which ${file.name} imports`);
    }
  return servicesOfDescriptors([...files.values()]);
}

/** A reflection client that uses the protocol version that the server supports. */
class Reflection {
  readonly #channel: GrpcChannel;
  readonly #clock: Clock;
  #method: ReflectionMethod | undefined;

  constructor(channel: GrpcChannel, clock: Clock) {
    this.#channel = channel;
    this.#clock = clock;
  }

  async ask(question: Question): Promise<Answer> {
    for (const method of this.#method === undefined ? await Promise.all(VERSIONS.map(methodOf)) : [this.#method]) {
      let answer: Answer = {};
      let answers = 0;
      const { code, message } = await callGrpc({
        channel: this.#channel,
        clock: this.#clock,
        path: method.path,
        headers: {},
        frames: [frameOf(encodeMessage(question, method.request, 'question').bytes)],
        onMessage(bytes, start, end) {
          answer = decodeMessage(bytes.subarray(start, end), method.reply) as Answer;
          // Each request has one response, so cancel the call if the server sends a second response.
          return ++answers > 1;
        },
        timeoutMs: TIMEOUT_MS,
        signal: new AbortController().signal,
      });
      if (code === GRPC_STATUS.UNIMPLEMENTED) continue;
      if (code !== GRPC_STATUS.OK)
        throw new ReflectionError(`server reflection failed: ${GRPC_STATUSES[code]} ${message}`.trim());
      this.#method = method;
      return answer;
    }
    throw new ReflectionError('the server does not support gRPC server reflection');
  }
}

interface ReflectionMethod extends Method {
  readonly path: string;
}

async function methodOf(version: string): Promise<ReflectionMethod> {
  const entry = createRequire(import.meta.url).resolve('@grpc/reflection');
  const services = await readProto(join(dirname(entry), `../proto/grpc/reflection/${version}/reflection.proto`), []);
  const service = `grpc.reflection.${version}.ServerReflection`;
  const method = known(services.get(service)?.get('ServerReflectionInfo'), `${service} has its method`);
  return { ...method, path: `/${service}/${method.name}` };
}
