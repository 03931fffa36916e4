// Keeps what the flows of one generator saw acknowledged, for the scenario's `verify`.

import { attempt } from '../../runtime/attempt.ts';

/** Limit on all values of a run, as JSON. They go to one generator in one message. */
export const MAX_ACKNOWLEDGED_BYTES = 32 * 2 ** 20;
/** What a value takes in a message besides its text. */
const BYTES_PER_VALUE = 4;

export interface Acknowledged {
  /** The values as JSON, by name. Incomplete if `bytes` is above the limit. */
  readonly values: ReadonlyMap<string, readonly string[]>;
  readonly bytes: number;
}

export class Acknowledgements implements Acknowledged {
  readonly values = new Map<string, string[]>();
  bytes = 0;

  /** @throws TypeError for a wrong argument */
  readonly add = (name: unknown, value: unknown): void => {
    if (typeof name !== 'string' || name.trim() === '')
      throw new TypeError("the first argument of acknowledge is a name, such as 'orders'");
    // A missing field of a response must not count as something that the system has promised.
    const text = value instanceof Promise ? undefined : attempt(() => JSON.stringify(value) as string | undefined);
    if (text === undefined)
      throw new TypeError(`acknowledge('${name}', value) takes data that JSON can hold, such as an id, not ${describe(value)}`);
    this.bytes += text.length + BYTES_PER_VALUE + (this.values.has(name) ? 0 : name.length);
    if (this.bytes > MAX_ACKNOWLEDGED_BYTES) return;
    this.values.getOrInsert(name, []).push(text);
  };
}

function describe(value: unknown): string {
  if (value instanceof Promise) return 'a promise: await it';
  return value === undefined ? 'undefined' : `this ${typeof value}`;
}

export function mergeAcknowledged(parts: readonly Acknowledged[]): Acknowledged {
  const values = new Map<string, readonly string[]>();
  let bytes = 0;
  for (const part of parts) {
    bytes += part.bytes;
    for (const [name, own] of part.values) values.set(name, (values.get(name) ?? []).concat(own));
  }
  return { values, bytes };
}
