// Orders a foreign history's events: by index, else by time, else by line.

import { giveClients } from './clients.ts';
import type { HistoryEvent } from './event.ts';
import { NO_FUNCTION } from './foreign-event.ts';
import { MisfitError } from './translate.ts';
import { isPair, isSteps } from './usage.ts';
import { is, type Verb } from './verbs.ts';

export function isClient({ process }: HistoryEvent): boolean {
  return typeof process === 'number';
}

/** Numbers the events from `from`, and returns the next number. */
export function number(events: readonly HistoryEvent[], from: number): number {
  for (const [at, event] of events.entries()) (event as { index: number }).index = from + at;
  return from + events.length;
}

/** @param isNumbered whether events have an index */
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

/** Orders the events, and adds missing invocations. @throws MisfitError if something is missing */
export function arrange(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  const indexes = new Set(events.map(({ index }) => index));
  const isNumbered = indexes.size === events.length && !indexes.has(Number.NaN);
  const ordered = isNumbered ? events.toSorted((a, b) => a.index - b.index) : (byTime(events) ?? events);
  if (!isNumbered) number(ordered, 0);
  const clients = ordered.filter(isClient);
  const onlyResults = clients.length > 0 && clients.every(({ type }) => type !== 'invoke');
  if (onlyResults && clients.every(({ f, value }) => f !== NO_FUNCTION || isSteps(value))) return concurrently(clients);
  const lost = clients.every(({ process }) => Number.isNaN(process))
    ? giveClients(clients)
    : clients.find(({ process }) => Number.isNaN(process));
  if (lost !== undefined) throw new MisfitError(lost, 'an operation needs :process');
  const nameless = clients.find(({ f, value }) => f === NO_FUNCTION && !isSteps(value));
  if (nameless !== undefined) throw new MisfitError(nameless, 'an operation needs :f');
  return ordered;
}

/** Orders the joined logs of several clients. Undefined if times are missing or go back. */
function byTime(events: readonly HistoryEvent[]): readonly HistoryEvent[] | undefined {
  const latest = new Map<number | string, number>();
  for (const { process, timeNs } of events) {
    if (!(timeNs >= (latest.get(process) ?? Number.NEGATIVE_INFINITY))) return undefined;
    latest.set(process, timeNs);
  }
  const sorted = events.toSorted((a, b) => a.timeNs - b.timeNs);
  const isMerged = events.some((event, at) => event !== sorted[at]);
  return isMerged ? [...Map.groupBy(sorted, ({ timeNs }) => timeNs).values()].flatMap(atOnce) : events;
}

/** At one instant, invocations precede completions, unless the log of one process disagrees. */
function atOnce(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  if (events.length === 1) return events;
  const ordered: HistoryEvent[] = [];
  let left = events;
  while (left.length > 0) {
    const firsts = new Map<number | string, HistoryEvent>();
    for (const event of left) if (!firsts.has(event.process)) firsts.set(event.process, event);
    const invocations = [...firsts.values()].filter(({ type }) => type === 'invoke');
    const next = new Set(invocations.length > 0 ? invocations : firsts.values());
    ordered.push(...next);
    left = left.filter((event) => !next.has(event));
  }
  return ordered;
}

/** Operations of which only the results are known may all have run at once. */
function concurrently(results: readonly HistoryEvent[]): HistoryEvent[] {
  const timeNs = Number.NaN;
  const isKeyed = results.every(({ value }) => isPair(value));
  const invoked = results.map((event, process): HistoryEvent => {
    return { ...event, index: process, process, type: 'invoke', value: askedFor(event, isKeyed), timeNs };
  });
  return [...invoked, ...results.map((event, process) => ({ ...event, index: results.length + process, process, timeNs }))];
}

const ANSWERING: readonly Verb[] = ['read', 'dequeue', 'drain', 'generate'];

/** Infers the argument from the result. @param isKeyed whether every result is [key, value] */
function askedFor({ f, value }: HistoryEvent, isKeyed: boolean): unknown {
  if (isSteps(value)) return value.map(([name, key, result]) => [name, key, is('read', String(name)) ? null : result]);
  if (!ANSWERING.some((verb) => is(verb, f))) return value;
  return isKeyed ? [(value as readonly unknown[])[0], null] : null;
}
