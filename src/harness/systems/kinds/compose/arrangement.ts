// Gives each member its own service, ports and environment variables in the compose model (the parsed compose file).

import { known } from '../../../../runtime/assert.ts';
import { controlGroupOf } from '../../docker/docker-engine.ts';
import { type EnginePlace, enginePlace, receiverBy, wayBack } from '../../docker/engine-place.ts';
import { isFree } from '../../members/free-ports.ts';
import type { TraceReceiverAddresses } from '../../members/tracing-environment.ts';
import { LaunchError } from '../../running-system.ts';
import type { ComposeModel } from './model.ts';
import type { ServiceOutline } from './outline.ts';
import type { ComposeProject } from './project.ts';
import { networkOwner, openInternalNetworks, publish } from './publishing.ts';
import { splitReplicas } from './replicas.ts';
import { needsComposeToStart, needsOf } from './startup.ts';
import { type Created, insidePorts } from './places.ts';
import { setVariables } from './variables.ts';

export interface ArrangementOptions {
  readonly tracing?: TraceReceiverAddresses | undefined;
  readonly onNote: (note: string) => void;
}

/** Rewrites `model` in place, and removes the ports that it publishes from `freePorts`. @throws LaunchError */
export async function arrange(
  model: ComposeModel,
  outline: readonly ServiceOutline[],
  freePorts: number[],
  project: ComposeProject,
  { tracing, onNote }: ArrangementOptions,
): Promise<Omit<Created, 'container'>[]> {
  const [place, controlGroup] = await Promise.all([enginePlace(project.engine), controlGroupOf(project.engine)]);
  splitReplicas(model, outline);
  openInternalNetworks(model);
  // If the harness runs in a container, that container must join the members' networks. So create the networks first.
  if (tracing !== undefined && place.kind === 'around') await project.create(model);
  const receivers = new Map<string, string>();
  const receiverIn = async (network: string | undefined): Promise<string | undefined> => {
    if (tracing === undefined || network === undefined) return undefined;
    if (!receivers.has(network)) receivers.set(network, await receiverBy(await wayBack(project.engine, network), tracing));
    return receivers.get(network);
  };
  const files = [model.secrets, model.configs].flatMap((some) => Object.values(some ?? {}));
  const hasInlineFiles = files.some((each) => each?.file === undefined);
  const places: Omit<Created, 'container'>[] = [];
  for (const service of outline)
    for (const [index, name] of service.members.entries()) {
      const own = known(model.services?.[name], `the model has ${name}`);
      if (controlGroup !== undefined) own.cgroup_parent ??= controlGroup;
      const receiver = service.isJob ? undefined : await receiverIn(networkTowardsUs(model, name, project.name, place));
      const elsewhere = setVariables(own, name, service, receiver);
      if (elsewhere !== undefined && index === 0)
        onNote(
          `${service.name} sends its spans to another collector. For the run to get them, give it \`env: { ${elsewhere}: undefined }\``,
        );
      const ports = await publishAll(model, name, insidePorts(service), place, freePorts);
      const host = { address: place.host, directAddress: place.host };
      const start = { needs: needsOf(own), isByCompose: project.mayBeV1 || needsComposeToStart(own, hasInlineFiles) };
      places.push({ name, index, outline: service, ports, host, start });
    }
  return places;
}

/** Returns the network through which a member reaches the harness. Undefined if the member has no network. */
function networkTowardsUs(model: ComposeModel, member: string, project: string, { kind }: EnginePlace): string | undefined {
  const { networks = { default: null }, network_mode: mode } = networkOwner(model, member);
  if (mode === 'none') return undefined;
  // Otherwise use the default network, 'bridge'. Every network can reach the Docker host's address in the default network.
  return kind === 'around' && mode === undefined ? `${project}_${Object.keys(networks)[0]}` : 'bridge';
}

/**
 * Publishes a member's ports, and returns the published port for each name.
 * @throws LaunchError if a member on the host network needs a port that another program uses
 */
async function publishAll(
  model: ComposeModel,
  member: string,
  inside: Readonly<Record<string, number>>,
  place: EnginePlace,
  freePorts: number[],
): Promise<Record<string, number>> {
  const isOnThisMachine = networkOwner(model, member).network_mode === 'host' && place.kind === 'here';
  const ports: Record<string, number> = {};
  for (const [name, port] of Object.entries(inside)) {
    if (isOnThisMachine && !(await isFree(port)))
      throw new LaunchError(`${member} needs the port ${port} of this machine, which another program uses: stop it first`);
    const outside = publish(model, member, port, place, freePorts);
    if (outside !== undefined) ports[name] = outside;
  }
  return ports;
}
