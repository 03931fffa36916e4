// Starts a cluster of Windtunnel nodes as processes on this machine, on loopback.

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { LinkPlan } from '../../../links/link-table.ts';
import { launchOnFreePorts, LINKS_LISTEN, startedOrStopped } from '../../members/launched-system.ts';
import { NodeCluster, type NodeClusterOptions } from './node-cluster.ts';
import type { NodeHome } from './node-process.ts';
import { spawnWindtunnel } from '../../members/process-handle.ts';
import type { MemberProfiling } from '../../members/member-profiling.ts';

export interface ProcessClusterOptions extends NodeClusterOptions {
  /** Contains a folder for each node. */
  readonly dataFolder: string;
  /** gRPC port of the first node. The others and the HTTP ports follow it. Default: free ports. */
  readonly firstPort?: number;
  /** Path of the bin/windtunnel.js that starts the nodes. Default: that of this installation. */
  readonly program?: string | undefined;
  readonly profiling?: MemberProfiling | undefined;
}

/**
 * Starts the nodes as processes, and resolves when all listen.
 * @throws LaunchError; everything that was started is then stopped
 */
export async function launchProcesses(options: ProcessClusterOptions): Promise<NodeCluster> {
  const { firstPort, nodes, random } = options;
  const start = (ports: readonly number[]) => {
    const cluster = new ProcessCluster(options, ports);
    return startedOrStopped(cluster, () => cluster.start());
  };
  return firstPort === undefined ? launchOnFreePorts(nodes * 2, random, start) : start(fixedPorts(firstPort, nodes));
}

function fixedPorts(first: number, nodes: number): number[] {
  return Array.from({ length: nodes * 2 }, (_, at) => first + at);
}

class ProcessCluster extends NodeCluster {
  readonly #options: ProcessClusterOptions;

  constructor(options: ProcessClusterOptions, ports: readonly number[]) {
    const places = Array.from({ length: options.nodes }, (_, at) => {
      const own = { grpc: `127.0.0.1:${ports[at]}`, http: `127.0.0.1:${ports[options.nodes + at]}` };
      return { id: `n${at + 1}`, listen: own, inside: own, outside: own };
    });
    super(options, places);
    this.#options = options;
    this.showSockets();
  }

  start(): Promise<void> {
    return this.startNodes(this.#options.tracing);
  }

  protected placeLinks(plans: readonly LinkPlan[]): readonly LinkPlan[] {
    return plans.map((plan) => ({ ...plan, listen: LINKS_LISTEN }));
  }

  protected addressOfLink(_: LinkPlan, listens: string): string {
    return listens;
  }

  protected home(id: string): NodeHome {
    const { dataFolder, environment, program, profiling } = this.#options;
    const data = join(dataFolder, id);
    const profiled = profiling?.attach(id, { variables: process.env }).variables;
    return {
      spawn: (args) =>
        Promise.resolve(spawnWindtunnel([...args, '--data', data], this.clock, { ...environment?.(id), ...profiled }, program)),
      deleteData: () => rm(data, { recursive: true, force: true }),
    };
  }
}
