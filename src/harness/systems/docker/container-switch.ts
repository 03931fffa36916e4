// The `network` part of a system of containers. The switch is a program in a helper container, through which the members' packets
// are routed. The switch applies network faults to those packets, and reconnects members after a restart.

import { isIPv4 } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { ContainerRuntimeClient } from 'testcontainers';
import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { RemoteNetwork } from '../../links/remote-links.ts';
import { type AppliedRules, CLIENT, type DirectedRule, type Direction } from '../../links/rule.ts';
import { afterRestart } from '../members/launched-system.ts';
import { LogFile } from '../members/log-file.ts';
import { readLines } from '../members/output-lines.ts';
import { endingOf } from '../members/process-handle.ts';
import { addressFor, describeMissing, type Entrance, type MappedTraffic } from '../network/switch-protocol.ts';
import type { MissingMechanism, SwitchCommands } from '../network/switch-protocol.ts';
import type { NetworkControl, ProcessControl } from '../parts.ts';
import { LaunchError, type SystemEvent } from '../running-system.ts';
import type { PacketFaults } from '../system-kind.ts';
import { CHECK_ENGINE } from '../remedies.ts';
import type { ContainerHandle } from './container-handle.ts';
import { ContainerSockets } from './container-sockets.ts';
import { labelsOf } from './docker-engine.ts';
import { awaitPublishedPorts, clientAddresses } from './published-ports.ts';
import { enginePlace } from './engine-place.ts';
import { startSwitchContainer } from './switch-container.ts';
import { findWiring, type FoundWiring } from './switch-wiring.ts';

export interface SwitchedMember {
  readonly id: string;
  /** Name of the member's container, which need not exist yet. */
  readonly container: string;
  /** Ports inside the container that the load may connect to. */
  readonly ports: readonly number[];
}

export interface ContainerSwitchOptions {
  readonly engine: ContainerRuntimeClient;
  /** The system ID that was passed to `labelsOf`. With these labels, `removeMadeFor` also removes the switch. */
  readonly owner: string;
  readonly members: readonly SwitchedMember[];
  readonly faults: PacketFaults;
  /** Names of the kernel features that faults may need later. `requireMechanisms` says whether they work. Default: none. */
  readonly laterMechanisms?: readonly string[] | undefined;
  /** Whether the containers outlive the switch. Faults then act on their mapped ports, and `stop` restores their routes. */
  readonly borrows?: boolean;
  readonly seed: number;
  readonly logFolder: string;
  readonly clock: Clock;
  /** Aborts the start of the switch. */
  readonly signal?: AbortSignal | undefined;
}

const FIRST_ENTRANCE = 20_000;
/** Time limit for the start of the switch, including the installation of its tools. */
const START_TIMEOUT_MS = 180_000;
/**
 * Maximum number of attempts to connect the containers to the switch. An attempt may fail because a container has exited, and the
 * engine has not reported the exit yet.
 */
const MAX_TRIES = 5;
const TRY_AGAIN_MS = 200;
const USE_LINKS = ". To apply faults with proxies instead, give the system network: 'links' in a scenario";
const LAST_LINES = 5;
/** Time for restoring the routes of borrowed containers. They work without that too, but keep rules that have no effect. */
export const RELEASE_TIMEOUT_MS = 10_000;

/** The engine cannot run the switch, or a fault does not work on packets. */
export class SwitchError extends LaunchError {}

export class ContainerSwitch extends RemoteNetwork<SwitchCommands> implements NetworkControl {
  readonly sockets: ContainerSockets;
  readonly #options: ContainerSwitchOptions;
  readonly #handle: ContainerHandle;
  readonly #entrances: readonly Entrance[];
  /** Resolves with how the container ended, and the end of its stderr. */
  readonly #ended: Promise<string>;
  /** Published host:port of each entry in `#entrances`, in the same order. */
  #published: readonly string[] = [];
  #wiring: FoundWiring | undefined;
  #missing: readonly MissingMechanism[] = [];
  #clients: readonly string[] | undefined;
  #events: Readable | undefined;
  #lastWiring: Promise<void> = Promise.resolve();
  #isWiringDue = false;
  #isStopping = false;

