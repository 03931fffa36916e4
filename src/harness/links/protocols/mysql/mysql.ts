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
import { type MysqlCapabilities, readGreeting, readHandshakeResponse, type ServerOffer } from './handshake.ts';
import { MysqlInterceptor } from './interceptor.ts';
import { COMMAND, createPacketFramer, MARKER, type Packet, readQueryAttributes, STATUS } from './packets.ts';
import { MysqlResponse, type ResponsePhase } from './response.ts';

const LABELS = new SqlLabels('mysql');
const LOGIN = LABELS.control('CONNECT');

/** The commands that run no statement, each with the start of its response. */
const CONTROL_COMMANDS: Readonly<Record<number, readonly [name: string, phase: ResponsePhase]>> = {
  0x02: ['USE ?', 'single'],
  0x04: ['FIELD LIST', 'rows'],
  0x07: ['REFRESH', 'single'],
  0x09: ['STATISTICS', 'single'],
  0x0c: ['KILL ?', 'single'],
  0x0e: ['PING', 'single'],
  0x11: ['CHANGE USER', 'login'],
  0x15: ['REGISTER REPLICA', 'single'],
  0x1a: ['RESET STATEMENT', 'single'],
  0x1b: ['SET OPTION', 'single'],
  0x1c: ['FETCH', 'rows'],
  0x1f: ['RESET CONNECTION', 'single'],
};

/** MariaDB's drivers execute a statement under this ID before they know its own. */
const LAST_PREPARED = 0xffff_ffff;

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
  readonly #sink: CallSink;
  readonly #pending = new RingQueue<MysqlResponse>();
  readonly #statements = new Map<number, CallLabel>();
  #offer: ServerOffer | undefined;
  #capabilities: MysqlCapabilities | undefined;
  #hasBackslashEscapes = true;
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
      this.#capabilities = readHandshakeResponse(packet, this.#offer);
      this.#begin(LOGIN, 'login', packet);
    } else if (this.#isUploading || packet.sequence !== 0) {
      this.#isUploading &&= packet.marker !== undefined;
      this.#addRequestBytes(packet.size);
    } else this.#onCommand(packet.integer(1), packet);
  }

  #onCommand(command: number, packet: Packet): void {
    switch (command) {
      case COMMAND.query: {
        const trace = this.#capabilities?.hasQueryAttributes === true ? parseTrace(readQueryAttributes(packet)) : undefined;
        const label = LABELS.statement(packet.text(), this.#hasBackslashEscapes);
        return this.#begin(trace === undefined ? label : { ...label, trace }, 'result', packet);
      }
      case COMMAND.prepare: {
        const label = LABELS.statement(packet.text(), this.#hasBackslashEscapes);
        this.#statements.set(LAST_PREPARED, label);
        return this.#begin(label, 'prepared', packet);
      }
      case COMMAND.execute:
      case COMMAND.bulkExecute:
        return this.#begin(this.#statements.get(packet.integer(4)) ?? LABELS.unknown, 'result', packet);
      case COMMAND.close:
        return void this.#statements.delete(packet.integer(4));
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

  #begin(label: CallLabel, phase: ResponsePhase, { size }: Packet): void {
    expectReadable(this.#capabilities !== undefined && this.#pending.length < MAX_PENDING_CALLS);
    this.#pending.push(new MysqlResponse(this.#sink.begin(label, size), phase, this.#capabilities));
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

  #complete({ call, status, statementId }: MysqlResponse): void {
    this.#pending.shift();
    if (status !== undefined) this.#hasBackslashEscapes = (status & STATUS.noBackslashEscapes) === 0;
    if (call.label === LOGIN && call.error === undefined) return this.#sink.ready('now');
    if (statementId !== undefined) {
      rememberPrepared(this.#statements, statementId, call.label);
      call.label = LABELS.preparation(call.label);
    }
    this.#sink.endTurn(call);
    if (status !== undefined) this.#sink.setTransaction((status & STATUS.inTransaction) !== 0, call);
    this.#sink.report(call);
  }
}
