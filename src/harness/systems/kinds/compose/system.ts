// The running services of a compose file. Compose creates their containers, and the harness starts and watches them.
// An application on the host may be the only service, so modules that need Testcontainers are imported only when they are used.

import { join } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import type { ContainerSwitch, SwitchedMember } from '../../docker/container-switch.ts';
import type { ContainerLinks } from '../../docker/links/container-links.ts';
import { SWITCH_READS_NO_CALLS } from '../../docker/network-choice.ts';
import type { MemberChange } from '../../../links/member-port.ts';
import { mergeReports } from '../../../links/recorder/tap/call-source.ts';
import { tracingEnvironment } from '../../members/tracing-environment.ts';
import type { DisconnectControl } from '../../parts.ts';
import { memberAt } from '../../running-system.ts';
import type { Obstacle } from '../../sandbox/obstacles.ts';
import type { Member } from '../../services/options.ts';
import { MAIN_PORT, ServiceSystem } from '../../services/service-system.ts';
import { AppMember, markCommands } from './app/app-member.ts';
import { AppNetwork } from './app/app-network.ts';
import { joinLinks } from './app/joined-links.ts';
import { APP } from './app/options.ts';
import type { AppPlan } from './app/plan.ts';
import type { ServiceContainer } from './container.ts';
import { disconnectingOf } from './disconnecting.ts';
import { Job } from './job.ts';
import { ComposeServiceMember } from './member.ts';
import type { SetupCommand } from './options.ts';
import { type AppPlace, type ComposePlace, type Created, insidePorts, placeApp, placeOf } from './places.ts';
import type { ComposeProject } from './project.ts';
import { runCommand, runSetupCommands } from './setup-commands.ts';
import type { SystemExtent } from '../../outside/extent.ts';
import { noteOutsideServers } from '../../outside/outside-notes.ts';
import type { AppTests } from './app/app-tests.ts';
import { startContainers } from './start-containers.ts';
import type { ComposeSystemOptions } from './system-options.ts';

const FORWARDING_NOTE = `the times include a proxy that forwards the connections of ${APP} into and out of its private network. --app-network shared avoids it`;

export class ComposeSystem extends ServiceSystem<Member, ComposePlace, ComposeServiceMember | AppMember> {
  readonly disconnecting: DisconnectControl | undefined;
  tests: AppTests | undefined;
  readonly #options: ComposeSystemOptions;
  readonly #created: readonly Created[];
  readonly #jobs: readonly Job[];
  readonly #stopping = new AbortController();
  /** The ports inside each member's container. */
  readonly #ports: ReadonlyMap<string, Readonly<Record<string, number>>>;
  /** The container name of each member. Names stay the same after a crash and a wipe. */
  readonly #containers: ReadonlyMap<string, string>;
  /** For each member with `network_mode: service:NAME`, the member whose network it uses. */
  readonly #networkOwners: ReadonlyMap<string, string | undefined>;
  #switch: ContainerSwitch | undefined;
  #links: ContainerLinks | undefined;
  #appNetwork: AppNetwork | undefined;
  #endOutsideNotes: Promise<() => Promise<void>> | undefined;
  #settingUp: Promise<void> | undefined;
  #networkStart: Promise<void> | undefined;

