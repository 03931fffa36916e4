// Starts a system of programs on this machine.

import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { sum } from '../../../../runtime/sum.ts';
import type { ValidProcesses } from './options.ts';
import { definition } from '../../services/options.ts';
import { LaunchError } from '../../running-system.ts';
import { isFree } from '../../members/free-ports.ts';
import { launchOnFreePorts, startedOrStopped } from '../../members/launched-system.ts';
import { type ProcessPlace, ProcessSystem, type ProcessSystemOptions } from './system.ts';
import { MAIN_PORT } from '../../services/service-system.ts';
import { HARNESS_ADDRESS } from '../../network/addresses.ts';
import { packetControl } from '../../network/packet-control.ts';
import { PrivateNetwork } from '../../network/private-network.ts';
import { type TraceReceiverAddresses, tracingEnvironment } from '../../members/tracing-environment.ts';

export interface ProcessesOptions extends Omit<ProcessSystemOptions, 'environment' | 'privateNetwork' | 'packets'> {
  readonly system: ValidProcesses;
  /** Contains a folder for each member. */
  readonly dataFolder: string;
  /** Seed for jitter on a private network. Default 0. */
  readonly seed?: number;
  /** Where members send their spans. Undefined if they need not send any. */
  readonly tracing?: TraceReceiverAddresses | undefined;
}

/** First port for services that specify no port. No search is needed, because on a private network every port is free. */
const FIRST_PRIVATE_PORT = 8_000;

/** Starts the members, and resolves when all are ready. @throws LaunchError; everything that was started is then stopped */
export function launchSystem(options: ProcessesOptions): Promise<ProcessSystem> {
  const { system, dataFolder } = options;
  const places = system.services.flatMap((service) => placesOf(service, dataFolder));
  // Members may run as other users, who must pass through this folder.
  chmodSync(dataFolder, 0o711);
  return system.network === 'private' ? launchOnPrivateNetwork(options, places) : launchOnLoopback(options, places);
}

async function launchOnLoopback(options: ProcessesOptions, places: readonly PlaceWithoutPorts[]): Promise<ProcessSystem> {
  for (const { name, fixed } of places)
    for (const [which, port] of Object.entries(fixed))
      if (!(await isFree(port)))
        throw new LaunchError(
          `${name} needs the port ${port}, which another program uses: stop it, or leave out the ${which === MAIN_PORT ? 'option port' : 'numbers in ports'}`,
        );
  const environment = environmentFor(options.tracing?.receiver);
  const count = sum(places, ({ free }) => free.length);
  return launchOnFreePorts(count, options.random, (ports) => {
    const left = [...ports];
    const system = new ProcessSystem(
      { ...options, environment },
      places.map((place) => withPorts(place, left)),
    );
    return startedOrStopped(system, () => system.start());
  });
}

async function launchOnPrivateNetwork(options: ProcessesOptions, places: readonly PlaceWithoutPorts[]): Promise<ProcessSystem> {
  const privateNetwork = await PrivateNetwork.open(places.map(({ name }) => name));
  try {
    const environment = environmentFor(await options.tracing?.receiverAt(HARNESS_ADDRESS));
    const { members, load } = privateNetwork;
    const packets = await packetControl({ members, load, clock: options.clock, seed: options.seed ?? 0 });
    const system = new ProcessSystem(
      { ...options, links: undefined, environment, privateNetwork, packets },
      places.map((place, at) => ({ ...withPorts(place, privatePorts(place)), host: privateNetwork.members[at] })),
    );
    return await startedOrStopped(system, () => system.start());
  } catch (error) {
    await privateNetwork.close();
    throw error;
  }
}

function environmentFor(traceReceiver: string | undefined): ProcessSystemOptions['environment'] {
  return (service) => (traceReceiver === undefined ? {} : tracingEnvironment(service, traceReceiver));
}

interface PlaceWithoutPorts extends Omit<ProcessPlace, 'ports'> {
  /** The ports that the scenario gives, by name. */
  readonly fixed: Readonly<Record<string, number>>;
  /** Names of the ports that need a free number. */
  readonly free: readonly string[];
}

function placesOf({ name: service, members, [definition]: own }: ValidProcesses['services'][number], dataFolder: string) {
  const { port, ports } = own;
  return members.map((name, index): PlaceWithoutPorts => ({
    name,
    index,
    service,
    definition: own,
    data: join(dataFolder, name),
    fixed: { ...(port !== undefined && { [MAIN_PORT]: port }), ...(!Array.isArray(ports) && ports) },
    free: [...(port === undefined ? [MAIN_PORT] : []), ...(Array.isArray(ports) ? ports : [])],
  }));
}

function privatePorts({ fixed, free }: PlaceWithoutPorts): number[] {
  const taken = Object.values(fixed);
  return Array.from({ length: free.length + taken.length }, (_, at) => FIRST_PRIVATE_PORT + at).filter(
    (port) => !taken.includes(port),
  );
}

/** Assigns a member's ports, and removes the free ports that it uses from `left`. */
function withPorts({ fixed, free, ...place }: PlaceWithoutPorts, left: number[]): ProcessPlace {
  return { ...place, ports: { ...fixed, ...Object.fromEntries(free.map((port) => [port, left.shift() as number])) } };
}
