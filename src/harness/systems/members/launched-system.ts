// Base class of systems whose members this process watches: events, links and processes.

import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { abortable } from '../../../runtime/wait.ts';
import type { CallSource } from '../../links/call-report.ts';
import type { ObservationPlan } from '../../links/recorder/tap/call-observer.ts';
import type { LinkPlan, SocksPlan } from '../../links/link-table.ts';
import type { MemberChange } from '../../links/member-port.ts';
import type { CallReading } from '../../links/recorder/records.ts';
import type { CallWitness, NetworkControl, PauseControl, ProcessControl, Sockets } from '../parts.ts';
import { isPortTaken, LaunchError, type RunningMember, type RunningSystem, type SystemEvent } from '../running-system.ts';
import type { LinkPort } from '../sockets/bypasses.ts';
import { OwnSockets } from '../sockets/own-sockets.ts';
import { watchSockets } from '../sockets/socket-watch.ts';
import { EventLog } from './event-log.ts';
import { freePorts, releasePorts } from './free-ports.ts';
import { LinkProcess } from './link-process.ts';
import type { SeenMember } from './seen-member.ts';
import { type ProcessHandle, spawnWindtunnel } from './process-handle.ts';
import type { ServerProcess } from './server-process.ts';
import type { LinkTimes } from '../../links/link-times.ts';
import type { SystemExtent } from '../outside/extent.ts';

export interface LocalSystemOptions {
  readonly systemId: string;
  readonly logFolder: string;
  readonly clock: Clock;
  readonly random: Random;
  /** Receives what the launch is waiting for. */
  readonly onStep?: ((step: string) => void) | undefined;
  /** Ends the wait for members that are not ready yet. */
  readonly signal?: AbortSignal | undefined;
  /** If set, all traffic passes through links (user-space proxies). The seed drives their jitter and loss. */
  readonly links?: { readonly seed: number } | undefined;
  /** Present if the links must read HTTP and gRPC calls. */
  readonly callReading?: CallReading | undefined;
  /** See `LaunchContext`. */
  readonly observesCalls?: boolean | undefined;
}

/** Listen address of a link. Port 0 picks a free port, which the link keeps as long as it runs. */
export const LINKS_LISTEN = '127.0.0.1:0';

/** Runs `start` and returns the system. If `start` rejects, stops the system and rethrows. */
export async function startedOrStopped<Started extends RunningSystem>(
  system: Started,
  start: () => Promise<void>,
): Promise<Started> {
  try {
    await start();
    return system;
  } catch (error) {
    await system.stop();
    throw error;
  }
}

export const INTERRUPTED_LAUNCH = 'the run was interrupted before its load began';

/** Runs a step of a launch. @throws LaunchError as soon as `signal` is aborted; the step goes on until the system is stopped */
export async function unlessInterrupted(step: () => Promise<unknown>, signal: AbortSignal | undefined): Promise<void> {
  if (signal === undefined) return void (await step());
  try {
    signal.throwIfAborted();
    await abortable(step(), signal);
  } catch (error) {
    throw signal.aborted ? new LaunchError(INTERRUPTED_LAUNCH) : error;
  }
}

export function pausingOf(server: (member: string) => ServerProcess): PauseControl {
  return {
    pause: (member) => server(member).pause(),
    resume: (member) => server(member).resume(),
    isPaused: (member) => server(member).isPaused(),
  };
}

/** Wraps `processes`, so that `restart` resolves only after a further step. */
export function afterRestart(processes: ProcessControl, step: () => Promise<void>): ProcessControl {
  return {
    ...processes,
    async restart(member) {
      await processes.restart(member);
      await step();
    },
  };
}

/** A running system that offers the part `processes`, and `network` if it opens links. Subclasses add their other parts. */
export abstract class LocalSystem<Server extends ServerProcess> implements RunningSystem {
  members: readonly RunningMember[] = [];
  network: NetworkControl | undefined;
  proxies: true | undefined;
  requests: CallWitness | undefined;
  calls: CallSource | undefined;
  readLinkTimes: (() => Promise<readonly LinkTimes[]>) | undefined;
  sockets: Sockets | undefined;
  processes: ProcessControl = {
    crash: (member) => {
      if (this.server(member).isRunning) void this.tellLinks(member, 'stopping');
      return this.server(member).kill();
    },
    shutDown: async (member) => {
      if (this.server(member).isRunning) await this.tellLinks(member, 'stopping');
      return this.server(member).stop();
    },
    restart: async (member) => {
      await this.server(member).start();
      await this.tellLinks(member, 'started');
    },
    ended: (member) => this.server(member).ended,
  };
  protected servers: ReadonlyMap<string, Server> = new Map();
  protected readonly log = new EventLog<SystemEvent>();
  readonly events: readonly SystemEvent[] = this.log.all;
  protected readonly report = (event: SystemEvent): void => this.log.add(event);
  protected readonly clock: Clock;
  #links: LinkProcess | undefined;
  #linkPorts: readonly LinkPort[] = [];
  #ownSockets: OwnSockets | undefined;
  #reservedPorts: readonly number[] = [];

