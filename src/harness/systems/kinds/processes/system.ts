import { join } from 'node:path';
import type { ProcessMember, ServiceDefinition } from './options.ts';
import type { Member } from '../../services/options.ts';
import { type LocalSystemOptions, unlessInterrupted } from '../../members/launched-system.ts';
import type { DiskModel } from '../../disk/vocabulary.ts';
import { known } from '../../../../runtime/assert.ts';
import { MemberDisks } from '../../disk/member-disks.ts';
import { MemberProcess } from './member.ts';
import type { PacketControl } from '../../network/packet-control.ts';
import { membershipOf } from './membership.ts';
import type { PrivateNetwork } from '../../network/private-network.ts';
import type { DataFiles, DisconnectControl, Membership } from '../../parts.ts';
import { directEndpointsOf, ownAddress, type Place, ServiceSystem } from '../../services/service-system.ts';
import type { MemberProfiling } from '../../members/member-profiling.ts';

export interface ProcessSystemOptions extends LocalSystemOptions {
  /** Base folder for the scenario's relative paths. */
  readonly folder: string;
  /** Returns the environment variables that the harness sets for a service. */
  readonly environment: (service: string) => Readonly<Record<string, string>>;
  readonly profiling?: MemberProfiling | undefined;
  /** The private network, with a namespace for each member. The system closes it when it stops. */
  readonly privateNetwork?: PrivateNetwork | undefined;
  /** Applies the faults of the private network, and is closed with it. */
  readonly packets?: PacketControl | undefined;
  /** If given, each data folder lies on a simulated disk. */
  readonly diskModel?: DiskModel | undefined;
}

export interface ProcessPlace extends Place<ProcessMember, ServiceDefinition> {
  readonly data: string;
}

export class ProcessSystem extends ServiceSystem<ProcessMember, ProcessPlace, MemberProcess> {
  readonly disconnecting: DisconnectControl | undefined;
  readonly simulatedDisks: MemberDisks;
  readonly disks: MemberDisks;
  readonly files: DataFiles;
  readonly membership: Membership;
  readonly #options: ProcessSystemOptions;
  /** The first member of each service. */
  readonly #firsts: readonly string[];

  constructor(options: ProcessSystemOptions, places: readonly ProcessPlace[]) {
    super(options, places);
    this.#options = options;
    this.network = options.packets;
    this.files = {
      folder: (member) =>
        known(
          places.find(({ name }) => name === member),
          `no such member: ${member}`,
        ).data,
    };
    this.disks = this.simulatedDisks = new MemberDisks({
      members: options.diskModel === undefined ? [] : places.map(({ name }) => name),
      model: options.diskModel ?? 'ext4',
      server: (member) => this.server(member),
      onFailure: (member, reason) => this.report({ type: 'disk-failed', member, reason, wallMs: this.clock.wallTime() }),
    });
    this.#firsts = places.filter(({ index }) => index === 0).map(({ name }) => name);
    this.showSockets();
    for (const { name, index, definition } of places) if (index >= definition.count - definition.spare) this.absent.add(name);
    this.membership = membershipOf({ places, absent: this.absent, server: (member) => this.server(member) });
    const { privateNetwork } = options;
    if (privateNetwork !== undefined)
      this.noteUnreadCalls("a system with network: 'private' has no proxies between its services");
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

  override async start(): Promise<void> {
    await super.start();
    for (const member of this.#firsts) await unlessInterrupted(() => this.server(member).runStep('setup'), this.#options.signal);
  }

  override async stop(): Promise<void> {
    // A step gets its grace period while the members still run.
    await Promise.all([...this.servers.values()].map((member) => member.cancelSteps()));
    await super.stop();
    await this.#options.packets?.close();
    await this.simulatedDisks.close();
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
      direct: directEndpointsOf(place),
      enter: privateNetwork?.enter(name),
      folder,
      run: `${process.pid}-${systemId}`,
      guard: this.guard,
      disk: this.simulatedDisks.of(name),
      environment: environment(service),
      profiling: this.#options.profiling,
      logFile: join(logFolder, `${name}.log`),
      clock: this.clock,
      onEvent: this.report,
    });
  }
}
