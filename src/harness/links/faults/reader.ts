// A reader stands between a connection's two sockets and its two pipes. It passes on the bytes that it gets, so both sides see
// their own settings, pings, framing and closes. It changes bytes only for a request that a fault has chosen.

import type { Clock } from '../../../runtime/clock.ts';
import type { CallRecorder } from '../recorder/call-recorder.ts';

/** Receives what one socket has read. A `Pipe` is one. */
export interface Inlet {
  push(bytes: Buffer): void;
  /** The sender has closed its half of the connection. */
  end(): void;
  /** The sender is gone. */
  abort(): void;
}

export interface Reader {
  readonly fromCaller: Inlet;
  readonly fromMember: Inlet;
  /** Call this when both sockets are closed. */
  close(): void;
}

export interface ReaderContext {
  readonly toMember: Inlet;
  readonly toCaller: Inlet;
  readonly recorder: CallRecorder;
  readonly clock: Clock;
}

/** Limit for the headers of one message. A link no longer reads a connection that exceeds it. */
export const MAX_HEADER_BYTES = 128 << 10;

export function passThrough({ toMember, toCaller }: Pick<ReaderContext, 'toMember' | 'toCaller'>): Reader {
  return { fromCaller: toMember, fromMember: toCaller, close: () => {} };
}

/** Collects the pieces of one chunk, so that they leave in one write, as they came. */
export class Outbox {
  readonly #inlet: Inlet;
  #pieces: Buffer[] = [];

  constructor(inlet: Inlet) {
    this.#inlet = inlet;
  }

  add(...pieces: readonly Buffer[]): void {
    this.#pieces.push(...pieces);
  }

  flush(): void {
    const pieces = this.#pieces;
    this.#pieces = [];
    const bytes = pieces.length === 1 ? (pieces[0] as Buffer) : Buffer.concat(pieces);
    if (bytes.length > 0) this.#inlet.push(bytes);
  }
}
