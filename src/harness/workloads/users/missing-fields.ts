// Notices a request that was made from a field that no row of a JSON data file has. The read itself must not throw, as it does
// for CSV, because `row.limit ?? 10` is sound. So reads are noted, and count only if the text 'undefined' is then sent.

import type { MissingValue } from '../hints.ts';
import type { BodyProblem } from '../http/body-watcher.ts';
import { PROBES } from './csv.ts';

/** Limit on the noted fields of one file, because a flow may compute their names. */
const MAX_FIELDS = 20;

interface AllRows {
  readonly length: number;
  at(index: number): unknown;
}

/** The watch of each file, by the prototype of its rows. */
const watches = new WeakMap<object, FieldWatch>();

export class FieldWatch {
  readonly file: string;
  readonly #rows: AllRows;
  readonly #prototype: object;
  /** Fields that were read from a row that lacks them, and whether no row has them. Undefined until that is needed. */
  readonly #isAbsent = new Map<string, boolean | undefined>();

  constructor(file: string, rows: AllRows) {
    this.file = file;
    this.#rows = rows;
    // The proxy is the prototype and not the row, because `structuredClone` refuses a proxy.
    this.#prototype = new Proxy(Object.prototype, {
      get: (target, key, row): unknown => {
        if (typeof key === 'string' && !(key in target)) this.#noteRead(key);
        return Reflect.get(target, key, row);
      },
    });
    watches.set(this.#prototype, this);
  }

  /** Makes a row report the reads of fields that it lacks. Call it before the row is frozen. */
  watch(row: unknown): unknown {
    if (isRecord(row) && Object.isExtensible(row)) Object.setPrototypeOf(row, this.#prototype);
    return row;
  }

  /** Returns the fields that were read, and that no row has. Searches the file once for each. */
  findAbsentFields(): string[] {
    const absent: string[] = [];
    for (const [field, known] of this.#isAbsent) {
      const isAbsent = known ?? !this.#isInAnyRow(field);
      this.#isAbsent.set(field, isAbsent);
      if (isAbsent) absent.push(field);
    }
    return absent;
  }

  #noteRead(field: string): void {
    if (this.#isAbsent.size < MAX_FIELDS && !this.#isAbsent.has(field) && !PROBES.test(field))
      this.#isAbsent.set(field, undefined);
  }

  #isInAnyRow(field: string): boolean {
    for (let index = 0; index < this.#rows.length; index++) {
      const row = this.#rows.at(index);
      if (isRecord(row) && Object.hasOwn(row, field)) return true;
    }
    return false;
  }
}

/**
 * Returns the problem of a request that has 'undefined' in place of a field that its data file lacks.
 * @param missingValue the request's result of `locateMissingValue`
 * @param data the rows of the iteration, by name
 */
export function findMissingField(missingValue: MissingValue | undefined, data: object): BodyProblem | undefined {
  if (missingValue?.text !== 'undefined') return undefined;
  const rows: unknown[] = Object.values(data);
  // A list of search terms may well have this word.
  if (JSON.stringify(rows).includes('undefined')) return undefined;
  for (const row of rows.filter(isRecord)) {
    const watch = watches.get(Object.getPrototypeOf(row) as object);
    const fields = watch?.findAbsentFields() ?? [];
    if (watch === undefined || fields.length === 0) continue;
    const names = fields.map((field) => `'${field}'`).join(' or ');
    const message = `${missingValue.place} contains 'undefined', and no row of ${watch.file} has the field ${names}: correct the name`;
    return { code: 'NO_FIELD', message };
  }
  return undefined;
}

function isRecord(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
