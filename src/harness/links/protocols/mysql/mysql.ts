// Reads the statements of a connection to MySQL or MariaDB.

import { RingQueue } from '../../../../runtime/ring-queue.ts';
import type { DatabaseProtocol } from '../database-protocol.ts';
import { MAX_STATEMENT_BYTES } from '../message-framer.ts';
import { rememberPrepared, SqlLabels } from '../sql-labels.ts';
import { describeSql } from '../sql-traits.ts';
import {
  type CallDecoder,
  type CallLabel,
  type CallSink,
  expectReadable,
  MAX_PENDING_CALLS,
  parseTrace,
  type PendingCall,
  StopReading,
} from '../wire-protocol.ts';
import { type MysqlCapabilities, readGreeting, readHandshakeResponse, readLogin, type ServerOffer } from './handshake.ts';
import { MysqlInterceptor } from './interceptor.ts';
import { COMMAND, createPacketFramer, LAST_PREPARED, MARKER, type Packet, readQueryAttributes, STATUS } from './packets.ts';
import { MysqlPlanSource } from './plan-source.ts';
import { MysqlResponse, type ResponsePhase } from './response.ts';

const LABELS = new SqlLabels('mysql');
const LOGIN = LABELS.control('CONNECT');

/** The commands that run no statement, each with the start of its response. */
const CONTROL_COMMANDS: Readonly<Record<number, readonly [name: string, phase: ResponsePhase]>> = {
  [COMMAND.use]: ['USE ?', 'single'],
  0x04: ['FIELD LIST', 'rows'],
  0x07: ['REFRESH', 'single'],
  0x09: ['STATISTICS', 'single'],
  0x0c: ['KILL ?', 'single'],
  0x0e: ['PING', 'single'],
  0x15: ['REGISTER REPLICA', 'single'],
  0x1b: ['SET OPTION', 'single'],
};

/** The flags with which COM_STMT_EXECUTE asks for a cursor. */
const CURSOR_TYPES = 7;

export const mysql: DatabaseProtocol = {
  name: 'mysql',
  actions: ['read-only', 'lock'],
  // The first packet is short, and begins with the protocol's version 10 and the server's version, or is an error.
  matches: (_request, greeting) => greeting.startsWith('\0\0\0', 1) && /^(?:\n\d|\xff)/.test(greeting.slice(4)),
  createDecoder: (sink) => new MysqlDecoder(sink),
  describe: describeSql,
  createInterceptor: (host) => new MysqlInterceptor(host),
};

