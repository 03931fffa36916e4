// Options that say what a system promises, and how its members are read at the end.

import type { HistoryHeader } from '../../history/event.ts';
import { CONSISTENCY_MODELS, type ConsistencyName, consistencyNamed } from '../../history/promises.ts';
import { duration, oneOf, trueOrFalse } from '../../result/options/options.ts';

export const CONVERGE_WITHIN_MS = 10_000;

/** No defaults are filled in, so that a run is still compared with those of earlier releases. */
export const finalReadOptions = {
  /**
   * Time after the load within which all members must hold the same data. If they cannot be read
   * one by one, a time that you give passes before the final read. Default '10s'.
   */
  convergeWithin: duration({ zero: 'allowed' }).optional(),
  /** Whether the final reads ask every member, and compare the answers. Default true. */
  compareMembers: trueOrFalse().optional(),
};

export interface FinalReadOptions {
  readonly consistency?: ConsistencyName | undefined;
  /** Milliseconds. */
  readonly convergeWithin?: number | undefined;
  readonly compareMembers?: boolean | undefined;
}

export const consistencyModel = () => oneOf('linearizable', 'sequential', 'strong-serializable', ...CONSISTENCY_MODELS);

/** Returns the part of a history's header that has the promise. */
export function promised({ consistency }: FinalReadOptions): Pick<HistoryHeader, 'consistency'> {
  return consistency === undefined ? {} : { consistency: consistencyNamed(consistency) };
}
