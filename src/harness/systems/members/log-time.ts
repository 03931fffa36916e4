// The time in front of each line of a member's log: '2026-12-26T10:55:14.123Z '.

const STAMPED = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z /;
const LENGTH = 24;

/** Caches the last timestamp, because a busy member prints many lines in one millisecond. */
let last = { wallMs: NaN, text: '' };

export function stamped(line: string, wallMs: number): string {
  const whole = Math.floor(wallMs);
  if (whole !== last.wallMs) last = { wallMs: whole, text: new Date(whole).toISOString() };
  return `${last.text} ${line}`;
}

/** Splits a log line into time and text. Undefined for a line without a time, such as the note that a log was truncated. */
export function unstamped(line: string): { readonly time: string; readonly text: string } | undefined {
  return STAMPED.test(line) ? { time: line.slice(0, LENGTH), text: line.slice(LENGTH + 1) } : undefined;
}
