// The connections of an application on the host: its calls to the published ports, and the load's requests to it.

import { readFile } from 'node:fs/promises';
import type { Duplex } from 'node:stream';
import { known } from '../../../../../runtime/assert.ts';
import type { Clock } from '../../../../../runtime/clock.ts';
import { errorMessage } from '../../../../../runtime/error-message.ts';
import { sourcePath } from '../../../../../runtime/package-files.ts';
import { describeEnd, type Program, startProgram } from '../../../../../runtime/program.ts';
import type { CallSource } from '../../../../links/call-report.ts';
import type { MemberChange } from '../../../../links/member-port.ts';
import type { CallReading } from '../../../../links/recorder/records.ts';
import type { ObservationPlan } from '../../../../links/recorder/tap/call-observer.ts';
import { RemoteLinks } from '../../../../links/remote-links.ts';
import { CLIENT, type Direction } from '../../../../links/rule.ts';
import { LINKS_LISTEN } from '../../../members/launched-system.ts';
import { LaunchError, type SystemEvent } from '../../../running-system.ts';
import type { Holder } from '../../../sandbox/holder.ts';
import type { Sandbox } from '../../../sandbox/sandbox.ts';
import type { CheckedPort } from '../../../services/accept-queue.ts';
import { type End, ipSockets } from '../../../sockets/socket-tables.ts';
import { APP } from './options.ts';
import type { AppPlan } from './plan.ts';

export interface AppNetworkOptions {
  readonly plan: AppPlan;
  readonly sandbox: Sandbox;
  readonly seed?: number | undefined;
  readonly callReading?: CallReading | undefined;
  readonly observation: ObservationPlan | undefined;
  readonly clock: Clock;
  readonly report: (event: SystemEvent) => void;
}

export class AppNetwork {
  /** Present with the option `observation`, after `open`. */
  observed: CallSource | undefined;
  /** The address at which the application listens in its network, once that is known. */
  listener: End | undefined;
  /** Present in a private network. */
  readonly holder: Holder | undefined;
  readonly #options: AppNetworkOptions;
  readonly #program: Program;
  readonly #outbound: RemoteLinks;
  readonly #inbound: RemoteLinks;
  #isOpen = false;

  constructor(options: AppNetworkOptions) {
    const { plan, sandbox, seed = 0, clock, report } = options;
    this.#options = options;
    const program = sourcePath('harness/systems/kinds/compose/app/links-program.ts');
    this.holder = plan.isPrivate ? known(sandbox.holder, 'a private network has namespaces') : undefined;
    const args = [plan.isPrivate ? 'outer' : 'shared', String(seed), ...(this.holder?.enterNetwork() ?? [])];
    this.#program = startProgram([process.execPath, program, ...args], {
      stdio: ['pipe', 'pipe', 'pipe', ...(plan.isPrivate ? (['pipe'] as const) : [])],
      detached: true,
    });
    const [input, output, , inner] = this.#program.child.stdio as unknown as [Duplex, Duplex, Duplex, Duplex?];
    this.#outbound = new RemoteLinks(output, input);
    this.#inbound = inner === undefined ? this.#outbound : new RemoteLinks(inner, inner);
    if (!plan.isPrivate) this.listener = { host: '127.0.0.1', port: plan.entrance };
    void this.#program.ended.then((end) => {
      const how = `${describeEnd(end)}\n${this.#program.stderrTail()}`.trim();
      if (this.#isOpen) report({ type: 'exited', member: 'links', wallMs: clock.wallTime(), expected: false, how, isOurs: true });
    });
  }

  /** The processes that carry the connections. */
  get carriers(): RemoteLinks[] {
    return [...new Set([this.#outbound, this.#inbound])];
  }

  /** Returns the carrier of a direction from or to the application. Undefined if the other member publishes no port. */
  findCarrier({ from, to }: Direction): RemoteLinks | undefined {
    const other = from === APP ? to : from;
    if (other === CLIENT) return this.#inbound;
    return this.#options.plan.routes.some((route) => route.to === other) ? this.#outbound : undefined;
  }

  /** Opens the published ports for the application. @throws LaunchError */
  async open(): Promise<void> {
    const { plan, callReading, observation, clock } = this.#options;
    try {
      // The inner process responds only when it has entered the network.
      await this.#inbound.counters();
      if (callReading !== undefined) for (const carrier of this.carriers) await carrier.readCalls(callReading);
      this.observed = observation && (await this.#outbound.observeCalls(observation, clock));
      // With tests, their proxy has these ports, because it must know the process of each connection.
      for (const { to, host, port, upstream } of plan.tests === undefined ? plan.routes : []) {
        const openAt = (address: string) => this.#outbound.open([{ from: APP, to, listen: `${address}:${port}`, upstream }]);
        await openAt(host);
        // 'localhost' may resolve to ::1, but a machine need not have IPv6.
        if (host === '127.0.0.1') await openAt('::1').catch(() => {});
      }
      this.#isOpen = true;
    } catch (error) {
      const reason = `${errorMessage(error)}\n${this.#program.stderrTail()}`.trim();
      throw new LaunchError(
        `the network of ${APP} could not be set up: ${reason}\nTo run without a private network, use --app-network shared`,
        { cause: error },
      );
    }
  }

  /** Returns the addresses at which the application listens in its private network. */
  async readListeners(): Promise<End[]> {
    const read = (table: string): Promise<string> => readFile(`/proc/${this.holder?.pid}/net/${table}`, 'utf8').catch(() => '');
    const sockets = (await Promise.all(['tcp', 'tcp6'].map(read))).flatMap((table) => ipSockets(table, 'TCP', () => true));
    return sockets
      .filter(({ local, remote }) => remote === undefined && !this.#options.plan.routes.some(({ port }) => port === local.port))
      .map(({ local: { host, port } }) => ({
        host: host === '0.0.0.0' ? '127.0.0.1' : host === '::' ? 'localhost' : host,
        port,
      }));
  }

  async locateListener(): Promise<CheckedPort | undefined> {
    // On a busy machine, the entrance may not have forwarded the connection of the port check yet. A round trip gives it a turn.
    await this.#inbound.counters();
    return this.listener && { port: this.listener.port, procFolder: `/proc/${this.holder?.pid ?? 'self'}` };
  }

  /** Leads the plan's entrance to the application in its private network. No fault acts on those connections. */
  async openEntrance(listener: End): Promise<void> {
    this.listener = listener;
    await this.#openInbound(APP, `127.0.0.1:${this.#options.plan.entrance}`);
  }

  /** Resolves with the host:port of a link to the application, on which faults act. */
  openLinkOfLoad(): Promise<string> {
    return this.#openInbound(CLIENT, LINKS_LISTEN);
  }

  /** Never rejects, because the end of a process of links is reported as an event. */
  async follow(member: string, change: MemberChange): Promise<void> {
    if (this.#isOpen) await (member === APP ? this.#inbound : this.#outbound).follow(member, change).catch(() => {});
  }

  async stop(): Promise<void> {
    this.#isOpen = false;
    this.#program.child.kill('SIGKILL');
    await this.#program.ended;
  }

  async #openInbound(from: string, listen: string): Promise<string> {
    const { host, port } = known(this.listener, 'the application listens');
    const [address] = await this.#inbound.open([{ from, to: APP, listen, upstream: `${host}:${port}` }]);
    return known(address, 'the link has an address');
  }
}
