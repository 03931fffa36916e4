import type { Cancel, Clock } from '../../runtime/clock.ts';
import { known } from '../../runtime/assert.ts';
import { RingQueue } from '../../runtime/ring-queue.ts';
import type { DirectionState, MutableCounters, RuleFollower } from './direction-state.ts';

export interface PipeSource {
  pause(): void;
  resume(): void;
}

export interface PipeSink {
  /** Writes the bytes. Returns false if further writes must wait for `Pipe.sinkReady`. */
  write(bytes: Uint8Array): boolean;
  /** Closes this direction of the connection. The opposite direction may stay open. */
  end(): void;
  /** Aborts the receiver's connection, because the sender is gone. */
  abort(): void;
}

type Item =
  | { readonly kind: 'bytes'; bytes: Uint8Array; readonly dueMs: number }
  | { readonly kind: 'end' | 'abort'; readonly dueMs: number };

/** Maximum number of bytes that wait for a block, a bandwidth limit or a slow receiver while a rule applies. */
const MAX_HELD_BYTES = 1 << 20;
/**
 * Maximum number of bytes that wait only for their delay. This acts as TCP's window does on a long path, so it is four times the
 * 4 MiB that Linux lets a sender keep unacknowledged by default.
 */
const MAX_DELAYED_BYTES = 16 << 20;
/**
 * Maximum number of bytes queued for a slow receiver while no rule applies. The receiver's socket buffers about the same amount
 * in addition.
 */
const MAX_UNREAD_BYTES = 1 << 16;

/**
 * One direction of a connection. It has no socket, so it can be tested in virtual time. Invariants:
 * 1. Bytes come out complete and in order, and none while the direction is blocked.
 * 2. Each chunk has at least the delay that applied when it came in.
 * 3. Blocks and bandwidth also apply to chunks that are already waiting.
 * 4. At most MAX_DELAYED_BYTES and one chunk wait. Beyond MAX_HELD_BYTES, the source is read only while nothing but a delay
 *    holds bytes back.
 */
export class Pipe implements RuleFollower {
  readonly #direction: DirectionState;
  readonly #counters: MutableCounters;
  readonly #source: PipeSource;
  readonly #sink: PipeSink;
  readonly #clock: Clock;
  readonly #queue = new RingQueue<Item>();
  #heldBytes = 0;
  #lastDueMs = 0;
  #sinkReady: boolean;
  #sourcePaused = false;
  #destroyed = false;
  #cancelTimer: Cancel | undefined;
  #reservation: { readonly bytes: number; readonly atMs: number; readonly epoch: number } | undefined;

