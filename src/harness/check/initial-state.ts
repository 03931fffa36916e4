// Makes the data from before the load the initial state of a history. Checkers take objects to be empty at the start. The
// balances of a bank are an argument of its checker instead.

import type { HistoryEvent, HistoryModel } from '../history/event.ts';
import { INITIAL } from '../history/initial-reads.ts';
import { elementsRead } from '../history/replica-reads.ts';
import { elementsOf, nameOf } from '../history/value.ts';
import { keyOf } from './models/model.ts';
import { withoutElements } from './without-elements.ts';

/** Process number of the operations that stand for the initial state. No client has it. */
const INITIAL_PROCESS = -1;

export class InitialState {
  readonly #model: HistoryModel;
  readonly #elements = new Map<string, Set<unknown>>();

  constructor(model: HistoryModel) {
    this.#model = model;
  }

  /** Returns the events as the checkers must see them. Call it with all events, in order. */
  apply(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
    if (this.#elements.size === 0 && events.every(({ process }) => process !== INITIAL)) return events;
    return events.flatMap((event) => (event.process === INITIAL ? this.#learn(event) : this.#translate(event)));
  }

  /** A single value becomes a write that precedes the load. The elements of a collection are left out of all later reads. */
  #learn(event: HistoryEvent): HistoryEvent[] {
    const { value } = event;
    // A transaction names its list in its step.
    const key = this.#model === 'list-append' ? nameOf(elementsOf(elementsOf(value)?.[0])?.[1]) : (event.key ?? '');
    const f = this.#model === 'counter' ? 'add' : this.#model === 'register-map' ? 'write' : undefined;
    if (f !== undefined) return (['invoke', 'ok'] as const).map((type) => ({ ...event, process: INITIAL_PROCESS, type, f }));
    const elements = this.#model === 'queue' ? [value] : elementsRead(this.#model, value);
    for (const element of elements ?? []) this.#elements.set(key, (this.#elements.get(key) ?? new Set()).add(keyOf(element)));
    return [];
  }

  #translate(event: HistoryEvent): HistoryEvent {
    if (event.type !== 'ok' || this.#elements.size === 0) return event;
    if (this.#model !== 'queue') return withoutElements(event, this.#elements);
    // A broker may deliver an element from before the load again. Such a dequeue has taken nothing that the history knows.
    return event.f === 'dequeue' && this.#elements.get('')?.has(keyOf(event.value)) === true ? { ...event, type: 'fail' } : event;
  }
}
