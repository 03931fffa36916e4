// Connects a private network to the internet, but not to the servers of this machine. It needs no privileges and no proxy setting.
//
// Every IPv4 address counts as local in that network, so a listener there can accept a connection to any address. This process then
// makes the real connection. Rules choose the packets that are delivered in this way. All others leave by the network card, and are
// dropped. Their connections show up in /proc, get a listener and a rule, and succeed when the client repeats its SYN after a second.

import type { Socket as UdpSocket } from 'node:dgram';
import { createServer, isIPv4, isIPv6, type Server, type Socket } from 'node:net';
import { attempt } from '../../../../runtime/attempt.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { type Listen, listen } from '../../../../runtime/listen.ts';
import { isLoopback } from '../../../../runtime/loopback.ts';
import { sourcePath } from '../../../../runtime/package-files.ts';
import { describeEnd, startProgram } from '../../../../runtime/program.ts';
import { repeatUntilAborted } from '../../../../runtime/wait.ts';
import { connectPaused, connectThroughPeer } from '../../namespaces/peer-connect.ts';
import { listenThroughPeer } from '../../namespaces/peer-listen.ts';
import { splice } from '../../namespaces/relay-wire.ts';
import { DNS_PORT } from '../../outside/boundary.ts';
import { tableOf } from '../../sockets/socket-reader.ts';
import { type End, formatEnd, type IpSocket, ipSockets } from '../../sockets/socket-tables.ts';
import { type Holder, HolderError } from '../holder.ts';
import type { MachineServers } from './machine-servers.ts';
import { listNameServers, relayQueries } from './name-servers.ts';
import { CARD, describeCard, listCardAddresses, prepareForCard, runIp } from './network-card.ts';

export interface GatewayOptions {
  readonly holder: Holder;
  readonly servers: MachineServers;
  readonly clock: Clock;
  /** Gets the address of each refused connection, as --allow-outside takes it. */
  readonly onBlocked: (address: string) => void;
}

/** Registries use these ports, so their connections must not wait for a second SYN. */
const WEB_PORTS = [80, 443];
const POLL_MS = 100;
/** All states of TCP but SYN_SENT and LISTEN. */
const OTHER_STATES = ['01', '03', '04', '05', '06', '07', '08', '09', '0B', '0C'];

/** The ports of this machine at which a gateway offers a build's own server. */
const publishedPorts = new Set<number>();

export class Gateway implements AsyncDisposable {
  readonly #options: GatewayOptions;
  readonly #cleanup = new AsyncDisposableStack();
  readonly #listen: Listen;
  readonly #connect: typeof connectPaused;
  /** The listeners in the private network, by their addresses. */
  readonly #entrances = new Map<string, Server>();
  /** The addresses among those that stand for a listener of this machine. */
  #mirrored: ReadonlySet<string> = new Set();
  readonly #sockets = new Set<Socket>();
  #attempts = '';

