import { join } from 'node:path';
import type { ProcessMember, ServiceDefinition } from './options.ts';
import type { Member } from '../services/options.ts';
import type { LocalSystemOptions } from '../members/launched-system.ts';
import { MemberProcess } from './member.ts';
import type { PacketControl } from '../network/packet-control.ts';
import type { PrivateNetwork } from '../network/private-network.ts';
import type { DisconnectControl } from '../parts.ts';
import { directEndpointOf, ownAddress, type Place, ServiceSystem } from '../services/service-system.ts';

export interface ProcessSystemOptions extends LocalSystemOptions {
  /** Base folder for the scenario's relative paths. */
  readonly folder: string;
  /** By service. */
  readonly environment: (service: string) => Readonly<Record<string, string>>;
  /** Has a machine for each member. The system closes it when it stops. */
  readonly privateNetwork?: PrivateNetwork | undefined;
  /** Carries the faults of that network, and is closed with it. */
  readonly packets?: PacketControl | undefined;
}

export interface ProcessPlace extends Place<ProcessMember, ServiceDefinition> {
  readonly data: string;
}

export class ProcessSystem extends ServiceSystem<ProcessMember, ProcessPlace, MemberProcess> {
  readonly disconnecting: DisconnectControl | undefined;
  readonly #options: ProcessSystemOptions;

  constructor(options: ProcessSystemOptions, places: readonly ProcessPlace[]) {
    super(options, places);
    this.#options = options;
    this.network = options.packets;
    const { privateNetwork } = options;
    this.disconnecting = privateNetwork && {
      disconnect: (member) => privateNetwork.disconnect(member),
      reconnect: async (member) => {
        const last = this.events.findLast((event) => event.member === member && ['started', 'exited'].includes(event.type));
        if (last?.type === 'exited') await privateNetwork.forgetConnections(member);
        await privateNetwork.reconnect(member);
      },
      isConnected: (member) => privateNetwork.isConnected(member),
    };
  }

  override async stop(): Promise<void> {
    await super.stop();
    await this.#options.packets?.close();
    await this.#options.privateNetwork?.close();
  }

  protected memberOf({ data, host }: ProcessPlace, common: Member): ProcessMember {
    return { ...common, data, host: host?.address ?? '127.0.0.1' };
  }

  protected portOf({ ports }: ProcessPlace, port: string): number {
    return ports[port] as number;
  }

  protected peerAddress(to: ProcessPlace, port: string): string {
    return ownAddress(to, port);
  }

  protected makeServer(place: ProcessPlace, member: ProcessMember): MemberProcess {
    const { name, service, definition } = place;
    const { systemId, folder, logFolder, environment, privateNetwork } = this.#options;
    return new MemberProcess({
      member,
      service: definition,
      directEndpoint: directEndpointOf(place),
      enter: privateNetwork?.enter(name),
      folder,
      run: `${process.pid}-${systemId}`,
      guard: this.guard,
      environment: environment(service),
      logFile: join(logFolder, `${name}.log`),
      clock: this.clock,
      onEvent: this.report,
    });
  }
}
