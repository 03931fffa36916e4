// Keeps the mapped ports of a container that a fault restarts. The engine chooses new ports at each start, unless they are fixed,
// and clients know only the old ones. So this process listens on the old ports for as long as it lives, and forwards.

import { once } from 'node:events';
import { createServer, isIPv4, type Socket } from 'node:net';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { unbracketed } from '../../../runtime/loopback.ts';
import { enginePlace, hostOfPublished } from '../docker/engine-place.ts';
import { awaitPublishedPorts } from '../docker/published-ports.ts';
import { forward, FORWARDING } from '../network/switch-entrance.ts';
import { LaunchError } from '../running-system.ts';

type Inspected = Awaited<ReturnType<ContainerRuntimeClient['container']['inspect']>>;

export interface MappedPort {
  /** The port in the container. */
  readonly inside: number;
  /** The host at which this process reaches the port. IPv6 is in brackets. */
  readonly host: string;
  readonly outside: number;
  /** The address at which the engine listens, such as '0.0.0.0'. */
  readonly bindAddress: string;
}

/** The addresses on which this process listens already, for all systems that it has attached to. */
const forwarded = new Set<string>();

/** Returns the TCP ports of a container that this process can reach, with IPv4 first. */
export async function readMappedPorts(engine: ContainerRuntimeClient, facts: Inspected): Promise<MappedPort[]> {
  const place = await enginePlace(engine);
  const ports: MappedPort[] = [];
  for (const [key, bindings] of Object.entries(facts.NetworkSettings.Ports ?? {})) {
    if (!key.endsWith('/tcp')) continue;
    for (const { HostIp: hostIp, HostPort: outside } of bindings ?? []) {
      const host = hostOfPublished(place, hostIp);
      if (host !== undefined)
        ports.push({ inside: Number.parseInt(key), host, outside: Number(outside), bindAddress: hostIp || '0.0.0.0' });
    }
  }
  return ports.toSorted((one, other) => Number(isIpv6(one)) - Number(isIpv6(other)));
}

export class KeptPorts {
  readonly #engine: ContainerRuntimeClient;
  readonly #id: string;
  /** The ports that the engine has chosen, as they were at first. */
  readonly #first: readonly MappedPort[];
  /** Whether a restart would move ports of another machine, on which this process cannot listen. */
  readonly wouldBeLost: boolean;

  static async read(engine: ContainerRuntimeClient, facts: Inspected): Promise<KeptPorts> {
    const asked = (facts.HostConfig.PortBindings ?? {}) as Record<string, { HostPort?: string }[] | null>;
    const isFixed = ({ inside, outside }: MappedPort): boolean =>
      asked[`${inside}/tcp`]?.some(({ HostPort: port }) => port === String(outside)) ?? false;
    const chosen = (await readMappedPorts(engine, facts)).filter((port) => !isFixed(port));
    const { kind } = await enginePlace(engine);
    return new KeptPorts(engine, facts.Id, chosen, kind === 'remote' || kind === 'around');
  }

  private constructor(engine: ContainerRuntimeClient, id: string, first: readonly MappedPort[], isElsewhere: boolean) {
    this.#engine = engine;
    this.#id = id;
    this.#first = isElsewhere ? [] : first;
    this.wouldBeLost = isElsewhere && first.length > 0;
  }

  /**
   * Listens on each first port that the container has lost. Resolves with those ports.
   * @throws LaunchError if another program has taken one
   */
  async restore(clock: Clock): Promise<MappedPort[]> {
    if (this.#first.length === 0 || !(await this.#inspect()).State.Running) return [];
    const inside = this.#first.map((port) => port.inside);
    await awaitPublishedPorts(inside, async () => (await this.#inspect()).NetworkSettings.Ports, clock);
    const current = (await this.#readCurrent()).map(formatMapped);
    const lost = this.#first.filter((port) => !current.includes(formatMapped(port)));
    for (const port of lost) if (!forwarded.has(formatMapped(port))) await this.#listen(port);
    return lost;
  }

  async #listen(port: MappedPort): Promise<void> {
    const server = createServer({ ...FORWARDING, pauseOnConnect: true }, (client) => void this.#pass(client, port.inside));
    try {
      const where = { host: port.bindAddress, port: port.outside, ipv6Only: isIpv6(port), backlog: 4_096 };
      await once(server.unref().listen(where), 'listening');
      forwarded.add(formatMapped(port));
    } catch (error) {
      // Clients of `localhost` fall back to IPv4, and many machines have no IPv6.
      if (isIpv6(port)) return;
      throw new LaunchError(
        `the restarted container has lost its mapped port ${formatMapped(port)}: ${errorMessage(error)}. Give it a fixed host port`,
        { cause: error },
      );
    }
  }

  /** Asks the engine for each connection, because another process may have restarted the container since. */
  async #pass(client: Socket, inside: number): Promise<void> {
    client.unref().on('error', () => {});
    const ports = await this.#readCurrent().catch(() => []);
    const current = ports.find((port) => port.inside === inside);
    if (client.destroyed) return;
    if (current === undefined) return void client.resetAndDestroy();
    // Keep the client's address, because at loopback the engine's proxy turns a reset into an orderly close.
    const { localAddress = '' } = client;
    forward(client, isIPv4(localAddress) ? localAddress : unbracketed(current.host), current.outside).unref();
  }

  async #readCurrent(): Promise<MappedPort[]> {
    return readMappedPorts(this.#engine, await this.#inspect());
  }

  #inspect(): Promise<Inspected> {
    return this.#engine.container.getById(this.#id).inspect();
  }
}

export function formatMapped({ host, outside }: MappedPort): string {
  return `${host}:${outside}`;
}

function isIpv6({ host }: MappedPort): boolean {
  return host.startsWith('[');
}
