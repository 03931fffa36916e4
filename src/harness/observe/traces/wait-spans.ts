// Jaeger draws the time in which a span has no child as a blank. The breakdown of a trace knows what such time was spent on. This
// file turns those steps into spans for a collector. Stored traces lack them, because their readers make the breakdown themselves.

import { OWN_SCOPE } from '../../../telemetry/readable-span.ts';
import type { Span } from '../../../telemetry/span.ts';
import { Drawing } from '../../../telemetry/tracer.ts';
import type { PathPart } from '../../result/schema.ts';
import { assemble, type AssembledTrace } from './assembly.ts';
import { type Awaited, awaitedSpans } from './awaited-spans.ts';
import { type PathStep, responseSteps } from './critical-path.ts';
import { kindOf, type ReceivedSpan } from './received-span.ts';
import { isForeign } from './span-names.ts';

/** A wait, in whole microseconds since the start of its trace. */
interface Wait extends Pick<PathStep, 'span' | 'fromUs' | 'toUs'> {
  readonly name: string;
  readonly cause: string;
}

/** A shorter gap is the overhead of a call. Spans for those would double the rows of every trace. */
const MIN_WAIT_US = 1_000;

const PART_CAUSES: Readonly<Partial<Record<PathPart, string>>> = {
  'generator wait': 'The request was due, but the load generator was busy or had no free user.',
  'generator busy': 'The response had arrived, but the load generator was busy.',
  'retry pause': 'The client paused after a failed attempt.',
  network: 'The message was in the network or in a link, or its receiver had not been given a CPU.',
  'peer network': 'The message was on its way between two nodes, or its receiver had not been given a CPU.',
  'event loop': 'The message had arrived, but the event loop of its receiver was busy.',
  server: 'The node worked on the request outside its traced steps.',
  append: 'The entry was being written, or waited for the write before it.',
  'peer append': "The follower's copy of the entry was being written, or waited for the write before it.",
  quorum: 'The entry waited for a majority of the nodes.',
  other: "No span covers this time. In a flow, the flow's own code ran or waited.",
};

const KIND_CAUSES: Readonly<Partial<Record<NonNullable<PathStep['kind']>, string>>> = {
  queue: 'The request was sent, but the service had not begun it: a backlog, a proxy or a stall.',
  answer: 'The service had finished, but its caller did not have the response yet.',
  'retry-pause': 'The service paused after a failed call.',
};

const THINK_TIME = { name: 'think time', cause: 'The user paused on purpose. This is no part of the response time.' };

/**
 * Returns a span for each wait on the critical path of a trace that no span shows.
 * @param isExported whether the collector has the trace already. The spans of Windtunnel's own nodes and clients have other ids
 * there, so their waits become children of the root. The wait before the request has been exported with the root.
 */
export function waitSpans(spans: readonly ReceivedSpan[], isExported: boolean): ReceivedSpan[] {
  const trace = assemble(spans[0]?.traceId ?? '', spans);
  const root = awaitedSpans(trace);
  if (root === undefined) return [];
  const placed = new Map(flatten(root).map((each) => [each.span, each]));
  const faults = root.span.attributes['windtunnel.fault'];
  return listWaits(trace, root.span).flatMap((wait): ReceivedSpan[] => {
    if (isExported && wait.name === 'generator wait') return [];
    const parent = isExported && !isForeign(wait.span) ? root : (placed.get(wait.span) ?? root);
    // The clock of the parent's process may differ from that of the trace.
    const originMs = parent.span.startMs - parent.fromUs / 1_000;
    const times = { startMs: originMs + wait.fromUs / 1_000, endMs: originMs + wait.toUs / 1_000 };
    // A service has not sent this span, so it must not appear under that service's name.
    const { service, instance, resource } = isForeign(parent.span) ? root.span : parent.span;
    return [{ ...drawWait(parent.span, { ...wait, ...times }, faults), service, instance, resource, scope: OWN_SCOPE }];
  });
}

/** Returns the span of the wait before an operation was sent, if it was long enough. Times are milliseconds since the Unix epoch. */
export function sendWaitSpans(root: Span, startMs: number, endMs: number): Span[] {
  if (1_000 * (endMs - startMs) < MIN_WAIT_US) return [];
  const wait = { name: 'generator wait', cause: PART_CAUSES['generator wait'], startMs, endMs };
  return [drawWait(root, wait, root.attributes['windtunnel.fault'])];
}

function listWaits(trace: AssembledTrace, root: ReceivedSpan): Wait[] {
  const parents = new Set(trace.spans.map(({ parentSpanId }) => parentSpanId));
  const waits: Wait[] = [];
  let endUs = 0;
  for (const step of responseSteps(trace)) {
    // The steps leave out only the think time.
    waits.push({ ...THINK_TIME, span: root, fromUs: endUs, toUs: step.fromUs });
    endUs = step.toUs;
    const cause = (step.kind && KIND_CAUSES[step.kind]) ?? PART_CAUSES[step.part];
    // A span without children fills its row. The root says nothing about its time.
    const isBlank = parents.has(step.span.spanId) || kindOf(step.span) === 'load.operation';
    if (cause !== undefined && isBlank) waits.push({ ...step, name: step.part, cause });
  }
  waits.push({ ...THINK_TIME, span: root, fromUs: endUs, toUs: Math.round(1_000 * (root.endMs - root.startMs)) });
  return waits.filter(({ fromUs, toUs }) => toUs - fromUs >= MIN_WAIT_US);
}

function drawWait(
  parent: Span,
  { name, cause, startMs, endMs }: Pick<Span, 'name' | 'startMs' | 'endMs'> & { readonly cause: string | undefined },
  faults: Span['attributes'][string] | undefined,
): Span {
  const drawing = new Drawing({ traceId: parent.traceId, random: parent.random === true });
  const attributes = { 'windtunnel.wait.cause': cause, 'windtunnel.fault': faults === undefined ? undefined : String(faults) };
  drawing.add('load.wait', parent.spanId, { name: `wait: ${name}`, startMs, endMs, attributes });
  return drawing.spans[0] as Span;
}

function flatten(awaited: Awaited): Awaited[] {
  return [awaited, ...awaited.children.flatMap(flatten)];
}
