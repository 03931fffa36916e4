// Lists the containers that run beside the run, such as those of the user's own project.

import type { ContainerRuntimeClient } from 'testcontainers';
import { realPath } from '../../../../../runtime/real-path.ts';
import { HARNESS_LABEL } from '../../../docker/docker-engine.ts';
import { PROJECT_LABEL } from '../../../docker/hidden-settings.ts';
import { ENGINE_SOCKET } from '../model.ts';
import type { Publication } from '../ports.ts';

export interface Neighbour {
  readonly name: string;
  /** Name of the container's service, if Compose has made it. */
  readonly service: string | undefined;
  /** Whether the user has started the container from the folder of the run's compose file. */
  readonly isOfProject: boolean;
  readonly ports: readonly Publication[];
  readonly networks: readonly string[];
  /** Whether the container may act on the labels of others, as a proxy does. */
  readonly watchesEngine: boolean;
}

/** @param directory the folder of the compose file */
export async function listNeighbours(engine: ContainerRuntimeClient, directory: string): Promise<Neighbour[]> {
  const containers = await engine.container.dockerode.listContainers();
  return containers.map(
    ({ Id: id, Names: [name = id], Labels: labels, Ports: ports, Mounts: mounts, NetworkSettings: settings }) => {
      const isOfUser = !(HARNESS_LABEL in labels || 'org.testcontainers.ryuk' in labels);
      const folder = labels[`${PROJECT_LABEL}.working_dir`];
      return {
        name: name.replace(/^\//, ''),
        service: labels['com.docker.compose.service'],
        isOfProject: isOfUser && folder !== undefined && realPath(folder) === realPath(directory),
        ports: (ports ?? [])
          .filter(({ PublicPort: port }) => port > 0)
          .map((port) => ({
            hostIp: port.IP,
            published: String(port.PublicPort),
            target: port.PrivatePort,
            protocol: port.Type,
          })),
        networks: Object.keys(settings?.Networks ?? {}),
        watchesEngine:
          isOfUser && (mounts ?? []).some(({ Source: from, Destination: to }) => ENGINE_SOCKET.test(`${from} ${to}`)),
      };
    },
  );
}
