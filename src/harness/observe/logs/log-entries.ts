// Joins the lines of a log into entries: an error and its stack trace form one entry.

import { unstamped } from '../../systems/members/log-time.ts';
import { beginsEntry, type Trouble, troubleIn, withoutColours } from './trouble.ts';

export interface LogEntry extends Trouble {
  readonly wallMs: number;
  /** The first lines of the entry. For a Python traceback these are the last lines, which say most. */
  readonly lines: readonly string[];
}

const MAX_LINES = 6;
const CONTINUES = /^(?:\s|[}\]]$|Caused by: |goroutine \d+ \[)/;
const TRACEBACK = 'Traceback (most recent call last):';
/** Stack lines that are logged within this time after an error belong to the same entry. */
const TOGETHER_MS = 100;
/** The lines of an exception's message are written at once, so they arrive within this time. */
const ONE_WRITE_MS = 10;

const maskDigits = (text: string): string => text.replaceAll(/\d/g, '0');

export class EntryReader {
  readonly #onEntry: (entry: LogEntry) => void;
  #open: (Trouble & { wallMs: number; lines: string[] }) | undefined;
  #isInTraceback = false;
  /** The text before the open traceback's first line. Some loggers put it before each line, with a new time. */
  #prefix = '';
  /** The last traceback's message may have further lines until this time, such as SQLAlchemy's query and link. */
  #messageEndMs = -Infinity;

  constructor(onEntry: (entry: LogEntry) => void) {
    this.#onEntry = onEntry;
  }

  add(line: string): void {
    const { time, text: raw } = unstamped(line) ?? {};
    // Skip the line that starts with '$ '. It is the member's command line, which the harness wrote to the log.
    if (time === undefined || !raw || raw.startsWith('$ ')) return;
    const text = this.#removePrefix(withoutColours(raw));
    if (text === TRACEBACK || (text.endsWith(TRACEBACK) && troubleIn(text) !== undefined)) {
      this.#prefix = withoutColours(raw).slice(0, -TRACEBACK.length);
      return this.#beginTraceback(Date.parse(time));
    }
    const open = this.#open;
    if (open !== undefined && this.#isInTraceback) {
      if (open.lines.length === MAX_LINES) open.lines.splice(1, 1);
      if (!/^\s*[~^]+$/.test(text)) open.lines.push(text);
      if (CONTINUES.test(text)) return;
      // The last line of a traceback names the exception.
      this.#open = { ...open, level: 'error', message: text };
      this.#messageEndMs = Date.parse(time) + ONE_WRITE_MS;
      return this.end();
    }
    if (Date.parse(time) <= this.#messageEndMs && !beginsEntry(text)) return;
    this.#messageEndMs = -Infinity;
    if (CONTINUES.test(text) && (open !== undefined || /^\s+at /.test(text))) {
      if (open !== undefined && open.lines.length < MAX_LINES) open.lines.push(text);
      // An indented line continues the entry only if it arrives soon after the entry began, because some programs indent every
      // line.
      if (open === undefined || Date.parse(time) - open.wallMs <= TOGETHER_MS) return;
      if (open.lines.at(-1) === text) open.lines.pop();
    }
    this.end();
    const trouble = troubleIn(text);
    if (trouble !== undefined) this.#open = { ...trouble, wallMs: Date.parse(time), lines: [text] };
  }

  /** Passes the entry that is being collected, if any, to `onEntry`. */
  end(): void {
    if (this.#open !== undefined) this.#onEntry(this.#open);
    [this.#open, this.#isInTraceback] = [undefined, false];
  }

  #removePrefix(text: string): string {
    const { length } = this.#prefix;
    const hasPrefix = this.#isInTraceback && maskDigits(text.slice(0, length)) === maskDigits(this.#prefix);
    return hasPrefix ? text.slice(length) : text;
  }

  #beginTraceback(wallMs: number): void {
    if (this.#open !== undefined && (wallMs - this.#open.wallMs > TOGETHER_MS || this.#open.lines.length > 1)) this.end();
    this.#open ??= { level: 'error', message: TRACEBACK, wallMs, lines: [TRACEBACK] };
    this.#isInTraceback = true;
  }
}
