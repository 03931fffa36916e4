// Finds the end of the response to one command.

import { describeSql } from '../sql-traits.ts';
import { type CallLabel, expectReadable, type PendingCall } from '../wire-protocol.ts';
import type { MysqlCapabilities } from './handshake.ts';
import { FULL_PACKET_BYTES, MARKER, type Packet, readOk, STATUS } from './packets.ts';

/** MariaDB reports the progress of a long statement as an error with this code. */
const PROGRESS = 0xffff;

/** The packet that comes next. 'definitions' describe a prepared statement, and 'columns' a result. */
export type ResponsePhase =
  | 'login'
  | 'single'
  | 'prepared'
  | 'definitions'
  | 'result'
  | 'columns'
  | 'end-of-columns'
  | 'rows'
  | 'done';

export class MysqlResponse {
  readonly call: PendingCall;
  phase: ResponsePhase;
  /** The server's latest status flags. An error has none. */
  status: number | undefined;
  /** Set if the command has prepared a statement. */
  statementId: number | undefined;
  parameterCount = 0;
  /** The prepared statement whose cursor the command opens or fetches from. */
  cursorId: number | undefined;
  readonly #capabilities: MysqlCapabilities;
  #missingPackets = 0;

  constructor(call: PendingCall, phase: ResponsePhase, capabilities: MysqlCapabilities) {
    this.call = call;
    this.phase = phase;
    this.#capabilities = capabilities;
  }

  read(packet: Packet): void {
    this.call.responseBytes += packet.size;
    this.phase = packet.marker === MARKER.error ? this.#readError(packet) : this.#readNext(packet);
  }

  #readError(packet: Packet): ResponsePhase {
    const code = packet.skip(1).integer(2);
    if (code === PROGRESS) return this.phase;
    this.call.error = String(code);
    return 'done';
  }

  #readNext(packet: Packet): ResponsePhase {
    switch (this.phase) {
      case 'rows':
        // A row begins with the same byte if its first value has 16 MiB or more.
        if (packet.marker === MARKER.eof && packet.size < FULL_PACKET_BYTES) return this.#endResult(packet);
        this.call.rows = (this.call.rows ?? 0) + 1;
        return 'rows';
      case 'result':
        return this.#beginResult(packet);
      case 'columns':
        return --this.#missingPackets > 0 ? 'columns' : this.#afterColumns();
      case 'end-of-columns':
        expectReadable(packet.marker === MARKER.eof);
        return (this.#readStatus(packet) & STATUS.cursorExists) === 0 ? 'rows' : 'done';
      case 'prepared':
        return this.#readPrepared(packet);
      case 'definitions':
        return --this.#missingPackets > 0 ? 'definitions' : 'done';
      case 'login':
        return packet.marker === MARKER.ok ? this.#endResult(packet) : 'login';
      case 'single':
      case 'done':
        return packet.marker === MARKER.ok ? this.#endResult(packet) : 'done';
    }
  }

  #beginResult(packet: Packet): ResponsePhase {
    this.call.rows ??= 0;
    if (this.call.label.role === undefined && packet.isEmptyOk) this.call.hasNoEffect = true;
    if (packet.marker === MARKER.ok) return this.#endResult(packet);
    if (packet.marker === MARKER.localFile) return 'result';
    this.#missingPackets = packet.lengthEncoded();
    return this.#capabilities.mayOmitColumns && packet.integer(1) === 0 ? this.#afterColumns() : 'columns';
  }

  #afterColumns(): ResponsePhase {
    return this.#capabilities.hasEofPackets ? 'end-of-columns' : 'rows';
  }

  #endResult(packet: Packet): ResponsePhase {
    return (this.#readStatus(packet) & STATUS.moreResults) === 0 ? 'done' : 'result';
  }

  #readStatus(packet: Packet): number {
    const isEof = packet.marker === MARKER.eof && this.#capabilities.hasEofPackets;
    if (isEof) return (this.status = packet.skip(3).integer(2));
    const [{ affectedRows, status }, { call }] = [readOk(packet), this];
    if (this.phase === 'result' && (affectedRows > 0 || countsRows(call.label)))
      call.affectedRows = (call.affectedRows ?? 0) + affectedRows;
    return (this.status = status);
  }

  #readPrepared(packet: Packet): ResponsePhase {
    expectReadable(packet.marker === MARKER.ok);
    this.statementId = packet.skip(1).integer(4);
    const [columns, parameters] = [packet.integer(2), packet.integer(2)];
    this.parameterCount = parameters;
    const eofPackets = this.#capabilities.hasEofPackets ? Math.sign(columns) + Math.sign(parameters) : 0;
    this.#missingPackets = columns + parameters + eofPackets;
    return this.#missingPackets > 0 ? 'definitions' : 'done';
  }
}

/** Any statement without a result has a count of affected rows. A count of 0 tells something only for a write of single rows. */
function countsRows(label: CallLabel): boolean {
  const { write, lock } = describeSql(label);
  return write !== undefined && lock !== 'table';
}
