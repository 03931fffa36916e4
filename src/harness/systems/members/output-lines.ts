// Splits the output of a program into lines. `readline` would keep a line of any length in memory.

import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { StringDecoder } from 'node:string_decoder';

/** Default maximum length of a line, in characters. */
export const LONGEST_LINE = 65_536;

/**
 * Calls `onLine` for each line, which ends with LF, CR or both. A line of more than `longest` characters is passed on without
 * waiting for its end, truncated and with a note. Resolves when `input` has ended or is destroyed.
 */
export async function readLines(
  input: Readable,
  onLine: (line: string, isCut: boolean) => void,
  longest: number = LONGEST_LINE,
): Promise<void> {
  const decoder = new StringDecoder('utf8');
  /** The part of the current line that has arrived. Undefined while the rest of an overlong line is skipped. */
  let begun: string | undefined = '';
  let isAfterReturn = false;
  const add = (piece: string): void => {
    if (begun === undefined) return;
    begun += piece;
    if (begun.length <= longest) return;
    onLine(`${begun.slice(0, longest)} [windtunnel: line cut after ${longest} characters]`, true);
    begun = undefined;
  };
  input.on('data', (bytes: Buffer) => {
    const text = decoder.write(bytes);
    const pieces = (isAfterReturn && text.startsWith('\n') ? text.slice(1) : text).split(/\r\n?|\n/);
    isAfterReturn = text.endsWith('\r');
    const unfinished = pieces.pop() ?? '';
    for (const piece of pieces) {
      add(piece);
      if (begun !== undefined) onLine(begun, false);
      begun = '';
    }
    add(unfinished);
  });
  await finished(input, { writable: false }).catch(() => {});
  add(decoder.end());
  if (begun) onLine(begun, false);
}

const LAST_LINES = 10;
/** Maximum length of a line in `LastLines`, in characters. */
const LONGEST_LAST_LINE = 2_000;

/**
 * Whether a line is blank or a stack frame. Such lines are skipped, because a long stack trace would push its error message out
 * of the last lines that are kept.
 */
function saysNothing(line: string): boolean {
  return line.trim() === '' || (/^\s+at /.test(line) && /(:\d+:\d+|<anonymous>)\)?( \{)?$/.test(line.slice(-40)));
}

/** Matches the properties of an error that explain it: its code, and the errors that caused it. */
const TELLING_PROPERTY = /^ {2}(code|\[cause\]): |^\s+([A-Z]\w*)?Error\b/;

/** The end of a program's output, short enough for a message. */
export class LastLines {
  readonly #lines: string[] = [];
  /** Whether Node is printing an error's properties, which follow its last stack frame and may take hundreds of lines. */
  #isInProperties = false;

  add(line: string): void {
    if (saysNothing(line)) {
      this.#isInProperties ||= line.endsWith(' {');
      return;
    }
    const isProperty = this.#isInProperties && /^[ }]/.test(line);
    this.#isInProperties = isProperty && line !== '}';
    if (isProperty && !TELLING_PROPERTY.test(line)) return;
    this.#lines.push(line.length > LONGEST_LAST_LINE ? `${line.slice(0, LONGEST_LAST_LINE)}...` : line);
    if (this.#lines.length > LAST_LINES) this.#lines.shift();
  }

  get text(): string {
    return this.#lines.join('\n');
  }
}
