// Messages between a run and an agent, on one gRPC stream. They use Node's own serialization, because generators send many typed
// arrays. Deserializing is safe, as both ends know the run's token before either reads a message.

import { deserialize, serialize } from 'node:v8';
import type { ServiceDefinition } from '@grpc/grpc-js';
import type { FromGenerator, GeneratorData, ToGenerator } from '../protocol.ts';

/** A file that generators need. Its path is relative to the folder of the run. */
export interface ShippedFile {
  readonly path: string;
  /** The file's bytes, or 'windtunnel' for a link to the folder of the agent's own Windtunnel modules. */
  readonly content: Uint8Array | 'windtunnel';
}

/** A package that the scenario imports. Its paths are relative to the folder of the run. */
export interface ShippedPackage {
  readonly name: string;
  readonly version: string;
  /** Path at which the importing modules look for the package. */
  readonly path: string;
  /** Whether the package is imported statically. If not, it may never be needed. */
  readonly isEager: boolean;
  /**
   * The package's folder, if the package is the user's own and is sent with the files. Otherwise the agent must have the package.
   */
  readonly shippedTo?: string | undefined;
}

export interface PackageReport {
  /** Whether the agent runs in an image of `windtunnel image`. */
  readonly isImage: boolean;
  /** The wanted packages that the agent lacks, or has in another version. */
  readonly differences: readonly { readonly wanted: ShippedPackage; readonly version: string | undefined }[];
}

export type ToAgent =
  | { readonly type: 'files'; readonly files: readonly ShippedFile[]; readonly packages: readonly ShippedPackage[] }
  | { readonly type: 'time?' }
  /** Starts a generator. Paths in `data` are relative to the folder of the run. */
  | { readonly type: 'start'; readonly generator: number; readonly data: GeneratorData }
  | { readonly type: 'tell'; readonly generator: number; readonly message: ToGenerator }
  | { readonly type: 'terminate'; readonly generator: number }
  | { readonly type: 'read'; readonly path: string }
  /** Ends the run normally. It is the last message to the agent. */
  | { readonly type: 'release' };

export type FromAgent =
  | ({ readonly type: 'hello' } & AgentFacts)
  /** The agent's report on its packages, in response to the message 'files'. */
  | ({ readonly type: 'packages' } & PackageReport)
  /** Reading of the agent's monotonic clock, in milliseconds. */
  | { readonly type: 'time'; readonly machineMs: number }
  | { readonly type: 'heard'; readonly generator: number; readonly message: FromGenerator }
  | { readonly type: 'ended'; readonly generator: number; readonly reason: string }
  | { readonly type: 'terminated'; readonly generator: number }
  /** The next part of a file that the agent sends back. An empty part marks the end of the file. */
  | { readonly type: 'part'; readonly path: string; readonly content: Uint8Array }
  | { readonly type: 'failed'; readonly reason: string };

export interface AgentFacts {
  readonly version: string;
  readonly host: string;
  readonly cores: number;
}

export const agentService = {
  run: {
    path: '/windtunnel.agent.v1.Agent/Run',
    requestStream: true,
    responseStream: true,
    requestSerialize: (message: ToAgent) => serialize(message),
    requestDeserialize: (bytes: Buffer) => deserialize(bytes) as ToAgent,
    responseSerialize: (message: FromAgent) => serialize(message),
    responseDeserialize: (bytes: Buffer) => deserialize(bytes) as FromAgent,
  },
} satisfies ServiceDefinition;

/** Limit for one message. Histories and batches are sent in much smaller parts. */
export const MAX_MESSAGE_BYTES = 64 << 20;

/** gRPC keepalive settings. They detect a dead peer, because a lost network link causes no error by itself. */
export const KEEPALIVE = { 'grpc.keepalive_time_ms': 5_000, 'grpc.keepalive_timeout_ms': 10_000 };
