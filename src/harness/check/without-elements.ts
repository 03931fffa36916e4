// Removes elements from the events of sets and lists, so that a checker judges only the other elements.

import type { HistoryEvent } from '../history/event.ts';
import { elementsOf, nameOf } from '../history/value.ts';
import { keyOf } from './models/model.ts';

/** Elements by the key of their set or list. The key of the only set is ''. Each element is in the form of `keyOf`. */
export type ElementsByKey = ReadonlyMap<string, ReadonlySet<unknown>>;

/** Returns the event without these elements in the results of its reads, and without the steps that append them. */
export function withoutElements(event: HistoryEvent, elements: ElementsByKey): HistoryEvent {
  const { f, key = '', value } = event;
  const rest = (name: string, read: unknown) => elementsOf(read)?.filter((each) => elements.get(name)?.has(keyOf(each)) !== true);
  if (f !== 'txn') {
    const left = f.startsWith('read') && elements.has(key) ? rest(key, value) : undefined;
    // A list without elements is recorded as null.
    return left === undefined ? event : { ...event, value: f === 'read' && left.length === 0 ? null : left };
  }
  const steps = elementsOf(value)?.flatMap((step) => {
    const [name, list, argument] = elementsOf(step) ?? [];
    if (name === 'append') return elements.get(nameOf(list))?.has(keyOf(argument)) === true ? [] : [step];
    return [[name, list, rest(nameOf(list), argument) ?? argument]];
  });
  return { ...event, value: steps ?? value };
}
