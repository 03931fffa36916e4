import { PREFACE } from '../../../runtime/http2/numbers.ts';
import { DATABASE_PROTOCOLS } from '../protocols/registry.ts';
import { DatabaseReader } from './statement-interceptor.ts';
import { Http1Reader } from '../protocols/http1/interceptor.ts';
import { endsWithWholeFrame } from '../protocols/http2/frames.ts';
import { Http2Reader } from '../protocols/http2/interceptor.ts';
import { type Inlet, passThrough, type Reader, type ReaderContext } from './reader.ts';

const REQUEST_LINE = /^[A-Z-]{3,20} \S+ HTTP\/1\.[01]\r\n/;
const START_OF_REQUEST_LINE = /^[A-Z-]{1,20}(?: [!-~]*(?: [HTP/01.]{0,8}\r?)?)?$/;
/** Bytes of each side after which a protocol counts as unknown. */
const MAX_FIRST_BYTES = 16_384;
const TLS_HANDSHAKE = Buffer.from([0x16, 0x03]);
const isTls = (bytes: Buffer): boolean => bytes.subarray(0, TLS_HANDSHAKE.length).equals(TLS_HANDSHAKE);

/**
 * Recognises a connection's protocol by the caller's first bytes, and hands the connection to the reader of that protocol. No byte
 * waits for the decision, so an unknown protocol cannot stall.
 */
export class ProtocolDetector implements Reader {
  readonly fromCaller: Inlet;
  readonly fromMember: Inlet;
  readonly #context: ReaderContext;
  /** Undefined until the protocol is known. */
  #reader: Reader | undefined;
  /** The bytes that were passed on before the protocol was known. */
  #callerBytes: Buffer = Buffer.alloc(0);
  #memberBytes: Buffer = Buffer.alloc(0);

  constructor(context: ReaderContext) {
    this.#context = context;
    const inlet = (side: 'fromCaller' | 'fromMember', onward: Inlet, pushFirst: (bytes: Buffer) => void): Inlet => ({
      push: (bytes) => (this.#reader === undefined ? pushFirst(bytes) : this.#reader[side].push(bytes)),
      end: () => (this.#reader?.[side] ?? onward).end(),
      abort: () => (this.#reader?.[side] ?? onward).abort(),
    });
    this.fromCaller = inlet('fromCaller', context.toMember, (bytes) => this.#detect(bytes));
    this.fromMember = inlet('fromMember', context.toCaller, (bytes) => this.#passGreeting(bytes));
  }

  close(): void {
    this.#reader?.close();
  }

  /** A server of HTTP/2 may send its settings before the caller has said anything. */
  #passGreeting(bytes: Buffer): void {
    this.#memberBytes = Buffer.concat([this.#memberBytes, bytes]);
    if (this.#memberBytes.length > MAX_FIRST_BYTES) this.#giveUp('other');
    this.#context.toCaller.push(bytes);
  }

  #detect(bytes: Buffer): void {
    const [context, earlier, greeting] = [this.#context, this.#callerBytes, this.#memberBytes];
    const all = Buffer.concat([earlier, bytes]);
    const text = all.toString('latin1', 0, MAX_FIRST_BYTES);
    if (text.startsWith(PREFACE) && endsWithWholeFrame(greeting)) {
      const rest = PREFACE.length - earlier.length;
      context.toMember.push(bytes.subarray(0, rest));
      this.#reader = new Http2Reader(context, greeting.length > 0);
      return this.#reader.fromCaller.push(bytes.subarray(rest));
    }
    if (REQUEST_LINE.test(text) && greeting.length === 0) {
      this.#reader = new Http1Reader(context, earlier, () => new ProtocolDetector(context));
      return this.#reader.fromCaller.push(bytes);
    }
    const database = DATABASE_PROTOCOLS.find((each) => each.matches(text, greeting.toString('latin1')));
    if (database !== undefined && earlier.length === 0) {
      context.recorder.noteProtocol('other');
      this.#reader = new DatabaseReader(context, database, greeting);
      return this.#reader.fromCaller.push(bytes);
    }
    const mayBeHttp = PREFACE.startsWith(text) || (START_OF_REQUEST_LINE.test(text) && all.length < MAX_FIRST_BYTES);
    if (mayBeHttp) this.#callerBytes = all;
    else this.#giveUp(isTls(all) ? 'tls' : 'other');
    context.toMember.push(bytes);
  }

  #giveUp(protocol: 'tls' | 'other'): void {
    this.#context.recorder.noteProtocol(protocol);
    this.#reader = passThrough(this.#context);
  }
}
