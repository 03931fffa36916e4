// Checks that the final reads of lists and sets contain every acknowledged append. This needs its own check: a consistency model
// that ignores real time allows any read to be stale, so its checker cannot tell a lost write from a late one.

import type { HistoryEvent } from '../../history/event.ts';
import { elementsOf, nameOf } from '../../history/value.ts';
import { describeValue } from '../models/model.ts';
import { type CheckerVerdict, sampleOf } from '../verdict.ts';

/** Checks the events of the history models `append`, `list-append` and `set` for lost appends. */
export class AcknowledgedAppends {
  /** For each list, the acknowledged elements that no final read has shown yet. */
  readonly #awaited = new Map<string, unknown[]>();
  readonly #lost: { readonly key: string; readonly element: unknown }[] = [];
  readonly #counts = { committed: 0, aborted: 0, acknowledged: 0 };
  #hasFinalReads = false;

  add(event: HistoryEvent): void {
    const { type, f, key = '', value, process } = event;
    if (typeof process !== 'number') return;
    if (f === 'txn' && event.final !== true && type !== 'invoke' && type !== 'info')
      this.#counts[type === 'ok' ? 'committed' : 'aborted']++;
    if (type !== 'ok') return;
    if (f !== 'txn') return this.#step(event, f, key, value);
    for (const step of elementsOf(value) ?? []) {
      const [name, itsKey, itsValue] = elementsOf(step) ?? [];
      this.#step(event, String(name), nameOf(itsKey), itsValue);
    }
  }

  #step(event: HistoryEvent, name: string, key: string, value: unknown): void {
    const awaited = this.#awaited.get(key) ?? [];
    if (name === 'append' || name === 'add') {
      awaited.push(value);
      this.#awaited.set(key, awaited);
      this.#counts.acknowledged++;
    } else if (event.final === true) {
      this.#hasFinalReads = true;
      const present = new Set(elementsOf(value));
      for (const element of awaited) if (!present.has(element)) this.#lost.push({ key, element });
      this.#awaited.delete(key);
    }
  }

  /** The acknowledged elements that a final read lacks. The key of the only set is ''. */
  get lost(): readonly { readonly key: string; readonly element: unknown }[] {
    return this.#lost;
  }

  /** Returns the verdict on the events so far. Undefined if the history marks no read as final. */
  verdict(): CheckerVerdict | undefined {
    if (!this.#hasFinalReads) return undefined;
    const lost = this.#lost;
    const examined = { checker: 'acknowledged-writes', counts: { ...this.#counts, lost: lost.length } };
    if (lost.length > 0) {
      const explanation = lost
        .slice(0, 10)
        .map(
          ({ key, element }) =>
            `${describeValue(element)}${key === '' ? '' : ` of key ${key}`}, acknowledged, but not in the final read`,
        );
      const reason = `${lost.length} lost ${sampleOf(lost.map(({ element }) => element))}`;
      return { ...examined, verdict: 'violated', reason, symptoms: ['lost'], explanation };
    }
    if (this.#counts.acknowledged === 0) return { ...examined, verdict: 'unknown', reason: 'no write was acknowledged' };
    if (this.#awaited.size === 0) return { ...examined, verdict: 'valid' };
    return { ...examined, verdict: 'unknown', reason: `${this.#awaited.size} lists could not be read after the load` };
  }
}
