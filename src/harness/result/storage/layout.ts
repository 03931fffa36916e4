// Formats run.json: small enough to commit, with a record per line for people and `git diff`.

import { sum } from '../../../runtime/sum.ts';

/** Objects and lists up to this length stay on one line. */
const LINE = 160;

/** JSON text in the given order. Numbers are rounded, except below keys named in `exact`. */
export function layOut(value: unknown, exact: readonly string[] = []): string {
  return `${render(JSON.parse(JSON.stringify(value)), '', exact)}\n`;
}

/** JSON text that ends with the list `key`, with one item per line, because each has many numbers. */
export function layOutRecords<Key extends string>(document: Readonly<Record<Key, readonly unknown[]>>, key: Key): string {
  const opening = JSON.stringify({ ...document, [key]: undefined }, null, 2).replace(/\n\}$/, `,\n  "${key}": [`);
  return `${opening}\n${document[key].map((each) => JSON.stringify(each)).join(',\n')}\n]}\n`;
}

/** Rounds to three decimals, or to four significant digits below 1. Integers stay as they are. */
export function roundNumber(value: number): number {
  if (Number.isInteger(value)) return value;
  return Math.abs(value) >= 1 ? Number(value.toFixed(3)) : Number(value.toPrecision(4));
}

/** Formats one JSON value. `exact` is undefined inside a part whose numbers must not be rounded. */
function render(value: unknown, indent: string, exact: readonly string[] | undefined): string {
  if (typeof value === 'number') return JSON.stringify(exact === undefined ? value : roundNumber(value));
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const inner = `${indent}  `;
  const isList = Array.isArray(value);
  const parts = isList
    ? value.map((item) => render(item, inner, exact))
    : Object.entries(value).map(
        ([key, item]) => `${JSON.stringify(key)}: ${render(item, inner, exact?.includes(key) ? undefined : exact)}`,
      );
  if (parts.length === 0) return isList ? '[]' : '{}';
  const length = indent.length + sum(parts, (part) => part.length + 2);
  const isFlat = length <= LINE && parts.every((part) => !part.includes('\n'));
  if (isFlat) return isList ? `[${parts.join(', ')}]` : `{ ${parts.join(', ')} }`;
  const lines = parts.map((part) => `${inner}${part}`).join(',\n');
  return isList ? `[\n${lines}\n${indent}]` : `{\n${lines}\n${indent}}`;
}
