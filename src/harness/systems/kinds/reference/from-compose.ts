// Attaches to a cluster that `docker compose up` started, and leaves it as it was.

import type { ContainerRuntimeClient } from 'testcontainers';
import { known } from '../../../../runtime/assert.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { AttachedSystem } from '../../found/attached-system.ts';
import { type RunningSystem, LaunchError } from '../../running-system.ts';
import { ComposeNode } from './compose-node.ts';
import { dockerEngine } from '../../docker/docker-engine.ts';
import { enginePlace, hostOfPublished } from '../../docker/engine-place.ts';
import { IMAGE_PORTS } from './image.ts';
import { pausingOf, startedOrStopped } from '../../members/launched-system.ts';
import type { ClusterEvent } from './node-process.ts';
import { EventLog } from '../../members/event-log.ts';
import { reportedRoles } from '../../members/reported-roles.ts';
import { nodeSpansAt } from './node-spans.ts';
import { invariantsOf } from './raft-invariants.ts';

export interface ComposeClusterOptions {
  /** Name of the compose project. Default: the only one that has nodes here. */
  readonly project?: string | undefined;
  readonly nodes: number;
  readonly logFolder: string;
  readonly clock: Clock;
}

const PROJECT_LABEL = 'com.docker.compose.project';
const SERVICE_LABEL = 'com.docker.compose.service';
/** Every container of the Windtunnel image has this label. */
const IMAGE_LABEL = 'windtunnel.image';

/**
 * Resolves when the role of every node is known.
 * @throws LaunchError if it fails; the cluster is left untouched
 */
export async function attachCompose(options: ComposeClusterOptions): Promise<RunningSystem> {
  const engine = await dockerEngine();
  const found = await findNodes(engine, options);
  const cluster = new ComposeCluster(engine, found, options);
  return startedOrStopped(cluster, () => cluster.listen());
}

interface FoundNode {
  readonly id: string;
  readonly project: string;
  readonly container: string;
  readonly grpc: string;
  readonly http: string;
}

class ComposeCluster extends AttachedSystem<ComposeNode> {
  readonly roles = reportedRoles(this.log, this.clock, { elects: true });
  readonly pausing = pausingOf((node) => this.server(node));
  readonly reports = new EventLog<ClusterEvent>();
  readonly spans = () => nodeSpansAt(this.members.map(({ directEndpoint }) => directEndpoint));
  readonly invariants = () => invariantsOf(this.reports.all);

  constructor(engine: ContainerRuntimeClient, found: readonly FoundNode[], { logFolder, clock }: ComposeClusterOptions) {
    super(clock);
    this.members = found.map(({ id, grpc, http }) => ({
      id,
      endpoint: grpc,
      httpEndpoint: http,
      directEndpoint: grpc,
      directHttpEndpoint: http,
    }));
    this.servers = new Map(
      found.map(({ id, container, http }) => [
        id,
        new ComposeNode({ id, engine, container, http, logFolder, clock, onEvent: this.report, reports: this.reports }),
      ]),
    );
  }

  async listen(): Promise<void> {
    await this.startServers();
    await Promise.all([...this.servers.values()].map((node) => node.sayRole()));
  }
}

/**
 * Finds the nodes' containers and published ports.
 * @throws LaunchError if the nodes do not match the options or do not all run
 */
async function findNodes(engine: ContainerRuntimeClient, options: ComposeClusterOptions): Promise<readonly FoundNode[]> {
  const { dockerode } = engine.container;
  const labels = [IMAGE_LABEL, options.project === undefined ? PROJECT_LABEL : `${PROJECT_LABEL}=${options.project}`];
  const all = await dockerode.listContainers({ all: true, filters: { label: labels } });
  const nodes = all
    .filter(({ Labels: own }) => /^n[1-9]$/.test(own[SERVICE_LABEL] ?? ''))
    .map((container) => ({
      ...container,
      id: known(container.Labels[SERVICE_LABEL], 'filtered'),
      project: known(container.Labels[PROJECT_LABEL], 'asked for'),
    }))
    .sort((a, b) => a.id.localeCompare(b.id));
  const running = nodes.filter(({ State: state }) => state !== 'exited' && state !== 'created');
  const projects = [...new Set((running.length > 0 ? running : nodes).map(({ project }) => project))].sort();
  const [project, another] = projects;
  if (project === undefined)
    throw new LaunchError(
      `no compose project${options.project === undefined ? '' : ` '${options.project}'`} has Windtunnel nodes in this Docker engine: start one with 'docker compose up -d'`,
    );
  if (another !== undefined)
    throw new LaunchError(
      `several compose projects have Windtunnel nodes: choose one with --target compose=NAME, from ${projects.join(', ')}`,
    );
  const own = nodes.filter((node) => node.project === project);
  if (own.length !== options.nodes)
    throw new LaunchError(
      `the scenario is for ${options.nodes} nodes, but the compose project '${project}' has ${own.length}. Run with --nodes ${own.length}, or change the compose file`,
    );
  const place = await enginePlace(engine);
  return own.map((node) => {
    if (node.State === 'paused')
      throw new LaunchError(
        `${node.id} of the compose project '${project}' is paused: 'docker compose unpause ${node.id}' resumes it`,
      );
    if (node.State !== 'running')
      throw new LaunchError(
        `${node.id} of the compose project '${project}' does not run (${node.State}): start it with 'docker compose up -d'`,
      );
    const published = (inside: number) => {
      const port = node.Ports.find(({ PrivatePort, PublicPort }) => PrivatePort === inside && PublicPort !== undefined);
      if (port === undefined)
        throw new LaunchError(
          `${node.id} of the compose project '${project}' does not publish its port ${inside} on this machine. Add that port to its \`ports\` in the compose file`,
        );
      const host = hostOfPublished(place, port.IP);
      if (host === undefined)
        throw new LaunchError(
          `${node.id} of the compose project '${project}' publishes its port ${inside} at ${port.IP} of the engine's machine, which cannot be reached from here: publish it at ${place.bindAddress}`,
        );
      return `${host}:${port.PublicPort}`;
    };
    return { id: node.id, project, container: node.Id, grpc: published(IMAGE_PORTS.grpc), http: published(IMAGE_PORTS.http) };
  });
}
