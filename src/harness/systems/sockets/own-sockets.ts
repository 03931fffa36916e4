// Distinguishes the harness's own sockets from those of the load, so that the harness's sockets are not reported as bypassing a
// fault. Both kinds of socket are in one process, and the harness connects to members directly for `ready`, `role`, metrics and
// faults.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { fstatSync } from 'node:fs';
import type { Socket } from 'node:net';

/**
 * Each thread has its own diagnostics channels. The load runs in other threads, so this channel reports none of the load's
 * sockets.
 */
const CHANNEL = 'net.client.socket';
/** Number of closed sockets to remember, because a sample may still contain a socket that has just been closed. */
const CLOSED_KEPT = 10_000;

/** Records the sockets that this thread opens, from construction until `close`. */
export class OwnSockets {
  readonly #open = new Set<number>();
  readonly #closed = new Set<number>();
  readonly #hear = (message: unknown): void => this.#follow((message as { socket: Socket }).socket);

  constructor() {
    subscribe(CHANNEL, this.#hear);
  }

  has(inode: number): boolean {
    return this.#open.has(inode) || this.#closed.has(inode);
  }

  close(): void {
    unsubscribe(CHANNEL, this.#hear);
  }

  #follow(socket: Socket): void {
    const inodes = new Set<number>();
    const note = () => {
      // Node has no public API for a socket's file descriptor.
      const descriptor = (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
      if (descriptor < 0) return;
      const { ino } = fstatSync(descriptor);
      inodes.add(ino);
      this.#open.add(ino);
    };
    // Read the descriptor on the next tick, because Node creates it just after the socket event and each connection attempt.
    process.nextTick(note);
    socket.on('connectionAttempt', () => process.nextTick(note));
    socket.once('close', () => {
      for (const inode of inodes) {
        this.#open.delete(inode);
        this.#closed.add(inode);
      }
      for (const inode of this.#closed) {
        if (this.#closed.size <= CLOSED_KEPT) break;
        this.#closed.delete(inode);
      }
    });
  }
}
