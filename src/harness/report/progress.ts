// Shows progress of long work: on a terminal one line that is redrawn, elsewhere a line per second.

import type { Cancel, Clock } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import type { Second } from '../result/schema.ts';
import { formatCount } from './numbers.ts';
import { tailOf } from './seconds.ts';
import { type Cell, fit, plain, type Style, styleOf } from './text.ts';

const REDRAW_MS = 200;
const LINE_MS = 1_000;
const DEFAULT_COLUMNS = 80;
const LONGEST_BAR = 24;
const SHORTEST_BAR = 6;

const CLEAR_LINE = '\r\u001b[2K';

/** Stream to write progress to, such as process.stderr. */
interface ProgressStream {
  readonly isTTY?: boolean | undefined;
  readonly columns?: number | undefined;
  write(text: string): unknown;
}

export interface ProgressOptions {
  readonly stream: ProgressStream;
  readonly clock: Clock;
  readonly colour: boolean;
}

export interface ProgressState {
  readonly elapsedMs: number;
  /** Last complete second. */
  readonly second?: Second | undefined;
  readonly failed?: number;
  /** Number of operations so far that found no free virtual user. */
  readonly dropped?: number;
  readonly phase?: string;
  /** Active fault, such as 'crash n2'. */
  readonly fault?: string;
}

export interface Progress {
  /** Starts new work and clears the old display. @param totalMs expected duration; 0 if unknown */
  begin(title: string, totalMs: number): void;
  /** May be called often: redraws at most five times per second. Does nothing before `begin`. */
  update(state: ProgressState): void;
  /** Prints a permanent line above the progress. */
  note(text: string): void;
  /** Removes the live line. May be called at any time. */
  end(): void;
}

export function createProgress(options: ProgressOptions): Progress {
  return options.stream.isTTY === true ? new LiveProgress(options) : new LoggedProgress(options);
}

class LiveProgress implements Progress {
  readonly #stream: ProgressStream;
  readonly #clock: Clock;
  readonly #style: Style;
  #work: { readonly title: string; readonly totalMs: number } | undefined;
  #state: ProgressState = { elapsedMs: 0 };
  #drawnAtMs = -Infinity;
  #isShown = false;
  #cancelRedraw: Cancel | undefined;

  constructor({ stream, clock, colour }: ProgressOptions) {
    this.#stream = stream;
    this.#clock = clock;
    this.#style = styleOf(colour);
  }

  begin(title: string, totalMs: number): void {
    this.#work = { title: plain(title), totalMs };
    this.#state = { elapsedMs: 0 };
    this.#draw();
  }

