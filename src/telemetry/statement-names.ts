// Shortens the names of statements. A shortened name ends with a digest of the whole one, so different statements never merge.

import { createHash } from 'node:crypto';
import { fit } from '../runtime/plain-text.ts';
import { hideSecrets } from '../runtime/secrets.ts';

/** Longest name of a statement. V8 hashes a string of 16,384 characters or more only by its length, which would slow every Map. */
export const MAX_STATEMENT_CHARACTERS = 16_000;
const SHOWN_CHARACTERS = 160;

export const DIGEST_LENGTH = 8;
const DIGEST = / #[\da-f]{8}$/;
const LOCKING = / (?:for (?:no key |key )?(?:update|share)|lock in share mode)\b.{0,40}$/i;

/** The lists that tell least about a statement, in the order in which they are left out. Each lies between its two patterns. */
const LISTS = [
  [/\bselect /i, / from /i],
  [/ returning /i, /;|$/],
  [/\binto [^ (]{1,200} ?\(/i, /\)/],
  [/ values ?\(/i, /\)/],
  [/ set /i, / (?:from|where) /i],
  [/^with /i, / (?:select|insert|update|delete) /i],
] as const;
const MIN_LIST_CHARACTERS = 20;
const INNER_COLUMNS = /(?<=\( ?select )(?:(?!\bselect\b| from ).){20,}(?= from )/gi;

/**
 * Returns a statement in at most `width` characters, such as 'SELECT … FROM orders WHERE id = ? #5f3a9c01'. The verb, the first
 * table, the start of the condition and a lock stay. The result for a shortened name has the same digest.
 * @param width 60 or more
 */
export function shortenStatement(name: string, width: number = SHOWN_CHARACTERS): string {
  // A secret that was cut is no longer recognised.
  const whole = hideSecrets(name);
  if (whole.length <= width) return whole;
  const digest = DIGEST.exec(whole)?.[0] ?? ` #${createHash('sha256').update(whole).digest('hex').slice(0, DIGEST_LENGTH)}`;
  const room = width - digest.length;
  let text = whole.replace(DIGEST, '');
  for (const [before, after] of LISTS) if (text.length > room) text = omitList(text, before, after);
  if (text.length > room) text = text.replaceAll(INNER_COLUMNS, '…');
  // Copy the text, because a slice would keep the whole original in memory.
  return Buffer.from(cutClauses(text, room) + digest).toString();
}

function omitList(text: string, before: RegExp, after: RegExp): string {
  const outer = outline(text);
  const start = before.exec(outer);
  if (start === null) return text;
  const from = start.index + start[0].length;
  const length = outer.slice(from).search(after);
  return length < MIN_LIST_CHARACTERS ? text : `${text.slice(0, from)}…${text.slice(from + length)}`;
}

/** Cuts the part before the condition and the condition, so that each gets at least half of the room. */
function cutClauses(text: string, room: number): string {
  if (text.length <= room) return text;
  const lock = LOCKING.exec(text)?.[0] ?? '';
  const [body, left] = [text.slice(0, text.length - lock.length), room - lock.length];
  const at = (/ where /i.exec(outline(body)) ?? / where /i.exec(body))?.index ?? body.length;
  const start = fit(body.slice(0, at), Math.max(left >> 1, left - (body.length - at)));
  return start + fit(body.slice(at), left - start.length) + lock;
}

/** Replaces each character within parentheses by '_', so that patterns match only the outermost statement. */
function outline(text: string): string {
  let depth = 0;
  return text.replaceAll(/[()]|[^()]+/g, (piece) => {
    if (piece === ')') depth = Math.max(0, depth - 1);
    const shown = depth > 0 ? '_'.repeat(piece.length) : piece;
    if (piece === '(') depth++;
    return shown;
  });
}

/** Keeps one copy of each long name, up to a total size. Later names are shortened, and so each name always has the same form. */
export class WholeStatements {
  readonly #kept = new Map<string, string>();
  #room: number;

  constructor(maxCharacters = 4_000_000) {
    this.#room = maxCharacters;
  }

  keep(name: string): string {
    if (name.length <= SHOWN_CHARACTERS) return name;
    const kept = this.#kept.get(name);
    if (kept !== undefined) return kept;
    if (name.length > this.#room) return shortenStatement(name);
    this.#room -= name.length;
    this.#kept.set(name, name);
    return name;
  }
}