  constructor(clock: Clock) {
    this.clock = clock;
    this.log.on(({ type, member }) => (type === 'exited' || type === 'started') && void this.tellLinks(member, type));
  }

  get seen(): readonly SeenMember[] {
    return [...this.servers.values()];
  }

  get extent(): SystemExtent {
    return { processes: this.seen.flatMap(({ id: member, family }) => (family === undefined ? [] : { member, family })) };
  }

  /** Adds the part `sockets`, for members that are processes. Call this before any connection to a member is made. */
  protected showSockets(): void {
    if (process.platform !== 'linux') return;
    const own = (this.#ownSockets = new OwnSockets());
    const familyOf = (member: string) => this.servers.get(member)?.family;
    this.sockets = { watch: (blocked) => watchSockets(blocked, { familyOf, own, links: this.#linkPorts, clock: this.clock }) };
  }

  /** Starts the link process, and opens the planned links. Resolves with the addresses on which they listen. */
  protected async openLinks(
    plans: readonly (LinkPlan | SocksPlan)[],
    seed: number,
    { systemId, logFolder, clock, callReading }: Pick<LocalSystemOptions, 'systemId' | 'logFolder' | 'clock' | 'callReading'>,
    observation?: ObservationPlan,
  ): Promise<readonly string[]> {
    this.#links = new LinkProcess({
      // `--cluster` only helps people to recognise the process in a process list.
      handle: await this.spawnLinks(['links', `--cluster=${systemId}`, `--seed=${seed}`]),
      logFile: join(logFolder, 'links.log'),
      clock,
      onDeath: (how) =>
        this.report({ type: 'exited', member: 'links', wallMs: clock.wallTime(), expected: false, how, isOurs: true }),
    });
    this.network = this.#links.control;
    this.proxies = true;
    this.readLinkTimes = () => known(this.#links, 'it was started').control.readTimes();
    if (callReading !== undefined) {
      await this.#links.control.readCalls(callReading);
      this.requests = this.#links.control;
    }
    this.calls = observation && (await this.#links.control.observeCalls(observation, clock));
    const addresses = await this.#links.control.open(plans);
    this.#linkPorts = plans.flatMap((plan, at) => {
      const port = Number(addresses[at]?.split(':').at(-1));
      return ('routes' in plan ? plan.routes : [plan]).map(({ to }) => ({ from: plan.from, to, port }));
    });
    return addresses;
  }

  /** Never rejects, because the end of the link process is reported as an event. */
  protected async tellLinks(member: string, change: MemberChange): Promise<void> {
    await this.#links?.control.follow(member, change).catch(() => {});
  }

  protected spawnLinks(args: readonly string[]): Promise<ProcessHandle> {
    return Promise.resolve(spawnWindtunnel(args, this.clock));
  }

  /**
   * Starts all servers at once, and waits until each has started or failed. Rejects with the first failure, unless `onFailure` is
   * given and a majority has started. In that case `onFailure` receives each failure.
   */
  protected async startServers(onFailure?: (member: string, error: Error) => void): Promise<void> {
    const servers = [...this.servers.values()];
    const started = await Promise.allSettled(servers.map((server) => server.start()));
    const failures = started.flatMap((result, at) =>
      result.status === 'rejected' ? [{ member: servers[at]?.id ?? '', error: result.reason as Error }] : [],
    );
    const [first] = failures;
    if (first === undefined) return;
    // A port conflict is not the member's fault. Rethrow it, so that the launch is retried on other ports.
    for (const { error } of failures) if (isPortTaken(error)) throw error;
    if (onFailure === undefined || 2 * failures.length >= servers.length) throw first.error;
    for (const { member, error } of failures) onFailure(member, error);
  }

  onEvent(listener: (event: SystemEvent) => void): () => void {
    return this.log.on(listener);
  }

  /** Takes over the reservations of these ports, and releases them when the system stops. */
  keepReserved(ports: readonly number[]): void {
    this.#reservedPorts = ports;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.servers.values()].map((server) => server.stop(true)));
    await Promise.all([...this.servers.values()].map((server) => server.closeLog()));
    await this.#links?.stop();
    this.#ownSockets?.close();
    releasePorts(this.#reservedPorts);
    this.#reservedPorts = [];
  }

  protected server(member: string): Server {
    return known(this.servers.get(member), `no such member: ${member}`);
  }
}

/**
 * Maximum number of launch attempts. A port that seemed free may be taken by another program before the member binds it, or may
 * be in use on a remote Docker engine's machine.
 */
const MAX_TRIES = 5;

/**
 * Calls `start` with `count` free ports, and retries with others if one was taken meanwhile.
 * @throws LaunchError; everything that was started is then stopped
 */
export async function launchOnFreePorts<Started extends LocalSystem<ServerProcess>>(
  count: number,
  random: Random,
  start: (ports: readonly number[]) => Promise<Started>,
): Promise<Started> {
  for (let attempt = 1; ; attempt++) {
    const ports = await freePorts(count, random);
    try {
      const system = await start(ports);
      system.keepReserved(ports);
      return system;
    } catch (error) {
      releasePorts(ports);
      if (!isPortTaken(error) || attempt === MAX_TRIES) throw error;
    }
  }
}
