// Explains why a history is not linearizable, with as few operations as possible.

import type { Conflict, Model } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { Search } from './search.ts';
import { layOut } from './timeline.ts';

export interface ExplainedOperation {
  readonly operation: Operation;
  /** The operation as the model describes it, such as 'read -> 3'. */
  readonly text: string;
  /** Whether the operation must be part of the order. False if its outcome is unknown, or if it was still in flight. */
  readonly required: boolean;
}

interface LinearizablePrefix {
  readonly length: number;
  /** The last operations that changed the state, in the order that was found. */
  readonly tail: readonly ExplainedOperation[];
  /** State after these operations. Undefined if no operation observed it. */
  readonly state: string | undefined;
}

export interface Explanation {
  readonly key: string | undefined;
  /** Number of operations on the key that matter for the verdict. */
  readonly operations: number;
  /** First completed operation that fits into no order. */
  readonly stuck: ExplainedOperation;
  /**
   * The longest linearizable prefix: all operations that completed before `stuck`. Undefined if it
   * was not found within the budget.
   */
  readonly prefix: LinearizablePrefix | undefined;
  /** Operations that cannot be ordered, sorted by their calls. */
  readonly witness: readonly ExplainedOperation[];
  /** Extra fact needed to see that `witness` is impossible. */
  readonly note: string | undefined;
  /**
   * Whether `witness` is impossible in every initial state, so that a reader needs no earlier operations to see the violation.
   */
  readonly selfContained: boolean;
}

export interface Violation {
  readonly model: Model;
  readonly key: string | undefined;
  readonly required: readonly Operation[];
  readonly optional: readonly Operation[];
  /** The operation at which the search got stuck. All operations that returned before it are known to be linearizable. */
  readonly stuck: Operation | undefined;
  /** Conflict that was found without the general search. */
  readonly conflict: Conflict | undefined;
  /** Yields to the event loop. It is awaited regularly, and may throw to stop the explanation. */
  readonly yieldToEventLoop: () => Promise<void>;
}

/**
 * Step budget for each of the three searches of an explanation: the stuck operation, the order before it, and the minimal
 * conflict. A search uses up this budget in about half a second.
 */
const BUDGET_STEPS = 2_000_000;
const YIELD_AFTER_STEPS = 20_000;
/** Number of the prefix's last operations to keep. They show how the state came about. */
const PREFIX_TAIL = 10;

interface Part {
  readonly required: readonly Operation[];
  readonly optional: readonly Operation[];
}

/** Explains a violation. Takes a few seconds at most, whatever the time limit of the check was. */
export async function explainViolation(violation: Violation): Promise<Explanation> {
  const explainer = new Explainer(violation);
  return violation.conflict === undefined ? explainer.explainSearch() : explainer.explainConflict(violation.conflict);
}

class Explainer {
  readonly #violation: Violation;
  #budget = 0;
  #sinceYield = 0;

  constructor(violation: Violation) {
    this.#violation = violation;
  }

  async explainConflict(conflict: Conflict): Promise<Explanation> {
    return this.#explanation(conflict.stuck, conflict, { note: conflict.note, selfContained: false });
  }

  async explainSearch(): Promise<Explanation> {
    const stuck = await this.#firstStuck();
    this.#refill();
    const upTo = this.#cutEnd(stuck.returnedAt + 1);
    const window = await this.#cutBegin(upTo);
    const selfContained = window !== undefined;
    const witness = await this.#thinOut(window ?? upTo, selfContained);
    return this.#explanation(stuck, witness, { note: undefined, selfContained });
  }

  async #explanation(stuck: Operation, witness: Part, how: Pick<Explanation, 'note' | 'selfContained'>): Promise<Explanation> {
    const { model, key, required, optional, conflict } = this.#violation;
    const must = new Set(witness.required);
    const all = this.#inOrder([...witness.required, ...witness.optional]);
    this.#refill();
    return {
      key,
      operations: required.length + optional.length,
      stuck: this.#explained(stuck, true),
      // A model has its own way to decide because the general search, which would find this order, is too slow for it.
      prefix: conflict !== undefined && model.decide !== undefined ? undefined : await this.#orderBefore(stuck),
      witness: all.map((operation) => this.#explained(operation, must.has(operation))),
      ...how,
    };
  }

