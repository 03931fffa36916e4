// Sanitises everything that a command prints. Messages quote servers, logs and files, and a control sequence in them could
// rewrite the screen, set the window's title or fill the clipboard.

import { StringDecoder } from 'node:string_decoder';
import { stripVTControlCharacters } from 'node:util';
import { hideSecrets } from './secrets.ts';
import { CLEAR_LINE, wantsColour } from './terminal.ts';

/* oxlint-disable no-control-regex -- these are what it looks for */
/** Matches the sequence with which a progress line overwrites the previous one. */
const REDRAW = /^\r\u001b\[2?K/;
/** Matches the sequences for colours, bold and faint. Excludes codes 5 and 8, which make text blink or hide it. */
const COLOUR = /(\u001b\[(?:(?:[0-4]|2[2-4]|[349][0-79]|10[0-7]);?){0,4}m)/;
/** Matches control characters except tab and line feed, and characters that change the text direction. */
const CONTROL = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g;
/* oxlint-enable no-control-regex */

/** Removes control sequences, and escapes other control characters as JSON does, so that JSON output keeps its meaning. */
export function safeForTerminal(text: string, { isTerminal, hasColour }: { isTerminal: boolean; hasColour: boolean }): string {
  if (text.search(CONTROL) < 0) return text;
  const redraw = (isTerminal && REDRAW.exec(text)?.[0]) || '';
  const parts = text.slice(redraw.length).replaceAll('\r\n', '\n').split(COLOUR);
  const isColour = (at: number): boolean => at % 2 === 1;
  return redraw + parts.map((part, at) => (isColour(at) ? (hasColour ? part : '') : withoutControls(part))).join('');
}

function withoutControls(text: string): string {
  const shown = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  // Escape the control characters above 127 first. JSON may contain these characters unescaped, so a sequence that begins with
  // such a character must be shown, not removed.
  return stripVTControlCharacters(text.replaceAll(/[\u0080-\u009f]/g, shown)).replaceAll(CONTROL, shown);
}

/**
 * Passes all later output through `safeForTerminal`, including that of threads and users' functions. Known secrets are masked on
 * standard error only: standard output may be a file that needs the secrets, such as a manifest.
 * A progress line is erased before any other text, which would otherwise continue that line.
 */
export function guardTerminal(stdout: NodeJS.WriteStream = process.stdout, stderr: NodeJS.WriteStream = process.stderr): void {
  const writeError = stderr.write.bind(stderr);
  let isProgressShown = false;
  const makeRoom = (text: string): void => {
    if (text === '') return;
    const isProgress = REDRAW.test(text);
    if (isProgressShown && !isProgress) writeError(CLEAR_LINE);
    isProgressShown = isProgress && text.replace(REDRAW, '') !== '';
  };
  guard(stdout, (text) => text, makeRoom);
  guard(stderr, hideSecrets, makeRoom);
}

function guard(stream: NodeJS.WriteStream, hide: (text: string) => string, beforeShown: (text: string) => void): void {
  const write = stream.write.bind(stream) as (chunk: string | Uint8Array, ...rest: unknown[]) => boolean;
  const kind = { isTerminal: stream.isTTY, hasColour: wantsColour(stream) };
  const decoder = new StringDecoder();
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    const text = safeForTerminal(hide(typeof chunk === 'string' ? chunk : decoder.write(chunk)), kind);
    if (kind.isTerminal) beforeShown(text);
    return write(typeof chunk === 'string' ? text : Buffer.from(text), ...rest);
  };
}
