// Describes how one statement, call or unread link behaves while no request is in flight.

import { firstAfter, type Interval, largestOf, lengthOf, totalMs } from '../../../runtime/intervals.ts';
import { medianOf } from '../../../runtime/median.ts';
import { sum } from '../../../runtime/sum.ts';

/** A conclusion from repeats is drawn only if chance would lead to it less often than this. */
export const MAX_CHANCE = 0.001;
/** A timer may fire earlier or later than in the idle time, so a request is compared with a stretch that is longer by this factor. */
const STRETCH = 1.25;
/** A call between two calls of a timer leaves a gap of at most half the timer's period. */
const MIN_SHARE_OF_PERIOD = 0.6;
const MIN_PERIODS = 3;
/** The periods of a regular timer differ by up to this share. */
const MAX_JITTER = 0.1;

export interface TimedEvent {
  readonly fromMs: number;
}

export class IdleProfile<Event extends TimedEvent> {
  readonly #all: readonly Event[];
  readonly #idle: readonly Interval[];
  /** The events that began in an idle interval, with the index of that interval. */
  readonly #heard: readonly { readonly event: Event; readonly interval: number }[];
  readonly #idleMs: number;
  readonly #longestMs: number;
  readonly #onBeatBySize = new Map<number, Set<Event>>();
  /** The latest time at which an event began, from the start of its idle interval. Infinity unless the events follow responses. */
  readonly jobEndsAfterMs: number;

