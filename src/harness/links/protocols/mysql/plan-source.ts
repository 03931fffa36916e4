// Follows the statements of a session of MySQL or MariaDB with their values, and the database in which they run.

import { known } from '../../../../runtime/assert.ts';
import type { Dialogue, PlanRequest, PlanSource } from '../../plans/dialogue.ts';
import { MAX_STATEMENT_BYTES } from '../message-framer.ts';
import { splitStatements } from '../split-statements.ts';
import { readSqlLimit } from '../sql-limit.ts';
import { rememberPrepared } from '../sql-labels.ts';
import type { CallLabel } from '../wire-protocol.ts';
import { askForPlan, releaseSession } from './ask-plan.ts';
import type { MysqlCapabilities, MysqlLogin } from './handshake.ts';
import { COMMAND, HEADER_BYTES, LAST_PREPARED, type Packet } from './packets.ts';
import { readNumbers } from './parameters.ts';

/** Texts and values have one character for each byte. */
interface SentStatement {
  readonly name: string;
  readonly text: string;
  /** Whether a part is missing, such as a value that came in a packet of its own. */
  isIncomplete: boolean;
  /** Known once the server has prepared it. */
  parameterCount?: number;
  /** The end of a COM_STMT_EXECUTE that has the types of the parameters. A driver may send those only once. */
  parameters?: string;
}

/** The ID, the flags and the count of iterations come before the parameters. */
const EXECUTE_HEADER_BYTES = 9;
const USE = /^use [^;]+;?$/i;

export class MysqlPlanSource implements PlanSource {
  onRequest: PlanSource['onRequest'];
  login = '';
  hasBackslashEscapes = true;
  readonly goodbye: Buffer = Buffer.of(1, 0, 0, 0, COMMAND.quit);
  readonly #isBetweenCommands: () => boolean;
  readonly #prepared = new Map<number, SentStatement>();
  #capabilities: MysqlCapabilities | undefined;
  /** The statement that chooses the session's current database. */
  #use: string | undefined;

  constructor(isBetweenCommands: () => boolean) {
    this.#isBetweenCommands = isBetweenCommands;
  }

  get isIdle(): boolean {
    return this.#capabilities !== undefined && this.#isBetweenCommands();
  }

  noteLogin({ user, database }: MysqlLogin, capabilities: MysqlCapabilities): void {
    this.login = JSON.stringify([user, database, capabilities]);
    this.#capabilities = capabilities;
    this.#use = database && writeUse(database);
  }

  /** Call this with each command, before anything reads it. */
  noteCommand(packet: Packet): void {
    const { marker } = packet;
    if (marker === COMMAND.use) this.#use = writeUse(packet.copy().skip(1).rest());
    if (marker !== COMMAND.execute && marker !== COMMAND.longData && marker !== COMMAND.close) return;
    const id = packet.copy().skip(1).integer(4);
    const statement = this.#prepared.get(id);
    if (statement === undefined) return;
    if (marker === COMMAND.close) this.#prepared.delete(id);
    else if (marker === COMMAND.longData) statement.isIncomplete = true;
    else this.#noteExecute(statement, packet);
  }

  /** @param packet stands at the text */
  noteQuery(label: CallLabel, packet: Packet): void {
    if (label.role === 'control' && USE.test(label.name)) this.#use = packet.rest();
    this.onRequest?.(this.#createRequest(readStatement(label, packet)));
  }

  /** @param packet stands at the text */
  notePrepare(label: CallLabel, packet: Packet): void {
    this.#prepared.set(LAST_PREPARED, readStatement(label, packet));
  }

  /** Call this when the server has prepared the latest statement. */
  notePrepared(id: number, parameterCount: number): void {
    const statement = this.#prepared.get(LAST_PREPARED);
    if (statement !== undefined) rememberPrepared(this.#prepared, id, Object.assign(statement, { parameterCount }));
  }

  measure(bytes: Buffer): number | undefined {
    return bytes.length < HEADER_BYTES ? undefined : HEADER_BYTES + bytes.readUIntLE(0, 3);
  }

  release(): Dialogue<void> {
    return releaseSession(known(this.#capabilities, 'an idle session is logged in'));
  }

  #noteExecute(statement: SentStatement, packet: Packet): void {
    if (this.onRequest === undefined && statement.parameters !== undefined) return;
    if (isCut(packet)) return this.onRequest?.(this.#createRequest({ ...statement, isIncomplete: true }));
    const parameters = packet
      .copy()
      .skip(1 + EXECUTE_HEADER_BYTES)
      .rest();
    const hasTypes = statement.parameters === undefined || this.#readNulls(statement, parameters).hasTypes;
    if (hasTypes) statement.parameters = parameters;
    this.onRequest?.(this.#createRequest(statement));
  }

  /** A bitmap of the NULLs comes first, and then a flag that says whether types follow. Query attributes put a count before them. */
  #readNulls({ parameterCount = 0 }: SentStatement, parameters: string): { readonly nulls: number; readonly hasTypes: boolean } {
    const countBytes = this.#capabilities?.hasQueryAttributes === true ? (parameterCount < 251 ? 1 : 3) : 0;
    const bitmap = Buffer.from(parameters.slice(countBytes, countBytes + Math.ceil(parameterCount / 8)), 'latin1');
    const bits = Array.from(bitmap, (byte) => byte.toString(2)).join('');
    return { nulls: bits.replaceAll('0', '').length, hasTypes: parameters[countBytes + bitmap.length] === '\x01' };
  }

  #createRequest(statement: SentStatement): PlanRequest {
    const { name, text, parameters, parameterCount = 0, isIncomplete } = statement;
    const capabilities = known(this.#capabilities, 'commands follow the login');
    const use = this.#use;
    if (isIncomplete) {
      const cut = { name, parts: undefined, parameters, use };
      return { name, nulls: Infinity, readLimit: () => undefined, ask: () => askForPlan(cut, capabilities) };
    }
    const dialect = { isMysql: true, hasBackslashEscapes: this.hasBackslashEscapes };
    return {
      name,
      nulls: this.#readNulls(statement, parameters ?? '').nulls,
      readLimit: () => readSqlLimit(text, dialect, (at) => readNumbers(parameters ?? '', parameterCount, capabilities)[at]),
      ask: () => askForPlan({ name, parts: splitStatements(text, dialect), parameters, use }, capabilities),
    };
  }
}

/** The decoder keeps only the start of a very long packet. */
function isCut({ size }: Packet): boolean {
  return size > MAX_STATEMENT_BYTES;
}

function readStatement({ name }: CallLabel, packet: Packet): SentStatement {
  return { name, text: packet.rest(), isIncomplete: isCut(packet) };
}

function writeUse(database: string): string {
  return `USE \`${database.replaceAll('`', '``')}\``;
}
