// Starts a system of programs on this machine.

import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import type { ValidProcesses } from './options.ts';
import { definition } from '../services/options.ts';
import { LaunchError } from '../running-system.ts';
import { isFree } from '../members/free-ports.ts';
import { launchOnFreePorts, startedOrStopped } from '../members/launched-system.ts';
import { type ProcessPlace, ProcessSystem, type ProcessSystemOptions } from './system.ts';
import { MAIN_PORT } from '../services/service-system.ts';
import { tracingEnvironment } from '../members/tracing-environment.ts';

export interface ProcessesOptions extends Omit<ProcessSystemOptions, 'environment'> {
  readonly system: ValidProcesses;
  /** Contains a folder for each member. */
  readonly dataFolder: string;
  /** OTLP/HTTP URL for the members' spans, with its path. Undefined if they need not send any. */
  readonly traceReceiver?: string | undefined;
}

/** Resolves when every member is ready. @throws LaunchError; then nothing is left running */
export async function launchSystem(options: ProcessesOptions): Promise<ProcessSystem> {
  const { system, dataFolder, random, traceReceiver } = options;
  const places = system.services.flatMap((service) => placesOf(service, dataFolder));
  for (const { name, fixedPort } of places)
    if (fixedPort !== undefined && !(await isFree(fixedPort)))
      throw new LaunchError(
        `${name} needs the port ${fixedPort}, which another program uses: stop it, or leave out the option port`,
      );
  // Members may run as other users, who must pass through this folder.
  chmodSync(dataFolder, 0o711);
  const environment = (service: string) => (traceReceiver === undefined ? {} : tracingEnvironment(service, traceReceiver));
  const count = places.reduce((sum, { free }) => sum + free.length, 0);
  return launchOnFreePorts(count, random, (ports) => {
    const system = new ProcessSystem({ ...options, environment }, withPorts(places, ports));
    return startedOrStopped(system, () => system.start());
  });
}

interface PlaceWithoutPorts extends Omit<ProcessPlace, 'ports'> {
  readonly fixedPort: number | undefined;
  /** Names of the ports that need a free number. */
  readonly free: readonly string[];
}

function placesOf({ name: service, members, [definition]: own }: ValidProcesses['services'][number], dataFolder: string) {
  return members.map((name, index): PlaceWithoutPorts => ({
    name,
    index,
    service,
    definition: own,
    data: join(dataFolder, name),
    fixedPort: own.port,
    free: [...(own.port === undefined ? [MAIN_PORT] : []), ...own.ports],
  }));
}

function withPorts(places: readonly PlaceWithoutPorts[], ports: readonly number[]): ProcessPlace[] {
  const left = [...ports];
  return places.map(({ fixedPort, free, ...place }) => ({
    ...place,
    ports: {
      ...(fixedPort !== undefined && { [MAIN_PORT]: fixedPort }),
      ...Object.fromEntries(free.map((port) => [port, left.shift() as number])),
    },
  }));
}
