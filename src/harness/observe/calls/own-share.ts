// Tells a route's own share of one statement, call or unread link from that of timers and jobs, by comparing its requests. These
// can only add to a request, so the lowest count that repeats is the route's own, if some request had the chance to be undisturbed.

import { type Interval, largestOf, lengthOf, quantileOf } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { TRAILING_MS } from './background.ts';
import { type IdleProfile, MAX_CHANCE, type TimedEvent } from './idle-profile.ts';

/** With fewer requests of a route, a timer's call cannot be told from their own. */
export const MIN_REQUESTS = 3;

/** The chance that a timer has met every request of a route. It is lower than other chances, because a survey takes it for each route. */
const MAX_CHANCE_OF_ALL = MAX_CHANCE / 10;

/** One request of the route. */
export interface Repeat<Event> extends Interval {
  /** The request and its trailing time. */
  readonly window: Interval;
  /** The idle time before the request. */
  readonly idleBeforeMs: number;
  /** The events that began in the window. */
  readonly events: readonly Event[];
}

export interface Signal<Event extends TimedEvent> {
  readonly profile: IdleProfile<Event>;
  readonly amountOf: (event: Event) => number;
  /** The largest amount of the idle system in a time. */
  readonly largestIn: (durationMs: number) => number;
  /** Whether an event keeps the beat of a timer. */
  readonly isTick: (event: Event) => boolean;
  /** See `IdleProfile`. Absent where a beat proves nothing. */
  readonly keepsBeat?: (events: readonly Event[], size: number) => boolean;
  /** The events that no regular timer explains. */
  readonly extras?: ReadonlySet<Event>;
}

export interface OwnShare<Event> {
  /** The events that may be the request's own. */
  readonly events: readonly Event[];
  /** The part of their amount that may be somebody else's. */
  readonly doubt: number;
  /** Whether other requests of the route have shown that a timer has added the `doubt` to this one. */
  readonly isDisturbed?: boolean;
}

export interface Separated<Event> {
  /** One for each repeat. */
  readonly shares: readonly OwnShare<Event>[];
  /**
   * For each repeat, the part of its doubt that is only a surplus over the other repeats, beyond all that the idle system does. A
   * rare timer explains such a surplus in few requests, but not in many.
   */
  readonly surplus?: readonly { readonly amount: number; readonly isBeforeResponse: boolean }[];
}

export function separateOwnShare<Event extends TimedEvent>(
  repeats: readonly Repeat<Event>[],
  signal: Signal<Event>,
): Separated<Event> {
  const { profile, isTick } = signal;
  const isQuiet = profile.isSilent || repeats.every(({ idleBeforeMs }) => idleBeforeMs > profile.jobEndsAfterMs + TRAILING_MS);
  if (isQuiet) return bound(repeats, { ...signal, largestIn: () => 0 });
  const onlyTicks = repeats.filter(({ events }) => events.every(isTick));
  if (onlyTicks.length > repeats.length / 2) {
    const shares = findRepeated(
      repeats.map((each) => (each.events.every(isTick) ? { ...each, events: [] } : each)),
      signal,
    );
    if (shares !== undefined) return { shares };
  }
  const whole = findRepeated(repeats, signal);
  if (whole !== undefined) return { shares: whole };
  if (!hasOnlyTimersAfterResponse(repeats, signal)) return bound(repeats, signal);
  // Without its trailing time, a request is short enough to fit between the calls of a frequent timer.
  const untilResponse = repeats.map((each): Repeat<Event> => ({ ...each, window: each, events: selectBeforeResponse(each) }));
  const shares = findRepeated(untilResponse, signal);
  return shares === undefined ? bound(untilResponse, signal) : { shares };
}

/** Returns undefined unless the lowest count repeats, and the idle system explains every higher one. */
function findRepeated<Event extends TimedEvent>(
  repeats: readonly Repeat<Event>[],
  { profile, amountOf, largestIn, extras, keepsBeat }: Signal<Event>,
): OwnShare<Event>[] | undefined {
  const amounts = repeats.map(({ events }) => sum(events, amountOf));
  const lowest = quantileOf(amounts, 0);
  const lengths = repeats.map(({ window }) => lengthOf(window));
  const higher = lengths.filter((_, at) => amounts[at] !== lowest);
  if (repeats.length - higher.length < Math.min(MIN_REQUESTS, repeats.length)) return undefined;
  if (lowest > 0 && profile.chanceWithin(sum(lengths) / lengths.length) ** repeats.length >= MAX_CHANCE_OF_ALL) return undefined;
  // A timer that has met every request seems rarer in the idle time than it is, but its beat still shows.
  const seen = repeats.flatMap(({ events }) => events);
  if (lowest > 0 && keepsBeat?.(seen, lowest) === true) return undefined;
  // A rare branch of the route may run the timer's statement.
  if (lowest === 0 && repeats.some((each) => selectBeforeResponse(each).some((event) => extras?.has(event)))) return undefined;
  if (higher.length > 0) {
    const chance = profile.chanceWithin(largestOf(higher));
    // The number of ways to choose these requests, times the chance for each way, is above the chance of so many.
    const logChance = sum(higher.map((_, at) => Math.log((chance * (repeats.length - at)) / (at + 1))));
    if (logChance < Math.log(MAX_CHANCE)) return undefined;
    if (amounts.some((amount, at) => amount > lowest && amount - lowest > largestIn(lengths[at] ?? 0))) return undefined;
  }
  return repeats.map(({ events }, at) => {
    const doubt = (amounts[at] ?? 0) - lowest;
    return lowest === 0 ? { events: [], doubt: 0 } : { events, doubt, isDisturbed: doubt > 0 };
  });
}

/** Returns shares whose doubt is all that timers may have added. */
function bound<Event extends TimedEvent>(
  repeats: readonly Repeat<Event>[],
  { amountOf, largestIn }: Signal<Event>,
): Separated<Event> {
  const amounts = repeats.map(({ events }) => sum(events, amountOf));
  const early = repeats.map((each) => sum(selectBeforeResponse(each), amountOf));
  const [lowest, lowestEarly] = [quantileOf(amounts, 0), quantileOf(early, 0)];
  const parts = repeats.map(({ events, window }, at) => {
    const amount = amounts[at] ?? 0;
    const ofTimers = Math.min(amount, largestIn(lengthOf(window)));
    const surplus = Math.max(0, amount - ofTimers - lowest);
    return {
      share: { events, doubt: ofTimers + surplus },
      surplus: { amount: surplus, isBeforeResponse: (early[at] ?? 0) - lowestEarly >= surplus },
    };
  });
  return { shares: parts.map(({ share }) => share), surplus: parts.map(({ surplus }) => surplus) };
}

function hasOnlyTimersAfterResponse<Event extends TimedEvent>(
  repeats: readonly Repeat<Event>[],
  { profile, amountOf, largestIn }: Signal<Event>,
): boolean {
  const late = repeats.map((each) => sum(each.events, amountOf) - sum(selectBeforeResponse(each), amountOf));
  const isUsual = quantileOf(late, 0) === 0 || profile.chanceWithin(TRAILING_MS) >= 0.5;
  return isUsual && quantileOf(late, 0.5) <= largestIn(TRAILING_MS);
}

function selectBeforeResponse<Event extends TimedEvent>({ events, toMs }: Repeat<Event>): Event[] {
  return events.filter(({ fromMs }) => fromMs <= toMs);
}