  /** Starts the switch. The members need not run yet. @throws LaunchError that says what the engine lacks */
  static async start(options: ContainerSwitchOptions): Promise<ContainerSwitch> {
    const { engine, owner, members, faults } = options;
    const entrances = members
      .flatMap(({ id, ports }) => ports.map((port) => ({ member: id, port })))
      .map((entrance, at) => ({ ...entrance, listens: FIRST_ENTRANCE + at }));
    let made: ContainerSwitch | undefined;
    try {
      if (faults.problems.length > 0) throw new LaunchError(faults.problems.join('\n'));
      const plan = { name: `${owner}.switch`, labels: labelsOf(owner), ports: entrances.map(({ listens }) => listens) };
      made = new ContainerSwitch(options, await startSwitchContainer(engine, plan), entrances);
      await made.#open();
      return made;
    } catch (error) {
      await made?.stop();
      throw new SwitchError(`network faults cannot be applied to the containers' packets: ${errorMessage(error)}`, {
        cause: error,
      });
    }
  }

  private constructor(options: ContainerSwitchOptions, handle: ContainerHandle, entrances: readonly Entrance[]) {
    super(handle.stdout, handle.stdin, 'the switch of the containers');
    this.#options = options;
    this.#handle = handle;
    this.#entrances = entrances;
    this.sockets = new ContainerSockets({
      ...options,
      isLoadAtMappedPorts: options.borrows === true,
      wiring: () => this.#wiring,
      sampleInSwitch: (request) => this.ask('sockets', request),
    });
    const log = new LogFile(join(options.logFolder, 'links.log'));
    const lines: string[] = [];
    const logged = readLines(handle.stderr, (line) => {
      log.write(line);
      if (lines.push(line) > LAST_LINES) lines.shift();
    });
    this.#ended = Promise.all([handle.ended, logged.then(() => log.close())]).then(([end]) =>
      [endingOf(end), ...lines].join('\n  '),
    );
  }

  /**
   * Returns the host:port at which the load reaches a member through the switch. Undefined if the switch cannot reach the member.
   */
  endpointOf(member: string, port: number): string | undefined {
    if (this.#wiring?.beyond.has(member)) return undefined;
    return this.#published[this.#entrances.findIndex((each) => each.member === member && each.port === port)];
  }

  /**
   * Routes the members' traffic through the switch from now on. Call this when they are ready.
   * @param report receives an event if the switch exits, which stops that traffic
   * @throws LaunchError
   */
  async connect(report: (event: SystemEvent) => void): Promise<void> {
    const { engine, clock } = this.#options;
    const fail = (how: string): void => {
      if (this.#isStopping) return;
      this.#isStopping = true;
      report({ type: 'exited', member: 'links', wallMs: clock.wallTime(), expected: false, how, isOurs: true });
    };
    const filters = { type: ['container' as const, 'network' as const], event: ['start', 'die', 'connect', 'disconnect'] };
    this.#events = (await engine.container.dockerode.getEvents({ filters })) as Readable;
    if (this.#isStopping) return void this.#events.destroy();
    void readLines(this.#events, (line) => {
      if (this.#concerns(jsonObjectIn(line) ?? {})) this.wireSoon().catch((error: unknown) => fail(errorMessage(error)));
    })
      .catch(() => {})
      .then(() =>
        fail(`the Docker engine stopped sending events, so restarted containers could not be reconnected. ${CHECK_ENGINE}`),
      );
    void this.#ended.then(fail);
    await this.wireSoon();
  }

  /** Wraps `processes`, so that `restart` resolves only when the member is connected to the switch again. */
  following(processes: ProcessControl): ProcessControl {
    return afterRestart(processes, () => this.wireSoon());
  }

  /** @param names some of `laterMechanisms` @throws SwitchError that says which of them the engine lacks */
  requireMechanisms(names: readonly string[]): void {
    const missing = this.#missing.filter(({ name }) => names.includes(name));
    if (missing.length > 0) throw new SwitchError(describeMissing(missing));
  }

  override async apply(rules: readonly DirectedRule[]): Promise<AppliedRules> {
    await this.#assertWithin(rules);
    return super.apply(rules);
  }

  override async reset(directions: readonly Direction[]): Promise<number> {
    await this.#assertWithin(directions);
    return super.reset(directions);
  }

  joins({ from, to }: Direction): boolean {
    const [sender, receiver] = [from, to].map((end) => this.#wiring?.running.find(({ member }) => member === end));
    if (from === CLIENT || to === CLIENT) {
      const exposed = this.#wiring?.exposed[from === CLIENT ? to : from] ?? [];
      if (this.#options.borrows === true && exposed.length === 0) return false;
      return ((sender ?? receiver)?.addresses.length ?? 0) > 0;
    }
    return sender !== undefined && receiver !== undefined && addressFor(sender, receiver) !== undefined;
  }

  /** Stops the switch. Only borrowed containers reach one another afterwards. Never rejects. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.sockets.close();
    this.#events?.destroy();
    if (this.#options.borrows === true)
      await withTimeout(this.#options.clock, RELEASE_TIMEOUT_MS, this.ask('release', {}), () => null).catch(() => {});
    this.#handle.kill('SIGKILL');
    await this.#ended;
  }

  async #open(): Promise<void> {
    const { engine, members, faults, laterMechanisms = [], borrows = false, seed, clock, signal } = this.#options;
    signal?.throwIfAborted();
    const giveUp = (): void => this.#handle.kill('SIGKILL');
    const cancel = clock.schedule(START_TIMEOUT_MS, giveUp);
    signal?.addEventListener('abort', giveUp);
    const plan = { members: members.map(({ id }) => id), entrances: this.#entrances, mechanisms: faults.mechanisms, seed };
    try {
      this.#missing = await this.ask('start', { ...plan, laterMechanisms, borrows });
    } catch (error) {
      if (!this.hasEnded) throw error;
      throw new LaunchError(
        `Windtunnel's own container that applies network faults ended with ${await this.#ended}. ${CHECK_ENGINE}`,
        {
          cause: error,
        },
      );
    } finally {
      cancel();
      signal?.removeEventListener('abort', giveUp);
    }
    const inspect = async () => (await engine.container.getById(this.#handle.id).inspect()).NetworkSettings.Ports;
    const inside = this.#entrances.map(({ listens }) => listens);
    const [{ host }, outside] = await Promise.all([enginePlace(engine), awaitPublishedPorts(inside, inspect, clock)]);
    this.#published = outside.map((port) => `${host}:${port}`);
  }

  #concerns(event: { readonly Actor?: { readonly Attributes?: { readonly name?: string } } }): boolean {
    const name = event.Actor?.Attributes?.name ?? '';
    return this.#options.members.some(({ container }) => container === name) || this.#wiring?.networks.includes(name) !== false;
  }

  /** Schedules reconnecting the containers to the switch. Calls made while that is in progress share the next attempt. */
  wireSoon(): Promise<void> {
    if (this.#isWiringDue) return this.#lastWiring;
    this.#isWiringDue = true;
    this.#lastWiring = this.#lastWiring.catch(() => {}).then(() => this.#wire());
    return this.#lastWiring;
  }

  async #wire(): Promise<void> {
    const { engine, members, borrows = false, clock } = this.#options;
    this.#isWiringDue = false;
    for (let attempt = 1; !this.#isStopping; attempt++) {
      try {
        const wiring = await findWiring(engine, new Map(members.map(({ id, container }) => [id, container])));
        const mapped = borrows ? await this.#findMapped(wiring) : undefined;
        await this.ask('wire', { running: wiring.running, others: wiring.others, mapped });
        this.#wiring = wiring;
        return;
      } catch (error) {
        if (attempt === MAX_TRIES)
          throw new LaunchError(
            `the containers could not be connected to Windtunnel's own container that applies network faults: ${errorMessage(error)}${borrows ? '' : USE_LINKS}`,
            { cause: error },
          );
        await sleep(clock, TRY_AGAIN_MS);
      }
    }
  }

  async #findMapped({ running, gateways, exposed }: FoundWiring): Promise<MappedTraffic> {
    // The list only grows, because a container that is down shows no gateway.
    const known = this.#clients ?? (await clientAddresses(this.#options.engine));
    this.#clients = [...new Set([...known, ...gateways])].filter((address) => isIPv4(address));
    const taken = running.flatMap(({ addresses }) => addresses.map(({ address }) => address));
    return { clients: this.#clients.filter((address) => !taken.includes(address)), ports: exposed };
  }

  /**
   * Checks that the traffic between these senders and receivers passes through the switch.
   * @throws LaunchError if a direction includes a member whose packets no fault can reach
   */
  async #assertWithin(directions: readonly Direction[]): Promise<void> {
    await this.#lastWiring;
    for (const [member, reason] of this.#wiring?.beyond ?? [])
      if (directions.some(({ from, to }) => from === member || to === member))
        throw new LaunchError(
          `the fault cannot act on the packets of ${member}: ${reason}. Choose other services with \`between\``,
        );
  }
}
