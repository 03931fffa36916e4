// The private network of a test suite, in which every server is watched, whoever has started it.

import type { Socket } from 'node:net';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { Listen } from '../../../runtime/listen.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { startProgram } from '../../../runtime/program.ts';
import { type connectPaused, connectThroughPeer } from '../namespaces/peer-connect.ts';
import { listenThroughPeer } from '../namespaces/peer-listen.ts';
import { LaunchError } from '../running-system.ts';
import { NetworkProcesses, readLineage } from './network-processes.ts';
import type { Lineage } from './process-roles.ts';
import { decodePort, DIRECT_HOSTS, LOOPBACKS } from './redirect-rules.ts';
import { ServerWatch, type ServerWatchOptions } from './server-watch.ts';
import { createEntrance, type SuiteNetwork, type WatchedServers } from './suite-network.ts';
import type { SuiteProxy } from './suite-proxy.ts';

export interface PrivateSuiteOptions extends Pick<ServerWatchOptions, 'configure'> {
  /** The arguments that start a program in the network, under the same process id. */
  readonly enter: readonly string[];
  readonly application: string;
  readonly proxy: SuiteProxy;
  readonly clock: Clock;
}

/** Both apply only to the private network. A compose file may publish port 80, and closed sockets slow the search for a caller. */
const NETWORK_SETTINGS = 'cd /proc/sys/net/ipv4 && echo 0 >ip_unprivileged_port_start && echo 64 >tcp_max_tw_buckets';

export class PrivateSuiteNetwork implements SuiteNetwork {
  readonly #options: PrivateSuiteOptions;
  readonly #cleanup = new AsyncDisposableStack();
  readonly #processes: NetworkProcesses;
  readonly #listen: Listen;
  readonly #connect: typeof connectPaused;
  readonly #ownPorts: number[] = [];
  /** The ports of the servers that their own process has called. */
  readonly #selfCalled = new Set<number>();

  constructor(options: PrivateSuiteOptions) {
    this.#options = options;
    const command = [...options.enter, process.execPath, sourcePath('harness/systems/suite/socket-program.ts')];
    const { child, ended } = startProgram(command, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'], detached: true });
    this.#cleanup.defer(() => void child.kill('SIGKILL'));
    this.#processes = new NetworkProcesses(known(child.pid, 'the network has been entered before'));
    const listen = listenThroughPeer(child);
    const fail = () => Promise.reject(new LaunchError("Windtunnel's process in the private network has ended. Run again"));
    // A container may have /proc/sys read-only, and works without these settings.
    const configured = options.configure(['/bin/sh', '-c', NETWORK_SETTINGS]).catch(() => {});
    this.#listen = (...args) => Promise.race([configured.then(() => listen(...args)), ended.then(fail)]);
    this.#connect = connectThroughPeer(child);
  }

  async listen(host: string, port: number, accept: (client: Socket) => void): Promise<number> {
    const chosen = await this.#listen(createEntrance(accept, this.#cleanup), port, host);
    this.#ownPorts.push(chosen);
    return chosen;
  }

  findCaller({ remotePort = 0 }: Socket, port: number): Lineage {
    return this.#processes.findCaller(remotePort, port);
  }

  listServers(): number[] {
    return this.#processes.list().filter((pid) => this.#options.proxy.roles.isApplication(readLineage(pid)));
  }

  async watch(port: number | undefined, signal: AbortSignal): Promise<WatchedServers> {
    const hasIpv6 = this.#processes.hasIpv6;
    const proxyPort = await this.listen(hasIpv6 ? '::' : '0.0.0.0', 0, (client) => this.#accept(client, servers));
    const servers: ServerWatch = new ServerWatch({
      ...this.#options,
      proxyPort,
      processes: this.#processes,
      ownPorts: this.#ownPorts,
      onUnwatched: (each) => this.#options.proxy.missed.set(each, 'address'),
    });
    await servers.open(hasIpv6).catch(explainFailure);
    return { port, ended: servers.follow(signal).catch(explainFailure) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cleanup.disposeAsync();
  }

  #accept(client: Socket, servers: ServerWatch): void {
    const wanted = decodePort(client.localAddress ?? '');
    const server = wanted && servers.find(wanted.port);
    if (wanted === undefined || server === undefined) return void client.destroy();
    const { port } = wanted;
    // A redirect in advance accepts both families, so the client has had no reason to try the other.
    const family = server.local.host === '::' ? wanted.family : server.local.host === '::1' ? 'ip6' : 'ip';
    this.#options.proxy.accept(client, this.findCaller(client, port), {
      member: this.#options.application,
      callee: server.isBrowser ? undefined : server.program,
      port,
      owner: server.owner,
      connect: () => this.#connect({ host: DIRECT_HOSTS[family], port, localAddress: LOOPBACKS[family] }),
      onOwnRequest: () => {
        if (this.#selfCalled.add(port).size > 1) servers.expectEphemeralServers();
      },
    });
  }
}

function explainFailure(error: unknown): never {
  const reason = errorMessage(error).split('\n')[0];
  throw new LaunchError(
    `the servers of the tests cannot be watched, because nft or ip failed: ${reason}. Install the packages nftables and iproute2, or use --app-network shared`,
    { cause: error },
  );
}
