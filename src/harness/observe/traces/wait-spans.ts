// Jaeger draws the time in which a span has no child as a blank. The breakdown of a trace knows what such time was spent on. This
// file turns those steps into spans for a collector. Stored traces lack them, because their readers make the breakdown themselves.

import { OWN_SCOPE } from '../../../telemetry/readable-span.ts';
import { drawWait, MIN_WAIT_MS, SAMPLED_WAITS } from '../../../telemetry/wait-span.ts';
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

const PART_CAUSES: Readonly<Partial<Record<PathPart, string>>> = {
  ...SAMPLED_WAITS,
  'generator busy': 'The response had arrived, but the load generator was busy.',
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
 * there, so their waits become children of the root. The generator has exported the waits that it knows.
 */
export function waitSpans(spans: readonly ReceivedSpan[], isExported: boolean): ReceivedSpan[] {
  const trace = assemble(spans[0]?.traceId ?? '', spans);
  const root = awaitedSpans(trace);
  if (root === undefined) return [];
  const placed = new Map(flatten(root).map((each) => [each.span, each]));
  return listWaits(trace, root.span).flatMap((wait): ReceivedSpan[] => {
    if (isExported && Object.hasOwn(SAMPLED_WAITS, wait.name)) return [];
    const parent = isExported && !isForeign(wait.span) ? root : (placed.get(wait.span) ?? root);
    // The clock of the parent's process may differ from that of the trace.
    const originMs = parent.span.startMs - parent.fromUs / 1_000;
    const times = { startMs: originMs + wait.fromUs / 1_000, endMs: originMs + wait.toUs / 1_000 };
    // A service has not sent this span, so it must not appear under that service's name.
    const { service, instance, resource } = isForeign(parent.span) ? root.span : parent.span;
    return [{ ...drawWait(parent.span, { ...wait, ...times }, root.span), service, instance, resource, scope: OWN_SCOPE }];
  });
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
  return waits.filter(({ fromUs, toUs }) => toUs - fromUs >= 1_000 * MIN_WAIT_MS);
}

function flatten(awaited: Awaited): Awaited[] {
  return [awaited, ...awaited.children.flatMap(flatten)];
}
