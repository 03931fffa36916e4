// Client for etcd's v3 API over gRPC. For the meaning of errors, see etcd-errors.ts.

import { type CallOptions, Client, connectivityState, credentials, Metadata, type MethodDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { known } from '../../../../../runtime/assert.ts';
import type { Clock } from '../../../../../runtime/clock.ts';
import { sourcePath } from '../../../../../runtime/package-files.ts';
import { EtcdError, etcdErrorOf } from './etcd-errors.ts';

/** A 64-bit integer as text, because a member's id does not fit a JavaScript number. */
type WireInteger = string;

/** Fields that are absent on the wire have their default value (proto3). */
interface Header {
  readonly memberId?: WireInteger;
  readonly revision?: WireInteger;
}

export interface KeyValue {
  readonly key: Uint8Array;
  readonly value?: Uint8Array;
  readonly modRevision: WireInteger;
}

export interface RangeRequest {
  readonly key: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  readonly limit?: number;
  readonly revision?: WireInteger;
}

export interface RangeResponse {
  readonly header?: Header;
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
}

export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export type Compare = { readonly key: Uint8Array; readonly result: 'EQUAL' } & (
  | { readonly target: 'VALUE'; readonly value: Uint8Array }
  /** A `modRevision` of 0 means that the key does not exist. */
  | { readonly target: 'MOD'; readonly modRevision: WireInteger }
);

export interface TxnRequest {
  /** If all comparisons hold, `success` is carried out. Otherwise nothing is. */
  readonly compare: readonly Compare[];
  readonly success: readonly ({ readonly requestRange: RangeRequest } | { readonly requestPut: PutRequest })[];
}

export interface TxnResponse {
  readonly succeeded?: boolean;
  readonly responses?: readonly { readonly responseRange?: RangeResponse }[];
}

export interface StatusResponse {
  readonly header?: Header;
  readonly version?: string;
  /** Member ID of the leader. Absent if the node knows no leader. */
  readonly leader?: WireInteger;
  readonly raftTerm?: WireInteger;
}

interface Methods {
  readonly Range: { readonly service: 'KV'; readonly ask: RangeRequest; readonly answer: RangeResponse };
  readonly Put: { readonly service: 'KV'; readonly ask: PutRequest; readonly answer: object };
  readonly Txn: { readonly service: 'KV'; readonly ask: TxnRequest; readonly answer: TxnResponse };
  readonly Status: { readonly service: 'Maintenance'; readonly ask: object; readonly answer: StatusResponse };
}

export interface EtcdCallOptions {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

const definitions = loadSync(sourcePath('harness/systems/kinds/etcd/api/etcd.proto'), { longs: String, enums: String });

/** Makes a node without a leader refuse at once instead of waiting: etcd's `WithRequireLeader`. */
const requireLeader = new Metadata();
requireLeader.set('hasleader', 'true');

/** Interval of gRPC keepalive pings. It must be at least 5 s, because etcd closes connections that ping more often. */
const KEEPALIVE_MS = 6_000;
const KEEPALIVE_TIMEOUT_MS = 4_000;

export class EtcdEndpoint {
  /** host:port */
  readonly address: string;
  readonly #client: Client;
  readonly #clock: Clock;

  /** Creates the client without connecting. */
  constructor(address: string, clock: Clock) {
    this.address = address;
    this.#clock = clock;
    this.#client = new Client(address, credentials.createInsecure(), {
      'grpc.keepalive_time_ms': KEEPALIVE_MS,
      'grpc.keepalive_timeout_ms': KEEPALIVE_TIMEOUT_MS,
      // Connects directly, even if the environment names a proxy.
      'grpc.enable_http_proxy': 0,
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 1_000,
      // The limit is large, because checked workloads read a whole set or list in one message.
      'grpc.max_receive_message_length': 64 * 1_024 * 1_024,
      // Each endpoint has its own connection, even if another channel has the same address.
      'grpc.use_local_subchannel_pool': 1,
    });
  }

  /** Whether the endpoint is connected now. Reading this also starts a connection attempt. */
  get connected(): boolean {
    return this.#client.getChannel().getConnectivityState(true) === connectivityState.READY;
  }

  /** Reads a key, or a range of keys. @throws EtcdError */
  range(request: RangeRequest, options: EtcdCallOptions): Promise<RangeResponse> {
    return this.#call('KV', 'Range', request, options);
  }

  /** Writes a key. @throws EtcdError */
  async put(request: PutRequest, options: EtcdCallOptions): Promise<void> {
    await this.#call('KV', 'Put', request, options);
  }

  /** Runs a transaction. @throws EtcdError */
  txn(request: TxnRequest, options: EtcdCallOptions): Promise<TxnResponse> {
    return this.#call('KV', 'Txn', request, options);
  }

  /** Returns the node's own status. Works without a leader, too. @throws EtcdError */
  status(options: EtcdCallOptions): Promise<StatusResponse> {
    return this.#call('Maintenance', 'Status', {}, options);
  }

  close(): void {
    this.#client.close();
  }

  #call<Name extends keyof Methods>(
    service: Methods[Name]['service'],
    name: Name,
    ask: Methods[Name]['ask'],
    { timeoutMs, signal }: EtcdCallOptions,
  ): Promise<Methods[Name]['answer']> {
    const method = methodOf(service, name);
    const options: CallOptions = { deadline: this.#clock.wallTime() + timeoutMs };
    const metadata = service === 'KV' ? requireLeader.clone() : new Metadata();
    return new Promise((resolve, reject) => {
      if (signal?.aborted === true) {
        reject(new EtcdError('cancelled', 'the call was cancelled before it was sent', { maybeApplied: false }));
        return;
      }
      const call = this.#client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        ask,
        metadata,
        options,
        (error, answer) => {
          signal?.removeEventListener('abort', cancel);
          if (error) reject(etcdErrorOf(error));
          else resolve(answer as Methods[Name]['answer']);
        },
      );
      const cancel = () => call.cancel();
      signal?.addEventListener('abort', cancel, { once: true });
    });
  }
}

function methodOf(service: string, name: string): MethodDefinition<object, object> {
  const methods = known(definitions[`etcdserverpb.${service}`], 'a service of etcd.proto') as unknown;
  return known((methods as Record<string, MethodDefinition<object, object>>)[name], `a method of ${service}`);
}
