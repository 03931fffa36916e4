// Writes the object and list literals of a generated flow.

import { property } from './scenario-source.ts';

const LONGEST_LINE = 100;

export type Field = readonly [name: string | { readonly computed: string }, expression: string];

/** Merges the fields that share a name into one field with a list of values. */
export function grouped(fields: readonly Field[]): Field[] {
  return [...Map.groupBy(fields, ([name]) => name)].map(([name, same]) => {
    const all = same.map(([, expression]) => expression);
    return [name, all.length === 1 ? all.join('') : listOf('[', all, ']')];
  });
}

export function objectOf(fields: readonly Field[]): string {
  const keyOf = (name: Field[0]) => (typeof name === 'string' ? property(name) : `[${name.computed}]`);
  return listOf(
    '{ ',
    fields.map(([name, expression]) => `${keyOf(name)}: ${expression}`),
    ' }',
  );
}

export function listOf(open: string, items: readonly string[], close: string): string {
  if (items.length === 0) return open.trim() + close.trim();
  const line = open + items.join(', ') + close;
  if (line.length <= LONGEST_LINE - 30 && !line.includes('\n')) return line;
  return `${open.trim()}\n${items.map((item) => `  ${item.replaceAll('\n', '\n  ')},\n`).join('')}${close.trim()}`;
}
