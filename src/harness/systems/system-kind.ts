// The interface of a kind of system. Each kind has a file in kinds/ and a line in its registry.

import type { z } from 'zod';
import type { Clock } from '../../runtime/clock.ts';
import type { AccessFiles } from '../../reference/rpc/access-files.ts';
import type { Capability, Member } from '../faults/system-control.ts';
import type { Descriptor } from '../options/options.ts';
import type { Cluster } from './running-system.ts';
import type { NodeTracing } from './reference/node-cluster.ts';
import type { TraceReceiverAddresses } from './members/tracing-environment.ts';

export type { Capability, Member };

/** A checked system, as data. Only its kind knows the other options. */
export interface SystemData {
  readonly kind: string;
}

/** Why a system lacks some capabilities. Each reason completes 'faults[0] (wipe) ...'. */
export type Lacks = Readonly<Partial<Record<Capability, string>>>;

export const NO_PACKET_DELAY = 'needs pods and Chaos Mesh: kubernetes({ chaosMesh: true })';

/** What members lack that are processes of this machine. */
export function lacksOfLocalProcesses(): Lacks {
  const { platform } = process;
  if (platform === 'linux') return {};
  return {
    pausing: `needs Linux, whose /proc proves that a process is stopped; this is ${platform}. Containers can be paused anywhere`,
  };
}

/** Where workloads without a client of their own keep their data. */
export interface Store {
  readonly protocol: 'sql' | 'etcd';
  /** Whether the protocol is only a default, so that the servers may as well be others. */
  readonly isAssumed?: boolean;
  /**
   * Offers separate tables for a warm-up before the load. Other systems get only the scheduled
   * requests, because each may matter to them.
   */
  readonly warmUp?: boolean;
}

/** What is known before the system runs. */
export interface SystemFacts {
  /** Name in results and messages. */
  readonly name: string;
  /** Whether the run starts and stops the system. Other systems keep running, with their data. */
  readonly isLaunched: boolean;
  /** Members that faults can act on. */
  readonly members: readonly Member[];
  /** Services that requests can address. Empty if all nodes are alike. */
  readonly services: readonly string[];
  readonly lacks: Lacks;
  readonly store?: Store | undefined;
  /** Whether it runs Windtunnel's own nodes, which report what they apply and when they lead. */
  readonly hasOurNodes: boolean;
  /**
   * Source of the programs, if two commits can differ in it: the scenario's folder, or the checkout
   * of Windtunnel.
   */
  readonly comesFrom?: 'folder' | 'windtunnel' | undefined;
  /** Requirements besides this program, such as 'a Docker engine'. */
  readonly needs: readonly string[];
  /** host:port, if known. */
  readonly endpoints?: readonly string[];
  readonly httpEndpoints?: readonly string[];
}

/** What a scenario allows besides its scheduled requests. */
export interface AskedFor {
  /** It names or uses the protocol of Windtunnel's nodes or etcd, so their telemetry is read. */
  readonly protocol: boolean;
  /** A threshold needs the members' metrics. */
  readonly metrics: boolean;
}

export interface LaunchContext {
  /** Default: nothing. */
  readonly askedFor?: AskedFor;
  /** Distinguishes this run's processes and containers from those of other runs. */
  readonly clusterId: string;
  /** Seed for jitter and loss on the links. */
  readonly seed: number;
  /** Base folder for the scenario's relative paths. */
  readonly folder: string;
  readonly dataFolder: string;
  readonly logFolder: string;
  readonly clock: Clock;
  /** Whether faults set clocks or slow disks. */
  readonly faultControl: boolean;
  /** Environment variables of each Windtunnel node, for known-bad variants. */
  readonly environment?: ((node: string) => Readonly<Record<string, string>>) | undefined;
  /** Path of the bin/windtunnel.js that starts nodes as processes. Default: ours. */
  readonly program?: string | undefined;
  /** Default: nothing is traced. */
  readonly tracing?: (NodeTracing & TraceReceiverAddresses) | undefined;
  /** Receives slow steps, such as the build of an image. */
  readonly onStep?: (step: string) => void;
}

export interface SystemAddresses {
  /** host:port of gRPC servers. */
  readonly endpoints: readonly string[];
  /** host:port of HTTP servers. */
  readonly httpEndpoints: readonly string[];
  /** Names of the nodes at `endpoints`. */
  readonly names: readonly string[];
  /** host:port of the members, by service. */
  readonly services?: Readonly<Record<string, readonly string[]>>;
  /** Where the reference cluster's reads go: the leader, or every node in turn. Default 'any'. */
  readonly reads?: 'leader' | 'any';
  /** Credentials that clients need for Windtunnel's nodes. Default: none. */
  readonly access?: AccessFiles;
}

export interface Launched {
  readonly cluster: Cluster;
  /** Metrics endpoints, bypassing the links. May be empty if the system was already running. */
  readonly metrics: readonly {
    /** Service name, unless the member is a Windtunnel node. */
    readonly job?: string;
    readonly instance: string;
    /** host:port */
    readonly endpoint: string;
    /** Default '/metrics'. */
    readonly path?: string | undefined;
  }[];
  readonly addresses: SystemAddresses;
}

export interface SystemKind<Valid extends SystemData = SystemData> extends Descriptor {
  readonly describes: 'system';
  /** Validates the scenario's options, and fills in defaults. */
  readonly schema: z.ZodType<Valid> & z.core.$ZodTypeDiscriminable;
  facts(system: Valid): SystemFacts;
  /** Starts the system or attaches to it. @throws LaunchError; then nothing is left running */
  launch(system: Valid, context: LaunchContext): Promise<Launched>;
}

/** For clusters whose nodes are all alike. */
export function launchedNodes(cluster: Cluster, more: Pick<SystemAddresses, 'reads'> = {}): Launched {
  const { nodes } = cluster;
  return {
    cluster,
    metrics: nodes.map(({ id, directHttpEndpoint }) => ({ instance: id, endpoint: directHttpEndpoint })),
    addresses: {
      endpoints: nodes.map(({ endpoint }) => endpoint),
      httpEndpoints: nodes.map(({ httpEndpoint }) => httpEndpoint),
      names: nodes.map(({ id }) => id),
      ...more,
    },
  };
}
