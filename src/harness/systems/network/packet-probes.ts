// Measures the latency between two members with UDP. This process holds a socket in each member's network namespace, so one clock
// sees a message leave and arrive.

import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import type { Clock } from '../../../runtime/clock.ts';
import { type End, type Path, buildCommandLine } from './packet-ends.ts';
import { PROBE_PORT } from './packet-filter.ts';
import { Helper } from './packet-helper.ts';

/** Time after which a probe message is sent again, because a fault may have dropped it. */
const RESEND_MS = 200;

const HAND_OVER = `
  const socket = require('node:dgram').createSocket('udp4');
  socket.bind(${PROBE_PORT}, () => process.send('bound', socket));
  process.on('disconnect', () => process.exit());`;

export class PacketProbes {
  readonly #clock: Clock;
  readonly #sockets = new Map<End, Promise<Socket>>();
  /**
   * Sockets in the old namespaces of restarted containers. The sockets stay open, because a latency probe may still be using
   * them.
   */
  readonly #former: Promise<Socket>[] = [];
  /** Callbacks for the probes in transit, by the text of their messages. */
  readonly #awaited = new Map<string, () => void>();
  readonly #giveUps = new Set<() => void>();
  #sent = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Measures the latency of a path. See `NetworkControl.probe`.
   * @param address an address of the receiver that the sender can reach
   */
  async probe({ sender, receiver }: Path, address: string, messages: number, timeoutMs: number): Promise<number[]> {
    const [socket] = await Promise.all([this.#socketAt(sender), this.#socketAt(receiver)]);
    const untilMs = this.#clock.now() + timeoutMs;
    const samplesMs: number[] = [];
    while (samplesMs.length < messages) {
      const tookMs = await this.#sendOne(socket, address, Math.max(0, untilMs - this.#clock.now()));
      if (tookMs === undefined) break;
      samplesMs.push(tookMs);
    }
    return samplesMs;
  }

  /** Opens the probe sockets in advance, because opening them is slow: it starts a program for each member. */
  async prepare(ends: readonly End[]): Promise<void> {
    await Promise.all(ends.map((end) => this.#socketAt(end)));
  }

  /** Stops using a member's probe socket. Call this when the member has moved to another network namespace. */
  forget(end: End): void {
    const socket = this.#sockets.get(end);
    if (socket !== undefined) this.#former.push(socket);
    this.#sockets.delete(end);
  }

  async close(): Promise<void> {
    const opened = await Promise.allSettled([...this.#sockets.values(), ...this.#former.splice(0)]);
    this.#sockets.clear();
    for (const giveUp of this.#giveUps) giveUp();
    for (const socket of opened) if (socket.status === 'fulfilled') socket.value.close();
  }

  #sendOne(socket: Socket, address: string, timeoutMs: number): Promise<number | undefined> {
    return new Promise((resolve) => {
      const texts: string[] = [];
      const finish = (tookMs?: number) => {
        cancelResend();
        cancelTimeout();
        this.#giveUps.delete(finish);
        for (const text of texts) this.#awaited.delete(text);
        resolve(tookMs);
      };
      const send = () => {
        const [text, sentMs] = [String(++this.#sent), this.#clock.now()];
        texts.push(text);
        this.#awaited.set(text, () => finish(this.#clock.now() - sentMs));
        socket.send(text, PROBE_PORT, address, () => {});
        cancelResend = this.#clock.schedule(RESEND_MS, send);
      };
      let cancelResend = () => {};
      const cancelTimeout = this.#clock.schedule(timeoutMs, () => finish());
      this.#giveUps.add(finish);
      send();
    });
  }

  #socketAt(end: End): Promise<Socket> {
    const opened =
      this.#sockets.get(end) ??
      socketIn(end).then((socket) => socket.on('error', () => {}).on('message', (text) => this.#awaited.get(String(text))?.()));
    this.#sockets.set(end, opened);
    return opened;
  }
}

async function socketIn({ id, addresses: [address], namespace }: End): Promise<Socket> {
  if (namespace === undefined) {
    const socket = createSocket('udp4').bind(PROBE_PORT, address);
    await once(socket, 'listening');
    return socket;
  }
  const helper = new Helper(`the probe of ${id}`, buildCommandLine({ args: [process.execPath, '-e', HAND_OVER], namespace }));
  try {
    return (await helper.answer()) as Socket;
  } finally {
    await helper.stop();
  }
}