  private constructor(options: GatewayOptions, nameServers: readonly string[]) {
    const { holder, clock } = options;
    this.#options = options;
    const program = sourcePath('harness/systems/sandbox/network/gateway-program.ts');
    const command = [...holder.enterNetwork(), process.execPath, program, ...nameServers];
    const { child, ended } = startProgram(command, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'], detached: true });
    this.#cleanup.defer(() => void child.kill('SIGKILL'));
    child.on('message', ({ type, address }: { type: string; address: string }, socket: unknown) => {
      if (type === 'name server')
        relayQueries(
          this.#cleanup.adopt(socket as UdpSocket, (each) => void each.close()),
          address,
          clock,
        );
    });
    const listenInside = listenThroughPeer(child);
    const failure = ended.then((end) => new HolderError(`its gateway ended with ${describeEnd(end)}`));
    this.#listen = (...args) => Promise.race([listenInside(...args), failure.then((error) => Promise.reject(error))]);
    this.#connect = connectThroughPeer(child);
  }

  /** @throws HolderError if the kernel lacks veth or routing rules */
  static async open(options: GatewayOptions): Promise<Gateway> {
    const { holder, clock } = options;
    const nameServers = listNameServers();
    const addresses = listCardAddresses();
    await prepareForCard(holder);
    // An ordinary user must be able to listen on the ports of DNS and the web. Root can, also where /proc/sys is read-only.
    await holder.run('echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start; :');
    await runIp(holder, [
      ...describeCard(),
      `route add default dev ${CARD}`,
      `route add local 0.0.0.0/0 dev lo table local src ${addresses[0]}`,
      ...['127.0.0.0/8', ...addresses].map((address) => `rule add pref 1 to ${address} lookup local`),
      ...WEB_PORTS.map((port) => `rule add pref 1 ipproto tcp dport ${port} lookup local`),
      `rule add pref 1 ipproto udp dport ${DNS_PORT} lookup local`,
      'rule delete pref 0',
      ...nameServers.filter((each) => isIPv6(each) && !isLoopback(each)).map((each) => `address add ${each} dev lo`),
    ]);
    await using cleanup = new AsyncDisposableStack();
    const gateway = cleanup.use(new Gateway(options, nameServers));
    await Promise.all(WEB_PORTS.map((port) => gateway.#openEntrance({ host: '0.0.0.0', port })));
    const stopped = gateway.#cleanup.adopt(new AbortController(), (each) => each.abort());
    repeatUntilAborted(clock, POLL_MS, stopped.signal, () => gateway.#followAttempts()).catch(() => {});
    cleanup.move();
    return gateway;
  }

  /**
   * Listens wherever this machine has a listener. So a named server is reachable, a connection to any other can be reported, and a
   * program finds the same ports in use as outside. Call this before each program.
   */
  async mirrorMachine(): Promise<void> {
    const listeners = readWaiting(process.pid).filter(({ local, remote }) => !remote && !publishedPorts.has(local.port));
    const wanted = new Map(listeners.map(({ local }) => [formatEnd(local), local]));
    for (const address of this.#mirrored)
      if (!wanted.has(address)) {
        this.#entrances.get(address)?.close();
        this.#entrances.delete(address);
      }
    const added = [...wanted].filter(([address]) => !this.#entrances.has(address));
    this.#mirrored = new Set([...this.#mirrored, ...added.map(([address]) => address)].filter((each) => wanted.has(each)));
    // A program may have that port for a server of its own, and the network lacks the machine's addresses of IPv6.
    await Promise.allSettled(added.map(([, local]) => this.#openEntrance(local)));
  }

  /** Offers the servers that programs have left running on this machine's loopback, for programs outside the sandbox. */
  async publishServers(): Promise<void> {
    for (const { local, remote } of readWaiting(this.#options.holder.pid)) {
      if (remote !== undefined || this.#entrances.has(formatEnd(local))) continue;
      const host = { '0.0.0.0': '127.0.0.1', '::': '::1' }[local.host] ?? local.host;
      const server = this.#createServer((client) => this.#forward(client, this.#connect({ host, port: local.port })));
      // The other commit has usually started the same server.
      if ((await listen(server, local.port).catch(() => undefined)) === undefined) continue;
      publishedPorts.add(local.port);
      this.#cleanup.defer(() => void (publishedPorts.delete(local.port), server.close()));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#entrances.values()) server.close();
    for (const socket of this.#sockets) socket.destroy();
    await this.#cleanup.disposeAsync();
  }

  /** Reading the sockets walks those of the whole machine, so that happens only after a program has tried to connect. */
  async #followAttempts(): Promise<void> {
    const { holder } = this.#options;
    // The fifth figure of TCP is ActiveOpens.
    const attempts = /^Tcp:(?: -?\d+){5}/m.exec(attempt(() => tableOf(holder.pid, 'snmp')) ?? '')?.[0] ?? '';
    if (attempts === this.#attempts) return;
    this.#attempts = attempts;
    for (const { remote } of readWaiting(holder.pid)) {
      if (remote === undefined || !isIPv4(remote.host) || isLoopback(remote.host) || WEB_PORTS.includes(remote.port)) continue;
      // A listener on all addresses may have the port already.
      await this.#openEntrance(remote).catch(() => {});
      await runIp(holder, [`rule add pref 1 to ${remote.host} ipproto tcp dport ${remote.port} lookup local`]).catch(() => {});
    }
    await this.mirrorMachine();
  }

  async #openEntrance({ host, port }: End): Promise<void> {
    const server = this.#createServer((client) => this.#admit(client));
    await this.#listen(server, port, host);
    if (this.#cleanup.disposed) server.close();
    else this.#entrances.set(formatEnd({ host, port }), server);
  }

  #createServer(accept: (client: Socket) => Promise<void>): Server {
    return createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (client) => {
      this.#sockets.add(client);
      client.on('error', () => {}).once('close', () => this.#sockets.delete(client));
      accept(client).catch(() => client.resetAndDestroy());
    });
  }

  async #admit(client: Socket): Promise<void> {
    const { servers, onBlocked } = this.#options;
    const server = { host: (client.localAddress ?? '').replace(/^::ffff:/, ''), port: client.localPort ?? 0 };
    if (await servers.mayReach(server)) return this.#forward(client, connectPaused(server));
    onBlocked(isLoopback(server.host) ? `localhost:${server.port}` : formatEnd(server));
    client.resetAndDestroy();
  }

  async #forward(client: Socket, connecting: Promise<Socket>): Promise<void> {
    const upstream = await connecting;
    if (client.destroyed) upstream.destroy();
    else splice(client, upstream);
  }
}

/** Returns the sockets in the network of a process that listen, or that wait for the reply to their SYN. */
function readWaiting(pid: number): IpSocket[] {
  return ['tcp', 'tcp6'].flatMap((table) => ipSockets(attempt(() => tableOf(pid, table)) ?? '', 'TCP', () => true, OTHER_STATES));
}
