// The `sockets` part of a system of containers. The switch samples the members' sockets, and this process those of the load.

import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { CLIENT, type Direction } from '../../links/rule.ts';
import type { Sockets, SocketWatch } from '../parts.ts';
import { OwnSockets } from '../sockets/own-sockets.ts';
import type { SampleThread } from '../sockets/sample-thread.ts';
import type { SampleRequest, SocketSample } from '../sockets/sample-worker.ts';
import { watchSamples } from '../sockets/socket-watch.ts';
import { engineAddresses } from './published-ports.ts';
import type { FoundWiring } from './switch-wiring.ts';

export interface ContainerSocketsOptions {
  readonly engine: ContainerRuntimeClient;
  readonly clock: Clock;
  /** Whether faults act on the load's connections to published ports, so that those bypass nothing. */
  readonly isLoadAtMappedPorts: boolean;
  readonly wiring: () => FoundWiring | undefined;
  readonly sampleInSwitch: (request: SampleRequest) => Promise<SocketSample>;
}

/** Create this before any connection to a member is made. */
export class ContainerSockets implements Sockets {
  readonly #options: ContainerSocketsOptions;
  readonly #own = new OwnSockets();
  #addresses: ReturnType<typeof engineAddresses> | undefined;

  constructor(options: ContainerSocketsOptions) {
    this.#options = options;
  }

  watch(blocked: readonly Direction[]): SocketWatch {
    return watchSamples((thread) => this.#sample(blocked, thread), { own: this.#own, clock: this.#options.clock });
  }

  close(): void {
    this.#own.close();
  }

  async #sample(blocked: readonly Direction[], thread: SampleThread): Promise<SocketSample> {
    const { engine, wiring, sampleInSwitch } = this.#options;
    const { ofMembers, ofLoad } = await (this.#addresses ??= engineAddresses(engine));
    const { running = [], published = [], gateways = [] } = wiring() ?? {};
    const ends = new Set(blocked.flatMap(({ from, to }) => [from, to]));
    const requestOf = (hosts: readonly string[]): SampleRequest => ({
      families: {},
      load: undefined,
      blocked,
      links: [],
      published: published.map((each) => ({ ...each, hosts })),
    });
    const families = Object.fromEntries(
      running.filter(({ member }) => ends.has(member)).map(({ member, pid }) => [member, { root: pid }]),
    );
    const members = await sampleInSwitch({ ...requestOf([...gateways, ...ofMembers]), families });
    if (!ends.has(CLIENT) || this.#options.isLoadAtMappedPorts) return members;
    if (process.platform !== 'linux')
      return { ...members, unseen: [...members.unseen, 'the sockets of the load, outside Linux'] };
    const load = await thread.sample({ ...requestOf(ofLoad), load: process.pid });
    return { bypasses: [...members.bypasses, ...load.bypasses], unseen: [...members.unseen, ...load.unseen] };
  }
}
