// Describes what a user's function threw: its code, message and origin.

import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import { SOURCE_FOLDER, SOURCE_URL } from '../../runtime/package-files.ts';
import { cut } from '../result/storage/text-limits.ts';

export interface Failure {
  readonly outcome: 'fail' | 'info';
  readonly code: string;
  readonly message: string;
}

type Described = Error & { readonly code?: unknown; readonly maybeApplied?: unknown };

/**
 * Describes a thrown value. The operation counts as possibly applied, unless the error has `maybeApplied: false`. `hint` is
 * appended to the message.
 */
export function failureOf(thrown: unknown, hint?: string): Failure {
  if (!(thrown instanceof Error)) return { outcome: 'info', code: 'Error', message: cut(formatThrown(thrown), 'message') };
  const { code, maybeApplied, name, message, cause } = thrown as Described;
  // The message of fetch is always 'fetch failed'. The reason is in the cause.
  const reason =
    cause instanceof Error ? [cause.message || (cause as Described).code].filter((text) => typeof text === 'string') : [];
  return {
    outcome: maybeApplied === false ? 'fail' : 'info',
    code: cut(typeof code === 'string' ? code : formatThrown(name), 'code'),
    message: cut([formatThrown(message), ...reason].join(': ') + (hint === undefined ? '' : `; ${hint}`), 'message'),
  };
}

function formatThrown(value: unknown): string {
  return typeof value === 'string' ? value : inspect(value);
}

/** Whether an error says that nothing was applied. */
export function isDefinite(thrown: unknown): boolean {
  return thrown instanceof Error && (thrown as Described).maybeApplied === false;
}

/**
 * Limit on the stack traces that are kept. Each distinct message gets a stack trace, and an error may have a different message
 * each time.
 */
const MAX_STACKS = 100;
const MAX_FRAMES = 8;

/** Returns the stack trace of each kind of error once. */
export class StackTraces {
  readonly #seen = new Set<string>();

  /** Returns the stack trace, or undefined if the error is not the first of its kind or has no stack. */
  first(load: string, { code, message }: Failure, thrown: unknown): string | undefined {
    const kind = `${load} ${code} ${message}`;
    if (!(thrown instanceof Error) || this.#seen.has(kind) || this.#seen.size >= MAX_STACKS) return undefined;
    this.#seen.add(kind);
    return stackOf(thrown);
  }
}

/** The folder of the harness, as a path and as a URL. */
const OURS = [SOURCE_FOLDER, SOURCE_URL];
const INTERNAL = ['node:', '/node_modules/@opentelemetry/', '(<anonymous>)', '(index '];

/** The path or URL in a frame. A path may have spaces and parentheses. */
const FRAME_FILE = /(?<=^at (?:async )?|\()(?:file:\/\/)?\/.+?(?=:\d+:\d+)/;

/** Whether a frame belongs to Node or the harness. The harness's tests and test helpers count as users' code. */
function isInternal(frame: string): boolean {
  const [ours] = OURS.flatMap((folder) => frame.split(folder).slice(1));
  return ours === undefined ? INTERNAL.some((part) => frame.includes(part)) : !/\.test\.ts\b|\btesting\//.test(ours);
}

/** Returns the frames of the user's own code. */
export function stackOf({ stack = '' }: Error): string | undefined {
  const frames = stack.split('\n').filter((line) => /^\s+at /.test(line));
  const own = frames.filter((frame) => !isInternal(frame));
  const shown = own.slice(0, MAX_FRAMES).map((frame) => cut(frame.trim(), 'message').replace(FRAME_FILE, shortPlace));
  return shown.length === 0 ? undefined : shown.join('\n');
}

/** Makes a frame's file relative. Frames of ES modules have URLs, and those of CommonJS and source maps have paths. */
function shortPlace(place: string): string {
  return relative(process.cwd(), place.startsWith('file:') ? fileURLToPath(place) : place);
}
