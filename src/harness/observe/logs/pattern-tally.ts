// Groups the errors of one log by their pattern, and counts when each was logged.

import { sum } from '../../../runtime/sum.ts';
import type { LogEntry } from './log-entries.ts';
import type { Level } from './trouble.ts';

export interface Tally {
  readonly pattern: string;
  readonly level: Level;
  /** Lines of the pattern's first entry during the load. Empty if there was none. */
  example: readonly string[];
  countBefore: number;
  /** Time of each entry during the load, in milliseconds from the start of the scenario. */
  times: number[];
}

const ANY = '<*>';
const LONGEST_PATTERN = 200;
/** Beyond this many patterns, further messages are grouped by their first words. */
const MAX_PATTERNS = 2_000;
/** Patterns that differ in only one word are merged if there are at least this many of them. */
const MIN_VARIANTS = 4;

/**
 * Matches a word with a digit in it: a number, id, address or time. HTTP statuses are kept, because
 * they tell errors apart.
 */
const VARIABLE = /(?<![\w.:+-])(?<!\b(?:HTTP|status|code)[ =])[\w.:+-]*\d(?:[\w.:+-]*\w)?/g;

export function patternOf(message: string): string {
  return message
    .slice(0, 2 * LONGEST_PATTERN)
    .replaceAll(/\?\S+=\S*/g, `?${ANY}`)
    // Keep the name before the number in words such as 'timeout:5000' and 'worker-3'.
    .replaceAll(VARIABLE, (word) => (/^[a-z_]*[g-z_][a-z_]*[:-](?=\d)/i.exec(word)?.[0] ?? '') + ANY)
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/<\*>(?:[ ,/]<\*>)+/g, ANY)
    .replace(/^(?:\[?<\*>\]?:? )+/, '')
    .trim()
    .slice(0, LONGEST_PATTERN);
}

export class PatternTally {
  readonly #startedWallMs: number;
  readonly #endMs: number;
  readonly #tallies = new Map<string, Tally>();

  /** @param endMs entries after this time are left out, because members log errors when the run stops their peers */
  constructor(startedWallMs: number, endMs: number) {
    this.#startedWallMs = startedWallMs;
    this.#endMs = endMs;
  }

  add({ level, message, lines, wallMs }: LogEntry): void {
    const atMs = Math.round(wallMs - this.#startedWallMs);
    if (!(atMs <= this.#endMs)) return;
    let pattern = patternOf(message);
    const isFull = (most: number) => this.#tallies.size >= most && !this.#tallies.has(`${level} ${pattern}`);
    if (isFull(MAX_PATTERNS)) pattern = `${pattern.split(' ').slice(0, -1).slice(0, 2).join(' ')} ${ANY}`.trim();
    if (isFull(2 * MAX_PATTERNS)) pattern = ANY;
    const tally = this.#tallies.getOrInsert(`${level} ${pattern}`, { pattern, level, example: [], countBefore: 0, times: [] });
    if (atMs < 0) tally.countBefore++;
    else if (tally.times.push(atMs) === 1) tally.example = lines;
  }

  /** Returns the patterns that were logged during the load, each with its times in ascending order. */
  all(): Tally[] {
    const left = new Set(this.#tallies.values());
    const variants = [...left].flatMap((tally) => {
      const words = tally.pattern.split(' ');
      // The first word is never replaced, because it often names the exception. Patterns of two
      // words are too short to merge.
      const generals = words.length < 3 ? [] : words.slice(1).map((_, at) => words.with(at + 1, ANY).join(' '));
      // Replacing a word that is already variable gives the same pattern again, which must count only once.
      return [...new Set(generals)].map((general) => ({ tally, general }));
    });
    const groups = [...Map.groupBy(variants, ({ tally, general }) => `${tally.level} ${general}`).values()];
    const joined: Tally[] = [];
    for (const group of groups.filter(({ length }) => length >= MIN_VARIANTS).sort((a, b) => b.length - a.length)) {
      const parts = group.map(({ tally }) => tally).filter((tally) => left.has(tally));
      if (parts.length < MIN_VARIANTS) continue;
      for (const part of parts) left.delete(part);
      const [first] = parts.toSorted((a, b) => (a.times[0] ?? Infinity) - (b.times[0] ?? Infinity)) as [Tally];
      const countBefore = sum(parts, (part) => part.countBefore);
      joined.push({ ...first, pattern: group[0]?.general ?? '', countBefore, times: parts.flatMap(({ times }) => times) });
    }
    const all = [...left, ...joined].filter(({ times }) => times.length > 0);
    for (const { times } of all) times.sort((a, b) => a - b);
    return all;
  }
}
