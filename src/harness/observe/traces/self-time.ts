// Names the self time of a span: the time in which it waited for none of its children. If no measurement explains that time, the
// name only says where the time was spent, and claims no cause.

import type { SpanName } from '../../../telemetry/catalogue.ts';
import type { PathPart } from '../../result/schema.ts';
import type { Awaited } from './awaited-spans.ts';
import { kindOf, type ReceivedSpan } from './received-span.ts';
import { serverTimesOf } from './server-times.ts';
import { describeSpan, hasFailed, isForeign, type PartLabel } from './span-names.ts';

/** An interval of a span's self time, in microseconds on the time axis of its trace. */
export interface Gap {
  readonly of: Awaited;
  readonly parent: ReceivedSpan | undefined;
  /** The child spans on the critical path just before and just after this gap. */
  readonly previous: Awaited | undefined;
  readonly next: Awaited | undefined;
  readonly fromUs: number;
  readonly toUs: number;
  /** Whether the span is part of a Raft replication to another node. */
  readonly isPeer: boolean;
}

/** Splits a gap into consecutive pieces. `first` and `last` have known durations, and `rest` gets the remaining time. */
export interface Division {
  readonly first?: readonly Piece[];
  readonly rest: PartLabel;
  readonly last?: readonly Piece[];
  /** The server span for whose start `rest` waited. */
  readonly waitsFor?: ReceivedSpan;
}

export interface Piece {
  readonly label: PartLabel;
  readonly ms: number;
}

const OTHER: PartLabel = { part: 'other' };
const NETWORK: PartLabel = { part: 'network', kind: 'network' };
const GENERATOR_WAIT: PartLabel = { part: 'generator wait', kind: 'generator' };
const GENERATOR_BUSY: PartLabel = { part: 'generator busy', kind: 'generator' };
const GENERATOR_CONNECTIONS: PartLabel = { part: 'generator connections', kind: 'generator' };
/** Placeholder name for a service that is known only by its Server-Timing header. */
const UNNAMED = 'server';

export function divisionOf(gap: Gap): Division {
  const { span, children } = gap.of;
  if (span.kind === 'client' && children.some((child) => isForeignServer(child.span))) return aroundServer(gap);
  if (isForeign(span)) return { rest: pauseOf(gap) ?? labelOf(span, gap.parent) };
  const kind = kindOf(span);
  if (kind === 'load.operation') return ofOperation(gap);
  if (kind === 'client.execute') {
    const isAttempt = (child: Awaited | undefined): boolean => child !== undefined && kindOf(child.span) === 'retry.attempt';
    return { rest: isAttempt(gap.previous) && isAttempt(gap.next) ? { part: 'retry pause' } : OTHER };
  }
  if (kind === 'pool.acquire' && gap.parent !== undefined && isRequest(gap.parent)) return { rest: GENERATOR_CONNECTIONS };
  const part = partByKind(span, gap.isPeer) ?? (children.some((child) => child.span.kind === 'server') ? 'network' : undefined);
  // The reference nodes and their client measure how long an arrived message waited for the event loop. Show that time
  // separately.
  if (part === 'network' || part === 'peer network')
    return { rest: { part }, last: [{ label: { part: 'event loop' }, ms: busyMsOf(gap.next?.span ?? span) }] };
  if (part !== undefined) return { rest: { part } };
  if (span.kind === 'server') return { rest: { part: 'server' } };
  return isRequest(span) && gap.next === undefined ? withoutSpans(gap) : { rest: OTHER };
}

/**
 * Returns the breakdown part for a span of the system under test. For a server span, the part also names the calling service,
 * unless the caller is the load generator.
 */
export function labelOf(span: ReceivedSpan, parent: ReceivedSpan | undefined): PartLabel {
  return span.kind === 'server' ? { ...describeSpan(span), ...callerOf(parent) } : describeSpan(span);
}

export function isForeignServer(span: ReceivedSpan): boolean {
  return span.kind === 'server' && isForeign(span);
}

/** Whether the span is a request of the load in the system's own protocol, such as HTTP. */
export function isRequest(span: ReceivedSpan): boolean {
  const kind = kindOf(span);
  return !isForeign(span) && span.kind === 'client' && kind !== 'client.execute' && kind !== 'retry.attempt';
}

