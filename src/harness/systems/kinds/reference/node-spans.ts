// A Windtunnel node as a source of spans, whether or not the run started it.

import { Client, type ServiceError, status } from '@grpc/grpc-js';
import { type ClientAccess, metadataOf, secureChannel } from '../../../../runtime/grpc-access.ts';
import { queryService, type WireSpans } from '../../../../reference/rpc/contract.ts';
import { type AccessFiles, readAccess } from '../../../../reference/rpc/access-files.ts';
import type { KeptSpans } from '../../running-system.ts';

/** The channel has no keepalive pings, because a paused node must keep its connection and respond when it resumes. */
const CHANNEL_OPTIONS = {
  'grpc.max_receive_message_length': 16 << 20,
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 1_000,
};

export class NodeSpans implements KeptSpans {
  readonly #client: Client;
  readonly #access: ClientAccess;
  #isNode = true;

  /** Connects on first use. @param endpoint host:port */
  constructor(endpoint: string, access: ClientAccess) {
    const { credentials, options } = secureChannel(endpoint, access.tls);
    this.#client = new Client(endpoint, credentials, { ...CHANNEL_OPTIONS, ...options });
    this.#access = access;
  }

  async *take(traceIds: readonly string[]): AsyncIterable<Buffer> {
    if (!this.#isNode) return;
    const { path, requestSerialize, responseDeserialize } = queryService.TakeSpans;
    const call: AsyncIterable<WireSpans> = this.#client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      { traceIds },
      metadataOf(this.#access),
    );
    try {
      for await (const { otlp = [] } of call) yield Buffer.from(otlp);
    } catch (error) {
      // UNIMPLEMENTED means another gRPC server, or an older node.
      this.#isNode = (error as ServiceError).code !== status.UNIMPLEMENTED;
      throw error;
    }
  }

  close(): void {
    this.#client.close();
  }
}

/** Returns a span source for each node, without connecting yet. @throws AccessFileError */
export async function nodeSpansAt(endpoints: readonly string[], files: AccessFiles = {}): Promise<readonly NodeSpans[]> {
  const access = await readAccess(files);
  return endpoints.map((endpoint) => new NodeSpans(endpoint, access));
}
