/**
 * A map for values that live as briefly as a request.
 *
 * A plain Map whose entries come and go replaces its table all the time. V8 keeps the discarded
 * tables of a long-lived Map, and all that they refer to, until its next full collection. So every
 * request would be copied into the old generation. Here a table refers only to boxes, which `take`
 * empties.
 */
export class InFlight<Key extends number | string, Value extends object> {
  readonly #boxes = new Map<Key, { value: Value | undefined }>();

  get size(): number {
    return this.#boxes.size;
  }

  get(key: Key): Value | undefined {
    return this.#boxes.get(key)?.value;
  }

  set(key: Key, value: Value): void {
    this.#boxes.set(key, { value });
  }

  /** Removes a value and returns it. */
  take(key: Key): Value | undefined {
    const box = this.#boxes.get(key);
    if (box === undefined) return undefined;
    const { value } = box;
    box.value = undefined;
    this.#boxes.delete(key);
    return value;
  }

  /** Yields the values, oldest first. Values may be taken meanwhile. */
  *values(): Generator<Value, void> {
    for (const { value } of this.#boxes.values()) yield value as Value;
  }

  /** Removes and yields one value after the other, oldest first. */
  *takeAll(): Generator<Value, void> {
    for (const key of this.#boxes.keys()) yield this.take(key) as Value;
  }
}
