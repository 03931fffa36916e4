// Reads the commands of a connection to Redis, or to a server with its protocol, such as Valkey.

import { RingQueue } from '../../../../runtime/ring-queue.ts';
import { nameCommand } from '../../../../telemetry/literals.ts';
import type { DatabaseProtocol } from '../database-protocol.ts';
import { cacheByText } from '../text-cache.ts';
import {
  type CallDecoder,
  type CallLabel,
  type CallSink,
  expectReadable,
  MAX_PENDING_CALLS,
  type PendingCall,
  StopReading,
} from '../wire-protocol.ts';
import { describeRedisCommand } from './command-traits.ts';
import { createRedisInterceptor } from './interceptor.ts';
import { RespParser, type RespValue } from './resp-parser.ts';

/** Commands that a client sends before it hands a new connection to its user. */
const LOGIN = /^(?:AUTH|HELLO|SELECT|CLIENT|INFO|READONLY)\b/;
const CONTROL = /^(?:PING|QUIT|RESET|MULTI|EXEC|DISCARD|(?:UN)?WATCH|COMMAND|CLUSTER|SENTINEL|ROLE|REPLCONF|ASKING|READWRITE)\b/;
const SUBSCRIPTION = /^[PS]?(?:UN)?SUBSCRIBE\b/i;
const BLOCKING = /^(?:B[LR]POP|BRPOPLPUSH|BLMOVE|B[LZ]MPOP|BZPOPM(?:IN|AX)|WAIT(?:AOF)?|XREAD(?:GROUP)? BLOCK)\b/;
/** BLOCK is among the first words of `XREADGROUP GROUP group consumer COUNT 1 NOACK BLOCK 0`. */
const MAX_WORDS = 8;
const HAS_OPTIONS = /^(?:xread|client)/i;

interface Command {
  readonly label: CallLabel;
  readonly verb: string;
  readonly isSubscription: boolean;
}

const describeCommand = cacheByText((name): Command => {
  const isSubscription = SUBSCRIPTION.test(name);
  const role = isSubscription || LOGIN.test(name) || CONTROL.test(name) ? 'control' : BLOCKING.test(name) ? 'wait' : undefined;
  const label: CallLabel = { protocol: 'redis', kind: 'statement', name, role, trace: undefined };
  return { label, verb: name.replace(/ .*/, ''), isSubscription };
});

export const redis: DatabaseProtocol = {
  name: 'redis',
  actions: ['read-only'],
  matches: (request, greeting) => greeting === '' && /^(?:\*\d+\r\n\$|PING\r?\n)/i.test(request),
  createDecoder: (sink) => new RedisDecoder(sink),
  describe: describeRedisCommand,
  createInterceptor: createRedisInterceptor,
};

class RedisDecoder implements CallDecoder {
  readonly #sink: CallSink;
  /** A subscription gets a confirmation for each of its `args`. */
  readonly #pending = new RingQueue<{ readonly command: Command; readonly call: PendingCall; args: number }>();
  /** The kinds of channels with subscriptions in RESP2, where a message looks like a reply. Redis counts them apart. */
  readonly #subscribed = new Set<'sharded' | 'plain'>();
  #isReady = false;
  readonly #requests = new RespParser({
    takesInline: true,
    wantsWord: ({ words }) => words.length < 2 || (words.length < MAX_WORDS && HAS_OPTIONS.test(words[0] as string)),
    onValue: (value) => this.#onCommand(value),
  });
  readonly #responses = new RespParser({
    takesInline: false,
    wantsWord: (value) => value.words.length < 3 && (isError(value) || this.#mayBePush(value)),
    onValue: (value) => this.#onReply(value),
  });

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
    // Clients often close the connection without waiting for the reply to QUIT.
    return [...this.#pending].filter(({ command }) => command.verb !== 'QUIT').map(({ call }) => call);
  }

  #onCommand({ words, elements, bytes }: RespValue): void {
    if (words.length === 0) return;
    const command = describeCommand(nameCommand(words));
    const { verb, label } = command;
    if (verb === 'PSYNC' || verb === 'SYNC' || verb === 'MONITOR') throw new StopReading('no-calls');
    if (label.name === 'CLIENT REPLY' && words[2]?.toUpperCase() !== 'ON')
      throw new StopReading('unreadable', 'Do not turn replies off with CLIENT REPLY in the test.');
    expectReadable(this.#pending.length < MAX_PENDING_CALLS);
    this.#pending.push({ command, call: this.#sink.begin(label, bytes), args: elements - 1 });
    if (this.#isReady || LOGIN.test(verb)) return;
    this.#isReady = true;
    this.#sink.ready('earlier');
  }

  #mayBePush({ type }: RespValue): boolean {
    return type === '>' || (type === '*' && (this.#subscribed.size > 0 || this.#pending.first?.command.isSubscription === true));
  }

  #onReply(reply: RespValue): void {
    if (!this.#mayBePush(reply)) return this.#complete(reply);
    const kind = reply.words[0] ?? '';
    if (SUBSCRIPTION.test(kind)) this.#onConfirmation(kind.toUpperCase(), reply);
    else if (reply.type === '*' && !kind.endsWith('message')) this.#complete(reply);
  }

  #onConfirmation(verb: string, reply: RespValue): void {
    const kind = /^S(?:UN)?SUB/.test(verb) ? 'sharded' : 'plain';
    if (reply.type === '*' && reply.words.at(-1) !== '0') this.#subscribed.add(kind);
    else this.#subscribed.delete(kind);
    const { first } = this.#pending;
    if (first?.command.verb === verb && --first.args <= 0) this.#complete(reply);
  }

  #complete(reply: RespValue): void {
    const request = this.#pending.shift();
    expectReadable(request !== undefined);
    const {
      call,
      command: { verb },
    } = request;
    call.responseBytes = reply.bytes;
    if (isError(reply)) call.error = /^[A-Z]{2,20}(?= |$)/.exec(reply.words[0] ?? '')?.[0] ?? 'ERR';
    else call.rows = reply.type === '+' ? 0 : reply.elements;
    if (verb === 'EXEC') call.hasNoEffect = call.rows === 0;
    this.#sink.endTurn(call, verb === 'MULTI' && this.#pending.length > 0);
    if (verb === 'MULTI' && call.error === undefined) this.#sink.setTransaction(true, call);
    if (verb === 'EXEC' || verb === 'DISCARD' || verb === 'RESET') this.#sink.setTransaction(false, call);
    if (verb === 'RESET') this.#subscribed.clear();
    this.#sink.report(call);
  }
}

function isError({ type }: RespValue): boolean {
  return type === '-' || type === '!';
}