  /** Both lists are sorted. `all` includes the events during requests. */
  constructor(all: readonly Event[], idle: IdleTimes) {
    const { intervals, starts } = idle;
    [this.#all, this.#idle, this.#idleMs, this.#longestMs] = [all, intervals, idle.totalMs, idle.longestMs];
    this.#heard = all.flatMap((event) => {
      const interval = firstAfter(starts, event.fromMs) - 1;
      return event.fromMs <= (intervals[interval]?.toMs ?? -Infinity) ? [{ event, interval }] : [];
    });
    this.jobEndsAfterMs = this.isSilent ? 0 : this.#findJobEnd();
  }

  get isSilent(): boolean {
    return this.#heard.length === 0;
  }

  /** Returns the chance that a stretch of this length has an event without any request. It errs on the high side. */
  chanceWithin(durationMs: number): number {
    const gapMs = (at: number): number => (this.#heard[at]?.event.fromMs ?? 0) - (this.#heard[at - 1]?.event.fromMs ?? -Infinity);
    const coveredMs = sum(this.#heard.map((_, at) => Math.min(durationMs, gapMs(at))));
    return Math.min(1, (coveredMs + durationMs) / this.#idleMs);
  }

  /** Returns a function that gives the largest amount that the idle system has had in about as much time as its argument. */
  indexLargest(amountOf: (event: Event) => number): (durationMs: number) => number {
    const known = new Map<number, number>();
    return (durationMs) => {
      const stretchMs = Math.ceil(STRETCH * durationMs) + 1;
      const seenMs = Math.min(stretchMs, this.#longestMs);
      if (!known.has(seenMs)) known.set(seenMs, this.#findLargest(seenMs, amountOf));
      return this.isSilent ? 0 : (known.get(seenMs) ?? 0) * Math.ceil(stretchMs / seenMs);
    };
  }

  /** Returns the events that keep the beat of a timer: the nearest other event is one period away. */
  findTicks(): Set<Event> {
    const periods = this.#heard.flatMap(({ event, interval }, at) => {
      const before = this.#heard[at - 1];
      return before?.interval === interval ? [event.fromMs - before.event.fromMs] : [];
    });
    const periodMs = periods.length === 0 ? 0 : medianOf(periods);
    const isPeriod = (ms: number): boolean => ms > MIN_SHARE_OF_PERIOD * periodMs && ms < periodMs / MIN_SHARE_OF_PERIOD;
    if (periods.filter(isPeriod).length < Math.max(MIN_PERIODS, 0.75 * periods.length)) return new Set();
    // The calls of a burst or a job have a beat too, but it does not fill the longest idle time.
    const longest = this.#idle.findIndex((each) => lengthOf(each) === this.#longestMs);
    if (2 * periodMs * this.#heard.filter(({ interval }) => interval === longest).length < this.#longestMs) return new Set();
    const gapMs = (event: Event, other: Event | undefined): number => Math.abs(event.fromMs - (other?.fromMs ?? Infinity));
    return new Set(
      this.#all.filter((event, at) => isPeriod(Math.min(gapMs(event, this.#all[at - 1]), gapMs(event, this.#all[at + 1])))),
    );
  }

  /** Returns the events that lie between two beats of a regular timer. A late beat is none, since its neighbours are two periods apart. */
  findExtras(): Set<Event> {
    const spanMs = (from: number, to: number): number => (this.#all[to]?.fromMs ?? NaN) - (this.#all[from]?.fromMs ?? NaN);
    const gaps = this.isSilent ? [] : this.#all.slice(1).map((_, at) => spanMs(at, at + 1));
    if (gaps.length < MIN_PERIODS) return new Set();
    const periodMs = medianOf(gaps);
    const isPeriod = (ms: number): boolean => Math.abs(ms - periodMs) < MAX_JITTER * periodMs;
    if (gaps.filter(isPeriod).length < gaps.length / 2) return new Set();
    const extras = new Set(this.#all.filter((_, at) => isPeriod(spanMs(at - 1, at + 1))));
    // If the idle system has as many, they are those of a second timer.
    return 2 * this.#heard.filter(({ event }) => extras.has(event)).length > extras.size ? new Set() : extras;
  }

  /** Whether these events all keep the beat of a timer that makes `size` calls at a time, and that does so in the idle time too. */
  keepsBeat(events: readonly Event[], size: number): boolean {
    if (this.#heard.length < size || this.#all.length <= MIN_PERIODS * size) return false;
    const onBeat = this.#onBeatBySize.getOrInsertComputed(size, () => this.#findOnBeat(size));
    return events.every((event) => onBeat.has(event));
  }

  #findOnBeat(size: number): Set<Event> {
    const gapMs = (event: Event, at: number): number => Math.abs(event.fromMs - (this.#all[at]?.fromMs ?? Infinity));
    const nearest = new Map(this.#all.map((event, at) => [event, Math.min(gapMs(event, at - size), gapMs(event, at + size))]));
    const periodMs = medianOf(this.#heard.map(({ event }) => nearest.get(event) ?? 0));
    return new Set(this.#all.filter((event) => Math.abs((nearest.get(event) ?? 0) - periodMs) < MAX_JITTER * periodMs));
  }

  #findLargest(durationMs: number, amountOf: (event: Event) => number): number {
    const events = this.#heard.map(({ event }) => event);
    let [largest, amount, first] = [0, 0, 0];
    for (const event of events) {
      amount += amountOf(event);
      for (let old = events[first]; old !== undefined && old.fromMs < event.fromMs - durationMs; old = events[++first])
        amount -= amountOf(old);
      largest = Math.max(largest, amount);
    }
    return largest;
  }

  /** A timer fires at any time of a pause, whereas a job that a response has started runs only at its beginning. */
  #findJobEnd(): number {
    const endMs = largestOf(this.#heard.map(({ event, interval }) => event.fromMs - (this.#idle[interval]?.fromMs ?? 0)));
    const share = sum(this.#idle, (each) => Math.min(endMs, lengthOf(each))) / this.#idleMs;
    return share ** new Set(this.#heard.map(({ interval }) => interval)).size < MAX_CHANCE ? endMs : Infinity;
  }
}

export interface IdleTimes {
  readonly intervals: readonly Interval[];
  readonly starts: readonly number[];
  readonly totalMs: number;
  readonly longestMs: number;
}

export function indexIdleTimes(intervals: readonly Interval[]): IdleTimes {
  return {
    intervals,
    starts: intervals.map(({ fromMs }) => fromMs),
    totalMs: totalMs(intervals),
    longestMs: largestOf(intervals.map(lengthOf)),
  };
}
