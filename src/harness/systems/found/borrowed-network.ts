// The part `network` of containers that somebody else has started.

import type { ContainerRuntimeClient } from 'testcontainers';
import { ContainerSwitch, type ContainerSwitchOptions } from '../docker/container-switch.ts';
import { removeMadeFor } from '../docker/docker-cleanup.ts';
import { uniqueName } from '../docker/docker-network.ts';
import type { Guard } from '../members/guard.ts';
import type { NetworkControl, Sockets } from '../parts.ts';
import type { SystemEvent } from '../running-system.ts';
import { inspectRunning } from './found-container.ts';

export interface BorrowedNetwork {
  readonly control: NetworkControl;
  readonly sockets: Sockets;
  /** Resolves when the containers that run now are connected to the switch. */
  wire(): Promise<void>;
  /** @throws LaunchError that says which of these kernel features the engine lacks */
  requireMechanisms(names: readonly string[]): Promise<void>;
  /** Removes the faults, and all that was added to the containers. Never rejects. */
  stop(): Promise<void>;
}

export interface BorrowOptions extends Pick<
  ContainerSwitchOptions,
  'faults' | 'laterMechanisms' | 'seed' | 'logFolder' | 'clock' | 'signal'
> {
  readonly engine: ContainerRuntimeClient;
  /** The name or ID of each member's container. */
  readonly containers: ReadonlyMap<string, string>;
  /** Removes the switch if this process is killed. */
  readonly guard: Guard;
  /** Receives an event if the switch exits by itself. */
  readonly report: (event: SystemEvent) => void;
}

/** Starts a switch, and connects the containers to it. @throws LaunchError; the containers are then as before */
export async function borrowNetwork({ containers, guard, report, ...options }: BorrowOptions): Promise<BorrowedNetwork> {
  const { engine } = options;
  const members = await Promise.all(
    // The engine's events name a container by its name, without the slash.
    [...containers].map(async ([id, given]) => ({
      id,
      container: (await inspectRunning(engine, id, given)).Name.slice(1),
      ports: [],
    })),
  );
  const owner = uniqueName('attached');
  await guard.watchSwitch(owner);
  let started: ContainerSwitch | undefined;
  const stop = async (): Promise<void> => {
    await started?.stop();
    await removeMadeFor(engine, owner);
  };
  try {
    const control = await ContainerSwitch.start({ ...options, owner, members, borrows: true });
    started = control;
    await control.connect(report);
    return {
      control,
      sockets: control.sockets,
      wire: () => control.wireSoon(),
      requireMechanisms: async (names) => control.requireMechanisms(names),
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}
