// Fills in what other tools' histories may leave out: process numbers for named clients, and the function `f` of completions.

import type { Budget } from './budget.ts';
import type { HistoryEvent } from './event.ts';
import { NO_FUNCTION } from './foreign-event.ts';
import { isSet } from './value.ts';

/** Jepsen's name for the process that injects faults. */
export const NEMESIS = 'nemesis';

/** First number for clients whose names contain no number. */
const FIRST_FREE = 1_000;

/** Assigns a number to each client of one history. This class must receive the events in their order. */
export class Clients {
  readonly #numbers = new Map<string, number>();
  readonly #taken = new Set<number>();
  /** Where the search for a free client number continues. All numbers from FIRST_FREE up to this one are taken. */
  #free = FIRST_FREE;
  /** The function that each process invoked last. */
  readonly #invoked = new Map<number, string>();

  /** Fills in the event's client number and function. It changes the event in place, because most events need no change. */
  complete(event: HistoryEvent): void {
    const { process, type } = event;
    const client = typeof process === 'number' ? process : this.#numberOf(process, type);
    if (client === undefined) return;
    const change = event as { process: number | string; f: string };
    change.process = client;
    if (type === 'invoke') this.#invoked.set(client, event.f);
    else if (event.f === NO_FUNCTION) change.f = this.#invoked.get(client) ?? NO_FUNCTION;
  }

  /** Returns the number of a named client: 'worker-3' is client 3. A process with only `info` events gets no client number. */
  #numberOf(name: string, type: HistoryEvent['type']): number | undefined {
    const known = this.#numbers.get(name);
    if (known !== undefined || name === NEMESIS || type === 'info') return known;
    while (this.#taken.has(this.#free)) this.#free++;
    let number = Number(/\d{1,9}$/.exec(name)?.[0] ?? this.#free);
    while (this.#taken.has(number)) number = number >= FIRST_FREE ? this.#free : number + 1;
    this.#taken.add(number);
    this.#numbers.set(name, number);
    return number;
  }
}

/**
 * Gives each operation a client of its own, for histories that name no process. A completion is paired with the earliest
 * invocation that it matches. Returns a completion that matches no invocation, if there is one.
 */
export function giveClients(events: readonly HistoryEvent[], budget: Budget): HistoryEvent | undefined {
  let clients = 0;
  const open: HistoryEvent[] = [];
  for (const event of events) {
    let process = clients;
    if (event.type === 'invoke') {
      clients++;
      open.push(event);
    } else {
      budget.checkTime();
      const at = open.findIndex(({ f, value }) => f === event.f && isAnswered(value, event.value, event.type));
      const [begin] = at < 0 ? [] : open.splice(at, 1);
      if (begin === undefined) return event;
      process = begin.process as number;
    }
    (event as { process: number }).process = process;
  }
  return undefined;
}

/** Whether a result matches an invocation's value. nil matches anything. */
function isAnswered(asked: unknown, answered: unknown, type: HistoryEvent['type']): boolean {
  if ((asked ?? null) === null || (type !== 'ok' && (answered ?? null) === null)) return true;
  if (typeof asked !== 'object' || typeof answered !== 'object' || answered === null) return asked === answered;
  if (!Array.isArray(asked) || !Array.isArray(answered)) {
    return isSet(asked) === isSet(answered) && JSON.stringify(asked) === JSON.stringify(answered);
  }
  return asked.length === answered.length && asked.every((part, at) => isAnswered(part, answered[at], type));
}
