// Orders the events of another tool's history: by their index if they have one, otherwise by time, otherwise by line.

import type { Budget } from './budget.ts';
import { giveClients } from './clients.ts';
import type { HistoryEvent } from './event.ts';
import { NO_FUNCTION } from './foreign-event.ts';
import { MisfitError } from './translate.ts';
import { isPair, isSteps } from './usage.ts';
import { is, type Verb } from './verbs.ts';

export function isClient({ process }: HistoryEvent): boolean {
  return typeof process === 'number';
}

/** Gives the events consecutive indexes that start at `from`, and returns the next number. */
export function number(events: readonly HistoryEvent[], from: number): number {
  for (const [at, event] of events.entries()) (event as { index: number }).index = from + at;
  return from + events.length;
}

/**
 * Whether an event may follow `previous`.
 * @param isNumbered whether events have an index
 */
export function isAfter(event: HistoryEvent, previous: HistoryEvent, isNumbered: boolean): boolean {
  if (isNumbered) return event.index > previous.index;
  return Number.isNaN(event.index) && !(event.timeNs < previous.timeNs);
}

/** Whether the events need no reordering, and each has a process. */
export function hasOwnOrder(events: readonly HistoryEvent[]): boolean {
  const isNumbered = !Number.isNaN(events[0]?.index);
  return events.every(
    (event, at) => !Number.isNaN(event.process) && (at === 0 || isAfter(event, events[at - 1] as HistoryEvent, isNumbered)),
  );
}

/**
 * Orders the events, and adds missing invocations.
 * @throws MisfitError if something is missing, or if the file contains two histories; what the budget throws
 */
export function arrange(all: readonly HistoryEvent[], budget: Budget): readonly HistoryEvent[] {
  const own = all.filter(isClient);
  // Checkers ignore events that are not from clients, so try ordering without them too.
  const candidates = own.length < all.length ? [all, own] : [all];
  const numbered = candidates.find((events) => events.length > 0 && hasIndexes(events));
  const isNumbered = numbered !== undefined;
  if (!isNumbered) refuseSecondHistory(own);
  const ordered = numbered?.toSorted((a, b) => a.index - b.index) ?? byTime(candidates.find(hasTimes), budget) ?? all;
  if (!isNumbered) number(ordered, 0);
  const clients = ordered.filter(isClient);
  const onlyResults = clients.length > 0 && clients.every(({ type }) => type !== 'invoke');
  if (onlyResults && clients.every(({ f, value }) => f !== NO_FUNCTION || isSteps(value))) return concurrently(clients);
  const lost = clients.every(({ process }) => Number.isNaN(process))
    ? giveClients(clients, budget)
    : clients.find(({ process }) => Number.isNaN(process));
  if (lost !== undefined) throw new MisfitError(lost, 'an operation needs :process');
  const nameless = clients.find(({ f, value }) => f === NO_FUNCTION && !isSteps(value));
  if (nameless !== undefined) throw new MisfitError(nameless, 'an operation needs :f');
  return ordered;
}

function hasIndexes(events: readonly HistoryEvent[]): boolean {
  const indexes = new Set(events.map(({ index }) => index));
  return indexes.size === events.length && !indexes.has(Number.NaN);
}

/** Throws if the file contains two histories, because the writes of one history would hide wrong reads in the other. */
function refuseSecondHistory(events: readonly HistoryEvent[]): void {
  const invoked = new Map<number | string, number>();
  for (const event of events) {
    const { process, index, type } = event;
    if (type !== 'invoke' || Number.isNaN(index) || Number.isNaN(process)) continue;
    if (index < (invoked.get(process) ?? -1))
      throw new MisfitError(
        event,
        `the event index of process ${process} begins again; if these are two histories, check each by itself`,
      );
    invoked.set(process, index);
  }
}

/** Whether all events have times, which never go back within a process. */
function hasTimes(events: readonly HistoryEvent[]): boolean {
  const latest = new Map<number | string, number>();
  for (const { process, timeNs } of events) {
    if (!(timeNs >= (latest.get(process) ?? Number.NEGATIVE_INFINITY))) return false;
    latest.set(process, timeNs);
  }
  return events.length > 0;
}

/**
 * Sorts events by time, for a file that joins the logs of several clients. Returns undefined if the events are already in order,
 * or have no times.
 */
function byTime(events: readonly HistoryEvent[] | undefined, budget: Budget): readonly HistoryEvent[] | undefined {
  if (events === undefined) return undefined;
  const sorted = events.toSorted((a, b) => a.timeNs - b.timeNs);
  const isMerged = events.some((event, at) => event !== sorted[at]);
  return isMerged
    ? [...Map.groupBy(sorted, ({ timeNs }) => timeNs).values()].flatMap((instant) => atOnce(instant, budget))
    : undefined;
}

/** Orders events with the same time. Invocations precede completions, unless a process's own order says otherwise. */
function atOnce(events: readonly HistoryEvent[], budget: Budget): readonly HistoryEvent[] {
  if (events.length === 1) return events;
  const ordered: HistoryEvent[] = [];
  let left = events;
  while (left.length > 0) {
    budget.checkTime();
    const firsts = new Map<number | string, HistoryEvent>();
    for (const event of left) if (!firsts.has(event.process)) firsts.set(event.process, event);
    const invocations = [...firsts.values()].filter(({ type }) => type === 'invoke');
    const next = new Set(invocations.length > 0 ? invocations : firsts.values());
    for (const event of next) ordered.push(event);
    left = left.filter((event) => !next.has(event));
  }
  return ordered;
}

/** Adds invocations to a history that has only results. All operations become concurrent, because their order is unknown. */
function concurrently(results: readonly HistoryEvent[]): HistoryEvent[] {
  const timeNs = Number.NaN;
  const isKeyed = results.every(({ value }) => isPair(value));
  const invoked = results.map((event, process): HistoryEvent => {
    return { ...event, index: process, process, type: 'invoke', value: askedFor(event, isKeyed), timeNs };
  });
  return [...invoked, ...results.map((event, process) => ({ ...event, index: results.length + process, process, timeNs }))];
}

const ANSWERING: readonly Verb[] = ['read', 'dequeue', 'drain', 'generate'];

/**
 * Infers an operation's argument from its result, for a history without invocations.
 * @param isKeyed whether every result is [key, value]
 */
function askedFor({ f, value }: HistoryEvent, isKeyed: boolean): unknown {
  if (isSteps(value)) return value.map(([name, key, result]) => [name, key, is('read', String(name)) ? null : result]);
  if (!ANSWERING.some((verb) => is(verb, f))) return value;
  return isKeyed ? [(value as readonly unknown[])[0], null] : null;
}
