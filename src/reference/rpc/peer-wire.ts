// Encodes and decodes Raft messages. A peer's frame is checked completely before the core sees it,
// so that a hostile or damaged frame cannot violate the core's assertions.

import { lastingCopy } from '../../runtime/slab.ts';
import { decodeConfiguration } from '../raft/configuration.ts';
import type { Configuration, Entry, Message, NodeId, Recovery } from '../raft/protocol.ts';
import { formatTraceparent, parseTraceparent, type TraceParent } from '../../telemetry/trace-context.ts';
import type { PeerFrame, WireSpanRequest, WireEntry, WireIntroduction, WireRaftMessage, WireRecovery } from './contract.ts';

/** A peer sent something that no correct node sends. Do not trust its stream any more. */
export class PeerFrameError extends Error {
  override readonly name = 'PeerFrameError';
}

/** A node's progress in founding its cluster; see node/founding.ts. */
export type Stage = 'new' | 'ready' | 'member';

/** A request for the receiver's stage (`stage` is undefined), or the response to one. */
export interface Introduction {
  /** Matches a response to its request. The requesting node chooses the token at each start, and the response repeats it. */
  readonly token: number;
  readonly stage: Stage | undefined;
}

/** The stages, in the order of their numbers in peer.proto. */
const STAGES: readonly (Stage | undefined)[] = [undefined, 'new', 'ready', 'member'];

/** Hash of all rows of a node's database after the entry at `index`. */
export interface ReplicaDigest {
  readonly index: number;
  readonly digest: string;
}

/** @throws PeerFrameError */
export function readReplicaDigest({ index, digest = '' }: NonNullable<PeerFrame['digest']>): ReplicaDigest {
  return { index: natural(index, 'index of a digest'), digest };
}

export function writeIntroduction({ token, stage }: Introduction): WireIntroduction {
  return { token, stage: STAGES.indexOf(stage) };
}

/** @throws PeerFrameError */
export function readIntroduction({ token, stage = 0 }: WireIntroduction): Introduction {
  if (!(stage in STAGES)) throw new PeerFrameError(`a peer's handshake names the unknown stage ${stage}`);
  return { token: natural(token, 'token'), stage: STAGES[stage] };
}

/**
 * A leader's request to a follower: create the spans that show how the entry at `index` became durable, as children of `context`.
 */
export interface SpanRequest {
  readonly context: TraceParent;
  readonly index: number;
}

/** Maximum span requests that a correct node sends in a frame. */
export const MAX_SPAN_REQUESTS = 4_096;

export function writeSpanRequest({ context, index }: SpanRequest): WireSpanRequest {
  return { traceparent: formatTraceparent(context), index };
}

/** Skips malformed requests, because mistakes in tracing must not make the node reject a peer's whole frame. */
export function readSpanRequests(requests: readonly WireSpanRequest[] = []): SpanRequest[] {
  return requests.slice(0, MAX_SPAN_REQUESTS).flatMap(({ traceparent = '', index = 0 }) => {
    const parent = parseTraceparent(traceparent);
    return parent.ok ? [{ context: parent.value, index }] : [];
  });
}

export function writeMessage(message: Message): WireRaftMessage {
  const { term } = message;
  switch (message.type) {
    case 'pre-vote-request':
      return { term, preVoteRequest: { lastLogIndex: message.lastLogIndex, lastLogTerm: message.lastLogTerm } };
    case 'vote-request':
      return {
        term,
        voteRequest: {
          lastLogIndex: message.lastLogIndex,
          lastLogTerm: message.lastLogTerm,
          ...(message.isTransfer && { isTransfer: true }),
        },
      };
    case 'pre-vote-response':
      return { term, preVoteResponse: { granted: message.granted } };
    case 'vote-response':
      return { term, voteResponse: { granted: message.granted } };
    case 'append-request':
      return {
        term,
        appendRequest: {
          previousIndex: message.previousIndex,
          previousTerm: message.previousTerm,
          commitIndex: message.commitIndex,
          round: message.round,
          entries: message.entries.map(writeEntry),
          ...(message.isBase && { isBase: true }),
          ...(message.recovery && { recovery: message.recovery }),
        },
      };
    case 'append-response': {
      const recovery = message.recovery && { recovery: message.recovery };
      return message.accepted
        ? {
            term,
            appendAccepted: {
              round: message.round,
              matchIndex: message.matchIndex,
              appliedIndex: message.appliedIndex ?? 0,
              ...recovery,
            },
          }
        : {
            term,
            appendRejected: {
              round: message.round,
              rejectedIndex: message.rejectedIndex,
              hintIndex: message.hintIndex,
              hintTerm: message.hintTerm,
              ...recovery,
            },
          };
    }
    case 'timeout-now':
      return { term, timeoutNow: { round: message.round } };
    case 'read-index-request':
      return { term, readIndexRequest: { requestId: message.requestId } };
    case 'read-index-response':
      return {
        term,
        readIndexResponse: {
          requestId: message.requestId,
          known: message.readIndex !== undefined,
          readIndex: message.readIndex ?? 0,
        },
      };
  }
}

function writeEntry(entry: Entry): WireEntry {
  const { term, kind, data } = entry;
  if (kind === 'noop') return { term, noop: true };
  return kind === 'configuration' ? { term, data, configuration: true } : { term, data };
}

/**
 * Highest accepted term. Reaching it at 1,000 elections a second takes 8,000 years. Without a limit, a peer could exhaust the
 * terms and prevent all further elections.
 */
const HIGHEST_TERM = 2 ** 48;

