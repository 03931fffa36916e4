// The channels through which gRPC calls are sent, and the description of the servers' methods. Each
// `grpc` workload has one transport, and the clients of a generator's flows share another.

import type { Clock } from '../../../runtime/clock.ts';
import { type TlsClientOptions, tlsOptionsAt } from '../tls.ts';
import { GrpcChannel } from './channel.ts';
import { loadProtoServices } from './method.ts';
import type { Services } from './protobuf-schema.ts';
import { describeService, listServices } from './reflection.ts';
import type { ValidGrpcTransport } from './transport-options.ts';

export interface DescribedServices {
  readonly services: Services;
  /** The .proto file or the server that described the services. Error messages name it. */
  readonly source: string;
}

/**
 * Reads the files that the options name. Connects to no server yet.
 * @param path names the options in messages, such as 'clients.grpc'
 * @throws ScenarioError
 */
export async function createGrpcTransport(path: string, options: ValidGrpcTransport, clock: Clock): Promise<GrpcTransport> {
  const { proto, importPaths, connections } = options;
  const tls = options.tls && tlsOptionsAt(`${path}.tls`, options.tls);
  const fromProto =
    proto === undefined ? undefined : { services: await loadProtoServices(path, proto, importPaths), source: proto };
  return new GrpcTransport({ clock, tls, connections }, fromProto);
}

interface ChannelSettings {
  readonly clock: Clock;
  readonly tls: TlsClientOptions | undefined;
  readonly connections: number | undefined;
}

export class GrpcTransport {
  readonly #settings: ChannelSettings;
  /** The services of the .proto file. Undefined means server reflection. */
  readonly #fromProto: DescribedServices | undefined;
  readonly #channelsByEndpoint = new Map<string, GrpcChannel>();

  constructor(settings: ChannelSettings, fromProto: DescribedServices | undefined) {
    this.#settings = settings;
    this.#fromProto = fromProto;
  }

  /**
   * Returns the channel to a server, and creates it on first use.
   * @param endpoint host:port
   */
  channelTo(endpoint: string): GrpcChannel {
    let channel = this.#channelsByEndpoint.get(endpoint);
    if (channel === undefined) {
      channel = new GrpcChannel({ ...this.#settings, endpoint });
      this.#channelsByEndpoint.set(endpoint, channel);
    }
    return channel;
  }

  /**
   * Returns the services of the .proto file, or else asks the server of `channel` for `service`. If
   * the server lacks that service, the result has the names of its other services, without methods.
   * @throws Error if the server cannot be asked
   */
  async describe(service: string, channel: GrpcChannel): Promise<DescribedServices> {
    if (this.#fromProto !== undefined) return this.#fromProto;
    const { clock } = this.#settings;
    const source = `the server at ${channel.endpoint}`;
    const services = await describeService(channel, clock, service);
    if (services.has(service)) return { services, source };
    return { services: new Map((await listServices(channel, clock)).map((name) => [name, new Map()])), source };
  }

  close(): void {
    for (const channel of this.#channelsByEndpoint.values()) channel.close();
  }
}
