// A node for Maelstrom's workload `lin-kv`: the Raft core of the reference cluster and a map. It
// keeps everything in memory, because Maelstrom never restarts a node.

import { isDeepStrictEqual } from 'node:util';
import { assert, known } from '../runtime/assert.ts';
import type { Random } from '../runtime/random.ts';
import { RaftCore } from '../reference/raft/core.ts';
import type { Effect, Entry, Input, Message, NodeId } from '../reference/raft/protocol.ts';
import { type Body, type ErrorName, errorBody, type Packet } from './protocol.ts';

/** Interval for calls of `tick`. */
export const TICK_MS = 10;

/** Maelstrom uses latencies up to about 100 ms, and a round trip must fit between two elections. */
const TIMES = { tickMs: TICK_MS, heartbeatMs: 100, electionTimeoutMs: { min: 500, max: 1_000 } };

/** A client's request. The node that knows the answer sends it to the client. */
interface Request {
  readonly client: string;
  readonly body: Body & { readonly msg_id: number };
}

type Answer = { readonly type: string; readonly value?: unknown } | { readonly error: ErrorName; readonly text: string };

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Required fields of each operation, besides the key. */
const FIELDS: Readonly<Record<string, readonly string[]>> = { read: [], write: ['value'], cas: ['from', 'to'] };

export class RaftNode {
  readonly #random: Random;
  readonly #send: (packet: Packet) => void;
  /** By key, as JSON. */
  readonly #values = new Map<string, unknown>();
  #id = '';
  #peers: readonly NodeId[] = [];
  #core: RaftCore | undefined;
  #nextId = 1;
  /** Pending requests, by the id passed to the core. */
  readonly #reads = new Map<number, Request>();
  readonly #proposals = new Map<number, Request>();
  /** Writes that were proposed here, by log index. */
  readonly #writes = new Map<number, { readonly term: number; readonly request: Request }>();

  /** @param random must differ for every start of a node */
  constructor(random: Random, send: (packet: Packet) => void) {
    this.#random = random;
    this.#send = send;
  }

  /** Call it every `TICK_MS`. */
  tick(): void {
    if (this.#core !== undefined) this.#step({ type: 'tick' });
  }

  receive({ src, body }: Packet): void {
    if (body.type === 'init') this.#begin(src, body);
    else if (body.type === 'forward') this.#propose(body['request'] as Request, true);
    else if (this.#peers.includes(src)) this.#step({ type: 'message', message: this.#messageOf(src, body) });
    else if (body.msg_id !== undefined) this.#serve({ client: src, body: { ...body, msg_id: body.msg_id } });
  }

  #begin(client: string, body: Body): void {
    const { node_id: id, node_ids: peers } = body as Body & { readonly node_id: NodeId; readonly node_ids: readonly NodeId[] };
    assert(this.#core === undefined, `${id} begins twice`);
    this.#id = id;
    this.#peers = peers;
    const random = this.#random.fork(id);
    this.#core = new RaftCore({
      id,
      peers,
      random,
      hardState: { term: 0, votedFor: undefined },
      entries: [],
      appliedIndex: 0,
      ...TIMES,
    });
    this.#tell(client, { type: 'init_ok', in_reply_to: body.msg_id as number });
  }

  #serve(request: Request): void {
    const { body } = request;
    const fields = FIELDS[body.type];
    const missing = ['key', ...(fields ?? [])].find((field) => body[field] === undefined);
    if (fields === undefined) this.#answer(request, { error: 'not-supported', text: `there is no operation ${body.type}` });
    else if (missing !== undefined) this.#answer(request, { error: 'malformed-request', text: `${missing} is missing` });
    else if (this.#core === undefined)
      this.#answer(request, { error: 'temporarily-unavailable', text: 'the node does not know its cluster yet' });
    else if (body.type === 'read') this.#read(request);
    else this.#propose(request, false);
  }

