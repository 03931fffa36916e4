// Attaches to a running system. Faults can kill and pause members whose processes or containers the
// scenario names. Everything is left running.

import { join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { withPackage } from '../../../runtime/optional-package.ts';
import type { ValidExternal } from './options.ts';
import { AttachedCluster } from '../found/attached-system.ts';
import type { Cluster } from '../running-system.ts';
import { FoundMember } from '../found/found-member.ts';
import { startedOrStopped } from '../members/launched-system.ts';

export interface ExternalSystemOptions {
  readonly system: ValidExternal;
  /** Working directory of the commands in `start`. */
  readonly folder: string;
  readonly logFolder: string;
  readonly clock: Clock;
}

/**
 * Connects to nothing yet.
 * @throws LaunchError if a process or container is missing; the system is left untouched
 */
export async function attachExternal(options: ExternalSystemOptions): Promise<Cluster> {
  const { members } = options.system;
  const hasContainers = members.some(({ control }) => control?.kind === 'container');
  const containers = () => withPackage('testcontainers', 'containers need', () => import('../docker/docker-engine.ts'));
  const engine = hasContainers ? await (await containers()).dockerEngine() : undefined;
  const system = new ExternalSystem(options, engine);
  return startedOrStopped(system, () => system.find());
}

export class ExternalSystem extends AttachedCluster<FoundMember> {
  constructor({ system, folder, logFolder, clock }: ExternalSystemOptions, engine: ContainerRuntimeClient | undefined) {
    super(clock);
    const { members, endpoints, httpEndpoints } = system;
    const places =
      members.length > 0
        ? members.map(({ name, address }) => [name, address] as const)
        : (endpoints.length > 0 ? endpoints : httpEndpoints).map((address) => [address, address] as const);
    this.nodes = places.map(([id, address]) => ({
      id,
      endpoint: address,
      httpEndpoint: address,
      directEndpoint: address,
      directHttpEndpoint: address,
    }));
    this.processes = new Map(
      members.flatMap((member) => {
        const { name, control } = member;
        if (control === undefined) return [];
        const logFile = join(logFolder, `${name}.log`);
        const onEvent = this.handle.bind(this);
        return [[name, new FoundMember({ member, control, folder, engine, logFile, clock, onEvent })] as const];
      }),
    );
  }

  async find(): Promise<void> {
    await this.startProcesses();
  }
}
