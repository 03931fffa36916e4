// Collects the exceptions that members began to log during the failures of rows. A row may pass although it has some.

import { plural } from '../../../runtime/numbers.ts';
import { findExceptionLine, isException, isUncaught, quoteLoggedError } from '../../observe/logs/logged-error.ts';
import type { LogPattern } from '../../result/parts/members.ts';
import type { RowEvidence } from './evidence.ts';
import { rowId } from './rows.ts';

const MAX_NOTES = 5;
const MAX_NAMED_ROWS = 3;

export class NewExceptions {
  readonly #healthy: ReadonlySet<string>;
  readonly #seen = new Map<string, { readonly logged: LogPattern; readonly rows: Set<string> }>();

  /** @param healthy the patterns of a run without any fault */
  constructor(healthy: readonly LogPattern[]) {
    this.#healthy = new Set(healthy.map(makeKey));
  }

  add({ row, result: { logPatterns = [] }, fault }: RowEvidence): void {
    for (const logged of logPatterns.filter(isException)) {
      const key = makeKey(logged);
      // The times of log lines are rounded.
      if (this.#healthy.has(key) || logged.countBefore > 0 || logged.firstMs < fault.startMs - 1) continue;
      const entry = this.#seen.getOrInsertComputed(key, () => ({ logged, rows: new Set<string>() }));
      entry.rows.add(rowId(row));
    }
  }

  /** Returns one note for each exception with its rows. Those that the log calls uncaught come first. */
  describe(): string[] {
    const all = [...this.#seen.values()];
    const ranked = all
      .filter(
        ({ logged, rows }) => !all.some((outer) => [...rows].every((row) => outer.rows.has(row)) && wraps(outer.logged, logged)),
      )
      .toSorted((a, b) => Number(isUncaught(b.logged)) - Number(isUncaught(a.logged)));
    const notes = ranked.flatMap(({ logged, rows }) => {
      const named = [...rows].slice(0, MAX_NAMED_ROWS).join(', ');
      const more = rows.size > MAX_NAMED_ROWS ? ` and ${plural(rows.size - MAX_NAMED_ROWS, 'more test')}` : '';
      const kind = isUncaught(logged) ? 'uncaught exception' : 'exception';
      return quoteLoggedError([logged]).map((quoted) => `In ${named}${more}, there was a new ${kind}. ${quoted}`);
    });
    if (notes.length <= MAX_NOTES) return notes;
    return [
      ...notes.slice(0, MAX_NOTES),
      `The pages of the failure tests have ${plural(notes.length - MAX_NOTES, 'more new exception')}.`,
    ];
  }
}

function makeKey({ member, pattern }: LogPattern): string {
  return `${member}\n${pattern}`;
}

/** Whether an exception quotes the type and the message of another, as those of an ORM do with their driver's. */
function wraps(outer: LogPattern, inner: LogPattern): boolean {
  const outerLine = findExceptionLine(outer.example) ?? '';
  const innerLine = findExceptionLine(inner.example);
  if (innerLine === undefined || outer.member !== inner.member || isUncaught(inner)) return false;
  return outerLine.length > innerLine.length && innerLine.split(': ').every((part) => outerLine.includes(part));
}
