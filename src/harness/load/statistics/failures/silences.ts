// Finds times in which a load or a subject failed, and had no success. A closed loop sends little while it waits, so such times
// hardly show in its percentiles or in its share of failures.

import { addFailure, type Failures, isDisturbed, type Silence, type Silences } from '../../../result/parts/subjects.ts';
import { lengthOf } from '../../../../runtime/intervals.ts';
import type { Phase } from '../../../result/schema.ts';

/** All times are milliseconds from the start of the scenario. Events may be slightly out of order, because they come in batches. */
export class SilenceTracker {
  #successStartMs = 0;
  #successEndMs = 0;
  #current: Silence | undefined;
  #longest: Silence | undefined;

  succeeded(startMs: number, endMs: number): void {
    this.#successStartMs = Math.max(this.#successStartMs, startMs);
    this.#successEndMs = Math.max(this.#successEndMs, endMs);
    if (this.#current === undefined) return;
    if (this.#longest === undefined || lengthOf(this.#current) > lengthOf(this.#longest)) this.#longest = this.#current;
    this.#current = undefined;
  }

  failed(startMs: number, endMs: number, phase: Phase, failure: Omit<Failures[number], 'count'>): void {
    // A fault explains its silence, and the rules on recovery judge that.
    if (isDisturbed({ phase })) this.#current = undefined;
    // A later try has succeeded, so only this one was lost. Such tries time out one after another when a load has ended.
    if (isDisturbed({ phase }) || startMs < this.#successStartMs) return;
    const fromMs = Math.max(this.#successEndMs, startMs);
    const current = (this.#current ??= { phase, fromMs, toMs: fromMs, failures: [] });
    current.phase = phase;
    current.toMs = Math.max(current.toMs, endMs);
    addFailure(current.failures, failure);
  }

  /** Returns undefined if there was no silence. */
  result(): Silences | undefined {
    const [longest, final] = [this.#longest, this.#current];
    return (longest ?? final) && structuredClone({ ...(longest && { longest }), ...(final && { final }) });
  }
}
