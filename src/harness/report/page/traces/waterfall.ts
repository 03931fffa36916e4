// Shows a trace as a waterfall with a row per span. Rows open to show attributes, without scripts.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { SpanName } from '../../../../telemetry/catalogue.ts';
import type { AttributeValue } from '../../../../telemetry/span.ts';
import type { FaultWindow, PathPart } from '../../../result/schema.ts';
import { type AssembledTrace, rootOf, SpanChildren } from '../../../observe/traces/assembly.ts';
import { type Placed, placeChild, placeRoot } from '../../../observe/traces/placement.ts';
import { kindOf, type ReceivedSpan } from '../../../observe/traces/received-span.ts';
import { partByKind } from '../../../observe/traces/self-time.ts';
import { describeSpan, isForeign, statementOf } from '../../../observe/traces/span-names.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import type { PartClass } from './path-bars.ts';

/** Maximum number of spans in a waterfall, and maximum indentation depth. */
const MAX_ROWS = 200;
const MAX_DEPTH = 9;
/** Width of the time axis in SVG units, and the minimum width of a bar. */
const WIDTH = 1_000;
const MIN_WIDTH = 2;
/** A span's details mention its clock correction if that is at least this many milliseconds. */
const MOVED_MS = 1;

interface Row {
  readonly placed: Placed;
  readonly depth: number;
  /** Whether the span is part of a Raft replication to another node. */
  readonly isPeer: boolean;
}

