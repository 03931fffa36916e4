// All links to one member, inside its link container. They listen on the member's own port numbers, so all callers share a
// listener, and the source address of a connection says whose it is.

import type { Socket } from 'node:net';
import type { Clock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { Random } from '../../../../runtime/random.ts';
import { poll } from '../../../../runtime/wait.ts';
import { type Address, resetSocket, type Route } from '../../../links/connection.ts';
import { LinkTable } from '../../../links/link-table.ts';
import { Link } from '../../../links/link.ts';
import { MemberPort } from '../../../links/member-port.ts';
import { CLIENT } from '../../../links/rule.ts';
import type { End } from '../../sockets/socket-tables.ts';
import { DatagramRelay } from './datagram-relay.ts';
import type { MemberLinksPlan, MemberPlace } from './link-protocol.ts';

/** A container may connect before the harness has told its address. Its connection waits this long for that. */
const IDENTIFY = { intervalMs: 10, timeoutMs: 2_000 };
const MAX_PORTS = 256;

interface Destination {
  /** Changes in place, so that a connection that a fault holds finds the member at its new address. */
  readonly upstream: { host: string; readonly port: number };
  /** Undefined while the member has no address. */
  port: MemberPort | undefined;
  /** Each link, with the callers that use it. */
  readonly links: Map<Link, readonly string[]>;
}

export class MemberLinks {
  readonly table: LinkTable;
  /** The member that has each IP address. */
  callers: ReadonlyMap<string, string> = new Map();
  readonly #plan: MemberLinksPlan;
  readonly #clock: Clock;
  readonly #destinations = new Map<number, Destination>();
  readonly #relays = new Map<number, DatagramRelay>();

  constructor(plan: MemberLinksPlan, clock: Clock) {
    this.#plan = plan;
    this.#clock = clock;
    this.table = new LinkTable(clock, new Random(plan.seed).fork(plan.member));
    // Faults may name a direction before its first connection.
    for (const from of [CLIENT, ...plan.callers]) this.table.route({ from, to: plan.member }, { host: '', port: 0 });
    for (const { listens, port } of plan.entrances) this.#addLink(this.#destination(port), listens, [CLIENT], () => CLIENT);
  }

  /** Follows the member to its address and ports. Resolves when the links accept connections as the member does. */
  async place({ address, tcp, udp }: MemberPlace): Promise<void> {
    const upstreamOf = ({ host, port }: End): Address => ({
      host: /^(0\.0\.0\.0|::)$/.test(host) ? (address ?? '') : host,
      port,
    });
    for (const { port } of tcp) if (this.#destinations.size < MAX_PORTS) this.#destination(port);
    const changes = [...this.#destinations].map(async ([port, destination]) => {
      const listener = tcp.find((each) => each.port === port);
      const host = listener === undefined ? address : upstreamOf(listener).host;
      if (host !== undefined && host === destination.upstream.host && destination.port !== undefined)
        return listener === undefined || destination.port.isOpen ? undefined : destination.port.follow('started');
      destination.port?.close();
      destination.port = undefined;
      if (host === undefined) return;
      destination.upstream.host = host;
      destination.port = new MemberPort(destination.upstream, this.#clock, () => this.update());
      // Polls find a known port sooner than the next list of listeners does.
      if (listener === undefined) await destination.port.follow('exited');
    });
    for (const upstream of udp.map(upstreamOf)) this.#relay(upstream);
    await Promise.all(changes);
    await this.update();
  }

  async stopping(): Promise<void> {
    await Promise.all([...this.#destinations.values()].map(async ({ port }) => port?.follow('stopping')));
  }

  /** Makes the links refuse while the member does. A link with a blocked caller listens, because a refusal could not cross. */
  async update(): Promise<void> {
    const changes = [...this.#destinations.values()].flatMap((destination) =>
      [...destination.links].map(([link, callers]) =>
        link
          .setRefusing(callers.every((from) => this.#refuses(from, destination)))
          .catch((error: unknown) => void process.stderr.write(`a link to ${this.#plan.member}: ${errorMessage(error)}\n`)),
      ),
    );
    await Promise.all(changes);
  }

  async close(): Promise<void> {
    for (const relay of this.#relays.values()) relay.close();
    for (const { port } of this.#destinations.values()) port?.close();
    await Promise.all([...this.#destinations.values()].flatMap(({ links }) => [...links.keys()].map((link) => link.close())));
    await this.table.close();
  }

  #destination(port: number): Destination {
    let destination = this.#destinations.get(port);
    if (destination === undefined) {
      destination = { upstream: { host: '', port }, port: undefined, links: new Map() };
      this.#destinations.set(port, destination);
      this.#addLink(destination, port, this.#plan.callers, ({ remoteAddress = '' }) =>
        this.callers.get(remoteAddress.replace(/^::ffff:/, '')),
      );
    }
    return destination;
  }

  #addLink(
    destination: Destination,
    port: number,
    callers: readonly string[],
    identify: (dialler: Socket) => string | undefined,
  ): void {
    const accept = async (dialler: Socket, carry: (route: Route) => void): Promise<void> => {
      // The connections of strangers count as the member's own, on which no fault acts.
      const from = identify(dialler) ?? (await poll(this.#clock, IDENTIFY, () => identify(dialler))) ?? this.#plan.member;
      if (dialler.destroyed) return;
      if (this.#refuses(from, destination)) resetSocket(dialler);
      else carry(this.#route(from, destination));
    };
    const listen = { host: this.#plan.host, port };
    const link = new Link({ listen, clock: this.#clock, forProbe: false, accept: (...args) => void accept(...args) });
    destination.links.set(link, callers);
  }

  #route(from: string, destination: Destination): Route {
    const route = this.table.route({ from, to: this.#plan.member }, destination.upstream);
    return { ...route, onRefusal: () => destination.port?.noteRefusal() };
  }

  #refuses(from: string, destination: Destination): boolean {
    if (destination.port?.isOpen === true) return false;
    const { forward, backward } = this.#route(from, destination);
    return (forward.state.rule.block ?? backward.state.rule.block) === undefined;
  }

  #relay(upstream: Address): void {
    const relay = this.#relays.get(upstream.port);
    if (relay !== undefined) relay.upstream = upstream;
    else if (this.#relays.size < MAX_PORTS)
      this.#relays.set(upstream.port, new DatagramRelay({ host: this.#plan.host, port: upstream.port }, upstream));
  }
}
