// Offsets: the positions of records in a log. They must increase, but may have gaps.

/** A whole number, or text of whole numbers with '-' between them, as in Redis: '1700000000-3'. */
export type Offset = number | string;

const TEXT = /^\d{1,30}N?(-\d{1,30}){0,3}$/;

export function isOffset(value: unknown): value is Offset {
  return typeof value === 'string' ? TEXT.test(value) : Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Returns a text that sorts as the offset does. */
export function sortKeyOf(offset: Offset): string {
  return String(offset)
    .replace('N', '')
    .split('-')
    .map((part) => part.padStart(30, '0'))
    .join('');
}

export function isAfter(offset: Offset, other: Offset): boolean {
  return typeof offset === 'number' && typeof other === 'number' ? offset > other : sortKeyOf(offset) > sortKeyOf(other);
}

/** Returns the highest offset among `after` and the records. A reader continues after it. Null means the beginning of the log. */
export function highestOffset(after: Offset | null, records: readonly (readonly [Offset, unknown])[]): Offset | null {
  return records.reduce((highest, [offset]) => (highest === null || isAfter(offset, highest) ? offset : highest), after);
}