/** Range of the time axis, in milliseconds since the epoch. */
interface Stretch {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Draws the waterfall of one trace. The times of `faults` are in milliseconds since the Unix epoch. */
export function waterfall(trace: AssembledTrace, faults: readonly FaultWindow[], classOf: PartClass): Markup {
  const stretch = stretchOf(trace);
  const rows = rowsOf(trace, stretch);
  const overlapping = faults.filter(({ startMs, endMs }) => startMs < stretch.toMs && endMs > stretch.fromMs);
  const shades = overlapping.map(
    ({ startMs, endMs }) => markup`<rect class="fault" ${place(startMs - stretch.fromMs, endMs - stretch.fromMs, stretch)}/>`,
  );
  const left = trace.spans.length - rows.length;
  return markup`${overlapping.map((fault) => markup`<p class="note during"><i class="swatch during"></i>${during(fault, stretch)}</p>`)}
<p class="ticks" aria-hidden="true"><span>0</span><span>${formatDuration((stretch.toMs - stretch.fromMs) / 2)}</span><span>${formatDuration(stretch.toMs - stretch.fromMs)}</span></p>
<ol class="spans">${rows.map((row) => rowMarkup(row, stretch, shades, classOf))}</ol>${left > 0 && markup`<p class="note">${left} more spans are in the file.</p>`}`;
}

function during({ kind, nodes, target, startMs, endMs }: FaultWindow, { fromMs, toMs }: Stretch): string {
  const limits = [
    ...(startMs > fromMs ? [`from ${formatDuration(startMs - fromMs)}`] : []),
    ...(endMs < toMs ? [`until ${formatDuration(endMs - fromMs)}`] : []),
  ];
  return `${kind} of ${nodes.join(', ') || target}, ${limits.join(' ') || 'during the whole request'}`;
}

/** Sorts rows depth first. Spans without a known parent come last and are not indented. */
function rowsOf({ spans }: AssembledTrace, { fromMs }: Stretch): Row[] {
  const rows: Row[] = [];
  const seen = new Set<string>();
  const children = new SpanChildren(spans);
  const visit = (placed: Placed, depth: number, isPeer: boolean): void => {
    const { span } = placed;
    if (seen.has(span.spanId) || rows.length >= MAX_ROWS) return;
    seen.add(span.spanId);
    rows.push({ placed, depth: Math.min(depth, MAX_DEPTH), isPeer });
    const own = children.of(span);
    for (const child of own) visit(placeChild(child, placed, own), depth + 1, isPeer || kindOf(span) === 'raft.replicate');
  };
  for (const top of topsOf(spans)) visit(placeRoot(top, fromMs), 0, false);
  return rows;
}

function topsOf(spans: readonly ReceivedSpan[]): readonly ReceivedSpan[] {
  const ids = new Set(spans.map(({ spanId }) => spanId));
  return spans.filter(({ parentSpanId }) => parentSpanId === undefined || !ids.has(parentSpanId));
}

/** Returns the time range of the root, or of all spans if the trace has no root. */
function stretchOf({ spans }: AssembledTrace): Stretch {
  const all = rootOf(spans) === undefined ? spans : [rootOf(spans) as ReceivedSpan];
  const fromMs = all.reduce((least, { startMs }) => Math.min(least, startMs), Infinity);
  const toMs = all.reduce((most, { endMs }) => Math.max(most, endMs), -Infinity);
  return { fromMs, toMs: Math.max(toMs, fromMs + 0.001) };
}

function rowMarkup({ placed, depth, isPeer }: Row, stretch: Stretch, shades: Part, classOf: PartClass): Markup {
  const { span, fromUs, toUs } = placed;
  const { instance, service, error, attributes } = span;
  const [fromMs, toMs] = [fromUs / 1_000, toUs / 1_000];
  const peer = attributes['windtunnel.peer.id'];
  const who = [isForeign(span) ? service : instance || service, ...(peer === undefined ? [] : [`→ ${peer}`])].join(' ');
  const words = `level ${depth + 1}, begins at ${signed(fromMs)}`;
  return markup`<li class="d${depth}"><details><summary><span class="name">${shortName(span)} <i>${who}</i>${error !== undefined && markup` <strong class="bad">✗ ${error}</strong>`}<span class="unseen">, ${words}</span></span><svg viewBox="0 0 ${WIDTH} 1" preserveAspectRatio="none" aria-hidden="true">${shades}<rect class="${classOf(partOf(span, isPeer))}" ${place(fromMs, toMs, stretch)}/></svg><span class="took">${formatDuration(toMs - fromMs)}</span></summary>${attributeList(placed, stretch)}</details></li>
`;
}

/** Returns a span's name for its row. An RPC's service prefix is left out, because it would fill the row. */
function shortName(span: ReceivedSpan): string {
  const { name, attributes } = span;
  // Show the statement's text, because a database driver may give all its spans the same name.
  const statement = isForeign(span) ? statementOf(span) : undefined;
  if (statement !== undefined) return statement;
  return name === attributes['rpc.method'] ? name.slice(name.lastIndexOf('/') + 1) : name;
}

function attributeList({ span, shiftMs }: Placed, { fromMs }: Stretch): Markup {
  const { attributes, events = [], error } = span;
  const movedMs = shiftMs + fromMs;
  const entries: [string, AttributeValue][] = [
    ...(error === undefined ? [] : [['error', error] as [string, string]]),
    ...Object.entries(attributes),
    ...(Math.abs(movedMs) < MOVED_MS
      ? []
      : [['clock', `moved by ${signed(movedMs)}, to fit inside its parent span, because clocks differ`] as [string, string]]),
  ];
  return markup`<dl>${entries.map(([key, value]) => markup`<dt>${key}</dt><dd>${String(value)}</dd>`)}${events.map(({ name, timeMs, attributes: own }) => markup`<dt>${signed(timeMs + shiftMs)}</dt><dd>${name}${Object.entries(own).map(([key, value]) => ` ${key}=${value}`)}</dd>`)}${entries.length + events.length === 0 && markup`<dt>no attributes</dt>`}</dl>`;
}

/** Returns the SVG attributes that position a bar. Times are milliseconds from the start of the axis. */
function place(fromMs: number, toMs: number, stretch: Stretch): Markup {
  const lengthMs = stretch.toMs - stretch.fromMs;
  const at = (ms: number) => Math.round((WIDTH * Math.min(lengthMs, Math.max(0, ms))) / lengthMs);
  const x = Math.min(WIDTH - MIN_WIDTH, at(fromMs));
  return markup`x="${x}" width="${Math.max(MIN_WIDTH, at(toMs) - x)}" height="1"`;
}

function signed(ms: number): string {
  return ms < 0 ? `-${formatDuration(-ms)}` : formatDuration(ms);
}

/** Returns the part of the critical path to which the span mostly belongs, for its colour. */
function partOf(span: ReceivedSpan, isPeer: boolean): PathPart {
  if (span.error !== undefined) return 'failed attempts';
  if (isForeign(span)) return describeSpan(span).part;
  const wrapper = kindOf(span);
  return partByKind(span, isPeer) ?? (wrapper && WRAPPERS[wrapper]) ?? (span.kind === 'server' ? 'server' : 'other');
}

/** The part whose colour is used for a span that wraps several parts of the breakdown. */
const WRAPPERS: Readonly<Partial<Record<SpanName, PathPart>>> = {
  'load.operation': 'generator wait',
  'client.execute': 'other',
  'retry.attempt': 'network',
};