  /** Resets the step budget for the next search. Long histories get extra steps. */
  #refill(): void {
    this.#budget = BUDGET_STEPS + 20 * this.#violation.required.length;
  }

  /**
   * Finds the operation whose return made the history impossible. The search stops early, so the operation at which it got stuck
   * is only a lower bound for that return.
   */
  async #firstStuck(): Promise<Operation> {
    this.#refill();
    const { required, stuck } = this.#violation;
    const byReturn = [...required].sort((a, b) => a.returnedAt - b.returnedAt);
    let low = stuck === undefined ? -1 : byReturn.indexOf(stuck) - 1;
    let high = byReturn.length - 1;
    for (let stride = 1; high - low > 1 && this.#budget > 0; stride *= 2) {
      // Probe near the lower bound first, because the stuck operation is usually there.
      const at = Math.min(low + stride, (low + high) >>> 1);
      const part = this.#cutEnd((byReturn[at] as Operation).returnedAt + 1);
      if (await this.#isViolated(part, false)) high = at;
      else low = at;
    }
    return byReturn[high] as Operation;
  }

  /** Returns operations invoked before `position`. Those that returned later are optional. */
  #cutEnd(position: number): Part {
    const { required, optional } = this.#violation;
    const called = required.filter((operation) => operation.calledAt < position);
    const pending = called.filter((operation) => operation.returnedAt >= position);
    return {
      required: called.filter((operation) => operation.returnedAt < position),
      optional: this.#inOrder([...optional.filter((operation) => operation.calledAt < position), ...this.#changing(pending)]),
    };
  }

  async #orderBefore(stuck: Operation): Promise<LinearizablePrefix | undefined> {
    const { required, optional } = this.#cutEnd(stuck.returnedAt);
    const search = new Search(layOut(this.#violation.model, required, optional));
    await this.#run(search);
    if (search.status !== 'linearizable') return undefined;
    const completed = new Set(required);
    const order = search.order();
    const tail = this.#changing(order)
      .slice(-PREFIX_TAIL)
      .map((operation) => this.#explained(operation, completed.has(operation)));
    return { length: order.length, tail, state: search.describeState() };
  }

  /**
   * Returns the shortest suffix of `part` that is impossible from every starting state, or undefined if there is none. The
   * starting state stands for all operations that returned earlier. Operations that are in flight where the suffix begins become
   * optional.
   */
  async #cutBegin(part: Part): Promise<Part | undefined> {
    const from = (at: number): Part => {
      const position = (part.required[at] as Operation).calledAt;
      const required = part.required.slice(at);
      const straddling = part.required.slice(0, at).filter((operation) => operation.returnedAt > position);
      return { required, optional: this.#inOrder([...part.optional, ...this.#changing(straddling)]) };
    };
    // Most violations involve only recent operations: go back in doubling strides, then bisect the last stride.
    let high = part.required.length;
    let low = high - 1;
    for (let stride = 1; low >= 0 && !(await this.#isViolated(from(low), true)); stride *= 2) {
      high = low;
      // Always try index 0 too, because the whole history may be impossible in every initial state.
      low = low === 0 ? -1 : Math.max(0, low - stride);
    }
    while (low >= 0 && high - low > 1) {
      const middle = (low + high) >>> 1;
      if (await this.#isViolated(from(middle), true)) low = middle;
      else high = middle;
    }
    return low < 0 ? undefined : from(low);
  }

  /**
   * Removes operations as long as the rest stays impossible, in chunks that become smaller. This is
   * delta debugging (Zeller, Hildebrandt 2002).
   */
  async #thinOut(part: Part, anyStart: boolean): Promise<Part> {
    let kept = part;
    let chunk = Math.max(1, (part.required.length + part.optional.length) >>> 1);
    for (;;) {
      const before = kept;
      const all = this.#inOrder([...kept.required, ...kept.optional]);
      for (let begin = all.length; begin > 0 && this.#budget > 0; begin -= chunk) {
        const smaller = this.#without(kept, all.slice(Math.max(0, begin - chunk), begin));
        // Choosing what to remove reads all operations, also if none can be removed.
        await this.#spend(all.length);
        if (smaller !== kept && (await this.#isViolated(smaller, anyStart))) kept = smaller;
      }
      if (this.#budget <= 0 || (chunk === 1 && kept === before)) return kept;
      // Repeat until nothing changes: once a read is removed, the write that the read saw may be removable too.
      chunk = Math.max(1, chunk >>> 1);
    }
  }

  /**
   * Removes the candidates from `part`, except those that could make a remaining operation possible. Returns `part` itself if
   * nothing can be removed.
   */
  #without(part: Part, candidates: readonly Operation[]): Part {
    const all = [...part.required, ...part.optional];
    const machine = this.#violation.model.compile(all);
    const dropped = new Set(candidates);
    for (let size = 0; size !== dropped.size;) {
      size = dropped.size;
      const numbers = [...all.keys()];
      const asked = numbers.filter((at) => dropped.has(all[at] as Operation));
      const kept = numbers.filter((at) => !dropped.has(all[at] as Operation));
      // A candidate that is put back may only be possible with the help of another candidate. Repeat until no more are put back.
      machine.helpful(asked, kept).forEach((helpful, at) => helpful && dropped.delete(all[asked[at] as number] as Operation));
    }
    if (dropped.size === 0) return part;
    const stays = (operation: Operation) => !dropped.has(operation);
    return { required: part.required.filter(stays), optional: part.optional.filter(stays) };
  }

  async #isViolated(part: Part, anyStart: boolean): Promise<boolean> {
    if (part.required.length === 0) return false;
    const timeline = layOut(this.#violation.model, part.required, part.optional);
    await this.#spend(part.required.length + part.optional.length);
    const starts = anyStart ? timeline.machine.startStates() : [timeline.machine.initial];
    if (starts === undefined) return false;
    for (const start of starts) {
      const search = new Search(timeline, start);
      await this.#run(search);
      if (search.status !== 'violated') return false;
    }
    return true;
  }

  async #run(search: Search): Promise<void> {
    while (search.status === 'running' && this.#budget > 0) {
      const before = search.steps;
      search.run(YIELD_AFTER_STEPS);
      await this.#spend(search.steps - before + 1);
    }
  }

  async #spend(steps: number): Promise<void> {
    this.#budget -= steps;
    this.#sinceYield += steps;
    if (this.#sinceYield < YIELD_AFTER_STEPS) return;
    this.#sinceYield = 0;
    await this.#violation.yieldToEventLoop();
  }

  /** Returns the operations that may change the state. A read that has not completed proves nothing, and so is left out. */
  #changing(operations: readonly Operation[]): readonly Operation[] {
    const machine = this.#violation.model.compile(operations);
    return operations.filter((_, at) => machine.effect(at) !== 'none');
  }

  #inOrder(operations: Operation[]): Operation[] {
    return operations.sort((a, b) => a.calledAt - b.calledAt);
  }

  #explained(operation: Operation, required: boolean): ExplainedOperation {
    return { operation, text: this.#violation.model.describe(operation), required };
  }
}
