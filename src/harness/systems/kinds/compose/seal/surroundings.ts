// Asks the engine and this machine what a run could disturb.

import type { ContainerRuntimeClient } from 'testcontainers';
import { isPodman } from '../../../docker/docker-engine.ts';
import { enginePlace } from '../../../docker/engine-place.ts';
import { readListeners } from '../../../docker/links/listeners.ts';
import { engineAddresses } from '../../../docker/published-ports.ts';
import { isFree } from '../../../members/free-ports.ts';
import type { ComposeModel } from '../model.ts';
import { createHostTest } from './host-uses.ts';
import type { Neighbour } from './neighbours.ts';
import { isSamePort, listProjectPorts, type PortSurroundings, type ProjectPort } from './port-plan.ts';
import type { ProjectSettings } from './settings.ts';

const MAX_MACHINE_PORTS = 2_000;
/** Default ports that settings often leave out. */
const USUAL_PORTS = [80, 443, 3306, 5432, 5672, 6379, 27_017];

export async function surveyPorts(
  engine: ContainerRuntimeClient,
  model: ComposeModel,
  settings: ProjectSettings,
  neighbours: readonly Neighbour[],
): Promise<PortSurroundings> {
  const [{ kind }, { ofMembers }, podman] = await Promise.all([enginePlace(engine), engineAddresses(engine), isPodman(engine)]);
  const findHolder = async (port: ProjectPort): Promise<string | undefined> => {
    const container = neighbours.find(({ ports }) => ports.some((other) => isSamePort(port, other)));
    if (container !== undefined) return `the container ${container.name}`;
    const isLocal = (kind === 'here' || kind === 'forwarded') && ['', '0.0.0.0', '127.0.0.1'].includes(port.hostIp);
    // Only root may listen on a low port, so such a port would seem to be in use.
    const canTest = isLocal && port.protocol === 'tcp' && Number(port.published) >= 1_024;
    return canTest && !(await isFree(Number(port.published))) ? 'the program that listens there' : undefined;
  };
  const ports: ProjectPort[] = [];
  for (const port of listProjectPorts(model, settings, neighbours)) ports.push({ ...port, holder: await findHolder(port) });
  return { ports, isHost: createHostTest(ofMembers), hasBuiltInNames: kind !== 'here' || podman, canRelay: !podman };
}

/** Returns the ports of the engine's machine that members may want: those that are open, and those that `texts` name. */
export async function listMachinePorts(neighbours: readonly Neighbour[], texts: readonly string[]): Promise<number[]> {
  const { tcp, udp } = await readListeners('/proc/self');
  const open = [
    ...[...tcp, ...udp].map(({ port }) => port),
    ...neighbours.flatMap(({ ports }) => ports.map(({ published }) => published)),
  ];
  const named = texts.flatMap((text) => text.match(/(?<=\w:|port\W{1,4})\d{2,5}\b/gi) ?? []);
  return [...new Set([...USUAL_PORTS, ...open, ...named].map(Number))]
    .filter((port) => port > 0 && port < 65_536)
    .slice(0, MAX_MACHINE_PORTS);
}