class MysqlDecoder implements CallDecoder {
  readonly plans: MysqlPlanSource = new MysqlPlanSource(
    () => this.#pending.length === 0 && this.#requests.isBetweenMessages && this.#responses.isBetweenMessages,
  );
  readonly #sink: CallSink;
  readonly #pending = new RingQueue<MysqlResponse>();
  readonly #statements = new Map<number, CallLabel>();
  #offer: ServerOffer | undefined;
  #capabilities: MysqlCapabilities | undefined;
  #lastPreparedId = LAST_PREPARED;
  /** Whether the caller sends a file for LOAD DATA LOCAL. An empty packet ends it. */
  #isUploading = false;
  readonly #requests = createPacketFramer(
    (packet) => this.#onRequest(packet),
    (size) => this.#addRequestBytes(size),
    { maxReadBytes: MAX_STATEMENT_BYTES },
  );
  readonly #responses = createPacketFramer(
    (packet) => this.#onResponse(packet),
    (size) => {
      if (this.#pending.first !== undefined) this.#pending.first.call.responseBytes += size;
    },
    { findReceiver: () => (this.#pending.first?.phase === 'rows' ? this.#pending.first.call : undefined) },
  );

  constructor(sink: CallSink) {
    this.#sink = sink;
  }

  fromCaller(bytes: Buffer): void {
    this.#requests.read(bytes);
  }

  fromMember(bytes: Buffer): void {
    this.#responses.read(bytes);
  }

  close(): PendingCall[] {
    return [...this.#pending].map(({ call }) => call);
  }

  #onRequest(packet: Packet): void {
    expectReadable(this.#offer !== undefined);
    if (this.#capabilities === undefined) {
      const login = packet.copy();
      this.#capabilities = readHandshakeResponse(packet, this.#offer);
      this.plans.noteLogin(readLogin(login), this.#capabilities);
      this.#begin(LOGIN, 'login', packet);
    } else if (this.#isUploading || packet.sequence !== 0) {
      this.#isUploading &&= packet.marker !== undefined;
      this.#addRequestBytes(packet.size);
    } else {
      this.plans.noteCommand(packet);
      this.#onCommand(packet.integer(1), packet);
    }
  }

  #onCommand(command: number, packet: Packet): void {
    switch (command) {
      case COMMAND.query: {
        const trace = this.#capabilities?.hasQueryAttributes === true ? parseTrace(readQueryAttributes(packet)) : undefined;
        const label = LABELS.statement(packet.copy().text(), this.plans.hasBackslashEscapes);
        this.plans.noteQuery(label, packet);
        return this.#begin(trace === undefined ? label : { ...label, trace }, 'result', packet);
      }
      case COMMAND.prepare: {
        const label = LABELS.statement(packet.copy().text(), this.plans.hasBackslashEscapes);
        this.plans.notePrepare(label, packet);
        this.#statements.set(LAST_PREPARED, label);
        return this.#begin(label, 'prepared', packet);
      }
      case COMMAND.execute:
      case COMMAND.bulkExecute: {
        const id = packet.integer(4);
        // A server may also report the cursor of a stored procedure, from which the caller never fetches.
        const wantsCursor = command === COMMAND.execute && (packet.integer(1) & CURSOR_TYPES) !== 0;
        return this.#begin(this.#statements.get(id) ?? LABELS.unknown, 'result', packet, wantsCursor ? id : undefined);
      }
      case COMMAND.fetch: {
        const id = packet.integer(4);
        return this.#begin({ ...LABELS.control('FETCH'), cursor: { action: 'fetch', id: String(id) } }, 'rows', packet, id);
      }
      case COMMAND.reset:
        return this.#begin(labelClosing('RESET STATEMENT', String(packet.integer(4))), 'single', packet);
      case COMMAND.resetConnection:
        return this.#begin(labelClosing('RESET CONNECTION'), 'single', packet);
      case COMMAND.changeUser:
        return this.#begin(labelClosing('CHANGE USER'), 'login', packet);
      case COMMAND.close: {
        const id = packet.integer(4);
        this.#statements.delete(id);
        return this.#sink.closeCursor?.(String(id));
      }
      case COMMAND.quit:
      case COMMAND.longData:
        return;
      case COMMAND.binlog:
      case COMMAND.binlogByGtid:
        throw new StopReading('no-calls');
      default: {
        const control = CONTROL_COMMANDS[command];
        expectReadable(control !== undefined);
        return this.#begin(LABELS.control(control[0]), control[1], packet);
      }
    }
  }

  #begin(label: CallLabel, phase: ResponsePhase, { size }: Packet, cursorId?: number): void {
    expectReadable(this.#capabilities !== undefined && this.#pending.length < MAX_PENDING_CALLS);
    const response = new MysqlResponse(this.#sink.begin(label, size), phase, this.#capabilities);
    response.cursorId = cursorId;
    this.#pending.push(response);
  }

  #addRequestBytes(size: number): void {
    if (this.#pending.last !== undefined) this.#pending.last.call.requestBytes += size;
  }

  /** A server that has too many connections sends an error in place of its greeting. */
  #onGreeting(packet: Packet): void {
    if (packet.marker !== MARKER.error) return void (this.#offer = readGreeting(packet));
    this.#sink.report({ ...this.#sink.begin(LOGIN, 0), error: String(packet.skip(1).integer(2)) });
    throw new StopReading('no-calls');
  }

  #onResponse(packet: Packet): void {
    if (this.#offer === undefined) return this.#onGreeting(packet);
    const response = this.#pending.first;
    // The server sends an error before it closes an idle connection.
    if (response === undefined) return expectReadable(packet.marker === MARKER.error);
    if (response.phase === 'result' && packet.marker === MARKER.localFile) this.#isUploading = true;
    response.read(packet);
    if (response.phase === 'done') this.#complete(response);
  }

  #complete({ call, status, statementId, parameterCount, cursorId }: MysqlResponse): void {
    this.#pending.shift();
    if (status !== undefined) this.plans.hasBackslashEscapes = (status & STATUS.noBackslashEscapes) === 0;
    if (call.label === LOGIN && call.error === undefined) return this.#sink.ready('now');
    if (statementId !== undefined) {
      rememberPrepared(this.#statements, statementId, call.label);
      this.#lastPreparedId = statementId;
      if (this.#statements.get(LAST_PREPARED) === call.label) this.plans.notePrepared(statementId, parameterCount);
      call.label = LABELS.preparation(call.label);
    }
    this.#sink.endTurn(call);
    if (status !== undefined) this.#sink.setTransaction((status & STATUS.inTransaction) !== 0, call);
    if (cursorId === undefined) return this.#sink.report(call);
    const id = String(cursorId === LAST_PREPARED ? this.#lastPreparedId : cursorId);
    const isOpen =
      call.error === undefined && ((status ?? 0) & (STATUS.cursorExists | STATUS.lastRowSent)) === STATUS.cursorExists;
    if (isOpen && call.label.cursor === undefined) call.label = { ...call.label, cursor: { action: 'hold', id } };
    this.#sink.report(call);
    if (!isOpen) this.#sink.closeCursor?.(id);
  }
}

/** @param id the prepared statement whose cursor the command closes. Default: all of them. */
function labelClosing(name: string, id?: string): CallLabel {
  return { ...LABELS.control(name), cursor: { action: 'close', id } };
}
