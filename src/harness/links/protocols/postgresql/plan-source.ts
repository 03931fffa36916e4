// Follows the statements of a PostgreSQL session with their values, and the settings that decide which tables they mean.

import type { Dialogue, PlanRequest, PlanSource } from '../../plans/dialogue.ts';
import { splitStatements } from '../split-statements.ts';
import { readSqlLimit } from '../sql-limit.ts';
import { rememberPrepared } from '../sql-labels.ts';
import type { CallLabel } from '../wire-protocol.ts';
import { askForPlan, NO_VALUES, releaseSession } from './ask-plan.ts';
import { HEADER_BYTES } from './messages.ts';

interface SentStatement {
  readonly name: string;
  /** The text, a zero, and in a Parse message the types of the parameters. It has one character for each byte. Undefined if it was cut. */
  readonly body: string | undefined;
}

const SETTING =
  /(?:^|;|\*\/)\s*(?<text>(?:set\s+(?:(?<local>local)\s+|session\s+)?|reset\s+)(?<name>search_path|schema|role)\b[^;\0]*)/gi;
const MAY_SET = /\b(?:search_path|schema|role)\b/i;

export class PostgresPlanSource implements PlanSource {
  onRequest: PlanSource['onRequest'];
  /** The startup message, which has the user, the database and the first settings. */
  login = '';
  hasBackslashEscapes = false;
  readonly goodbye: Buffer = Buffer.from('X\0\0\0\x04', 'latin1');
  readonly #isIdle: () => boolean;
  readonly #prepared = new Map<string, SentStatement>();
  /** The statements that have changed those settings, for the session and for its transaction. */
  readonly #settings = { session: new Map<string, string>(), local: new Map<string, string>() };

  constructor(isIdle: () => boolean) {
    this.#isIdle = isIdle;
  }

  get isIdle(): boolean {
    return this.#isIdle();
  }

  /** In this method and the next two, the bytes from `start` on are the message after its names. */
  noteQuery(label: CallLabel, bytes: Buffer, start: number, end: number, isWhole: boolean): void {
    this.#noteSettings(label, bytes, start, end);
    this.onRequest?.(this.#createRequest(label.name, isWhole ? bytes.toString('latin1', start, end) : undefined, undefined));
  }

  noteParse(name: string, label: CallLabel, bytes: Buffer, start: number, end: number, isWhole: boolean): void {
    this.#noteSettings(label, bytes, start, end);
    // An unnamed statement lives only until the next one, so it is not worth a copy while nobody listens.
    if (name === '' && this.onRequest === undefined) return this.removePrepared(name);
    rememberPrepared(this.#prepared, name, {
      name: label.name,
      body: isWhole ? bytes.toString('latin1', start, end) : undefined,
    });
  }

  noteBind(name: string, bytes: Buffer, start: number, end: number, isWhole: boolean): void {
    const statement = this.onRequest && this.#prepared.get(name);
    if (statement === undefined) return;
    this.onRequest?.(this.#createRequest(statement.name, isWhole ? statement.body : undefined, bytes.subarray(start, end)));
  }

  removePrepared(name: string): void {
    this.#prepared.delete(name);
  }

  endTransaction(): void {
    if (this.#settings.local.size > 0) this.#settings.local.clear();
  }

  measure(bytes: Buffer): number | undefined {
    return bytes.length < HEADER_BYTES ? undefined : 1 + Math.max(4, bytes.readInt32BE(1));
  }

  release(): Dialogue<void> {
    return releaseSession();
  }

  #noteSettings({ role, name }: CallLabel, bytes: Buffer, start: number, end: number): void {
    if (role !== 'control' || !MAY_SET.test(name)) return;
    for (const { groups = {} } of bytes.toString('latin1', start, end).matchAll(SETTING)) {
      const setting = groups['name']?.toLowerCase() === 'role' ? 'role' : 'path';
      this.#settings[groups['local'] === undefined ? 'session' : 'local'].set(setting, groups['text'] ?? '');
    }
  }

  /** @param bind the end of the Bind message. Undefined for a simple query */
  #createRequest(name: string, body: string | undefined, bind: Buffer | undefined): PlanRequest {
    const settings = [...this.#settings.session.values(), ...this.#settings.local.values()];
    if (body === undefined) {
      const cut = { name, parts: undefined, types: '', values: '', settings };
      return { name, nulls: Infinity, readLimit: () => undefined, ask: () => askForPlan(cut) };
    }
    const textEnd = body.indexOf('\0');
    const text = body.slice(0, textEnd);
    const { values, nulls, starts } = bind === undefined ? { values: NO_VALUES, nulls: 0, starts: [] } : readValues(bind);
    const dialect = { isMysql: false, hasBackslashEscapes: this.hasBackslashEscapes };
    const types = body.slice(textEnd + 1) || '\0\0';
    return {
      name,
      nulls,
      readLimit: () => readSqlLimit(text, dialect, (position) => readNumber(values, starts, position)),
      ask: () => askForPlan({ name, parts: splitStatements(text, dialect), types, values, settings }),
    };
  }
}

interface BoundValues {
  readonly values: string;
  readonly nulls: number;
  /** The position of each value's length in `values`. */
  readonly starts: readonly number[];
}

/** The formats of the values come first, and then each value after its length. The formats of the result are left out. */
function readValues(bind: Buffer): BoundValues {
  let at = 2 + 2 * bind.readUInt16BE(0);
  let nulls = 0;
  const starts: number[] = [];
  const count = bind.readUInt16BE(at);
  at += 2;
  for (let read = 0; read < count; read++) {
    starts.push(at);
    const length = bind.readInt32BE(at);
    if (length < 0) nulls++;
    at += 4 + Math.max(0, length);
  }
  return { values: bind.toString('latin1', 0, at), nulls, starts };
}

/** Reads an integer in either format. A single format applies to all values, and without any they are texts. */
function readNumber(values: string, starts: readonly number[], position: number): number | null | undefined {
  const start = starts[position];
  if (start === undefined) return undefined;
  const bytes = Buffer.from(values, 'latin1');
  const length = bytes.readInt32BE(start);
  if (length < 0) return null;
  const value = bytes.subarray(start + 4, start + 4 + length);
  const formats = bytes.readUInt16BE(0);
  const isBinary = formats > 0 && bytes.readUInt16BE(2 + 2 * Math.min(position, formats - 1)) === 1;
  if (!isBinary) return Number(value.toString('latin1'));
  if (value.length === 8) return Number(value.readBigInt64BE());
  return value.length === 2 || value.length === 4 ? value.readIntBE(0, value.length) : undefined;
}
