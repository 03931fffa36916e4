import type { Clock } from '../runtime/clock.ts';
import { checkAppendLists } from '../harness/check/invariants/append-lists.ts';
import type { Operation } from '../harness/check/operation.ts';
import { listOf } from '../harness/check/invariants/read-lists.ts';
import { explain } from '../harness/check/output/render.ts';
import { fail } from './violation.ts';

export interface Ending {
  readonly ok: (output: unknown, node: string) => void;
  readonly fail: (error: string) => void;
  /** The operation may have happened, or may still happen. */
  readonly unknown: (error: string) => void;
}

export class History {
  readonly operations: Operation[] = [];
  readonly #clock: Clock;
  /** Size of the list after each acknowledged append, according to its answer. */
  readonly #places = new Map<string, Map<number, number>>();
  #position = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(process: number, f: 'append' | 'read', key: string, input: unknown, node: string | undefined): Ending {
    const at = this.operations.length;
    const position = this.#position++;
    const called: Operation = {
      index: position,
      process,
      f,
      key,
      input,
      output: undefined,
      outcome: 'unknown',
      error: undefined,
      node,
      calledAt: position,
      returnedAt: Number.POSITIVE_INFINITY,
      calledNs: this.#clock.now() * 1e6,
      returnedNs: Number.NaN,
    };
    this.operations.push(called);
    const end = (ending: Partial<Operation>) => {
      this.operations[at] = { ...called, returnedAt: this.#position++, returnedNs: this.#clock.now() * 1e6, ...ending };
    };
    return {
      ok: (output, answeredBy) => end({ outcome: 'ok', output, node: answeredBy }),
      fail: (error) => end({ outcome: 'fail', error }),
      unknown: (error) => end({ outcome: 'unknown', error, returnedAt: Number.POSITIVE_INFINITY }),
    };
  }

  /** Records an acknowledged append, with the size that its list then had. */
  appended(key: string, element: number, size: number): void {
    let places = this.#places.get(key);
    if (places === undefined) this.#places.set(key, (places = new Map()));
    places.set(element, size);
  }

  /** Checks that a read returned as many elements of a list as the size that it reported. */
  sizes(key: string, elements: number, size: number): void {
    if (elements !== size) fail('answers are right', `list ${key} has ${elements} elements, but reports the size ${size}`);
  }

  /** Call this after a final read of all lists. */
  async check(): Promise<void> {
    const result = await checkAppendLists(this.operations);
    if (result.verdict === 'violated') fail('histories are linearizable', explain(result));
    if (result.verdict === 'unknown') fail('available again', `nothing could be checked: ${result.reason}`);
    for (const [key, places] of this.#places) {
      const last = this.operations.findLast(
        (operation) => operation.key === key && operation.f === 'read' && operation.outcome === 'ok',
      );
      const list = last === undefined ? [] : listOf(last);
      for (const [element, size] of places) {
        if (list[size - 1] !== element)
          fail(
            'answers are right',
            `the append of ${element} to ${key} was acknowledged as element number ${size}, but that element is ${String(list[size - 1])}`,
          );
      }
    }
  }
}
