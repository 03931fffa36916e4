// A running system of services. Subclasses decide whether members are programs or containers.

import { known } from '../../../runtime/assert.ts';
import type { LinkGap } from '../../links/call-report.ts';
import type { ObservationPlan } from '../../links/recorder/tap/call-observer.ts';
import { CLIENT } from '../../links/rule.ts';
import type { LinkPlan } from '../../links/link-table.ts';
import { command, type CommonDefinition, environment, type ForMember, type Member } from './options.ts';
import type { DataControl, Roles } from '../parts.ts';
import { LaunchError, memberAt } from '../running-system.ts';
import { Guard } from '../members/guard.ts';
import { LINKS_LISTEN, LocalSystem, type LocalSystemOptions, pausingOf, unlessInterrupted } from '../members/launched-system.ts';
import { reportedRoles } from '../members/reported-roles.ts';
import { Cleanups } from './cleanups.ts';
import { valueFor } from './member-values.ts';
import { RoleWatch } from './role-watch.ts';
import type { ServerProcess } from '../members/server-process.ts';
import { startOrder } from './start-order.ts';

type Definition<M> = CommonDefinition<M> & { readonly command?: ForMember<readonly string[], M> | undefined };

/** A member before its start. `M` is what its service's functions receive. */
export interface Place<M, D extends Definition<M> = Definition<M>> {
  readonly name: string;
  readonly index: number;
  readonly service: string;
  readonly definition: D;
  /** The member's addresses on a private network. No fault acts on `directAddress`. Default 127.0.0.1. */
  readonly host?: { readonly address: string; readonly directAddress: string } | undefined;
  /** Ports on its host, by name. A member that does not listen has no `MAIN_PORT`. */
  readonly ports: Readonly<Record<string, number>>;
}

export interface MemberServer extends ServerProcess {
  wipe(): Promise<string>;
}

export const MAIN_PORT = '';

/** The launch names a member that is not ready after this time. */
const SLOW_START_MS = 2_000;

export abstract class ServiceSystem<
  M extends Member,
  P extends Place<M>,
  Server extends MemberServer,
