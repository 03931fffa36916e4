// Decides on colour and width for a terminal.

import { fstatSync } from 'node:fs';

/** Erases the terminal's current line, and returns to its beginning. */
export const CLEAR_LINE = '\r\u001b[2K';

/** NO_COLOR (no-color.org) and FORCE_COLOR override terminal detection. */
export function wantsColour(stream: { isTTY?: boolean }): boolean {
  if (process.env['NO_COLOR']) return false;
  if (process.env['FORCE_COLOR']) return true;
  return stream.isTTY === true;
}

/** Returns the terminal's width in columns, clamped to 60 to 160, or 100 if the stream is not a terminal. */
export function widthOf(stream: { isTTY?: boolean; columns?: number }): number {
  return stream.isTTY && stream.columns ? Math.min(160, Math.max(60, stream.columns)) : 100;
}

/** Whether two file descriptors lead to the same terminal, pipe or file, as after `2>&1`. */
export function isSameOutput(one: number, other: number): boolean {
  const first = fstatSync(one);
  const second = fstatSync(other);
  return first.ino !== 0 && first.dev === second.dev && first.ino === second.ino;
}
