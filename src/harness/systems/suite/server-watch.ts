// Keeps the redirects of a private network in step with the ports that listen in it.

import type { Clock } from '../../../runtime/clock.ts';
import { repeatUntilAborted } from '../../../runtime/wait.ts';
import { FIRST_EPHEMERAL_PORT } from '../docker/links/listeners.ts';
import { tool } from '../namespaces/namespaces.ts';
import type { IpSocket } from '../sockets/socket-tables.ts';
import { type NetworkProcesses, readProgramName } from './network-processes.ts';
import type { Lineage } from './process-roles.ts';
import { type IpFamily, IPV6_PREFIX, writePortChange, writeRedirectTable } from './redirect-rules.ts';

export interface ServerWatchOptions {
  /** Runs a program that may change the network. */
  readonly configure: (args: readonly string[]) => Promise<unknown>;
  readonly processes: NetworkProcesses;
  readonly proxyPort: number;
  /** The ports at which the run itself listens. */
  readonly ownPorts: readonly number[];
  /** Called for a server on an address that the proxy cannot reach. */
  readonly onUnwatched: (port: number) => void;
  readonly clock: Clock;
}

export interface FoundServer extends IpSocket {
  readonly owner: Lineage;
  readonly program: string;
  /** Browsers and their drivers serve HTTP too, and a driver's request lasts as long as the page that it loads. */
  readonly isBrowser: boolean;
}

interface PortRule {
  readonly family: IpFamily;
  readonly port: number;
  readonly isWatched: boolean;
}

const POLL_MS = 25;
/** One socket may open while another closes, which their number does not show. */
const POLLS_PER_SCAN = 16;
const BROWSER = /^(chrom(e|ium)|headless_shell|firefox|geckodriver|msedge|WebKitWebDriver|Cypress)/;
const FAMILIES_OF_HOST: Readonly<Record<string, readonly IpFamily[]>> = {
  '0.0.0.0': ['ip'],
  '127.0.0.1': ['ip'],
  '::': ['ip', 'ip6'],
  '::1': ['ip6'],
};
/** Linux's default, which every new network has. */
const LAST_EPHEMERAL_PORT = 60_999;
/** An ordinary user's netlink messages are limited to some 200 KB. */
const PORTS_PER_COMMAND = 2_000;

export class ServerWatch {
  readonly #options: ServerWatchOptions;
  readonly #families: IpFamily[] = ['ip'];
  #servers: readonly FoundServer[] = [];
  #rules = new Map<string, PortRule>();
  #ephemeral: 'single' | 'wanted' | 'all' = 'single';

  constructor(options: ServerWatchOptions) {
    this.#options = options;
  }

  /** Rejects like `configure`. */
  async open(hasIpv6: boolean): Promise<void> {
    const { configure, proxyPort } = this.#options;
    if (hasIpv6) {
      await configure([tool('ip'), '-6', 'route', 'add', 'local', IPV6_PREFIX, 'dev', 'lo']);
      this.#families.push('ip6');
    }
    await this.#apply(this.#families.map((family) => writeRedirectTable(family, proxyPort)).join('') + this.#planChanges());
  }

  /** Resolves when `signal` is aborted. Rejects like `configure`. */
  follow(signal: AbortSignal): Promise<void> {
    const { clock, processes } = this.#options;
    let polls = 0;
    let counts = '';
    return repeatUntilAborted(clock, POLL_MS, signal, async () => {
      if (this.#ephemeral === 'wanted') await this.#redirectEphemeral();
      const before = counts;
      counts = processes.readSocketCounts();
      if (counts !== before || ++polls % POLLS_PER_SCAN === 0) await this.#apply(this.#planChanges());
    });
  }

  find(port: number): FoundServer | undefined {
    const isWanted = ({ local }: FoundServer): boolean => local.port === port;
    return this.#servers.find(isWanted) ?? this.#scan().find(isWanted);
  }

  /**
   * Redirects all ephemeral ports in advance, for tests that start a server for each request, and cannot wait a second each time.
   * This is not the default, because a closed port then accepts a connection before it closes it.
   */
  expectEphemeralServers(): void {
    if (this.#ephemeral === 'single') this.#ephemeral = 'wanted';
  }

  async #redirectEphemeral(): Promise<void> {
    this.#ephemeral = 'all';
    for (const family of this.#families)
      for (let first = FIRST_EPHEMERAL_PORT; first <= LAST_EPHEMERAL_PORT; first += PORTS_PER_COMMAND) {
        const ports = Array.from({ length: PORTS_PER_COMMAND }, (_, at) => first + at);
        await this.#apply(
          writePortChange(
            'add',
            family,
            ports.filter((port) => this.#isCovered(port)),
            true,
          ),
        );
      }
  }

  #isCovered(port: number): boolean {
    const isEphemeral = port >= FIRST_EPHEMERAL_PORT && port <= LAST_EPHEMERAL_PORT;
    return this.#ephemeral === 'all' && isEphemeral && !this.#options.ownPorts.includes(port);
  }

  #scan(): readonly FoundServer[] {
    const { processes, ownPorts } = this.#options;
    const describe = (socket: IpSocket): FoundServer => {
      const owner = ownPorts.includes(socket.local.port) ? [] : processes.findOwner(socket);
      const program = readProgramName(owner[0] ?? 0);
      return { ...socket, owner, program, isBrowser: BROWSER.test(program) };
    };
    this.#servers = processes
      .listListeners()
      .map((socket) => this.#servers.find(({ inode }) => inode === socket.inode) ?? describe(socket));
    return this.#servers;
  }

  #planChanges(): string {
    const before = this.#rules;
    const wanted = this.#scan().flatMap((server) => this.#planRules(server));
    this.#rules = new Map(wanted.map((rule) => [`${rule.family} ${rule.port}`, rule]));
    const write = (verb: 'add' | 'delete', rules: typeof before, others: typeof before): string[] =>
      [...rules]
        .filter(([key, { port, isWatched }]) => others.get(key)?.isWatched !== isWatched && !this.#isCovered(port))
        .map(([, { family, port, isWatched }]) => writePortChange(verb, family, [port], isWatched));
    return [...write('delete', before, this.#rules), ...write('add', this.#rules, before)].join('');
  }

  #planRules({ local: { host, port }, isBrowser }: FoundServer): PortRule[] {
    const families = FAMILIES_OF_HOST[host];
    const isWanted = !isBrowser && !this.#options.ownPorts.includes(port);
    if (isWanted && families === undefined) this.#options.onUnwatched(port);
    return this.#families
      .filter((family) => families?.includes(family) ?? true)
      .map((family) => ({ family, port, isWatched: isWanted && families !== undefined }));
  }

  async #apply(script: string): Promise<void> {
    if (script !== '') await this.#options.configure([tool('nft'), script]);
  }
}
