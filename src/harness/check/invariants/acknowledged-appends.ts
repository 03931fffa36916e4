// Checks that the final reads of lists and sets contain every acknowledged append. This needs its own check: a consistency model
// that ignores real time allows any read to be stale, so its checker cannot tell a lost write from a late one.

import { sum } from '../../../runtime/sum.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { elementsOf, nameOf } from '../../history/value.ts';
import { countFates, createFinalJudge, FATES, type MemberValues, MISSING_WORDS } from '../missing-writes.ts';
import { describeValue, keyOf } from '../models/model.ts';
import { type CheckerVerdict, sampleOf } from '../verdict.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, noEvidence } from '../conclude.ts';

/** Checks the events of the history models `append`, `list-append` and `set` for lost appends. */
export class AcknowledgedAppends {
  /** For each list, the acknowledged elements that no final read has shown yet. */
  readonly #awaited = new Map<string, unknown[]>();
  readonly #missing: { readonly key: string; readonly element: unknown }[] = [];
  /** For each list, the key of its final read. In a transaction, that key is spelled differently from the key of the step. */
  readonly #readKeys = new Map<string, string | undefined>();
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
      this.#readKeys.set(key, event.key);
      const present = new Set(elementsOf(value));
      for (const element of awaited) if (!present.has(element)) this.#missing.push({ key, element });
      this.#awaited.delete(key);
    }
  }

  /** The acknowledged elements that a final read lacks. The key of the only set is ''. */
  get missing(): readonly { readonly key: string; readonly element: unknown }[] {
    return this.#missing;
  }

  /** Returns the verdict on the events so far. Undefined if the history marks no read as final. */
  verdict(memberValues: MemberValues): CheckerVerdict | undefined {
    if (!this.#hasFinalReads) return undefined;
    const missing = [...Map.groupBy(this.#missing, ({ key }) => key)].flatMap(([key, own]) => {
      const judge = createFinalJudge(memberValues(this.#readKeys.get(key)));
      return own.map(({ element }) => ({ key, element, fate: judge(keyOf(element)) }));
    });
    const examined = {
      checker: 'acknowledged-writes',
      counts: { ...this.#counts, ...countFates(missing.map(({ fate }) => fate)) },
    };
    if (missing.length > 0) {
      const groups = FATES.map((fate) => ({ fate, own: missing.filter((each) => each.fate === fate) })).filter(
        ({ own }) => own.length > 0,
      );
      const explanation = groups
        .flatMap(({ own }) => own.slice(0, 10))
        .map(
          ({ key, element, fate }) => `${describeValue(element)}${key === '' ? '' : ` of key ${key}`}, ${MISSING_WORDS[fate]}`,
        );
      const reason = groups
        .map(({ fate, own }) => `${own.length} ${fate} ${sampleOf(own.map(({ element }) => element))}`)
        .join('; ');
      return { ...examined, verdict: 'violated', reason, symptoms: groups.map(({ fate }) => fate), explanation };
    }
    const gaps = [
      this.#counts.acknowledged === 0 && noEvidence('no write was acknowledged', REMEDIES.moreOperations),
      this.#awaited.size > 0 && {
        unexamined: sum(this.#awaited.values(), ({ length }) => length),
        reason: `${this.#awaited.size} lists could not be read after the load`,
        remedy: REMEDIES.finalRead,
      },
    ];
    return { ...examined, ...conclude(undefined, gaps) };
  }
}