  /** @param parts.sinkReady false to write nothing before `sinkReady()` is called */
  constructor(parts: {
    readonly direction: DirectionState;
    readonly counters: MutableCounters;
    readonly source: PipeSource;
    readonly sink: PipeSink;
    readonly clock: Clock;
    readonly sinkReady: boolean;
  }) {
    this.#direction = parts.direction;
    this.#counters = parts.counters;
    this.#source = parts.source;
    this.#sink = parts.sink;
    this.#clock = parts.clock;
    this.#sinkReady = parts.sinkReady;
    this.#direction.addFollower(this);
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  push(bytes: Uint8Array): void {
    this.#counters.bytesIn += bytes.length;
    this.#counters.chunksIn++;
    if (this.#destroyed) {
      this.#counters.bytesDiscarded += bytes.length;
    } else if (this.#direction.idle && this.#sinkReady && this.#queue.length === 0) {
      this.#forward(bytes);
    } else {
      this.#hold(bytes.length);
      const dueMs = this.#due(this.#direction.drawDelay(bytes.length, this.#counters));
      if (dueMs > this.#clock.now()) this.#counters.chunksDelayed++;
      this.#queue.push({ kind: 'bytes', bytes, dueMs });
      this.#advance();
    }
    this.#regulate();
  }

  /** Call this when the sender has closed its half of the connection. */
  end(): void {
    this.#close('end');
  }

  /** Call this when the sender is gone. The receiver is told after it has got the queued bytes. */
  abort(): void {
    this.#close('abort');
  }

  /** Call this when the receiver can take bytes again. */
  sinkReady(): void {
    this.#sinkReady = true;
    this.#advance();
    this.#regulate();
  }

  reconsider(): void {
    if (this.#destroyed) return;
    this.#advance();
    this.#regulate();
  }

  /** Call this when the receiver is gone. Drops the queued data. */
  destroy(): void {
    if (this.#destroyed) return;
    this.#destroyed = true;
    this.#cancelTimer?.();
    this.#direction.removeFollower(this);
    this.#queue.clear();
    this.#counters.bytesDiscarded += this.#heldBytes;
    this.#hold(-this.#heldBytes);
  }

  #close(kind: 'end' | 'abort'): void {
    if (this.#destroyed) return;
    const { delayMs = 0, closeDelayMs = 0 } = this.#direction.rule;
    if (closeDelayMs > 0) this.#counters.closesDelayed++;
    this.#queue.push({ kind, dueMs: this.#due(delayMs + closeDelayMs) });
    this.#advance();
  }

  /** Sends what is due, and sets a timer for the next item. */
  #advance(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    for (let head = this.#queue.first; head !== undefined; head = this.#queue.first) {
      if (this.#direction.rule.block !== undefined) return;
      // Wait until the receiver can take more. Only an abort is delivered without waiting.
      if (!this.#sinkReady && head.kind !== 'abort') return;
      const waitMs = (head.kind === 'bytes' ? Math.max(head.dueMs, this.#bandwidthAt(head)) : head.dueMs) - this.#clock.now();
      if (waitMs > 0) {
        this.#cancelTimer = this.#clock.schedule(waitMs, () => {
          this.#advance();
          this.#regulate();
        });
        return;
      }
      this.#pass(head);
    }
  }

  #pass(head: Item): void {
    if (head.kind !== 'bytes') {
      this.#queue.shift();
      return head.kind === 'end' ? this.#sink.end() : this.#sink.abort();
    }
    const piece = head.bytes.subarray(0, this.#reservation?.bytes ?? head.bytes.length);
    this.#reservation = undefined;
    if (piece.length === head.bytes.length) this.#queue.shift();
    else head.bytes = head.bytes.subarray(piece.length);
    this.#hold(-piece.length);
    this.#forward(piece);
  }

  /**
   * Returns the time at which the bandwidth limit lets the next piece of `head` leave. Bandwidth is reserved only once the delay
   * of `head` is over.
   */
  #bandwidthAt(head: Item & { readonly kind: 'bytes' }): number {
    const { rule, bandwidthEpoch: epoch } = this.#direction;
    if (this.#reservation?.epoch !== epoch) this.#reservation = undefined;
    if (rule.bytesPerSecond === undefined || head.dueMs > this.#clock.now()) return 0;
    if (this.#reservation === undefined) {
      const bytes = Math.min(head.bytes.length, this.#direction.pieceBytes);
      this.#reservation = { bytes, atMs: this.#direction.reserve(bytes), epoch };
      this.#counters.chunksThrottled++;
    }
    return known(this.#reservation, 'just taken').atMs;
  }

  #due(delayMs: number): number {
    this.#lastDueMs = Math.max(this.#lastDueMs, this.#clock.now() + delayMs);
    return this.#lastDueMs;
  }

  #forward(bytes: Uint8Array): void {
    this.#counters.bytesForwarded += bytes.length;
    if (!this.#sink.write(bytes)) this.#sinkReady = false;
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.#counters.bytesHeld += bytes;
  }

  #maxHeldBytes(): number {
    const { idle, rule } = this.#direction;
    if (idle) return MAX_UNREAD_BYTES;
    const isOnlyDelayed = this.#sinkReady && rule.block === undefined && rule.bytesPerSecond === undefined;
    return isOnlyDelayed ? MAX_DELAYED_BYTES : MAX_HELD_BYTES;
  }

  /** Pauses the source while too many bytes wait. */
  #regulate(): void {
    const most = this.#maxHeldBytes();
    if (this.#destroyed) {
      this.#source.pause();
    } else if (!this.#sourcePaused && this.#heldBytes >= most) {
      this.#sourcePaused = true;
      this.#source.pause();
    } else if (this.#sourcePaused && this.#heldBytes < most / 2) {
      this.#sourcePaused = false;
      this.#source.resume();
    }
  }
}
