// One of our nodes as a source of spans, whoever started it.

import { Client, type ServiceError, status } from '@grpc/grpc-js';
import { type ClientAccess, metadataOf, secureChannel } from '../../../runtime/grpc-access.ts';
import { queryService, type WireSpans } from '../../../reference/rpc/contract.ts';
import { readAccess } from '../../../reference/rpc/access-files.ts';
import type { Cluster } from '../running-system.ts';
import type { SystemAddresses, SystemFacts } from '../system-kind.ts';
import { decodeProtobuf } from '../../traces/otlp-protobuf.ts';
import { spansOf } from '../../traces/otlp-spans.ts';
import type { ReceivedSpan } from '../../traces/received-span.ts';
import type { SpanSource } from '../../traces/span-sources.ts';

/** Without keepalive, because a paused node answers when it continues. */
const CHANNEL_OPTIONS = {
  'grpc.max_receive_message_length': 16 << 20,
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 1_000,
};

export class NodeSpans implements SpanSource {
  readonly #client: Client;
  readonly #access: ClientAccess;
  #isNode = true;

  /** Connects on first use. @param endpoint host:port */
  constructor(endpoint: string, access: ClientAccess) {
    const { credentials, options } = secureChannel(endpoint, access.tls);
    this.#client = new Client(endpoint, credentials, { ...CHANNEL_OPTIONS, ...options });
    this.#access = access;
  }

  async take(traceIds: readonly string[]): Promise<readonly ReceivedSpan[]> {
    if (!this.#isNode) return [];
    const { path, requestSerialize, responseDeserialize } = queryService.TakeSpans;
    const call: AsyncIterable<WireSpans> = this.#client.makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      { traceIds },
      metadataOf(this.#access),
    );
    const spans: ReceivedSpan[] = [];
    try {
      for await (const { otlp = [] } of call) spans.push(...spansOf(decodeProtobuf(Buffer.from(otlp))));
      return spans;
    } catch (error) {
      // Another gRPC server, or an older node.
      this.#isNode = (error as ServiceError).code !== status.UNIMPLEMENTED;
      throw error;
    }
  }

  close(): void {
    this.#client.close();
  }
}

/** Returns a source for each node of ours, whoever started them. @throws AccessFileError */
export async function nodeSpansOf(
  { store, hasOurNodes }: SystemFacts,
  cluster: Cluster,
  addresses: SystemAddresses,
): Promise<readonly NodeSpans[]> {
  if (store?.protocol !== 'sql') return [];
  const endpoints = hasOurNodes ? cluster.nodes.map(({ directEndpoint }) => directEndpoint) : addresses.endpoints;
  const access = await readAccess(addresses.access ?? {});
  return endpoints.map((endpoint) => new NodeSpans(endpoint, access));
}
