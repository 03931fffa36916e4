// Starts a cluster of etcd servers as processes on loopback, with the defaults of etcd.
//
// All peers of an etcd server dial the same URL, so the harness cannot give each pair of servers its own link (proxy) address.
// But etcd uses the proxy in HTTP_PROXY, which may be a SOCKS 5 proxy. Each server gets its own proxy, so the proxy knows the
// caller, and the SOCKS request names the target. Go uses no proxy for loopback, so the peer URLs contain addresses reserved for
// documentation (RFC 5737), which need not exist.

import { join } from 'node:path';
import { EtcdEndpoint } from './api/etcd-api.ts';
import { CLIENT } from '../../../links/rule.ts';
import type { LinkPlan, SocksPlan } from '../../../links/link-table.ts';
import { reportedRoles } from '../../members/reported-roles.ts';
import { memberAt } from '../../running-system.ts';
import { EtcdProcess, findEtcd } from './member.ts';
import { EtcdRoles } from './roles.ts';
import {
  launchOnFreePorts,
  LINKS_LISTEN,
  LocalSystem,
  type LocalSystemOptions,
  pausingOf,
  startedOrStopped,
} from '../../members/launched-system.ts';

export interface EtcdSystemOptions extends LocalSystemOptions {
  /** Number of members, 1 to 9. */
  readonly nodes: number;
  /** Contains a folder for each server. */
  readonly dataFolder: string;
  /** Path, or a name to look up on PATH. */
  readonly binary: string;
  /** Set if the run takes CPU profiles. The servers are then started with pprof enabled. */
  readonly profiling?: unknown;
}

/**
 * Starts the etcd servers, and resolves when all have joined and respond.
 * @throws LaunchError; everything that was started is then stopped
 */
export function launchEtcd(options: EtcdSystemOptions): Promise<EtcdSystem> {
  const binary = findEtcd(options.binary);
  return launchOnFreePorts(options.nodes * 2, options.random, (ports) => {
    const system = new EtcdSystem({ ...options, binary }, ports);
    return startedOrStopped(system, () => system.start());
  });
}

/** A server's addresses, each as host:port: where it listens, and where its peers connect to it. */
interface Addresses {
  readonly id: string;
  readonly client: string;
  readonly peer: string;
  readonly advertisedPeer: string;
}

export class EtcdSystem extends LocalSystem<EtcdProcess> {
  readonly pausing = pausingOf((member) => this.server(member));
  readonly roles = reportedRoles(this.log, this.clock, { elects: true });
  readonly #options: EtcdSystemOptions;
  readonly #direct: readonly Addresses[];
  readonly #endpoints: ReadonlyMap<string, EtcdEndpoint>;
  #roles: EtcdRoles | undefined;

  constructor(options: EtcdSystemOptions, ports: readonly number[]) {
    super(options.clock);
    this.#options = options;
    this.showSockets();
    this.#direct = Array.from({ length: options.nodes }, (_, at) => {
      const peer = `127.0.0.1:${ports[options.nodes + at]}`;
      const advertisedPeer = options.links ? `192.0.2.${at + 1}:2380` : peer;
      return { id: `n${at + 1}`, client: `127.0.0.1:${ports[at]}`, peer, advertisedPeer };
    });
    this.#endpoints = new Map(this.#direct.map(({ id, client }) => [id, new EtcdEndpoint(client, options.clock)]));
  }

  async start(): Promise<void> {
    const { links } = this.#options;
    const ways = links
      ? await this.#waysThroughLinks(links.seed)
      : this.#direct.map(({ client }) => ({ client, proxy: undefined }));
    // etcd serves HTTP (its metrics, its JSON API) on the same port.
    this.members = this.#direct.map(({ id, client }, at) => memberAt(id, ways[at]?.client ?? client, client));
    this.servers = new Map(this.#direct.map((member, at) => [member.id, this.#server(member, ways[at]?.proxy)]));
    this.#roles = new EtcdRoles({
      endpoints: this.#endpoints,
      clock: this.clock,
      onEvent: this.report,
    });
    this.log.on(({ type, member }) => type === 'exited' && this.#roles?.forget(member));
    await this.startServers();
  }

  override async stop(): Promise<void> {
    await this.#roles?.stop();
    // Uses SIGKILL, because on SIGTERM a leader waits a long time for a successor, and all servers are stopping.
    await Promise.all(
      [...this.servers.values()].map((server) =>
        server.resume().then(
          () => server.kill(),
          () => server.kill(),
        ),
      ),
    );
    await super.stop();
    for (const endpoint of this.#endpoints.values()) endpoint.close();
  }

  /** Gives each server a link (proxy) for the clients' connections, and a SOCKS proxy for its own outgoing connections. */
  async #waysThroughLinks(seed: number): Promise<{ readonly client: string; readonly proxy: string }[]> {
    const clients = this.#direct.map(({ id, client }): LinkPlan => ({
      from: CLIENT,
      to: id,
      listen: LINKS_LISTEN,
      upstream: client,
    }));
    const proxies = this.#direct.map(({ id }): SocksPlan => ({
      from: id,
      listen: LINKS_LISTEN,
      routes: this.#direct
        .filter((peer) => peer.id !== id)
        .map((peer) => ({ to: peer.id, address: peer.advertisedPeer, upstream: peer.peer })),
    }));
    const addresses = await this.openLinks([...clients, ...proxies], seed, this.#options);
    return this.#direct.map((_, at) => ({
      client: addresses[at] as string,
      proxy: addresses[clients.length + at] as string,
    }));
  }

  #server({ id, client, peer, advertisedPeer }: Addresses, proxy: string | undefined): EtcdProcess {
    const { binary, systemId, dataFolder, logFolder } = this.#options;
    const advertisedClient = this.members.find((member) => member.id === id)?.endpoint ?? client;
    return new EtcdProcess({
      id,
      binary,
      arguments: [
        `--name=${id}`,
        `--data-dir=${join(dataFolder, id)}`,
        `--listen-client-urls=http://${client}`,
        `--advertise-client-urls=http://${advertisedClient}`,
        `--listen-peer-urls=http://${peer}`,
        `--initial-advertise-peer-urls=http://${advertisedPeer}`,
        `--initial-cluster=${this.#direct.map((member) => `${member.id}=http://${member.advertisedPeer}`).join(',')}`,
        `--initial-cluster-token=${systemId}`,
        '--logger=zap',
        '--log-outputs=stderr',
        ...(this.#options.profiling === undefined ? [] : ['--enable-pprof']),
      ],
      proxy,
      endpoint: this.#endpoints.get(id) as EtcdEndpoint,
      logFile: join(logFolder, `${id}.log`),
      clock: this.clock,
      onEvent: this.report,
    });
  }
}
