// Shows progress of long work: on a terminal one line that is redrawn, elsewhere a line now and then.

import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import type { Second } from '../../result/schema.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { tailOf } from './figures/seconds.ts';
import { type Cell, type Style, styleOf } from './layout/text.ts';
import { fit, plain, safeLine } from '../../../runtime/plain-text.ts';
import { sum } from '../../../runtime/sum.ts';
import { CLEAR_LINE } from '../../../runtime/terminal.ts';

const REDRAW_MS = 200;
const LINE_MS = 10_000;
const VERBOSE_LINE_MS = 1_000;
const AGE_MS = 1_000;
const DEFAULT_COLUMNS = 80;
const LONGEST_BAR = 24;
const SHORTEST_BAR = 10;
const SHORTEST_TITLE = 12;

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
  /** Whether to print every step as a permanent line. Outside a terminal, a running load then also prints a line each second. */
  readonly isVerbose?: boolean | undefined;
}

export interface ProgressState {
  readonly elapsedMs: number;
  /** Last complete second. */
  readonly second?: Second | undefined;
  readonly failed?: number;
  /** Number of operations so far that found no free virtual user. */
  readonly dropped?: number | undefined;
  readonly phase?: string | undefined;
  /** Active fault, such as 'crash n2'. */
  readonly fault?: string;
  /** The thing that the fault waits for, such as 'api-1 (CrashLoopBackOff)'. */
  readonly awaited?: string | undefined;
}

export interface Progress {
  /** Starts new work and clears the old display. @param totalMs expected duration; 0 if unknown */
  begin(title: string, totalMs: number): void;
  /** May be called often: redraws at most five times per second. Does nothing before `begin`. */
  update(state: ProgressState): void;
  /** Shows the current step instead of the progress of a load. `share` is how much of it is done, from 0 to 1. */
  step(text: string, share?: number): void;
  /** Prints a permanent line above the progress. */
  note(text: string): void;
  /** Removes the live line. May be called at any time. */
  end(): void;
}

export function createProgress(options: ProgressOptions): Progress {
  return options.stream.isTTY === true ? new LiveProgress(options) : new LoggedProgress(options);
}

interface Work {
  readonly title: string;
  readonly totalMs: number;
}

class LiveProgress implements Progress {
  readonly #isVerbose: boolean;
  readonly #stream: ProgressStream;
  readonly #clock: Clock;
  readonly #style: Style;
  #work: Work | undefined;
  #state: ProgressState = { elapsedMs: 0 };
  #drawnAtMs = -Infinity;
  #isShown = false;
  #cancelRedraw: Cancel | undefined;
  #cancelStep: Cancel | undefined;

  constructor({ stream, clock, colour, isVerbose = false }: ProgressOptions) {
    this.#isVerbose = isVerbose;
    this.#stream = stream;
    this.#clock = clock;
    this.#style = styleOf(colour);
  }

  begin(title: string, totalMs: number): void {
    this.#cancelStep?.();
    this.#work = { title: plain(title), totalMs };
    this.#state = { elapsedMs: 0 };
    this.#draw();
  }

