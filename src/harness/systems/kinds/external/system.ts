// Attaches to a running system. Faults can kill and pause members whose processes or containers the scenario names, and act on the
// packets of those containers. Everything is left running.

import type { ContainerRuntimeClient } from 'testcontainers';
import { withPackage } from '../../../../runtime/optional-package.ts';
import type { BorrowedNetwork } from '../../found/borrowed-network.ts';
import type { FoundPlace } from '../../found/found-place.ts';
import { FoundSystem, type FoundSystemOptions, SHARED_SWITCH } from '../../found/found-system.ts';
import { Guard } from '../../members/guard.ts';
import { startedOrStopped } from '../../members/launched-system.ts';
import { LaunchError } from '../../running-system.ts';
import type { LaunchContext, PacketFaults } from '../../system-kind.ts';
import type { ValidExternal } from './options.ts';

interface AttachExternalOptions
  extends FoundSystemOptions, Partial<Pick<LaunchContext, 'faults' | 'packetFaults' | 'seed' | 'signal'>> {
  readonly system: ValidExternal;
}

/**
 * Finds the members' processes and containers, without sending them any request.
 * @throws LaunchError if a process or container is missing; the system is left untouched
 */
export async function attachExternal(options: AttachExternalOptions): Promise<FoundSystem> {
  const { faults = [], packetFaults, seed = 0, logFolder, clock, signal } = options;
  const { members, endpoints, httpEndpoints } = options.system;
  const containers = new Map(
    members.flatMap(({ name, control }) => (control?.kind === 'container' ? [[name, control.container]] : [])),
  );
  const loadDocker = () => withPackage('testcontainers', 'containers need', () => import('../../docker/docker-engine.ts'));
  const engine = containers.size > 0 ? await (await loadDocker()).dockerEngine() : undefined;
  const guard = engine !== undefined && faults.length > 0 ? new Guard() : undefined;
  const unnamed = (endpoints.length > 0 ? endpoints : httpEndpoints).map((address) => ({ name: address, service: '', address }));
  const sharedSwitch = process.env[SHARED_SWITCH];
  const named = engine === undefined || sharedSwitch === undefined ? members : await leaveDownToTest(engine, members);
  const system = new FoundSystem(members.length > 0 ? named : unnamed, engine && { engine, guard }, options);
  system.cleanup.defer(async () => {
    await guard?.close();
    // A test that has started this run keeps the ports itself.
    if (sharedSwitch === undefined) system.notes.push(...system.moved.map(describeMove));
  });
  return startedOrStopped(system, async () => {
    await system.find();
    if (engine === undefined || guard === undefined || packetFaults === undefined) return;
    if (!faults.some(({ needs }) => needs.includes('network'))) return;
    if (members.some(({ control }) => control?.kind === 'process')) return;
    const { borrowNetwork } = await import('../../found/borrowed-network.ts');
    const own = { engine, containers, guard, faults: packetFaults, seed, logFolder, clock, signal };
    const network =
      sharedSwitch === undefined
        ? await borrowNetwork({ ...own, report: (event) => system.reportOwn(event) })
        : await (await import('../../found/shared-network.ts')).joinSharedNetwork(sharedSwitch);
    system.cleanup.defer(() => network.stop());
    await requireSupport(network, packetFaults);
    system.useNetwork(network);
  });
}

/** Takes the control from the containers that are paused or down. A fault of the test holds them so, and must outlast the run. */
function leaveDownToTest(engine: ContainerRuntimeClient, members: readonly FoundPlace[]): Promise<FoundPlace[]> {
  return Promise.all(
    members.map(async (member) => {
      if (member.control?.kind !== 'container') return member;
      const { State: state } = await engine.container.getById(member.control.container).inspect();
      return state.Running && !state.Paused ? member : { ...member, control: undefined };
    }),
  );
}

async function requireSupport(network: BorrowedNetwork, { problems, mechanisms }: PacketFaults): Promise<void> {
  if (problems.length > 0) throw new LaunchError(problems.join('\n'));
  await network.requireMechanisms(mechanisms);
}

function describeMove(member: string): string {
  return `the engine mapped other ports when it restarted ${member}, and the old ones worked only during the run. To keep them, give the container fixed host ports`;
}
