// Decides on colour and width for a terminal.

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
