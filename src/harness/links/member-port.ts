// Follows whether a member's port accepts connections, so that its links can refuse when the member would. A link that accepted
// a connection and then reset it would look like a lost request, which a proxy such as nginx does not send to another replica.

import { connect } from 'node:net';
import type { Cancel, Clock } from '../../runtime/clock.ts';
import type { Address } from './connection.ts';

/** stopping: the member is about to get a signal. exited: it does not run. started: it is ready. */
export type MemberChange = 'stopping' | 'exited' | 'started';

/** Interval of the polls of a closed port, and of an open port that may close at any moment. */
const POLL_MS = { closed: 20, stopping: 5 };
/** Time for a member to react to its signal. Its links refuse meanwhile, because most programs close their port at once. */
const SIGNAL_MS = 50;
const CONNECT_TIMEOUT_MS = 500;

/** The port is polled only while it is closed, or while its member is stopping. */
export class MemberPort {
  isOpen = true;
  /** Number of polls that the port has refused. */
  refusedPolls = 0;
  readonly #address: Address;
  readonly #clock: Clock;
  readonly #onChange: () => Promise<void>;
  #isStopping = false;
  #cancelPoll: Cancel | undefined;
  /** Increases with each change, so that the result of an older poll is ignored. */
  #version = 0;

  /** @param onChange resolves when the links have followed `isOpen` */
  constructor(address: Address, clock: Clock, onChange: () => Promise<void>) {
    this.#address = address;
    this.#clock = clock;
    this.#onChange = onChange;
  }

  /** Resolves when the links have followed the change. */
  follow(change: MemberChange): Promise<void> {
    this.#isStopping = change === 'stopping';
    if (change !== 'started') return this.#set(false, this.#isStopping ? SIGNAL_MS : POLL_MS.closed);
    return this.isOpen ? this.#set(true) : this.#poll();
  }

  /** Call this when the port has refused a link's connection. */
  noteRefusal(): void {
    if (this.isOpen) void this.#set(false);
  }

  close(): void {
    this.#version++;
    this.#cancelPoll?.();
  }

  #set(isOpen: boolean, nextPollMs: number = isOpen ? POLL_MS.stopping : POLL_MS.closed): Promise<void> {
    this.close();
    if (!isOpen || this.#isStopping) this.#cancelPoll = this.#clock.scheduleBackground(nextPollMs, () => void this.#poll());
    if (isOpen === this.isOpen) return Promise.resolve();
    this.isOpen = isOpen;
    return this.#onChange();
  }

  async #poll(): Promise<void> {
    this.close();
    const version = this.#version;
    const isOpen = await accepts(this.#address, this.#clock);
    if (!isOpen) this.refusedPolls++;
    if (version === this.#version) await this.#set(isOpen);
  }
}

/** Closes the connection without a reset, which could end a server that does not handle socket errors. */
function accepts(address: Address, clock: Clock): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(address);
    const cancel = clock.scheduleBackground(CONNECT_TIMEOUT_MS, () => socket.destroy());
    socket.on('error', () => {});
    socket.once('connect', () => {
      // The kernel can connect a socket to itself if the port is in the range of its own choices.
      resolve(socket.localPort !== address.port);
      socket.end().resume().unref();
    });
    socket.once('close', () => {
      cancel();
      resolve(false);
    });
  });
}