  constructor(options: ComposeSystemOptions, created: readonly Created[]) {
    const places = created.filter(({ outline }) => !outline.isJob).map(placeOf);
    super({ ...options, links: undefined }, options.app === undefined ? places : [...places, placeApp(options.app)]);
    // The application starts after the containers, their jobs and its set-up commands.
    if (options.app !== undefined) this.absent.add(options.app.outline.name);
    const { clock, project } = options;
    this.#options = options;
    this.#created = created;
    this.notes.push(...(options.observed?.notes ?? []));
    this.linkGaps.push(...(options.observed?.gaps ?? []));
    const whyNoLinks = options.packetFaults === undefined ? options.whyNoLinks : SWITCH_READS_NO_CALLS;
    if (whyNoLinks !== undefined) this.noteUnreadCalls(whyNoLinks, options.haveLinksFailed);
    this.#ports = new Map(places.map(({ name, outline }) => [name, insidePorts(outline)]));
    this.#containers = new Map(places.map(({ name, container }) => [name, container.created.Name.replace(/^\//, '')]));
    const modes = new Map(places.map(({ name, container }) => [`container:${container.created.Id}`, name]));
    this.#networkOwners = new Map(
      places.map(({ name, container }) => [name, modes.get(container.created.HostConfig.NetworkMode ?? '')]),
    );
    this.disconnecting =
      project &&
      disconnectingOf(project.engine, (member) => known(this.#inContainer(member), `${member} is a container`).container);
    const prepared = async (member: string): Promise<ComposeServiceMember | AppMember> => {
      const server = this.server(member);
      this.#inContainer(member)?.assertWasSound();
      await this.#inContainer(member)?.rememberPorts();
      if (server.isRunning) await this.tellLinks(member, 'stopping');
      return server;
    };
    this.processes = {
      ...this.processes,
      crash: async (member) => (await prepared(member)).kill(),
      shutDown: async (member) => (await prepared(member)).stop(),
      restart: async (member) => {
        await this.server(member).start();
        await this.tellLinks(member, 'started');
        this.#noteSidecarsOf(member);
      },
      seenOfReturn: (member) => seenOfReturn(this.#inContainer(member)?.container),
    };
    this.#jobs = created
      .filter(({ outline }) => outline.isJob)
      .map(({ name, container, outline }) => {
        const [logFile, withinMs] = [this.#logOf(name), outline.settings.readyWithin];
        return new Job({ container, logFile, clock, withinMs, stopping: this.#stopping.signal });
      });
  }

  /** The port on which the application on the host listens in its own network. */
  get appPort(): number | undefined {
    return this.#appNetwork?.listener?.port;
  }

  get obstacle(): Obstacle | undefined {
    return this.#options.appSandbox?.obstacle;
  }

  override get extent(): SystemExtent {
    const { name: owner, project, app, relays = [] } = this.#options;
    const members = new Map([...[...this.#containers].map(([member, name]) => [name, member] as const), ...relays]);
    const commands = { member: APP, family: { mark: markCommands(`${owner}/${APP}`) } };
    return {
      // A private network leads nowhere.
      processes: app === undefined || app.isPrivate ? [] : [...super.extent.processes, commands],
      ...(project && { containers: { owner, members } }),
    };
  }

  /** Name of a member's container. */
  containerName(member: string): string {
    return known(this.#containers.get(member), `no such member: ${member}`);
  }

  /** Resolves when all members are ready, and all jobs and set-up commands have succeeded. @throws LaunchError */
  override async start(): Promise<void> {
    const { app, appSandbox, setup = [] } = this.#options;
    const sandbox = appSandbox?.sandbox;
    this.#appNetwork =
      app &&
      sandbox &&
      new AppNetwork({ ...this.#options, plan: app, sandbox, observation: this.observation, report: this.report });
    await (this.#networkStart = this.#startSwitch().then(() => this.#startLinks()));
    this.#stopping.signal.throwIfAborted();
    const started = Promise.all([this.#up(), super.start(), ...this.#jobs.map((job) => job.start())]);
    if (app === undefined) await Promise.all([started, this.#setUp(setup, started)]);
    else await started.then(() => this.#startApp(app, setup));
    await this.#connectSwitch();
    await this.#connectLinks();
    await this.#connectApp();
    if (this.#options.outsideGuard !== undefined) return;
    const { signal } = this.#stopping;
    this.#endOutsideNotes = noteOutsideServers(this.extent, { clock: this.clock, signal, onNote: this.#keepNote });
    await this.#endOutsideNotes;
  }

  /** After a failed start: whether links that only read calls may be the cause. Call this before `stop`. */
  async mayLinksHaveCaused({ message }: Error): Promise<boolean> {
    if (this.#options.observed === undefined || this.#options.linkNetworks === undefined) return false;
    const report = await this.#links?.observed?.take().catch(() => undefined);
    // A link opens a port a moment after its member.
    return report === undefined || report.edges.length > 0 || /\n.*refused/is.test(message);
  }

  /** Kills all containers without a grace period: their data is removed anyway, and many containers ignore their stop signal. */
  override async stop(): Promise<void> {
    this.#stopping.abort(new Error('the start was cancelled, because the system is being stopped'));
    this.#options.project?.cancel();
    // Set-up commands, and after an interruption the jobs and the application, get their grace period while their servers still run.
    const isInterrupted = this.#options.signal?.aborted === true;
    const jobs = isInterrupted ? this.#jobs : [];
    const app = this.servers.get(APP);
    const appEnd = (isInterrupted || this.#keepsAppData()) && app instanceof AppMember ? app.interrupt() : undefined;
    await Promise.allSettled([this.#settingUp, appEnd, ...jobs.map((job) => job.stop())]);
    await this.#endOutsideNotes?.then((end) => end()).catch(() => {});
    await this.#options.outsideGuard?.release();
    await this.closeClients();
    await this.#networkStart?.catch(() => {});
    await this.#switch?.stop();
    await Promise.all([...[...this.servers.values(), ...this.#jobs].map((server) => server.kill()), this.#links?.stop()]);
    await this.tests?.[Symbol.asyncDispose]();
    await this.#appNetwork?.stop();
    await this.#options.remove();
    await super.stop();
    await Promise.all([...this.servers.values(), ...this.#jobs].map((server) => server.closeLog()));
  }

  /** Whether the application writes to the user's own files or servers. In a guarded pass, its last writes must not reach them. */
  #keepsAppData(): boolean {
    const { app, outsideGuard } = this.#options;
    return app !== undefined && outsideGuard === undefined && (app.files === 'shared' || !app.isPrivate);
  }

  protected override async tellLinks(member: string, change: MemberChange): Promise<void> {
    await Promise.all([this.#links?.follow(member, change), this.#appNetwork?.follow(member, change)]);
  }

  protected memberOf(_place: ComposePlace, common: Member): Member {
    return common;
  }

  protected portOf(place: ComposePlace, port: string): number {
    if ('plan' in place) return place.outline.ports[0] ?? 0;
    return known(insidePorts(place.outline)[port], `there is a port '${port}'`);
  }

  protected peerAddress(to: ComposePlace, port: string): string {
    return `${to.name}:${this.portOf(to, port)}`;
  }

  protected makeServer(place: ComposePlace, member: Member): ComposeServiceMember | AppMember {
    if ('plan' in place) return this.#makeApp(place, member);
    const { name, definition, outline, container } = place;
    const { front, isEngineWatched } = this.#options;
    return new ComposeServiceMember({
      member,
      service: definition,
      outline,
      isFront: outline.name === front,
      isEngineWatched,
      project: this.#project,
      container,
      stopping: this.#stopping.signal,
      logFile: this.#logOf(name),
      clock: this.clock,
      onEvent: this.report,
      onNote: this.#keepNote,
    });
  }

  get #project(): ComposeProject {
    return known(this.#options.project, 'containers belong to a project');
  }

  readonly #keepNote = (note: string): void => {
    this.notes.push(note);
    this.#options.onNote(note);
  };

  #makeApp({ plan, definition }: AppPlace, member: Member): AppMember {
    const { name, tracing, profiling, onNote } = this.#options;
    return new AppMember({
      member,
      service: definition,
      plan,
      network: known(this.#appNetwork, 'the network starts first'),
      appSandbox: known(this.#options.appSandbox, 'an application has a sandbox'),
      mark: `${name}/${APP}`,
      guard: this.guard,
      environment: tracing === undefined ? {} : tracingEnvironment(APP, tracing.receiver),
      profiling,
      logFile: this.#logOf(member.name),
      clock: this.clock,
      onEvent: this.report,
      onNote,
      onLastingNote: this.#keepNote,
    });
  }

  #inContainer(member: string): ComposeServiceMember | undefined {
    const server = this.servers.get(member);
    return server instanceof ComposeServiceMember ? server : undefined;
  }

  /** Starts the application after its last set-up command. Later commands may need the tables that it creates at its start. */
  async #startApp(plan: AppPlan, setup: readonly SetupCommand[]): Promise<void> {
    const { onStep } = this.#options;
    const before = setup.findLastIndex(({ service }) => service === APP) + 1;
    await this.#appNetwork?.open();
    await this.#openTests(plan);
    if (plan.tests?.startsApp === false) return this.#setUp(setup);
    await this.#setUp(setup.slice(0, before));
    this.#stopping.signal.throwIfAborted();
    onStep?.(`waiting for ${APP} to be ready`);
    this.absent.delete(APP);
    await this.processes.restart(APP);
    await this.#setUp(setup.slice(before));
  }

  async #openTests(plan: AppPlan): Promise<void> {
    const member = this.server(plan.outline.name);
    if (plan.tests === undefined || !(member instanceof AppMember)) return;
    const { AppTests } = await import('./app/app-tests.ts');
    this.#stopping.signal.throwIfAborted();
    const network = known(this.#appNetwork, 'the network starts first');
    const appSandbox = known(this.#options.appSandbox, 'an application has a sandbox');
    this.tests = new AppTests({
      plan,
      tests: plan.tests,
      member,
      network,
      appSandbox,
      profiling: this.#options.profiling,
      clock: this.clock,
    });
    await this.tests.open();
  }

  /** Adds the application's links to the parts that `#connectLinks` has set. */
  async #connectApp(): Promise<void> {
    const [app, links] = [this.#appNetwork, this.#links];
    if (app === undefined) return;
    const sources = [this.tests?.calls ?? app.observed, links?.observed].filter((source) => source !== undefined);
    if (sources.length > 0)
      this.calls = { take: async (order) => mergeReports(await Promise.all(sources.map((each) => each.take(order)))) };
    const carriers = [...app.carriers, ...(links === undefined ? [] : [links])];
    this.readLinkTimes = async () => (await Promise.all(carriers.map((each) => each.readTimes()))).flat();
    const { linkNetworks, observed, callReading } = this.#options;
    const hasFaultLinks = linkNetworks !== undefined && observed === undefined;
    if (!hasFaultLinks) {
      if (this.#options.app?.isPrivate === true && this.tests === undefined) this.notes.push(FORWARDING_NOTE);
      return;
    }
    const joined = joinLinks(links, app, this.clock);
    this.network = joined;
    this.proxies = true;
    if (callReading !== undefined) this.requests = joined;
    const entrance = await app.openLinkOfLoad();
    this.#leadLoadThrough({ endpointOf: (member) => (member === APP ? entrance : undefined) });
  }

  #up(): Promise<void> {
    return startContainers(this.#created, {
      startByCompose: (name) => this.#project.startAlone(name),
      findMember: (name) => this.#inContainer(name),
      onReached: (name) => this.tellLinks(name, 'started'),
      clock: this.clock,
      signal: this.#stopping.signal,
    });
  }

  #setUp(commands: readonly SetupCommand[], started: Promise<unknown> = Promise.resolve()): Promise<void> {
    const memberOf = (service: string) =>
      this.servers.get(this.#created.find(({ outline }) => outline.name === service)?.name ?? service);
    const { onStep, outsideGuard } = this.#options;
    const beforeCommand = outsideGuard && (() => outsideGuard.cover(this.extent));
    this.#settingUp = runSetupCommands(commands, {
      memberOf,
      beforeCommand,
      started,
      onStep,
      clock: this.clock,
      signal: this.#stopping.signal,
    });
    return this.#settingUp;
  }

  readonly runCommand = (command: SetupCommand, interruption: AbortSignal): Promise<void> => {
    const member = this.#created.find(({ outline }) => outline.name === command.service)?.name ?? command.service;
    const signal = AbortSignal.any([interruption, this.#stopping.signal]);
    return runCommand(command, { memberOf: () => this.servers.get(member), clock: this.clock, signal }, 'seed');
  };

  async #startLinks(): Promise<void> {
    const { project, linkNetworks, seed = 0, logFolder, clock, callReading, observed } = this.#options;
    if (project === undefined || linkNetworks === undefined) return;
    const { ContainerLinks } = await import('../../docker/links/container-links.ts');
    this.#links = await ContainerLinks.start({
      engine: project.engine,
      owner: project.name,
      members: this.#reachable().map((member) => ({ ...member, networks: linkNetworks.get(member.id) ?? [] })),
      relayAddresses: this.#options.relayAddresses,
      seed,
      logFolder,
      clock,
      callReading,
      observation: this.observation,
      onlyTo: observed && new Set([...observed.targets.values()].flat()),
      report: this.report,
      signal: this.#stopping.signal,
    });
  }

  async #connectLinks(): Promise<void> {
    const links = this.#links;
    if (links === undefined) return;
    await Promise.all(this.members.map(({ id }) => links.follow(id, 'started')));
    this.calls = links.observed;
    this.readLinkTimes = () => links.readTimes();
    if (this.#options.observed !== undefined) return;
    this.network = links;
    this.proxies = true;
    if (this.#options.callReading !== undefined) this.requests = links;
    this.#leadLoadThrough(links);
  }

  /** Returns the members, with the ports that the load may connect to. */
  #reachable(): SwitchedMember[] {
    return [...this.#ports].map(([id, { [MAIN_PORT]: port }]) => ({
      id,
      container: this.containerName(id),
      ports: port === undefined ? [] : [port],
    }));
  }

  async #startSwitch(): Promise<void> {
    const { project, packetFaults: faults, seed = 0, logFolder, clock } = this.#options;
    if (project === undefined || faults === undefined) return;
    const { ContainerSwitch } = await import('../../docker/container-switch.ts');
    this.#switch = await ContainerSwitch.start({
      engine: project.engine,
      owner: project.name,
      members: this.#reachable(),
      faults,
      seed,
      logFolder,
      clock,
      signal: this.#stopping.signal,
    });
  }

  /** Routes the load and the members' traffic through the switch, the helper container that applies network faults. */
  async #connectSwitch(): Promise<void> {
    const carrier = this.#switch;
    if (carrier === undefined) return;
    await carrier.connect(this.report);
    this.network = carrier;
    this.sockets = carrier.sockets;
    this.processes = carrier.following(this.processes);
    this.#leadLoadThrough(carrier);
  }

  #leadLoadThrough(carrier: Pick<ContainerLinks, 'endpointOf'>): void {
    this.members = this.members.map((member) => {
      const entrance = carrier.endpointOf(member.id, this.#ports.get(member.id)?.[MAIN_PORT] ?? 0);
      return entrance === undefined ? member : { ...member, ...memberAt(member.id, entrance, member.directEndpoint) };
    });
  }

  /** A container gets a new network namespace at each start. A sidecar stays in the old one, as it does outside a run. */
  #noteSidecarsOf(member: string): void {
    for (const [sidecar, owner] of this.#networkOwners) {
      const note = `${sidecar} shares the network of ${member}, and has had none since ${member} was started again. Restart ${sidecar} too, with a fault \`restart\` after that`;
      if (owner !== member || this.notes.includes(note)) continue;
      this.#keepNote(note);
    }
  }

  #logOf(name: string): string {
    return join(this.#options.logFolder, `${name}.log`);
  }
}

/** Describes a restart for a proof. Data in a tmpfs is lost when the container exits. */
function seenOfReturn(container: ServiceContainer | undefined): string {
  if (container === undefined) return 'came back';
  const { HostConfig: config, Mounts: mounts } = container.created;
  const mounted = mounts.filter(({ Type: type }) => type === 'tmpfs').map(({ Destination: place }) => place);
  const lost = [...new Set([...Object.keys(config.Tmpfs ?? {}), ...mounted])];
  return lost.length === 0 ? 'came back on its data' : `came back without its files in ${lost.join(', ')} (tmpfs)`;
}
