// Lays out a table whose first column has the names of benchmarks. Such names are long and alike, so they are never cut.

import { type Cell, fold, shownLength, table } from './text.ts';

type Row = readonly (Cell | string)[];

interface NameTableOptions {
  readonly align: string;
  readonly indent: number;
  readonly width: number;
}

/** A shorter common prefix is not worth a line that states it. */
const MIN_PREFIX = 8;

/**
 * Returns the lines of each row, the head first. If the names do not fit, their common prefix moves above the head. A name that
 * is still too long gets a line of its own.
 */
export function nameTable([head = [], ...rows]: readonly Row[], { align, indent, width }: NameTableOptions): string[][] {
  const textOf = (cell: Cell | string = '') => (typeof cell === 'string' ? cell : cell.text);
  const layOut = (names: readonly string[]) =>
    table([head, ...rows.map((row, at) => [names[at] ?? '', ...row.slice(1)])], { align, indent, width: Infinity });
  const room = width - Math.max(...layOut([]).map(shownLength));
  const whole = rows.map((row) => textOf(row[0]));
  const prefix = whole.every((name) => shownLength(name) <= room) ? '' : commonPrefix(whole);
  const names = whole.map((name) => name.slice(prefix.length));
  const above = [prefix && `Names begin with ${prefix}`, ...names.map((name) => (shownLength(name) <= room ? '' : name))];
  return layOut(names.map((name) => (shownLength(name) <= room ? name : ''))).map((line, at) => [
    ...(above[at] ? fold(' '.repeat(indent) + above[at], width) : []),
    line,
  ]);
}

/** Returns the longest start of all names that ends in a separator, and leaves something of each name. */
function commonPrefix(names: readonly string[]): string {
  const [first = ''] = names;
  if (names.every((name) => name === first)) return '';
  // The slash of a unit, as in 'ops/s', ends no part of the name.
  const starts = [...first.replace(/ \S+\/\w+$/, '').matchAll(/\/|::|\.(?=\p{L})/gu)].map((match) =>
    first.slice(0, match.index + match[0].length),
  );
  const common = starts.findLast((start) => names.every((name) => name.startsWith(start) && name !== start)) ?? '';
  return common.length < MIN_PREFIX ? '' : common;
}