  update(state: ProgressState): void {
    if (this.#work === undefined) return;
    this.#state = state;
    const waitMs = this.#drawnAtMs + REDRAW_MS - this.#clock.now();
    if (waitMs <= 0) this.#draw();
    // The last of many updates is drawn later.
    else this.#cancelRedraw ??= this.#clock.scheduleBackground(waitMs, () => this.#draw());
  }

  note(text: string): void {
    this.#clear();
    this.#stream.write(`${plain(text)}\n`);
    if (this.#work !== undefined) this.#draw();
  }

  end(): void {
    this.#work = undefined;
    this.#clear();
  }

  #draw(): void {
    this.#cancelRedraw?.();
    this.#cancelRedraw = undefined;
    if (this.#work === undefined) return;
    this.#drawnAtMs = this.#clock.now();
    this.#isShown = true;
    // Leaves the last column free, because a full line makes some terminals scroll.
    const columns = (this.#stream.columns ?? DEFAULT_COLUMNS) - 1;
    this.#stream.write(CLEAR_LINE + liveLine(this.#work.title, this.#work.totalMs, this.#state, this.#style, columns));
  }

  #clear(): void {
    this.#cancelRedraw?.();
    this.#cancelRedraw = undefined;
    if (this.#isShown) this.#stream.write(CLEAR_LINE);
    this.#isShown = false;
  }
}

class LoggedProgress implements Progress {
  readonly #stream: ProgressStream;
  readonly #clock: Clock;
  readonly #style: Style;
  #work: { readonly title: string; readonly totalMs: number } | undefined;
  #printedAtMs = -Infinity;

  constructor({ stream, clock, colour }: ProgressOptions) {
    this.#stream = stream;
    this.#clock = clock;
    this.#style = styleOf(colour);
  }

  begin(title: string, totalMs: number): void {
    this.#work = { title: plain(title), totalMs };
    this.#printedAtMs = -Infinity;
  }

  update(state: ProgressState): void {
    const nowMs = this.#clock.now();
    if (this.#work === undefined || nowMs - this.#printedAtMs < LINE_MS) return;
    this.#printedAtMs = nowMs;
    const { title, totalMs } = this.#work;
    const facts = factsOf(state, this.#style).map(({ text, paint }) => paint?.(text) ?? text);
    this.#stream.write(`${[title, timeOf(state, totalMs), ...facts].join('  ')}\n`);
  }

  note(text: string): void {
    this.#stream.write(`${plain(text)}\n`);
  }

  end(): void {
    this.#work = undefined;
  }
}

/** Such as 'leader-crash ━━━━━━──────  12.0s/25.0s'. A narrow terminal drops the bar first. */
function liveLine(title: string, totalMs: number, state: ProgressState, style: Style, columns: number): string {
  const facts: Cell[] = [{ text: timeOf(state, totalMs) }, ...factsOf(state, style)];
  const factsLength = facts.reduce((sum, { text }) => sum + text.length + 2, 0);
  const room = Math.min(LONGEST_BAR, columns - title.length - 1 - factsLength);
  const pieces: Cell[] = [{ text: title, paint: style.strong }];
  if (totalMs > 0 && room >= SHORTEST_BAR) {
    const done = Math.round(room * Math.min(1, Math.max(0, state.elapsedMs / totalMs)));
    pieces.push(
      { text: ' ' },
      { text: '━'.repeat(done), paint: style.good },
      { text: '─'.repeat(room - done), paint: style.faint },
    );
  }
  for (const fact of facts) pieces.push({ text: '  ' }, fact);
  return cut(pieces, columns);
}

function cut(pieces: readonly Cell[], columns: number): string {
  let left = columns;
  let line = '';
  for (const { text, paint } of pieces) {
    if (left <= 0) break;
    const shown = fit(text, left);
    line += paint?.(shown) ?? shown;
    left -= shown.length;
  }
  return line;
}

function timeOf({ elapsedMs }: ProgressState, totalMs: number): string {
  return totalMs > 0 ? `${formatDuration(elapsedMs)}/${formatDuration(totalMs)}` : formatDuration(elapsedMs);
}

function factsOf({ second, failed, dropped, phase, fault }: ProgressState, style: Style): Cell[] {
  const facts: Cell[] = [];
  if (second !== undefined) {
    facts.push({ text: `${formatCount(second.ok + second.fail + second.info)}/s` });
    const tail = tailOf(second);
    const over = tail === undefined || tail.seconds === 1 ? '' : ` over ${tail.seconds}s`;
    if (tail !== undefined) facts.push({ text: `${tail.name} ${formatDuration(tail.ms)}${over}` });
  }
  if (failed !== undefined) facts.push({ text: `failed ${formatCount(failed)}`, paint: failed > 0 ? style.bad : style.faint });
  if (dropped !== undefined)
    facts.push({ text: `dropped ${formatCount(dropped)}`, paint: dropped > 0 ? style.doubtful : style.faint });
  // The fault's name implies the phase.
  if (fault !== undefined) facts.push({ text: plain(fault), paint: style.bad });
  else if (phase !== undefined) facts.push({ text: plain(phase), paint: style.faint });
  return facts;
}
