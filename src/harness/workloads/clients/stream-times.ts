// Measures when the events of one streamed response arrive.

import type { Clock } from '../../../runtime/clock.ts';
import type { Measures } from '../measures.ts';

/** Error code of a stream that ended inside an event, or before the replies that were asked for. */
export const TRUNCATED_STREAM = 'TRUNCATED_STREAM';
/** Error code of a stream whose last event is an error. */
export const STREAM_ERROR = 'STREAM_ERROR';

/** Calls the user's option `counts`. @throws TypeError for an async function, whose promise would make every event count */
export function isCounted<Event>(counts: (event: Event) => unknown, event: Event): boolean {
  const result = counts(event);
  if (!(result instanceof Promise)) return Boolean(result);
  result.catch(() => undefined);
  throw new TypeError('the function counts must not be async: return true or false directly');
}

export class StreamTimes {
  readonly #measures: Measures | undefined;
  readonly #load: string;
  readonly #name: string;
  readonly #clock: Clock;
  readonly #startMs: number;
  #firstMs = 0;
  #lastMs = 0;
  #arrivedMs = 0;
  count = 0;

  /** Create it when the request begins, because the times count from here. */
  constructor(measures: Measures | undefined, load: string | undefined, name: string, clock: Clock) {
    this.#measures = load === undefined ? undefined : measures;
    this.#load = load ?? '';
    this.#name = name;
    this.#clock = clock;
    this.#startMs = clock.now();
  }

  /**
   * Records that bytes have arrived. All events that these bytes complete get the current time, however long each event takes to
   * handle.
   */
  arrived(): void {
    this.#arrivedMs = this.#clock.now() - this.#startMs;
  }

  /** Milliseconds from the start of the request to the latest bytes. */
  get arrivedMs(): number {
    return this.#arrivedMs;
  }

  /** Records an event that counts. */
  event(): void {
    const atMs = this.#arrivedMs;
    if (this.count++ === 0) this.#measures?.sample(this.#load, 'first_event', this.#name, (this.#firstMs = atMs));
    else this.#measures?.sample(this.#load, 'event_gap', this.#name, atMs - this.#lastMs);
    this.#lastMs = atMs;
  }

  /** Records the event rate of a stream that has succeeded. A stream whose events all came at once has no rate. */
  succeeded(): void {
    const lastedMs = this.#lastMs - this.#firstMs;
    if (lastedMs > 0) this.#measures?.sample(this.#load, 'event_rate', this.#name, ((this.count - 1) * 1_000) / lastedMs);
  }
}