  #read(request: Request): void {
    const id = this.#nextId++;
    this.#reads.set(id, request);
    this.#step({ type: 'read-index', id });
  }

  /** @param isForwarded whether another node sent the request here; it is not forwarded again */
  #propose(request: Request, isForwarded: boolean): void {
    const { leader } = known(this.#core, 'the node has begun').status;
    if (leader !== undefined && leader !== this.#id && !isForwarded) {
      this.#tell(leader, { type: 'forward', request });
      return;
    }
    const id = this.#nextId++;
    this.#proposals.set(id, request);
    this.#step({ type: 'propose', proposals: [{ id, data: encoder.encode(JSON.stringify(request.body)) }] });
  }

  #step(input: Input): void {
    const core = known(this.#core, 'the node has begun');
    const inputs = [input];
    for (const each of inputs) {
      for (const effect of core.step(each)) {
        const done = this.#perform(effect);
        if (done !== undefined) inputs.push(done);
      }
    }
  }

  /** Returns the input with which the core learns of the result, if any. */
  #perform(effect: Effect): Input | undefined {
    switch (effect.type) {
      case 'persist':
        return { type: 'persisted', sequence: effect.sequence };
      case 'apply':
        for (const entry of effect.entries) this.#apply(entry);
        return { type: 'applied', index: known(effect.entries.at(-1), 'there is something to apply').index };
      case 'send':
        this.#tell(effect.message.to, bodyOf(effect.message));
        return undefined;
      case 'proposed':
        this.#writes.set(effect.index, { term: effect.term, request: take(this.#proposals, effect.id) });
        return undefined;
      case 'proposal-rejected':
        this.#answer(take(this.#proposals, effect.id), { error: 'temporarily-unavailable', text: 'this node is not the leader' });
        return undefined;
      case 'proposal-overloaded':
        this.#answer(take(this.#proposals, effect.id), { error: 'temporarily-unavailable', text: 'too many writes wait' });
        return undefined;
      case 'read-ready': {
        const request = take(this.#reads, effect.id);
        this.#answer(request, this.#valueOf(request.body['key']));
        return undefined;
      }
      case 'read-rejected':
        this.#answer(take(this.#reads, effect.id), { error: 'temporarily-unavailable', text: 'no leader confirmed the read' });
        return undefined;
      case 'event':
        if (effect.event.type === 'role' && effect.event.role !== 'leader') this.#abandonWrites();
        return undefined;
      default:
        return undefined;
    }
  }

  /** The next leader may still commit these writes, but this node will not know. */
  #abandonWrites(): void {
    for (const { request } of this.#writes.values())
      this.#answer(request, { error: 'crash', text: 'this node stopped leading before the write was committed' });
    this.#writes.clear();
  }

  #apply({ term, index, kind, data }: Entry): void {
    if (kind !== 'command') return;
    const answer = this.#change(JSON.parse(decoder.decode(data)) as Body);
    const write = this.#writes.get(index);
    if (write === undefined) return;
    this.#writes.delete(index);
    assert(write.term === term, `entry ${index} was proposed in term ${write.term} and applied in ${term}`);
    this.#answer(write.request, answer);
  }

  #change({ type, key, value, from, to }: Body): Answer {
    const name = JSON.stringify(key);
    if (type === 'cas') {
      if (!this.#values.has(name)) return noSuchKey(key);
      const found = this.#values.get(name);
      if (!isDeepStrictEqual(found, from))
        return { error: 'precondition-failed', text: `expected ${JSON.stringify(from)}, found ${JSON.stringify(found)}` };
    }
    this.#values.set(name, type === 'cas' ? to : value);
    return { type: `${type}_ok` };
  }

  #valueOf(key: unknown): Answer {
    const name = JSON.stringify(key);
    return this.#values.has(name) ? { type: 'read_ok', value: this.#values.get(name) } : noSuchKey(key);
  }

  #answer({ client, body }: Request, answer: Answer): void {
    if ('type' in answer) this.#tell(client, { ...answer, in_reply_to: body.msg_id });
    else this.#tell(client, errorBody(answer.error, answer.text, body.msg_id));
  }

  #tell(dest: string, body: Body): void {
    this.#send({ src: this.#id, dest, body });
  }

  #messageOf(from: NodeId, body: Body): Message {
    const entries = (body['entries'] as readonly (Omit<Entry, 'data'> & { readonly data: string })[] | undefined)?.map(
      (entry) => ({ ...entry, data: encoder.encode(entry.data) }),
    );
    return { ...body, ...(entries && { entries }), from, to: this.#id } as unknown as Message;
  }
}

/** Maelstrom's diagrams show messages by their type. The JSON of entries stays readable there. */
function bodyOf({ from: _from, to: _to, ...message }: Message): Body {
  if (message.type !== 'append-request') return { ...message };
  return { ...message, entries: message.entries.map((entry) => ({ ...entry, data: decoder.decode(entry.data) })) };
}

function noSuchKey(key: unknown): Answer {
  return { error: 'key-does-not-exist', text: `there is no key ${JSON.stringify(key)}` };
}

function take<T>(requests: Map<number, T>, id: number): T {
  const request = known(requests.get(id), `the core answers ${id}, which it was not asked`);
  requests.delete(id);
  return request;
}