  update(state: ProgressState): void {
    if (this.#work === undefined) return;
    this.#state = state;
    const waitMs = this.#drawnAtMs + REDRAW_MS - this.#clock.now();
    if (waitMs <= 0) this.#draw();
    // Too soon to redraw: schedule one redraw, which will show the latest state.
    else this.#cancelRedraw ??= this.#clock.scheduleBackground(waitMs, () => this.#draw());
  }

  step(text: string, share?: number): void {
    this.end();
    if (this.#isVerbose) this.note(text);
    else if (share !== undefined)
      this.#show(cut([...barOf(share, LONGEST_BAR, this.#style), { text: `  ${plain(text)}` }], this.#columns));
    else this.#showStep(plain(text), this.#clock.now());
  }

  /** Shows a step, and from its first second on also its age, so that a long step does not look like a hang. */
  #showStep(text: string, startMs: number): void {
    const age = ageOf(this.#clock.now() - startMs);
    this.#show(fit(text, Math.max(1, this.#columns - age.length)) + age);
    this.#cancelStep = this.#clock.scheduleBackground(AGE_MS, () => this.#showStep(text, startMs));
  }

  note(text: string): void {
    this.#clear();
    this.#stream.write(`${safeLine(text)}\n`);
    if (this.#work !== undefined) this.#draw();
  }

  end(): void {
    this.#work = undefined;
    this.#cancelStep?.();
    this.#clear();
  }

  #draw(): void {
    this.#cancelRedraw?.();
    this.#cancelRedraw = undefined;
    if (this.#work === undefined) return;
    this.#drawnAtMs = this.#clock.now();
    this.#show(liveLine(this.#work, this.#state, this.#style, this.#columns));
  }

  /** Leaves the last column free, because a full line makes some terminals scroll. */
  get #columns(): number {
    return (this.#stream.columns || DEFAULT_COLUMNS) - 1;
  }

  #show(line: string): void {
    this.#isShown = true;
    this.#stream.write(CLEAR_LINE + line);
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
  readonly #isVerbose: boolean;
  #work: Work | undefined;
  #dueMs: number;
  #lastContent: string | undefined;
  #cancelStep: Cancel | undefined;

  constructor({ stream, clock, colour, isVerbose = false }: ProgressOptions) {
    this.#stream = stream;
    this.#clock = clock;
    this.#style = styleOf(colour);
    this.#isVerbose = isVerbose;
    this.#dueMs = clock.now() + LINE_MS;
  }

  begin(title: string, totalMs: number): void {
    this.end();
    this.#work = { title: plain(title), totalMs };
    if (this.#isVerbose) this.#dueMs = -Infinity;
  }

  update(state: ProgressState): void {
    if (this.#work === undefined || this.#clock.now() < this.#dueMs) return;
    const { title, totalMs } = this.#work;
    const facts = factsOf(state, totalMs, this.#style).map(({ text, paint }) => paint?.(text) ?? text);
    // The time is news only while it approaches a known end.
    const content = [title, Math.min(state.elapsedMs, totalMs), ...facts].join();
    this.#print([title, timeOf(state, totalMs), ...facts].join('  '), content);
  }

  step(text: string, share?: number): void {
    this.end();
    const startMs = this.#clock.now();
    const print = (): void => this.#print(plain(text) + ageOf(this.#clock.now() - startMs), text);
    if (this.#isVerbose || this.#dueMs <= startMs) print();
    // Steps with a share follow each other quickly, and a timer would disturb what they measure.
    else if (share === undefined) this.#cancelStep = this.#clock.scheduleBackground(this.#dueMs - startMs, print);
  }

  note(text: string): void {
    this.#stream.write(`${safeLine(text)}\n`);
  }

  end(): void {
    this.#work = undefined;
    this.#cancelStep?.();
  }

  /** Prints a line unless the last one had the same `content`, which is the line without its clock. */
  #print(line: string, content: string): void {
    if (content === this.#lastContent) return;
    this.#lastContent = content;
    this.#dueMs = this.#clock.now() + (this.#isVerbose ? VERBOSE_LINE_MS : LINE_MS);
    this.#stream.write(`${line}\n`);
  }
}

/** Formats the progress line, such as 'leader-crash ━━━━━━──────  12.0s/25.0s'. A long title is cut to leave room for the bar. */
function liveLine({ title, totalMs }: Work, state: ProgressState, style: Style, columns: number): string {
  const facts: Cell[] = [{ text: timeOf(state, totalMs) }, ...factsOf(state, totalMs, style)];
  const free = columns - 1 - sum(facts, ({ text }) => text.length + 2);
  const shown = fit(title, Math.max(SHORTEST_TITLE, free - SHORTEST_BAR));
  const length = Math.max(SHORTEST_BAR, Math.min(LONGEST_BAR, free - shown.length));
  const bar = totalMs > 0 ? [{ text: ' ' }, ...barOf(state.elapsedMs / totalMs, length, style)] : [];
  return cut([{ text: shown, paint: style.strong }, ...bar, ...facts.flatMap((fact) => [{ text: '  ' }, fact])], columns);
}

function ageOf(ms: number): string {
  return ms < AGE_MS ? '' : ` (${formatDuration(Math.round(ms / 1_000) * 1_000)})`;
}

function barOf(share: number, length: number, style: Style): Cell[] {
  const done = Math.round(length * Math.min(1, Math.max(0, share)));
  return [
    { text: '━'.repeat(done), paint: style.good },
    { text: '─'.repeat(length - done), paint: style.faint },
  ];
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

function factsOf(state: ProgressState, totalMs: number, style: Style): Cell[] {
  const { elapsedMs, second, failed, dropped, phase, fault, awaited } = state;
  // The load has ended, so show what the run is waiting for instead of the last figures.
  if (fault !== undefined && totalMs > 0 && elapsedMs > totalMs)
    return [{ text: plain(`waiting for ${awaited ?? `the end of ${fault}`}`), paint: style.doubtful }];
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
  // Show either the fault or the phase. An active fault already implies the phase.
  if (fault !== undefined) facts.push({ text: plain(fault), paint: style.bad });
  else if (phase !== undefined) facts.push({ text: plain(phase), paint: style.faint });
  return facts;
}
