// Reads the statements of a PostgreSQL connection. Source: "Message Flow" in PostgreSQL's manual.

import type { DatabaseProtocol } from '../database-protocol.ts';
import { MAX_STATEMENT_BYTES, MessageFramer } from '../message-framer.ts';
import { describeSql } from '../sql-traits.ts';
import {
  type CallDecoder,
  type CallLabel,
  type CallSink,
  expectReadable,
  type PendingCall,
  StopReading,
} from '../wire-protocol.ts';
import { PostgresInterceptor } from './interceptor.ts';
import {
  HEADER_BYTES,
  measureMessage,
  readErrorCode,
  readName,
  readTag,
  readText,
  readType,
  skipDataRows,
  STARTUP_CODE,
} from './messages.ts';
import { PostgresPlanSource } from './plan-source.ts';
import { LABELS, PostgresSession } from './session.ts';

const TLS_REMEDY = 'Connect with sslmode=disable in the test, or start PostgreSQL with ssl=off.';

export const postgresql: DatabaseProtocol = {
  name: 'postgresql',
  actions: ['read-only', 'lock'],
  matches: (request, greeting) =>
    greeting === '' && request.startsWith('\0\0') && ['\0\x03\0', '\x04\xd2\x16'].includes(request.slice(4, 7)),
  createDecoder: (sink) => new PostgresDecoder(sink),
  describe: describeSql,
  createInterceptor: (host) => new PostgresInterceptor(host),
};

class PostgresDecoder implements CallDecoder {
  readonly plans: PostgresPlanSource = new PostgresPlanSource(
    () => this.#isSynced && !this.#session.isWaiting && this.#requests.isBetweenMessages && this.#responses.isBetweenMessages,
  );
  readonly #session: PostgresSession;
  /** False between the messages of the extended protocol and their Sync, when an implicit transaction is open. */
  #isSynced = true;
  /** 'negotiating': the caller has asked for encryption, and the response is a single byte. */
  #phase: 'startup' | 'negotiating' | 'started' = 'startup';
  readonly #requests = new MessageFramer({
    maxReadBytes: MAX_STATEMENT_BYTES,
    measure: (bytes, start) => measureMessage(bytes, start, this.#phase === 'started' ? 1 : 0),
    onMessage: (bytes, start, end, size) => {
      if (this.#phase !== 'started') return this.#onStartup(bytes.subarray(start, end));
      this.#session.requestBytes += size;
      this.#onRequest(readType(bytes, start), bytes, start + HEADER_BYTES, end, end - start === size);
    },
  });
  readonly #responses = new MessageFramer({
    measure: (bytes, start) => measureMessage(bytes, start, 1),
    skipRows: (bytes, start) => skipDataRows(bytes, start, this.#session),
    onMessage: (bytes, start, end, size) => {
      const type = readType(bytes, start);
      // A notification belongs to no statement.
      if (type !== 'A') this.#session.responseBytes += size;
      if (type === 'D' || type === 'd') this.#session.rows++;
      else this.#onResponse(type, bytes, start + HEADER_BYTES, end);
    },
  });

  constructor(sink: CallSink) {
    this.#session = new PostgresSession(sink);
  }

  fromCaller(bytes: Buffer): void {
    this.#requests.read(bytes);
  }

  fromMember(bytes: Buffer): void {
    if (this.#phase !== 'negotiating') return this.#responses.read(bytes);
    const type = readType(bytes, 0);
    if (type === 'S') throw new StopReading('tls', TLS_REMEDY);
    if (type === 'G') throw new StopReading('tls', 'Connect with gssencmode=disable in the test.');
    expectReadable(type === 'N');
    this.#phase = 'startup';
  }

  close(): Iterable<PendingCall> {
    return this.#session.close();
  }

  #onStartup(message: Buffer): void {
    const code = message.readInt32BE(4);
    this.plans.login = message.toString('latin1');
    if (code === STARTUP_CODE.cancel) throw new StopReading('no-calls');
    this.#phase = code === STARTUP_CODE.tls || code === STARTUP_CODE.gss ? 'negotiating' : 'started';
  }

  #onRequest(type: string, bytes: Buffer, start: number, end: number, isWhole: boolean): void {
    const session = this.#session;
    if ('QSPBEDC'.includes(type)) this.#isSynced = type === 'Q' || type === 'S';
    switch (type) {
      case 'Q': {
        const label = this.#readStatement(bytes, start, end);
        this.plans.noteQuery(label, bytes, start, end, isWhole);
        return session.query(label);
      }
      case 'P': {
        const name = readName(bytes, start, end);
        const label = this.#readStatement(bytes, start + name.length + 1, end);
        this.plans.noteParse(name, label, bytes, start + name.length + 1, end, isWhole);
        return session.parse(name, label);
      }
      case 'B': {
        const portal = readName(bytes, start, end);
        const name = readName(bytes, start + portal.length + 1, end);
        this.plans.noteBind(name, bytes, start + portal.length + name.length + 2, end, isWhole);
        return session.bind(portal, name);
      }
      case 'E':
        return session.execute(readName(bytes, start, end));
      case 'S':
        return session.sync();
      case 'C': {
        const name = readName(bytes, start + 1, end);
        if (readType(bytes, start) !== 'S') return session.closePortal(name);
        this.plans.removePrepared(name);
        return session.closeStatement(name);
      }
      case 'F':
        return session.query(LABELS.statement('(function call)', false));
      case 'd':
      case 'c':
      case 'f':
        return session.copyData();
      default:
        // Describe, Flush, Terminate and the messages of a login.
        return expectReadable('DHXp'.includes(type));
    }
  }

  #onResponse(type: string, bytes: Buffer, start: number, end: number): void {
    const session = this.#session;
    switch (type) {
      case '1':
        return session.onParseComplete();
      case 'C':
        return session.onCommandComplete(readTag(bytes, start, end));
      case 'I':
        return session.onCommandComplete();
      case 's':
        return session.onPortalSuspended();
      case 'E':
        return session.onError(readErrorCode(bytes, start, end));
      case 'Z': {
        const isInTransaction = readType(bytes, start) !== 'I';
        if (!isInTransaction) this.plans.endTransaction();
        return session.onReadyForQuery(isInTransaction);
      }
      case 'G':
        return session.onCopyIn();
      case 'H':
        return session.onCopyOut();
      case 'W':
        throw new StopReading('no-calls');
      case 'S': {
        const [name, value = ''] = bytes.toString('latin1', start, end).split('\0');
        if (name === 'standard_conforming_strings') this.plans.hasBackslashEscapes = value === 'off';
        return;
      }
      default:
        // Descriptions, notices, confirmations and the messages of a login.
        return expectReadable('2T3ntNARKcVv'.includes(type));
    }
  }

  #readStatement(bytes: Buffer, start: number, end: number): CallLabel {
    return LABELS.statement(readText(bytes, start, end), this.plans.hasBackslashEscapes);
  }
}