/** @throws PeerFrameError */
export function readMessage(wire: WireRaftMessage, from: NodeId, to: NodeId): Message {
  const term = natural(wire.term, 'term');
  if (term === 0 || term > HIGHEST_TERM) throw new PeerFrameError(`${from} sent a Raft message with the invalid term ${term}`);
  if (wire.preVoteRequest) return { from, to, term, type: 'pre-vote-request', ...readVote(wire.preVoteRequest) };
  if (wire.voteRequest) {
    const isTransfer = wire.voteRequest.isTransfer === true;
    return { from, to, term, type: 'vote-request', ...readVote(wire.voteRequest), ...(isTransfer && { isTransfer }) };
  }
  if (wire.preVoteResponse) return { from, to, term, type: 'pre-vote-response', granted: wire.preVoteResponse.granted ?? false };
  if (wire.voteResponse) return { from, to, term, type: 'vote-response', granted: wire.voteResponse.granted ?? false };
  if (wire.appendRequest) return readAppend(wire.appendRequest, { from, to, term });
  if (wire.appendAccepted) {
    const round = natural(wire.appendAccepted.round, 'round');
    return {
      from,
      to,
      term,
      type: 'append-response',
      accepted: true,
      round,
      matchIndex: natural(wire.appendAccepted.matchIndex, 'match_index'),
      appliedIndex: natural(wire.appendAccepted.appliedIndex, 'applied_index'),
      ...readRecovery(wire.appendAccepted),
    };
  }
  if (wire.appendRejected) {
    const rejected = wire.appendRejected;
    return {
      from,
      to,
      term,
      type: 'append-response',
      accepted: false,
      round: natural(rejected.round, 'round'),
      rejectedIndex: natural(rejected.rejectedIndex, 'rejected_index'),
      hintIndex: natural(rejected.hintIndex, 'hint_index'),
      hintTerm: natural(rejected.hintTerm, 'hint_term'),
      ...readRecovery(rejected),
    };
  }
  if (wire.timeoutNow) return { from, to, term, type: 'timeout-now', round: natural(wire.timeoutNow.round, 'round') };
  if (wire.readIndexRequest) {
    return { from, to, term, type: 'read-index-request', requestId: natural(wire.readIndexRequest.requestId, 'request_id') };
  }
  if (wire.readIndexResponse) {
    const { requestId, known, readIndex } = wire.readIndexResponse;
    return {
      from,
      to,
      term,
      type: 'read-index-response',
      requestId: natural(requestId, 'request_id'),
      readIndex: known ? natural(readIndex, 'read_index') : undefined,
    };
  }
  throw new PeerFrameError(`${from} sent a Raft message without a body`);
}

function readAppend(
  append: NonNullable<WireRaftMessage['appendRequest']>,
  { from, to, term }: Pick<Message, 'from' | 'to' | 'term'>,
): Message {
  const previousIndex = natural(append.previousIndex, 'previous_index');
  const previousTerm = natural(append.previousTerm, 'previous_term');
  return {
    from,
    to,
    term,
    type: 'append-request',
    previousIndex,
    previousTerm,
    entries: readEntries(append.entries ?? [], previousIndex, previousTerm, term),
    commitIndex: natural(append.commitIndex, 'commit_index'),
    round: natural(append.round, 'round'),
    ...(append.isBase && { isBase: true }),
    ...(append.recovery && {
      recovery: { incarnation: incarnationOf(append.recovery), upTo: natural(append.recovery.upTo, 'up_to') },
    }),
  };
}

function readVote(wire: { lastLogIndex?: number; lastLogTerm?: number }) {
  return { lastLogIndex: natural(wire.lastLogIndex, 'last_log_index'), lastLogTerm: natural(wire.lastLogTerm, 'last_log_term') };
}

function readRecovery({ recovery }: { readonly recovery?: WireRecovery }): { readonly recovery?: Recovery } {
  return recovery ? { recovery: { incarnation: incarnationOf(recovery), over: recovery.over ?? false } } : {};
}

/** An incarnation numbers a node's disks. 0 is the first disk, which needs no recovery. */
function incarnationOf({ incarnation }: { readonly incarnation?: number }): number {
  const number = natural(incarnation, 'incarnation');
  if (number === 0)
    throw new PeerFrameError(
      'a peer reported that it recovers from a lost disk with incarnation 0, but the incarnation of such a node must be at least 1',
    );
  return number;
}

function readEntries(wire: readonly WireEntry[], previousIndex: number, previousTerm: number, leaderTerm: number): Entry[] {
  let lowest = Math.max(1, previousTerm);
  return wire.map((entry, at) => {
    const term = natural(entry.term, 'entry term');
    if (term < lowest || term > leaderTerm) {
      throw new PeerFrameError(
        `a peer sent log entry ${previousIndex + 1 + at} with term ${term}, which must be from ${lowest} to ${leaderTerm}`,
      );
    }
    lowest = term;
    const { data = new Uint8Array(0) } = entry;
    if (entry.configuration) readConfiguration(data);
    const kind = entry.noop ? 'noop' : entry.configuration ? 'configuration' : 'command';
    return { term, index: previousIndex + 1 + at, kind, data: lastingCopy(data) };
  });
}

/** @throws PeerFrameError */
export function readConfiguration(bytes: Uint8Array = new Uint8Array()): Configuration {
  const configuration = decodeConfiguration(bytes);
  if (configuration === undefined)
    throw new PeerFrameError('a peer sent a cluster configuration that is malformed or names no voters');
  return configuration;
}

/** @throws PeerFrameError */
export function natural(value: number | undefined, name: string): number {
  const number = value ?? 0;
  if (!Number.isSafeInteger(number) || number < 0)
    throw new PeerFrameError(`${name} is ${value}, not an integer from 0 to 2^53 - 1`);
  return number;
}
