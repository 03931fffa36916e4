// Writes every request of a run into one file, for analyses beyond percentiles. All generators'
// events arrive here, so there is one file, in the order of arrival.

import { closeSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { extname } from 'node:path';
import { ExpectedError } from '../../../../runtime/exit-code.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { hideSecrets } from '../../../../runtime/secrets.ts';
import type { Ended } from '../ended.ts';
import type { Listener } from '../recorder.ts';

export class RequestLogError extends ExpectedError {
  override readonly name = 'RequestLogError';
}

/** One line of the log. Times are milliseconds from the start of the scenario. Fields that do not apply are absent. */
interface Entry {
  readonly scenario: string;
  readonly load: string;
  readonly operation?: string | undefined;
  /** When the request was due, in UTC (ISO 8601). */
  readonly time: string;
  readonly scheduledMs: number;
  readonly sentMs?: number;
  readonly answeredMs?: number;
  /** `dropped`: never sent, because no virtual user was free. */
  readonly outcome: Ended['outcome'] | 'dropped';
  readonly code?: string | undefined;
  readonly message?: string | undefined;
  /** Bytes sent and received, without the overhead of HTTP/2 and TLS. Absent if the client does not count them. */
  readonly bytesSent?: number | undefined;
  readonly bytesReceived?: number | undefined;
  /** `iteration`: a whole flow, whose requests have lines of their own. `operation`: any other call, such as a statement. */
  readonly kind?: 'request' | 'iteration' | 'operation';
  /** HTTP status of the response, also if it was expected. */
  readonly status?: number | undefined;
}

const COLUMNS = [
  'scenario',
  'load',
  'operation',
  'time',
  'scheduledMs',
  'sentMs',
  'answeredMs',
  'outcome',
  'code',
  'message',
  'bytesSent',
  'bytesReceived',
  'kind',
  'status',
] as const satisfies readonly (keyof Entry)[];

/** Buffer size in characters. */
const MAX_WAITING = 64 * 1_024;

/** Bytes by which the log is truncated when the disk is full, so that the result of the run can be written. */
const RESERVE_BYTES = 16 << 20;

/** A position at which the log can be truncated, because a line ends there. */
interface Mark {
  readonly bytes: number;
  readonly requests: number;
}

export class RequestLog {
  readonly path: string;
  readonly #file: number;
  readonly #format: (entry: Entry) => string;
  #waiting = '';
  #count = 0;
  #iterations = 0;
  /**
   * Positions at which the file can be truncated. The first entry is the latest position that lies at least RESERVE_BYTES before
   * the end. In a shorter file, it is the start of the file.
   */
  readonly #marks: Mark[] = [{ bytes: 0, requests: 0 }];
  #problem: RequestLogError | undefined;

  /** Replaces the file. @throws RequestLogError for a bad extension, or if it cannot be opened */
  constructor(path: string) {
    const kind = extname(path);
    if (kind !== '.csv' && kind !== '.jsonl')
      throw new RequestLogError(`the file for the requests must end in .csv or .jsonl, not '${path}'`);
    this.path = path;
    this.#format = kind === '.csv' ? csvLine : jsonLine;
    try {
      this.#file = openSync(path, 'w');
    } catch (error) {
      throw new RequestLogError(`the requests cannot be written: ${errorMessage(error)}`, { cause: error });
    }
    if (kind === '.csv') this.#waiting = `${COLUMNS.join(',')}\n`;
  }

  /** Number of requests, including those that were never sent. */
  get count(): number {
    return this.#count;
  }

  /** Number of lines for whole iterations, which `count` leaves out. */
  get iterations(): number {
    return this.#iterations;
  }

  /**
   * Returns a listener that logs a scenario's requests.
   * @param startedWallMs start of the scenario, in milliseconds since the Unix epoch
   * @param isFlow whether the operations of a load are iterations of a flow
   */
  listener(scenario: string, startedWallMs: () => number, isFlow: (load: string) => boolean = () => false): Listener {
    const timeOf = (ms: number) => new Date(startedWallMs() + ms).toISOString();
    const ended = ({ load, operation, ownOperation, outcome, code, message, scheduledMs, sentMs, atMs, exchange }: Ended) =>
      this.#add({
        scenario,
        load,
        operation: hideSecrets(ownOperation ?? operation),
        time: timeOf(scheduledMs),
        scheduledMs,
        sentMs,
        answeredMs: atMs,
        outcome,
        code: code && hideSecrets(code),
        message: message && hideSecrets(message),
        bytesSent: exchange?.bytesSent,
        bytesReceived: exchange?.bytesReceived,
        kind: exchange !== undefined ? 'request' : isFlow(load) ? 'iteration' : 'operation',
        status: exchange?.status,
      });
    return {
      ended,
      requestEnded: ended,
      dropped: (load, atMs) => this.#add({ scenario, load, time: timeOf(atMs), scheduledMs: atMs, outcome: 'dropped' }),
    };
  }

  /** Writes the buffered lines. A failure is reported only by `close`, so that a write error does not end the run. */
  flush(): void {
    const text = this.#waiting;
    this.#waiting = '';
    if (this.#problem !== undefined || text === '') return;
    try {
      const bytes = Buffer.from(text);
      for (let written = 0; written < bytes.length;) written += writeSync(this.#file, bytes, written);
      this.#mark(bytes.length);
    } catch (error) {
      this.#giveUp(error);
    }
  }

  /**
   * Flushes and closes the file.
   * @throws RequestLogError when the file is incomplete
   */
  close(): void {
    this.flush();
    try {
      closeSync(this.#file);
    } catch (error) {
      this.#problem ??= new RequestLogError(`${this.path} may be incomplete: ${errorMessage(error)}`, { cause: error });
    }
    if (this.#problem !== undefined) throw this.#problem;
  }

  #mark(addedBytes: number): void {
    const marks = this.#marks;
    const bytes = (marks.at(-1) as Mark).bytes + addedBytes;
    marks.push({ bytes, requests: this.#count });
    while ((marks[1] as Mark).bytes <= bytes - RESERVE_BYTES) marks.shift();
  }

  /** Truncates the file to a whole line after a write error. If the disk is full, it also frees RESERVE_BYTES. */
  #giveUp(error: unknown): void {
    const { code } = error as NodeJS.ErrnoException;
    const { bytes, requests } = this.#marks.at(code === 'ENOSPC' || code === 'EDQUOT' ? 0 : -1) as Mark;
    let kept = `it was cut after ${requests} requests`;
    try {
      ftruncateSync(this.#file, bytes);
    } catch {
      kept = 'its last line may be cut';
    }
    this.#problem = new RequestLogError(`${this.path} is incomplete: ${errorMessage(error)}; ${kept}`, { cause: error });
  }

  #add(entry: Entry): void {
    if (entry.kind === 'iteration') this.#iterations++;
    else this.#count++;
    if (this.#problem !== undefined) return;
    this.#waiting += this.#format(entry);
    if (this.#waiting.length >= MAX_WAITING) this.flush();
  }
}

function csvLine(entry: Entry): string {
  return `${COLUMNS.map((column) => csvCell(entry[column])).join(',')}\n`;
}

/** Matches text that a spreadsheet would evaluate as a formula. A spreadsheet may skip leading spaces. */
const FORMULA = /^(\s*[=+\-@]|[\t\r\n])/;

/**
 * Formats a CSV cell. It is quoted only if necessary (RFC 4180), or if a spreadsheet might split it at a semicolon or tab. A
 * leading apostrophe keeps a formula from being evaluated.
 */
export function csvCell(value: string | number | undefined): string {
  if (value === undefined) return '';
  if (typeof value === 'number') return rounded(value).toString();
  const text = FORMULA.test(value) ? `'${value}` : value;
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

function jsonLine(entry: Entry): string {
  return `${JSON.stringify(entry, (_, value: unknown) => (typeof value === 'number' ? rounded(value) : value))}\n`;
}

function rounded(ms: number): number {
  return Math.round(ms * 1_000) / 1_000;
}
