// One process has all links: a listener for every ordered pair of members, and for every pair of load and member. So a one-way
// partition is a rule on one direction.

import { isIP } from 'node:net';
import { known } from '../../runtime/assert.ts';
import type { Clock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { Listen } from '../../runtime/listen.ts';
import type { Random } from '../../runtime/random.ts';
import { sum } from '../../runtime/sum.ts';
import { CallObserver, type ObservationPlan } from './recorder/tap/call-observer.ts';
import type { PackedReport } from './recorder/tap/packed-report.ts';
import type { ReportOrder } from './call-report.ts';
import type { Address, Route, Way } from './connection.ts';
import { DirectionState } from './direction-state.ts';
import { CallFaults } from './faults/call-faults.ts';
import { Link, type LinkOptions } from './link.ts';
import { type MemberChange, MemberPort } from './member-port.ts';
import { probe } from './probe.ts';
import { CallLog } from './recorder/call-log.ts';
import { CallRecorder } from './recorder/call-recorder.ts';
import type { CallReading, RecordedCalls } from './recorder/records.ts';
import { CLIENT, type Direction, type DirectedRule, type DirectionCounters, directionKey } from './rule.ts';
import { countSentResets } from './sent-resets.ts';
import { acceptSocks } from './socks.ts';
import { LinkError } from './link-error.ts';

/** Where no fault acts on statements, a sample shows a database's writes, tables and driver. More would slow a heavy load. */
const MAX_SAMPLED_MESSAGES = 30_000;

export interface LinkPlan {
  /** The side that opens the connections: a member's name, or CLIENT. */
  readonly from: string;
  /** The member that accepts the connections. */
  readonly to: string;
  /** host:port to listen on. Port 0 chooses a free one. */
  readonly listen: string;
  /** host:port of the member. */
  readonly upstream: string;
}

/**
 * One SOCKS 5 proxy for all outgoing links of a member. Needed for programs such as etcd, where all members dial a peer at the
 * same address. One link address for each pair is then impossible.
 */
export interface SocksPlan {
  /** The member that opens the connections. */
  readonly from: string;
  /** host:port to listen on. Port 0 chooses a free one. */
  readonly listen: string;
  readonly routes: readonly {
    /** The member that accepts the connections. */
    readonly to: string;
    /** The member's host:port as the connecting end knows it. The address need not exist. */
    readonly address: string;
    /** host:port of the member. */
    readonly upstream: string;
  }[];
}

/** A port of a member, and the links that lead to it. */
interface Destination {
  readonly member: string;
  readonly port: MemberPort;
  readonly links: Map<Link, Route>;
}

/**
 * All links (user-space proxies) of a system. The traffic from one sender to one receiver may use several links, such as one for
 * gRPC and one for HTTP.
 */
export class LinkTable {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #listenElsewhere: Listen | undefined;
  readonly #links: Link[] = [];
  readonly #directions = new Map<string, DirectionState>();
  /** By the port's host:port. */
  readonly #destinations = new Map<string, Destination>();
  readonly #callLog = new CallLog();
  #reading: CallReading | undefined;
  #observer: CallObserver | undefined;

  /** @param listenElsewhere see `LinkOptions` */
  constructor(clock: Clock, random: Random, listenElsewhere?: Listen) {
    this.#listenElsewhere = listenElsewhere;
    this.#clock = clock;
    this.#random = random;
  }

  /** Opens links. Resolves with host:port of each, in order. Throws LinkError. */
  open(plans: readonly (LinkPlan | SocksPlan)[]): Promise<string[]> {
    return Promise.all(plans.map((plan) => this.#openOne(plan)));
  }

  /** Makes the links read the calls on the connections that are opened from now on. */
  readCalls(reading: CallReading): void {
    this.#reading = reading;
    for (const state of this.#directions.values()) this.#addRecorder(state);
  }

  calls(): RecordedCalls {
    return { nowMs: this.#clock.now(), calls: this.#callLog.calls, statements: this.#callLog.statements };
  }

  /** Makes the links report the calls on the connections that are opened from now on. Unlike `readCalls`, it serves no fault. */
  observeCalls(plan: ObservationPlan): void {
    this.#observer = new CallObserver(plan, this.#clock);
  }

  takeReport(order?: ReportOrder): PackedReport {
    return known(this.#observer, 'observeCalls comes first').take(order);
  }

  /** Returns the route of a connection that another listener has accepted. Rules and counters then know its two directions. */
  route({ from, to }: Direction, upstream: Address): Route {
    return { ...this.#route({ from, to }, 'unused:0'), upstream };
  }

  /** Applies fault rules together, under one name. If it throws LinkError, nothing has changed. */
  apply(name: string, rules: readonly DirectedRule[]): void {
    const found = rules.map(({ rule, ...direction }) => ({ rule, state: this.#direction(direction) }));
    for (const { state, rule } of found) state.setRule(name, rule);
    void this.#updateLinks();
  }

  /** Lifts all rules with this name. */
  lift(name: string): void {
    for (const state of this.#directions.values()) state.liftRule(name);
    void this.#updateLinks();
  }

  /** Makes the links to a member refuse connections when the member does. Resolves when they have followed the change. */
  async follow(member: string, change: MemberChange): Promise<void> {
    const own = [...this.#destinations.values()].filter((destination) => destination.member === member);
    await Promise.all(own.map(({ port }) => port.follow(change)));
    await this.#updateLinks(own);
  }

  /** Resets all connections between the given senders and receivers. Returns the number of connections. */
  reset(directions: readonly Direction[]): number {
    const found = directions.map((direction) => this.#direction(direction));
    return sum(found, (state) => state.resetAll());
  }

  counters(): DirectionCounters[] {
    const atMs = this.#clock.now();
    const resets = countSentResets();
    const ownPolls = sum(this.#destinations.values(), ({ port }) => port.refusedPolls);
    return [...this.#directions.values()].map(({ direction, counters, isDialler, calls, dead }) => ({
      ...direction,
      atMs,
      ...counters,
      isDialler,
      ...(calls !== undefined && { calls: calls.recorder.counters() }),
      ...(dead !== undefined && { dead: { ...dead } }),
      ...(resets !== undefined && { resetsOfMachine: Math.max(0, resets - ownPolls) }),
    }));
  }

  /** Measures the latency from a sender to a receiver. See `probe`. Throws LinkError. */
  probe(direction: Direction, messages: number, timeoutMs: number): Promise<number[]> {
    return probe({ state: this.#direction(direction), messages, timeoutMs, clock: this.#clock });
  }

  async close(): Promise<void> {
    for (const state of this.#directions.values()) state.close();
    for (const { port } of this.#destinations.values()) port.close();
    await Promise.all(this.#links.map((link) => link.close()));
  }

  async #openOne(plan: LinkPlan | SocksPlan): Promise<string> {
    const listen = addressOf(plan.listen);
    const options = { listen, clock: this.#clock, forProbe: false, listenElsewhere: this.#listenElsewhere };
    const link = 'routes' in plan ? new Link({ ...options, accept: this.#socks(plan) }) : this.#plainLink(plan, options);
    try {
      const port = await link.listen();
      this.#links.push(link);
      return `${listen.host}:${port}`;
    } catch (error) {
      const reason = errorMessage(error);
      const name = 'routes' in plan ? `links of ${plan.from}` : `link ${directionKey(plan)}`;
      throw new LinkError(
        `the ${name} cannot listen on ${plan.listen}: ${reason}. Stop any other program that uses that address, and run again`,
        { cause: error },
      );
    }
  }

  #plainLink({ from, to, upstream }: LinkPlan, options: Omit<LinkOptions, 'accept'>): Link {
    const destination = this.#destination(to, upstream);
    const route = { ...this.#route({ from, to }, upstream), onRefusal: () => this.#noteRefusal({ from, to }, destination?.port) };
    const link = new Link({ ...options, accept: (_, carry) => carry(route) });
    destination?.links.set(link, route);
    return link;
  }

  #noteRefusal(edge: Direction, port: MemberPort | undefined): void {
    port?.noteRefusal();
    this.#observer?.noteRefusal(edge, () => port?.isOpen === false);
  }

  /** Returns undefined for a host name that needs DNS, because polls would look it up many times a second. */
  #destination(member: string, upstream: string): Destination | undefined {
    const address = addressOf(upstream);
    if (isIP(address.host) === 0 && address.host !== 'localhost') return undefined;
    const destination: Destination = this.#destinations.getOrInsertComputed(upstream, () => ({
      member,
      port: new MemberPort(address, this.#clock, () => this.#updateLinks([destination])),
      links: new Map(),
    }));
    return destination;
  }

  async #updateLinks(destinations: readonly Destination[] = [...this.#destinations.values()]): Promise<void> {
    await Promise.all(
      destinations.flatMap(({ port, links }) => [...links].map(([link, route]) => link.setRefusing(isRefusing(port, route)))),
    );
  }

  #socks({ from, routes }: SocksPlan): LinkOptions['accept'] {
    const byAddress = new Map(
      routes.map(({ to, address, upstream }) => {
        const port = this.#destination(to, upstream)?.port;
        return [
          address,
          { port, route: { ...this.#route({ from, to }, upstream), onRefusal: () => this.#noteRefusal({ from, to }, port) } },
        ];
      }),
    );
    const find = (address: string): Route | 'refused' | undefined => {
      const found = byAddress.get(address);
      return found && isRefusing(found.port, found.route) ? 'refused' : found?.route;
    };
    return (dialler, carry) => acceptSocks<Route>(dialler, find, carry);
  }

  #route({ from, to }: Direction, upstream: string): Route {
    return {
      upstream: addressOf(upstream),
      forward: this.#way({ from, to }),
      backward: this.#way({ from: to, to: from }),
      openTap: () => this.#observer?.tap({ from, to }),
    };
  }

  #way({ from, to }: Direction): Way {
    const key = directionKey({ from, to });
    let state = this.#directions.get(key);
    if (state === undefined) {
      state = new DirectionState({ from, to }, this.#clock, this.#random.fork(key));
      this.#directions.set(key, state);
      this.#addRecorder(state);
    }
    return { state, counters: state.counters };
  }

  #addRecorder(state: DirectionState): void {
    const { direction } = state;
    const isOfLoad = direction.from === CLIENT;
    if (state.calls !== undefined || this.#reading === undefined || (isOfLoad && !this.#reading.includesLoad)) return;
    const recorder = new CallRecorder({
      direction,
      ...(!this.#reading.includesLoad && { maxMessages: MAX_SAMPLED_MESSAGES }),
      log: this.#callLog,
      keepsCalls: this.#reading.keepsCalls && !isOfLoad,
      clock: this.#clock,
    });
    state.calls = { recorder, faults: new CallFaults(this.#clock, this.#random.fork(`calls ${directionKey(direction)}`)) };
    state.calls.faults.setRules(state.rule);
  }

  #direction(direction: Direction): DirectionState {
    const key = directionKey(direction);
    const state = this.#directions.get(key);
    if (state === undefined)
      throw new LinkError(
        `no fault proxy carries traffic in the direction ${key}; the known directions are: ${[...this.#directions.keys()].join(', ') || 'none'}`,
      );
    return state;
  }
}

/** A blocked link goes on accepting, because a refusal could not cross the blocked network. */
function isRefusing(port: MemberPort | undefined, { forward, backward }: Route): boolean {
  return port?.isOpen === false && (forward.state.rule.block ?? backward.state.rule.block) === undefined;
}

function addressOf(text: string): Address {
  const [, host, port] = /^(.+):(\d+)$/.exec(text) ?? [];
  if (host === undefined || port === undefined) throw new LinkError(`the link address '${text}' must have the form host:port`);
  return { host, port: Number(port) };
}
