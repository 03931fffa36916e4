// Counts failures by code and message, in bounded memory. Every failure is counted, but only some codes and messages are kept,
// because an id or a time in the text can make every failure distinct.

import { assert } from '../../../../runtime/assert.ts';
import type { Failure, Phase } from '../../../result/schema.ts';
import type { Ended } from '../ended.ts';
import { NameLimit } from '../name-limit.ts';

/** Maximum number of distinct codes of one load. */
export const MAX_CODES = 50;
/** Maximum number of distinct messages for failures with the same load, operation, outcome and code. */
export const MAX_MESSAGES = 5;
/** Once a load has this many distinct messages, a further message is kept only if it is the first one of its error code. */
const MAX_MESSAGES_OF_LOAD = 100;

/** Failures with the same load, operation, outcome and code. */
interface Kind {
  readonly messages: Set<string>;
  readonly failures: Failure[];
}

interface Load {
  readonly kinds: Map<string, Kind>;
  readonly codesWithMessage: Set<string>;
  messages: number;
}

export class FailureCounts {
  readonly #codes: NameLimit;
  readonly #loads = new Map<string, Load>();
  readonly #all: Failure[] = [];

  /** @param isJudged whether a code is kept beyond the limit */
  constructor(isJudged: (code: string) => boolean) {
    this.#codes = new NameLimit(MAX_CODES, isJudged);
  }

  /** All failures, in order of appearance. This is the internal array: do not change it. */
  get all(): readonly Failure[] {
    return this.#all;
  }

  add({ load, operation, outcome, code: own = 'unknown', message: said, stack }: Ended, phase: Phase): void {
    assert(outcome !== 'ok', 'a success is no failure');
    const code = this.#codes.of(load, own);
    let ofLoad = this.#loads.get(load);
    if (ofLoad === undefined) this.#loads.set(load, (ofLoad = { kinds: new Map(), codesWithMessage: new Set(), messages: 0 }));
    const key = `${outcome} ${code.length} ${code}${operation}`;
    let kind = ofLoad.kinds.get(key);
    if (kind === undefined) ofLoad.kinds.set(key, (kind = { messages: new Set(), failures: [] }));
    const message = said !== undefined && keeps(ofLoad, kind, code, said) ? said : undefined;
    let same = kind.failures.find((failure) => failure.phase === phase && failure.message === message);
    if (same === undefined) {
      const words = message === undefined ? {} : { message, ...(stack !== undefined && { stack }) };
      same = { load, operation, code, outcome, phase, count: 0, ...words };
      kind.failures.push(same);
      this.#all.push(same);
    }
    same.count++;
  }
}

/** Whether the message is kept: it is already known, or there was room to add it. */
function keeps(load: Load, { messages }: Kind, code: string, message: string): boolean {
  if (messages.has(message)) return true;
  if (messages.size >= MAX_MESSAGES) return false;
  if (load.messages >= MAX_MESSAGES_OF_LOAD && load.codesWithMessage.has(code)) return false;
  messages.add(message);
  load.codesWithMessage.add(code);
  load.messages++;
  return true;
}