function callerOf(span: ReceivedSpan | undefined): Pick<PartLabel, 'caller'> {
  return span !== undefined && isForeign(span) ? { caller: span.service } : {};
}

function ofOperation({ of: { span }, previous, next }: Gap): Division {
  const lateMs = span.attributes['windtunnel.late_ms'];
  if (previous !== undefined) return { rest: OTHER };
  // Time after the start of a user's function belongs to that function, not to the generator.
  if (typeof lateMs === 'number' && (next === undefined || kindOf(next.span) !== 'client.execute'))
    return { first: [{ label: GENERATOR_WAIT, ms: lateMs }], rest: OTHER };
  return { rest: next === undefined ? OTHER : GENERATOR_WAIT };
}

/** The time of a call before the server's span began, or after it ended. */
function aroundServer({ of: { span, children }, fromUs, toUs }: Gap): Division {
  const servers = children.filter((child) => isForeignServer(child.span));
  const oneWay = [{ label: NETWORK, ms: roundTripMsOf(span) / 2 }];
  const label = ({ service }: ReceivedSpan, kind: 'queue' | 'answer', words: string): PartLabel => ({
    part: `${service}: ${words}`,
    kind,
    service,
    ...callerOf(span),
  });
  const coming = servers.find((server) => server.fromUs >= toUs && server.fromUs > fromUs)?.span;
  if (coming !== undefined) return { first: oneWay, rest: label(coming, 'queue', 'waiting in front'), waitsFor: coming };
  const { span: answered } = servers.at(-1) as Awaited;
  const busy = { label: GENERATOR_BUSY, ms: busyMsOf(span) };
  return { first: oneWay, rest: label(answered, 'answer', 'answer on its way'), last: [busy] };
}

/** Divides the time of a request for which the system sent no span. */
function withoutSpans({ of: { span }, fromUs, toUs }: Gap): Division {
  const { timings, hasTotal } = serverTimesOf(String(span.attributes['windtunnel.server_timing'] ?? ''), (toUs - fromUs) / 1_000);
  const last = timings.map(({ name, ms }): Piece => ({
    label: { part: `${UNNAMED}: ${name}`, kind: 'timing', service: UNNAMED, name },
    ms,
  }));
  const outside: PartLabel = { part: `${UNNAMED}: outside its total`, kind: 'queue', service: UNNAMED };
  return { first: [{ label: NETWORK, ms: roundTripMsOf(span) }], rest: hasTotal ? outside : OTHER, last };
}

/** Returns the part for a retry pause, if the gap lies between a failed call and a repetition of that call. */
function pauseOf({ of: { span }, previous, next }: Gap): PartLabel | undefined {
  if (previous?.span.kind !== 'client' || next === undefined || !hasFailed(previous.span)) return undefined;
  const { part, name = '' } = describeSpan(previous.span);
  if (part !== describeSpan(next.span).part) return undefined;
  return { part: `${span.service}: pause before retrying ${name}`, kind: 'retry-pause', service: span.service, name };
}

function busyMsOf({ attributes }: ReceivedSpan): number {
  return Number(attributes['windtunnel.event_loop.busy_ms']) || 0;
}

function roundTripMsOf({ attributes }: ReceivedSpan): number {
  return Number(attributes['windtunnel.round_trip_ms']) || 0;
}

/** Returns the breakdown part for one of Windtunnel's own spans. Undefined if the part depends on the span's children. */
export function partByKind(span: ReceivedSpan, isPeer: boolean): PathPart | undefined {
  const kind = kindOf(span);
  if (kind === undefined) return undefined;
  if (kind === 'pool.acquire' && span.attributes['windtunnel.pool.name'] === 'readers') return 'reader wait';
  if (isPeer && kind === 'raft.append') return 'peer append';
  if (isPeer && kind === 'raft.fsync') return 'peer fsync';
  return PARTS[kind];
}

const PARTS: Readonly<Partial<Record<SpanName, PathPart>>> = {
  'pool.acquire': 'pool wait',
  'raft.mailbox': 'mailbox',
  'raft.append': 'append',
  'raft.fsync': 'fsync',
  'raft.replicate': 'peer network',
  'raft.quorum': 'quorum',
  'store.apply': 'apply',
  'raft.read-index': 'read-index',
  'store.read': 'read',
};