> extends LocalSystem<Server> {
  readonly pausing = pausingOf((member) => this.server(member));
  readonly data: DataControl = { wipe: (member) => this.server(member).wipe() };
  readonly roles: Roles | undefined;
  readonly notes: string[] = [];
  readonly linkGaps: LinkGap[] = [];
  /** Undefined if no calls are to be read, or if the system has only one service. */
  protected readonly observation: ObservationPlan | undefined;
  readonly #options: LocalSystemOptions;
  readonly #places: readonly P[];
  protected readonly guard = new Guard();
  /** Members that do not belong to the system now, and do not start with it. */
  protected readonly absent = new Set<string>();
  /** The host:port of each link, by `linkKey`. */
  #links: ReadonlyMap<string, string> = new Map();
  /** For each service, the services that must be ready first. */
  #order = new Map<string, string[]>();
  #roles: RoleWatch | undefined;
  readonly #cleanups = new Cleanups(this.clock, (warning) => process.stderr.write(`windtunnel: ${warning}\n`));
  /** The members that are slow to start, and not ready yet. */
  readonly #awaited = new Set<string>();
  #isStopping = false;

  constructor(options: LocalSystemOptions, places: readonly P[]) {
    super(options.clock);
    this.#options = options;
    this.#places = places;
    if (options.observesCalls === true && new Set(places.map(({ service }) => service)).size > 1)
      this.observation = { services: Object.fromEntries(places.map(({ name, service }) => [name, service])) };
    const serviceOf = (member: string) => places.find(({ name }) => name === member)?.service;
    const answers = (service?: string) =>
      this.#roles?.describe((member) => service === undefined || serviceOf(member) === service);
    // `elects` is false, because a user's system need not replace a lost leader.
    if (places.some(({ definition }) => definition.role))
      this.roles = reportedRoles(this.log, this.clock, { elects: false, serviceOf, answers });
    this.log.on(({ type, member }) => type === 'exited' && this.#roles?.forget(member));
  }

  /** Says in the result why the system has no `calls`, if it should have them. */
  protected noteUnreadCalls(reason: string, isFailure = false): void {
    if (this.observation === undefined) return;
    this.linkGaps.push({ reason, isFailure });
    this.notes.push(`the calls between services were not read, because ${reason}`);
  }

  protected abstract memberOf(place: P, common: Member): M;

  protected abstract makeServer(place: P, member: M): Server;

  /** The port as seen from inside the member's process or container. */
  protected abstract portOf(place: P, port: string): number;

  /** host:port for other members if there are no links. */
  protected abstract peerAddress(to: P, port: string): string;

  /** The address at which the links (proxies) between members listen. Members must be able to reach that address. */
  protected get linksListen(): string {
    return LINKS_LISTEN;
  }

  /** Converts a link's listen address to the one that members connect to. */
  protected linkAddress(listens: string): string {
    return listens;
  }

  /**
   * Opens the links or the switch, if the system has them.
   * @returns the addresses to use instead of the members' own, by `linkKey`
   */
  protected openNetwork(): Promise<ReadonlyMap<string, string>> {
    return this.#openLinks();
  }

  async start(): Promise<void> {
    this.#links = await this.openNetwork();
    for (const member of this.absent) await this.tellLinks(member, 'exited');
    this.members = this.#places.map((place) => ({
      ...(place.ports[MAIN_PORT] === undefined
        ? memberAt(place.name, '')
        : memberAt(place.name, this.#address(CLIENT, place, MAIN_PORT), directAddress(place, MAIN_PORT))),
      furtherEndpoints: directEndpointsOf(place).endpoints,
    }));
    this.#order = startOrder(this.#needs());
    this.servers = new Map(this.#places.map((place) => [place.name, this.makeServer(place, this.#member(place))]));
    await this.#inOrder(this.#order, (service) => this.#each(service, (member) => this.#startMember(member)));
    this.#watchRoles();
  }

  /** Starts a member, unless it is spare, or the system is already stopping because another member failed. */
  async #startMember(member: Server): Promise<void> {
    if (this.#isStopping || this.absent.has(member.id)) return;
    const tell = (): void => {
      if (this.#awaited.size > 0 && !this.#isStopping)
        this.#options.onStep?.(`waiting for ${[...this.#awaited].join(', ')} to be ready`);
    };
    const cancel = this.clock.scheduleBackground(SLOW_START_MS, () => (this.#awaited.add(member.id), tell()));
    try {
      await unlessInterrupted(() => member.start(), this.#options.signal);
      await this.tellLinks(member.id, 'started');
    } finally {
      cancel();
      if (this.#awaited.delete(member.id)) tell();
    }
  }

  /** Stops members in reverse dependency order. */
  override async stop(): Promise<void> {
    await this.closeClients();
    const reversed = new Map([...this.#order.keys()].map((service) => [service, this.#neededBy(service)]));
    await this.#inOrder(reversed, (service) => this.#each(service, (member) => member.stop()));
    await super.stop();
    await this.guard.close();
  }

  /** Stops polling for roles, and calls the functions given to `onStop`. Call this while the members still run. */
  protected async closeClients(): Promise<void> {
    this.#isStopping = true;
    this.#roles?.stop();
    for (const member of this.servers.values()) member.expectEnd();
    await this.#cleanups.run();
  }

  async #openLinks(): Promise<ReadonlyMap<string, string>> {
    const { links } = this.#options;
    if (!links) return new Map();
    const plans = this.#places.flatMap((to) =>
      [CLIENT, ...this.#places.map(({ name }) => name)]
        .filter((from) => from !== to.name)
        .flatMap((from) =>
          Object.keys(to.ports).map((port) => {
            const listen = from === CLIENT ? LINKS_LISTEN : this.linksListen;
            const plan: LinkPlan = { from, to: to.name, listen, upstream: directAddress(to, port) };
            return { key: linkKey(from, to.name, port), plan };
          }),
        ),
    );
    const addresses = await this.openLinks(
      plans.map(({ plan }) => plan),
      links.seed,
      this.#options,
      this.observation,
    );
    return new Map(plans.map(({ key }, at) => [key, addresses[at] as string]));
  }

  #address(from: string, to: P, port: string): string {
    const link = this.#links.get(linkKey(from, to.name, port));
    if (from === CLIENT) return link ?? ownAddress(to, port);
    return link === undefined ? this.peerAddress(to, port) : this.linkAddress(link);
  }

  /**
   * Builds the member object that a service's functions receive.
   * @param onAddress receives the service of every requested address
   */
  #member(place: P, onAddress: (service: string) => void = () => {}): M {
    const { name, index, ports } = place;
    const address = (to: P, at: string) => {
      if (to.ports[at] === undefined)
        throw new LaunchError(
          at === MAIN_PORT
            ? `${to.service} has no port: set its option \`port\` to the port that it listens on`
            : `${to.service} has no port '${at}': it has ${named(to).join(', ') || 'none with a name'}. Use a name from the service's option \`ports\`, or add this one there`,
        );
      onAddress(to.service);
      return this.#address(name, to, at);
    };
    return this.memberOf(place, {
      name,
      index,
      port: ports[MAIN_PORT] === undefined ? 0 : this.portOf(place, MAIN_PORT),
      ports: Object.fromEntries(named(place).map((each) => [each, this.portOf(place, each)])),
      endpoint: ports[MAIN_PORT] === undefined ? '' : ownAddress(place, MAIN_PORT),
      endpoints: Object.fromEntries(named(place).map((each) => [each, ownAddress(place, each)])),
      address: (to, at = MAIN_PORT) => address(this.#only(to), at),
      addresses: (service, at = MAIN_PORT) =>
        this.#membersOf(service)
          .filter((to) => to !== place && !this.absent.has(to.name))
          .map((to) => address(to, at)),
      onStop: (cleanUp) => this.#cleanups.add(name, cleanUp),
    });
  }

  /** Finds a member by its name, or by that of a service with one member. @throws LaunchError */
  #only(name: string): P {
    const exact = this.#places.find((place) => place.name === name);
    if (exact) return exact;
    const [first] = this.#membersOf(name);
    throw new LaunchError(
      `${name} has several instances: name one, such as address('${first?.name}'), or use addresses('${name}')`,
    );
  }

  #membersOf(service: string): P[] {
    const found = this.#places.filter((place) => place.service === service);
    if (found.length > 0) return found;
    const services = [...new Set(this.#places.map((place) => place.service))];
    throw new LaunchError(`there is no service '${service}'; the services are ${services.join(', ')}`);
  }

  /** Dependencies of each service: `after`, plus those whose addresses `command` or `env` use. */
  #needs(): Map<string, Set<string>> {
    const needs = new Map(this.#places.map(({ service, definition }) => [service, new Set(definition.after)]));
    for (const place of this.#places) {
      const { service, definition: own } = place;
      const member = this.#member(place, (other) => needs.get(service)?.add(other));
      if (own.command !== undefined) valueFor('command', command, own.command, member);
      if (own.env !== undefined) valueFor('env', environment, own.env, member);
    }
    return needs;
  }

  #neededBy(service: string): string[] {
    return [...this.#order].flatMap(([other, needed]) => (needed.includes(service) ? [other] : []));
  }

  /**
   * Calls `act` for each service, in dependency order: a service waits until `act` has finished for all services that `before`
   * lists for it. Rejects with the first failure.
   */
  async #inOrder(before: ReadonlyMap<string, readonly string[]>, act: (service: string) => Promise<unknown>): Promise<void> {
    const done = new Map<string, Promise<void>>();
    const doneFor = (service: string): Promise<void> => {
      let promise = done.get(service);
      if (promise === undefined) {
        promise = Promise.all((before.get(service) ?? []).map(doneFor)).then(async () => void (await act(service)));
        done.set(service, promise);
      }
      return promise;
    };
    await Promise.all([...before.keys()].map(doneFor));
  }

  #each(service: string, act: (member: Server) => Promise<unknown>): Promise<unknown> {
    return Promise.all(this.#membersOf(service).map(({ name }) => act(this.server(name))));
  }

  #watchRoles(): void {
    const roles = this.#places.flatMap((place) => {
      const { role } = place.definition;
      const member = { ...this.#member(place), ...directEndpointsOf(place) };
      return role === undefined ? [] : [[place.name, async () => role(member)] as const];
    });
    const isUp = (member: string) => this.server(member).isUp;
    if (roles.length > 0) this.#roles = new RoleWatch({ roles: new Map(roles), isUp, clock: this.clock, onEvent: this.report });
  }
}

export function linkKey(from: string, to: string, port: string): string {
  return `${from}->${to}:${port}`;
}

type Listener = Pick<Place<never>, 'host' | 'ports'>;

export function ownAddress({ host, ports }: Listener, port: string): string {
  return `${host?.address ?? '127.0.0.1'}:${known(ports[port], `there is a port '${port}'`)}`;
}

function directAddress({ host, ports }: Listener, port: string): string {
  return `${host?.directAddress ?? '127.0.0.1'}:${known(ports[port], `there is a port '${port}'`)}`;
}

/** The endpoints that `ready` and `role` get. */
export function directEndpointsOf(place: Listener): Pick<Member, 'endpoint' | 'endpoints'> {
  return {
    endpoint: place.ports[MAIN_PORT] === undefined ? '' : directAddress(place, MAIN_PORT),
    endpoints: Object.fromEntries(named(place).map((port) => [port, directAddress(place, port)])),
  };
}

function named({ ports }: Listener): string[] {
  return Object.keys(ports).filter((port) => port !== MAIN_PORT);
}
