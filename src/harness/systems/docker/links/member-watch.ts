// Follows the addresses of a member's container, and the ports on which it listens, across its restarts.

import type { Cancel, Clock } from '../../../../runtime/clock.ts';
import { localProcessOf } from '../listening-ports.ts';
import { undefinedIfMissing } from '../switch-wiring.ts';
import { LinkContainer, type LinkSetting } from './link-container.ts';
import type { Listeners, MemberPlace } from './link-protocol.ts';
import { readListeners } from './listeners.ts';

export interface MemberWatchOptions {
  readonly setting: LinkSetting;
  /** Name of the member's container, which need not exist. */
  readonly container: string;
  readonly clock: Clock;
  readonly onAddresses: () => Promise<void>;
  /** Absent if only the addresses are wanted. */
  readonly onPlace?: (place: MemberPlace) => Promise<void>;
  /** Called if a reading fails that nobody waits for. */
  readonly onError: (error: unknown) => void;
}

/**
 * The pause between two readings of the ports is this share of the time since the last change, within the bounds. Ports mostly
 * open soon after a start, and each reading makes the kernel search all sockets of the machine.
 */
const PAUSE = { share: 0.1, minMs: 100, maxMs: 1_000 };
const NO_LISTENERS: Listeners = { tcp: [], udp: [] };

/** Reads the listeners of one start of a container. */
interface ListenerSource {
  readonly startedAt: string;
  read(): Promise<Listeners>;
  close(): Promise<void>;
}

export class MemberWatch {
  /** IP addresses, those of IPv4 first. Empty while the container does not run. */
  addresses: readonly string[] = [];
  readonly #options: MemberWatchOptions;
  #source: ListenerSource | undefined;
  #lastPlace = '';
  #changedMs = 0;
  #lastStep: Promise<void> = Promise.resolve();
  #cancel: Cancel | undefined;
  #isClosed = false;

  constructor(options: MemberWatchOptions) {
    this.#options = options;
  }

  /** Resolves when the callbacks have been told the container's present state. */
  refresh(): Promise<void> {
    return this.#enqueue(() => this.#inspect().then(() => this.#readPorts()));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancel?.();
    await this.#lastStep.catch(() => {});
    await this.#source?.close();
  }

  #enqueue(step: () => Promise<void>): Promise<void> {
    return (this.#lastStep = this.#lastStep.catch(() => {}).then(() => (this.#isClosed ? undefined : step())));
  }

  async #inspect(): Promise<void> {
    const { setting, container, onAddresses } = this.#options;
    const facts = await setting.engine.container.getById(container).inspect().catch(undefinedIfMissing);
    const running = facts?.State.Running === true && !facts.State.Restarting ? facts : undefined;
    const networks = Object.values(running?.NetworkSettings.Networks ?? {});
    const addresses = [...networks.map((each) => each.IPAddress), ...networks.map((each) => each.GlobalIPv6Address)].filter(
      Boolean,
    );
    if (addresses.join() !== this.addresses.join()) {
      this.addresses = addresses;
      await onAddresses();
    }
    if (this.#options.onPlace === undefined || running?.State.StartedAt === this.#source?.startedAt) return;
    const old = this.#source;
    this.#source = undefined;
    if (old !== undefined) await Promise.all([this.#tell(NO_LISTENERS), old.close()]);
    if (running === undefined) return;
    await this.#tell({ address: addresses[0], ...NO_LISTENERS });
    const startedAt = running.State.StartedAt;
    const folder = await localProcessOf(running);
    if (folder !== undefined) this.#source = { startedAt, read: () => readListeners(folder), close: () => Promise.resolve() };
    else this.#source = await this.#startReader(running.Id, startedAt);
  }

  /** Reads the ports in a container that shares the member's network, because the member's image may have no tool for that. */
  async #startReader(id: string, startedAt: string): Promise<ListenerSource | undefined> {
    const { setting, container } = this.#options;
    const name = `${container}.ports-${Date.parse(startedAt)}`;
    try {
      const reader = await LinkContainer.start(setting, { name, networks: id, ports: [] });
      return { startedAt, read: () => reader.send('listeners', {}), close: () => reader.remove() };
    } catch (error) {
      // The member may have ended meanwhile. The engine's event then leads to another refresh.
      const now = await setting.engine.container.getById(id).inspect().catch(undefinedIfMissing);
      if (now?.State.Running === true && !now.State.Restarting && now.State.StartedAt === startedAt) throw error;
      return undefined;
    }
  }

  async #readPorts(): Promise<void> {
    const { clock, onError } = this.#options;
    const [address] = this.addresses;
    this.#cancel?.();
    const source = address === undefined ? undefined : this.#source;
    await this.#tell(source === undefined ? NO_LISTENERS : { address, ...(await source.read()) });
    if (source === undefined || this.#isClosed) return;
    const pauseMs = Math.min(PAUSE.maxMs, Math.max(PAUSE.minMs, PAUSE.share * (clock.now() - this.#changedMs)));
    this.#cancel = clock.scheduleBackground(pauseMs, () => void this.#enqueue(() => this.#readPorts()).catch(onError));
  }

  async #tell(place: MemberPlace): Promise<void> {
    const text = JSON.stringify(place);
    if (text === this.#lastPlace) return;
    this.#lastPlace = text;
    this.#changedMs = this.#options.clock.now();
    await this.#options.onPlace?.(place);
  }
}
