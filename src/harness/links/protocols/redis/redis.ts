// Reads the commands of a connection to Redis, or to a server with its protocol, such as Valkey.

import { RingQueue } from '../../../../runtime/ring-queue.ts';
import { nameCommand } from '../../../../telemetry/literals.ts';
import type { DatabaseProtocol } from '../database-protocol.ts';
import { cacheByText } from '../text-cache.ts';
import {
  type Batch,
  type CallDecoder,
  type CallLabel,
  type CallSink,
  expectReadable,
  MAX_PENDING_CALLS,
  type PendingCall,
  RESOLUTION_MS,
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
const HAS_SCRIPT = /^eval(?:_ro)?$/i;
/** The reply to these commands is a cursor or a key, with a list of the elements. */
const HAS_INNER_LIST = /^(?:[HSZ]?SCAN|XAUTOCLAIM|B?[LZ]MPOP)$/;
/** The reply to these commands is the number of elements that they have added or removed. */
const COUNTS_CHANGES = /^(?:DEL|UNLINK|[HX]DEL|[LSZ]REM|ZREMRANGEBY\w+|SADD|XTRIM)$/;
/** Redis runs these commands at once, even after MULTI. */
const NEVER_QUEUED = /^(?:MULTI|EXEC|DISCARD|WATCH|RESET|QUIT)$/;

interface Command {
  readonly label: CallLabel;
  readonly verb: string;
  readonly isSubscription: boolean;
  /** Where the reply has its rows: in itself, in an inner list, or in a list for each stream. */
  readonly rowsIn: 'reply' | 'list' | 'streams';
  readonly countsChanges: boolean;
}

interface SentCommand {
  readonly command: Command;
  readonly call: PendingCall;
  /** A subscription gets a confirmation for each of its `args`. */
  args: number;
}

const describeCommand = cacheByText((name): Command => {
  const isSubscription = SUBSCRIPTION.test(name);
  const role = isSubscription || LOGIN.test(name) || CONTROL.test(name) ? 'control' : BLOCKING.test(name) ? 'wait' : undefined;
  const label: CallLabel = { protocol: 'redis', kind: 'statement', name, role, trace: undefined };
  const verb = name.replace(/ .*/, '');
  const rowsIn = verb.startsWith('XREAD') ? 'streams' : HAS_INNER_LIST.test(verb) ? 'list' : 'reply';
  return { label, verb, isSubscription, rowsIn, countsChanges: COUNTS_CHANGES.test(verb) };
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
  readonly #pending = new RingQueue<SentCommand>();
  /** The commands since MULTI, whose results come in the reply to EXEC. Undefined outside a transaction. */
  #queued: SentCommand[] | undefined;
  /** The header of the reply to EXEC, while its elements are read. */
  #execution: { readonly reply: RespValue; results: number } | undefined;
  #lastEndMs = 0;
  /** The kinds of channels with subscriptions in RESP2, where a message looks like a reply. Redis counts them apart. */
  readonly #subscribed = new Set<'sharded' | 'plain'>();
  #isReady = false;
  readonly #requests = new RespParser({
    takesInline: true,
    wantsWord: ({ words }) => words.length < 2 || (words.length < MAX_WORDS && HAS_OPTIONS.test(words[0] as string)),
    wantsDigest: ({ words }) => words.length === 1 && HAS_SCRIPT.test(words[0] as string),
    onValue: (value) => this.#onCommand(value),
  });
  readonly #responses = new RespParser({
    takesInline: false,
    wantsWord: (value) => value.words.length < 3 && (isError(value) || this.#mayBePush(value) || this.#isCount(value)),
    splitsArray: () =>
      this.#execution === undefined && this.#queued !== undefined && this.#pending.first?.command.verb === 'EXEC',
    listDepth: ({ type }) => {
      const rowsIn = this.#findAnswered()?.command.rowsIn;
      // RESP3 has a map of the streams, and RESP2 an array of pairs.
      return rowsIn === 'streams' ? (type === '%' ? 1 : 2) : Number(rowsIn === 'list');
    },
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
    return [...(this.#queued ?? []), ...this.#pending].filter(({ command }) => command.verb !== 'QUIT').map(({ call }) => call);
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

  /** Returns the command whose result comes now. */
  #findAnswered(): SentCommand | undefined {
    return this.#execution === undefined ? this.#pending.first : this.#queued?.[this.#execution.results];
  }

  #isCount({ type }: RespValue): boolean {
    return type === ':' && this.#findAnswered()?.command.countsChanges === true;
  }

  #onReply(reply: RespValue): void {
    const isExec = reply.type === '*' && this.#queued !== undefined && this.#pending.first?.command.verb === 'EXEC';
    if (this.#execution !== undefined) return this.#onQueuedResult(this.#execution, reply);
    if (isExec && reply.elements > 0) return void (this.#execution = { reply, results: 0 });
    if (!this.#mayBePush(reply)) return this.#complete(reply);
    const kind = reply.words[0] ?? '';
    if (SUBSCRIPTION.test(kind)) this.#onConfirmation(kind.toUpperCase(), reply);
    else if (reply.type === '*' && !kind.endsWith('message')) this.#complete(reply);
  }

  #onQueuedResult(execution: { readonly reply: RespValue; results: number }, result: RespValue): void {
    const queued = this.#findAnswered();
    if (queued !== undefined) readResult(queued, result);
    if (++execution.results < execution.reply.elements) return;
    this.#execution = undefined;
    this.#complete(execution.reply);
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
    readResult(request, reply);
    const isQueued = this.#queued !== undefined && call.error === undefined && !NEVER_QUEUED.test(verb);
    if (verb === 'EXEC') call.hasNoEffect = call.rows === 0;
    this.#sink.endTurn(call, this.#describeBatch(call, isQueued || (call.label.role === 'control' && verb !== 'EXEC')));
    this.#lastEndMs = call.endMs ?? 0;
    if (isQueued) return expectReadable((this.#queued?.push(request) ?? 0) < MAX_PENDING_CALLS);
    if (verb === 'MULTI' && call.error === undefined) {
      this.#queued = [];
      this.#sink.setTransaction(true, call);
    }
    if (verb === 'EXEC' || verb === 'DISCARD' || verb === 'RESET') this.#endTransaction(call, verb === 'EXEC');
    if (verb === 'RESET') this.#subscribed.clear();
    this.#sink.report(call);
  }

  /** EXEC keeps the time of its commands, because Redis runs them all before it replies. A single command gets that time. */
  #endTransaction(end: PendingCall, isExec: boolean): void {
    const queued = (this.#queued ?? []).map(({ call }) => call);
    const [only] = queued;
    if (isExec && only !== undefined && queued.length === 1 && end.rows === 1 && end.endMs !== undefined) {
      Object.assign(only, { startMs: end.startMs, endMs: end.endMs, queuedMs: end.queuedMs });
      Object.assign(end, { startMs: end.endMs, queuedMs: end.queuedMs + end.endMs - end.startMs });
    }
    this.#queued = undefined;
    for (const call of queued) this.#sink.report(call);
    this.#sink.setTransaction(false, end);
  }

  #describeBatch(call: PendingCall, isIdle: boolean): Batch | undefined {
    const next = this.#pending.first;
    if (next === undefined || call.label.role === 'wait') return undefined;
    const readUntilMs = Math.max(call.startMs, this.#lastEndMs) + RESOLUTION_MS;
    if (next.call.startMs > readUntilMs || next.command.label.role === 'wait') return undefined;
    return isIdle ? 'no-work' : () => this.#listBatch(readUntilMs);
  }

  /** Redis runs all commands that it has read at once, and then replies. It replies earlier if one of them blocks. */
  *#listBatch(readUntilMs: number): Generator<PendingCall> {
    for (const { call } of this.#pending) {
      if (call.startMs > readUntilMs || call.label.role === 'wait') return;
      yield call;
    }
  }
}

function readResult({ command, call }: SentCommand, reply: RespValue): void {
  call.responseBytes += reply.bytes;
  if (isError(reply)) {
    call.error = /^[A-Z]{2,20}(?= |$)/.exec(reply.words[0] ?? '')?.[0] ?? 'ERR';
    call.rows = undefined;
  } else call.rows = reply.type === '+' ? 0 : command.rowsIn === 'reply' ? reply.elements : reply.listed;
  if (command.countsChanges && reply.type === ':' && /^\d{1,15}$/.test(reply.words[0] ?? ''))
    call.affectedRows = Number(reply.words[0]);
}

function isError({ type }: RespValue): boolean {
  return type === '-' || type === '!';
}
