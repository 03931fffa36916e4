// Replaces a statement with a SIGNAL, or holds it back while its connection runs SLEEP.

import { RingQueue } from '../../../../runtime/ring-queue.ts';
import type { DatabaseInterceptor, StatementHost } from '../database-protocol.ts';
import { expectReadable, type PendingCall } from '../wire-protocol.ts';
import { type MysqlCapabilities, readGreeting, readHandshakeResponse } from './handshake.ts';
import { COMMAND, createPacketFramer, FULL_PACKET_BYTES, HEADER_BYTES, MARKER, Packet } from './packets.ts';

const READ_ONLY =
  "SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1290, MESSAGE_TEXT = 'The MySQL server is running with the --read-only option so it cannot execute this statement'";
/** The payload of error 1205. */
const LOCK_TIMEOUT = '\xff\xb5\x04#HY000Lock wait timeout exceeded; try restarting transaction';
/** A sleep that ends at least this early was ended by a timeout or by KILL QUERY, for which SLEEP may give no error. */
const EARLY_MS = 50;
const MAX_QUEUED_BYTES = 64 << 20;
const MAX_TIMEOUTS = 1_000;
const EXECUTING = new Set([COMMAND.query, COMMAND.execute, COMMAND.bulkExecute]);
/** A statement's own timeout, in MySQL's milliseconds or in seconds. */
const OWN_TIMEOUT = /\bmax_execution_time\W{1,3}(\d+)|\b(?:max_statement_time|lock_wait_timeout) ?= ?(\d+(?:\.\d+)?)/i;
const MAX_HINT_BYTES = 200;

interface QueuedPacket {
  readonly bytes: Buffer;
  /** The sleep begins when `previous` has ended, so that the next response is that of the sleep. */
  lock?: { readonly untilMs: number; readonly call: PendingCall; readonly previous: PendingCall | undefined } | undefined;
}

export class MysqlInterceptor implements DatabaseInterceptor {
  readonly #host: StatementHost;
  readonly #queue = new RingQueue<QueuedPacket>();
  /** The seconds of `OWN_TIMEOUT`, by the name of the statement. */
  readonly #timeouts = new Map<string, number>();
  #queuedBytes = 0;
  #capabilities: MysqlCapabilities | undefined;
  #lastCall: PendingCall | undefined;
  #isSleeping = false;
  readonly #requests = createPacketFramer(
    (packet) => this.#host.toMember.replace(packet.size, (bytes) => this.#onRequest(bytes, packet)),
    (size) => this.#host.toMember.replace(size, (bytes) => this.#onRequest(bytes)),
  );
  readonly #responses = createPacketFramer(
    ({ size }) =>
      this.#isSleeping ? this.#host.toCaller.replace(size, (bytes) => this.#endSleep(bytes)) : this.#host.toCaller.keep(size),
    (size) => this.#host.toCaller.keep(size),
  );

  constructor(host: StatementHost) {
    this.#host = host;
  }

  fromCaller(bytes: Buffer): void {
    this.#requests.read(bytes);
    this.#advance();
  }

  fromMember(bytes: Buffer): void {
    this.#responses.read(bytes);
    this.#host.decodeReplies(true);
    this.#advance();
  }

  /** Returns the bytes to send now, if they need not queue. @param packet undefined for the continuation of a large payload */
  #onRequest(bytes: Buffer, packet?: Packet): Buffer | undefined {
    const call = this.#host.decode(bytes);
    const request = call === undefined || packet === undefined ? { bytes } : this.#onCommand(bytes, packet, call);
    this.#lastCall = call ?? this.#lastCall;
    if (request.lock === undefined && this.#queue.length === 0) return request.bytes;
    this.#queuedBytes = (this.#queue.length === 0 ? 0 : this.#queuedBytes) + bytes.length;
    expectReadable(this.#queuedBytes <= MAX_QUEUED_BYTES);
    this.#queue.push(request);
    return undefined;
  }

  #onCommand(bytes: Buffer, packet: Packet, call: PendingCall): QueuedPacket {
    if (this.#capabilities === undefined) {
      const { length } = this.#host.greeting;
      this.#capabilities = readHandshakeResponse(packet, readGreeting(new Packet(this.#host.greeting, 0, length, length)));
      return { bytes };
    }
    const { marker = 0 } = packet;
    if (marker === COMMAND.query || marker === COMMAND.prepare) this.#noteTimeout(call, bytes);
    if (!EXECUTING.has(marker) || packet.size === FULL_PACKET_BYTES) return { bytes };
    // The ID of a prepared statement comes first, and differs between connections.
    const effect = this.#host.execute(call, bytes.subarray(HEADER_BYTES + (marker === COMMAND.query ? 1 : 5)));
    if (effect?.action === 'read-only') return { bytes: this.#encodeQuery(READ_ONLY) };
    return { bytes, lock: effect && { untilMs: effect.untilMs, call, previous: this.#lastCall } };
  }

  #noteTimeout({ label }: PendingCall, bytes: Buffer): void {
    const [, ms = 0, seconds = Number(ms) / 1_000] = OWN_TIMEOUT.exec(bytes.toString('latin1', 0, MAX_HINT_BYTES)) ?? [];
    if (Number(seconds) === 0) this.#timeouts.delete(label.name);
    else if (this.#timeouts.size < MAX_TIMEOUTS) this.#timeouts.set(label.name, Number(seconds));
  }

  #advance(): void {
    for (let next = this.#queue.first; next !== undefined && !this.#isSleeping; next = this.#queue.first) {
      const { bytes, lock } = next;
      if (lock === undefined) this.#queue.shift();
      else if (lock.previous?.endMs === undefined) return;
      this.#isSleeping = lock !== undefined;
      this.#host.toMember.insert(lock === undefined ? bytes : this.#encodeSleep(lock.untilMs, lock.call.label.name));
    }
  }

  #encodeSleep(untilMs: number, statement: string): Buffer {
    const leftMs = Math.max(0, untilMs - this.#host.clock.now());
    const seconds = Math.min(leftMs / 1_000, this.#timeouts.get(statement) ?? Infinity).toFixed(3);
    // Only MySQL runs this comment. Its setting applies to a SELECT, and so not to this DO.
    const ofSelect = ` /*!50708 , IF(@@max_execution_time > 0, @@max_execution_time / 1000, ${seconds}) */`;
    return this.#encodeQuery(`DO SLEEP(LEAST(${seconds}, @@lock_wait_timeout${/^select/i.test(statement) ? ofSelect : ''}))`);
  }

  /** Returns the error that the waiting statement gets, if the sleep has ended before the lock. */
  #endSleep(response: Buffer): Buffer | undefined {
    const waiting = this.#queue.first as QueuedPacket;
    const isEarly = this.#host.clock.now() < (waiting.lock?.untilMs ?? 0) - EARLY_MS;
    const error = response[HEADER_BYTES] === MARKER.error ? response : isEarly ? encodePacket(1, LOCK_TIMEOUT) : undefined;
    this.#isSleeping = false;
    waiting.lock = undefined;
    if (error !== undefined) this.#queue.shift();
    return error;
  }

  #encodeQuery(text: string): Buffer {
    return encodePacket(0, `\x03${this.#capabilities?.hasQueryAttributes === true ? '\0\x01' : ''}${text}`);
  }
}

function encodePacket(sequence: number, payload: string): Buffer {
  const packet = Buffer.from(`\0\0\0${String.fromCharCode(sequence)}${payload}`, 'latin1');
  packet.writeUIntLE(payload.length, 0, 3);
  return packet;
}
