// A system whose members are processes and containers that something else has started.

import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { afterRestart, pausingOf } from '../members/launched-system.ts';
import { memberAt, type RunningSystem, type SystemEvent } from '../running-system.ts';
import { AttachedSystem } from './attached-system.ts';
import type { BorrowedNetwork } from './borrowed-network.ts';
import { type DockerAccess, FoundMember } from './found-member.ts';
import type { FoundPlace } from './found-place.ts';

/** Environment variable with the path of the Unix socket at which a test shares its switch. */
export const SHARED_SWITCH = 'WINDTUNNEL_SHARED_SWITCH';

export interface FoundSystemOptions extends Pick<RunningSystem, 'spans'> {
  /** Working directory of the commands that start members again. */
  readonly folder: string;
  readonly logFolder: string;
  readonly clock: Clock;
}

export class FoundSystem extends AttachedSystem<FoundMember> {
  readonly pausing = pausingOf((member) => this.server(member));
  readonly spans: RunningSystem['spans'];

  /** Steps that follow when the members have been left running. */
  readonly cleanup = new AsyncDisposableStack();
  readonly notes: string[] = [];
  #stopped: Promise<void> | undefined;

  /** @param docker set only if some members are containers */
  constructor(places: readonly FoundPlace[], docker: DockerAccess | undefined, options: FoundSystemOptions) {
    const { folder, logFolder, clock, spans } = options;
    super(clock);
    this.spans = spans;
    // Nothing is known about the data of a member that somebody else has set up.
    this.processes = { ...this.processes, seenOfReturn: () => 'came back' };
    this.members = places.map(({ name, address }) => memberAt(name, address));
    this.servers = new Map(
      places.flatMap((member) => {
        const { name, control } = member;
        if (control === undefined) return [];
        const logFile = join(logFolder, `${name}.log`);
        return [[name, new FoundMember({ member, control, folder, docker, logFile, clock, onEvent: this.report })] as const];
      }),
    );
  }

  find(): Promise<void> {
    return this.startServers();
  }

  /** Adds the parts `network` and `sockets`. The caller stops the network. */
  useNetwork(network: BorrowedNetwork): void {
    this.network = network.control;
    this.sockets = network.sockets;
    this.processes = afterRestart(this.processes, () => network.wire());
  }

  /** Records an event of a helper of the harness. */
  reportOwn(event: SystemEvent): void {
    this.report(event);
  }

  /** The members whose containers got other mapped ports at a restart. */
  get moved(): string[] {
    return [...this.servers.values()].filter(({ hasMovedPorts }) => hasMovedPorts).map(({ id }) => id);
  }

  override stop(): Promise<void> {
    this.#stopped ??= super.stop().then(() => this.cleanup.disposeAsync());
    return this.#stopped;
  }
}
