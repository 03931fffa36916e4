// Runs a DO block of its own before a statement. The block raises the error or sleeps, and the caller gets only its error.

import { RingQueue } from '../../../../runtime/ring-queue.ts';
import type { DatabaseInterceptor, StatementHost, StatementEffect } from '../database-protocol.ts';
import { MessageFramer } from '../message-framer.ts';
import { HEADER_BYTES, measureMessage, readName, readType, STARTUP_CODE } from './messages.ts';

/** The name of the link's statement and portal. The unnamed ones may be in use. */
const OWN = 'windtunnel\0';
/** These statements at the start of a simple query must run before the block, because they may set its timeouts. */
const PRELUDE = /^(?:\s*(?:begin|start|set)\b(?:[^;'$]|'[^']*')*;)*/i;

/** A message whose response shows where the block's responses are. An 'own' message is one that the link has added or changed. */
type Landmark = 'sync' | 'query' | 'close' | 'own-query' | 'own-close';

export class PostgresInterceptor implements DatabaseInterceptor {
  readonly #host: StatementHost;
  readonly #landmarks = new RingQueue<Landmark>();
  #phase: 'startup' | 'negotiating' | 'started' = 'startup';
  /** The parameters of the last Bind. */
  #values: Buffer = Buffer.alloc(0);
  #isInOwnBlock = false;
  #isSettled = true;
  readonly #requests = new MessageFramer({
    measure: (bytes, start) => measureMessage(bytes, start, this.#phase === 'started' ? 1 : 0),
    onMessage: (_bytes, _start, _end, size) => this.#host.toMember.replace(size, (message) => this.#onRequest(message)),
  });
  readonly #responses = new MessageFramer({
    measure: (bytes, start) => measureMessage(bytes, start, 1),
    onMessage: (bytes, start, end, size) =>
      this.#isOwnResponse(bytes, start, end) ? this.#host.toCaller.drop(size) : this.#host.toCaller.keep(size),
  });

  constructor(host: StatementHost) {
    this.#host = host;
  }

  fromCaller(bytes: Buffer): void {
    this.#requests.read(bytes);
  }

  fromMember(bytes: Buffer): void {
    if (this.#phase === 'negotiating') {
      this.#phase = 'startup';
      this.#host.toCaller.keep(bytes.length);
    } else this.#responses.read(bytes);
    this.#host.decodeReplies(this.#isSettled);
  }

  #onRequest(message: Buffer): Buffer {
    const call = this.#host.decode(message);
    if (this.#phase !== 'started') {
      this.#phase = [STARTUP_CODE.tls, STARTUP_CODE.gss].includes(message.readInt32BE(4)) ? 'negotiating' : 'started';
      return message;
    }
    const [type, body] = [readType(message, 0), message.subarray(HEADER_BYTES)];
    // The names of the portal and of the statement come first, and may differ in a repeat.
    if (type === 'B') this.#values = body.subarray(body.indexOf(0, body.indexOf(0) + 1));
    if (type === 'S' || type === 'F') this.#landmarks.push('sync');
    if (type === 'C') this.#landmarks.push('close');
    if (call === undefined || (type !== 'Q' && type !== 'E')) return message;
    const effect = this.#host.execute(call, type === 'Q' ? body : this.#values);
    if (type === 'Q') this.#landmarks.push(effect === undefined ? 'query' : 'own-query');
    if (effect === undefined) return message;
    const block = `DO $$${this.#writeBlock(effect, call.label.name)}$$`;
    if (type === 'Q')
      return encode(
        'Q',
        body.toString('latin1').replace(PRELUDE, (prelude) => `${prelude}${block};`),
      );
    this.#landmarks.push('own-close');
    return Buffer.concat([
      encode('C', `P${OWN}`),
      encode('C', `S${OWN}`),
      encode('P', `${OWN}${block}\0\0\0`),
      encode('B', `${OWN}${OWN}\0\0\0\0\0\0`),
      encode('E', `${OWN}\0\0\0\0`),
      message,
    ]);
  }

  #isOwnResponse(bytes: Buffer, start: number, end: number): boolean {
    const [type, landmarks] = [readType(bytes, start), this.#landmarks];
    if (type === 'C' || type === 'Z') this.#isSettled = type === 'Z';
    if (this.#isInOwnBlock) {
      this.#isInOwnBlock = type !== 'C' && type !== 'E';
      return '123nC'.includes(type);
    }
    if (type === '3') return (this.#isInOwnBlock = landmarks.shift() === 'own-close');
    if (type === 'C') return landmarks.first === 'own-query' && readName(bytes, start + HEADER_BYTES, end) === 'DO';
    // The server ignores a Sync that was sent with COPY FROM STDIN, and after an error it ignores each Close up to the Sync.
    if (type === 'G' && landmarks.first === 'sync') landmarks.shift();
    if (type === 'Z') while (landmarks.shift()?.endsWith('close') === true);
    return false;
  }

  #writeBlock(effect: StatementEffect, statement: string): string {
    if (effect.action === 'read-only') {
      const verb = /^[a-z]+/i.exec(statement)?.[0].toUpperCase() ?? 'this statement';
      return `BEGIN RAISE 'cannot execute ${verb} in a read-only transaction' USING ERRCODE = '25006'; END`;
    }
    const { clock } = this.#host;
    const seconds = (effect.untilMs - clock.now()) / 1_000;
    // A pipelined block begins later than it was sent, so the server's clock limits its wait too.
    const untilEnd = `${(clock.wallTime() / 1_000 + seconds).toFixed(3)} - extract(epoch FROM clock_timestamp())`;
    return [
      `DECLARE wait float8 := least(${seconds.toFixed(3)}, ${untilEnd});`,
      "timeout float8 := nullif(extract(epoch FROM current_setting('lock_timeout')::interval), 0);",
      'BEGIN PERFORM pg_sleep(least(wait, timeout));',
      "IF timeout < wait THEN RAISE 'canceling statement due to lock timeout' USING ERRCODE = '55P03'; END IF; END",
    ].join(' ');
  }
}

function encode(type: string, body: string): Buffer {
  const message = Buffer.from(`${type}\0\0\0\0${body}`, 'latin1');
  message.writeInt32BE(message.length - 1, 1);
  return message;
}
