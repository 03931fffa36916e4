// Fits text into a number of lines, by leaving out what matters least.

import { fitWidth } from './text.ts';

/** Priority of a part of the screen. Parts of a lower rank are shortened first. */
export const RANK = { space: 0, aside: 1, detail: 2, figure: 3, cause: 4, verdict: 5, fixed: Infinity } as const;

/** Notes and evidence give way to the rows of a longer table. */
export const LONG_TABLE_ROWS = 20;

export interface ScreenPart {
  readonly rank: number;
  /** Each item is a group of lines that is shown whole or not at all. The last item is dropped first. */
  readonly items: readonly (readonly string[])[];
  /** Heading lines, which are shown before the items if at least one item is shown. */
  readonly head?: readonly string[];
  /**
   * Number of leading items that are protected. They are dropped only after the unprotected items of all parts, whatever their
   * rank. Default 0.
   */
  readonly keep?: number;
  /** Returns a line that replaces the items that were left out. */
  readonly more?: (count: number) => string;
  /** The symbol of which this part is the legend. The part is left out unless the table before it still shows that symbol. */
  readonly explains?: string | undefined;
}

/** Returns a part whose lines are always shown. */
export function fixedLines(lines: readonly string[]): ScreenPart {
  return { rank: RANK.fixed, items: lines.map((line) => [line]) };
}

/** Returns at most `maxLines` lines, unless the parts of rank `fixed` have more. */
export function fitScreen(parts: readonly ScreenPart[], maxLines: number): string[] {
  // Each item takes at least one line, so no part can show more than `maxLines` items.
  const shown = parts.map((part) => ({
    part,
    count: Math.min(part.items.length, part.rank === RANK.fixed ? Infinity : maxLines),
  }));
  const lines = (): string[] => {
    const all: string[] = [];
    let tableStart = 0;
    for (const { part, count } of shown) {
      const { head, explains } = part;
      if (head !== undefined) tableStart = all.length;
      if (explains === undefined || all.slice(tableStart).some((line) => line.includes(explains)))
        all.push(...linesOf(part, count));
    }
    return all;
  };
  for (const isLastResort of [false, true]) {
    while (lines().length > maxLines) {
      const [next] = shown
        .filter(({ part, count }) => part.rank !== RANK.fixed && count > (isLastResort ? 0 : (part.keep ?? 0)))
        .sort((a, b) => a.part.rank - b.part.rank || b.count - a.count);
      if (next === undefined) break;
      next.count--;
    }
  }
  return lines();
}

function linesOf({ items, head = [], more }: ScreenPart, count: number): string[] {
  const rest = count < items.length && more !== undefined ? [more(items.length - count)] : [];
  return count === 0 ? rest : [...head, ...items.slice(0, count).flat(), ...rest];
}

/** Matches the end of a function's place, such as '(src/cart.js:41)'. */
const CODE_PLACE = /\.[a-z]\w*:\d+`?\)/i;
/** Limit for the further lines that a place may take. */
const MAX_PLACE_LINES = 4;

/**
 * Keeps the first `maxLines` lines, and ends the last with '…' if lines were dropped. A reader needs the file and line of a
 * function most, and they come late in a sentence. So the text goes on until the first such place is whole.
 */
export function clip(lines: readonly string[], maxLines: number, width: number): string[] {
  if (lines.length <= maxLines) return [...lines];
  const placeAt = lines.slice(0, maxLines + MAX_PLACE_LINES).findIndex((line) => CODE_PLACE.test(line));
  // The '…' may replace the end of the last line, so that is not the line of the place.
  const kept = placeAt < 0 ? maxLines : Math.max(maxLines, placeAt + 2);
  if (lines.length <= kept) return [...lines];
  return lines.slice(0, kept).map((line, at) => (at < kept - 1 ? line : fitWidth(`${line}…`, width)));
}
