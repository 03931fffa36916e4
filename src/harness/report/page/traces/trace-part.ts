// Explains slow requests: where the time went, and the kept traces with waterfalls.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, plural } from '../../../../runtime/numbers.ts';
import { tracePageOf } from '../../../result/parts/traces.ts';
import { mostOf, traceFacts } from '../../text/causes/path-table.ts';
import { plainDeep } from '../../text/layout/text.ts';
import type { CriticalPath, FaultWindow, KeptTrace, ScenarioResult } from '../../../result/schema.ts';
import { assemble } from '../../../observe/traces/assembly.ts';
import { sharesOfTrace } from '../../../observe/traces/path-shares.ts';
import type { ReceivedSpan } from '../../../observe/traces/received-span.ts';
import type { FileLink } from '../html/file-link.ts';
import { type Markup, markup, type Part, trusted } from '../html/markup.ts';
import { type PartClass, partClasses, pathBars } from './path-bars.ts';
import { waterfall } from './waterfall.ts';
import { showOperation } from '../../../result/shown-names.ts';
import { labelLoad } from '../../text/load-labels.ts';

/** The spans of a scenario's trace file, by trace id. */
export type ScenarioSpans = ReadonlyMap<string, readonly ReceivedSpan[]>;

export interface TraceContext {
  readonly spans: ScenarioSpans | undefined;
  /** Limit for the size of all waterfalls on the page. Traces that do not fit are only in the file. */
  readonly mostBytes: number;
}

/** Kinds of parts that lie outside the system. They alone are worth a section only if one of them has this share. */
const OUTSIDE: ReadonlySet<string | undefined> = new Set(['generator', 'network']);
const MIN_OUTSIDE_SHARE = 0.5;

export function pathPart({ traces, routes }: ScenarioResult): Part {
  if (traces === undefined) return undefined;
  // Without spans of the system, the bars would only divide the time among the generator, the network and `other`.
  const explains = (path: Pick<CriticalPath, 'phase' | 'shares' | 'exceptions'>): boolean =>
    path.phase !== 'warmup' &&
    (path.exceptions !== undefined ||
      path.shares.some(({ part, kind, share }) => part !== 'other' && (!OUTSIDE.has(kind) || share >= MIN_OUTSIDE_SHARE)));
  if (![...traces.criticalPaths, ...(traces.failedPaths ?? [])].some(explains)) return undefined;
  return markup`<section class="part"><h3>Where the time went <span class="note">from the scheduled start of a request to its end; each chart has its own scale</span></h3>
${pathBars(traces, { routes })}</section>`;
}

/** Shows the traces that `shownTraces` chose. The section is folded until a reader or a link opens it. */
export function tracePart(
  { traces }: ScenarioResult,
  link: FileLink,
  { spans }: TraceContext,
  { groups, kept }: ShownTraces,
): Part {
  if (traces === undefined) return undefined;
  const left = traces.list.length - kept.length;
  const file = traces.file !== undefined && [link(traces.file), ', OTLP as JSON, as collectors read it'];
  return markup`<section class="part traces"><details><summary><h3>Traces <span class="note">${traceFacts(traces).join(', ')}</span></h3></summary>
${groups.length > 0 && markup`<p class="note">Click a trace to see its spans, and a span to see its attributes.</p>`}
${groups}
${left > 0 && markup`<p class="note">${groups.length > 0 ? `${formatCount(left)} more are` : 'The spans are'} in ${file !== false ? file : 'no file'}${spans === undefined && traces.file !== undefined && '; this page was made without that file'}.</p>`}
${left === 0 && file !== false && markup`<p class="note">All of them are in ${file}.</p>`}</details></section>`;
}

export interface ShownTraces {
  /** One element per phase. */
  readonly groups: readonly Markup[];
  readonly kept: readonly KeptTrace[];
}

/** Chooses the most useful traces that fit, and groups them by phase. */
export function shownTraces(scenario: ScenarioResult, { spans, mostBytes }: TraceContext): ShownTraces {
  if (spans === undefined) return { groups: [], kept: [] };
  const { traces, faults, startedAt, phases } = scenario;
  const linkOf = traceLink(traces && tracePageOf(traces));
  const classOf = partClasses(traces ?? { criticalPaths: [] });
  const list = traces?.list ?? [];
  const startedMs = Date.parse(startedAt);
  const absolute = faults.map((fault) => ({ ...fault, startMs: startedMs + fault.startMs, endMs: startedMs + fault.endMs }));
  const linked = scenario.diagnosis?.findings.flatMap(({ link }) => (link.to === 'trace' ? [link.traceId] : [])) ?? [];
  const hasLoads = new Set(list.map(({ load }) => load)).size > 1;
  const shown: { readonly kept: KeptTrace; readonly part: Markup }[] = [];
  let bytes = 0;
  for (const kept of byUse(list, linked)) {
    const part = details(kept, spans, absolute, hasLoads ? labelLoad(kept.load, scenario) : undefined, { linkOf, classOf });
    bytes += part.text.length;
    if (bytes > mostBytes) break;
    shown.push({ kept, part });
  }
  // The warm-up comes last, because it matters least. The fault phase starts expanded.
  const order = [...new Set(phases.map(({ phase }) => phase))].filter((phase) => shown.some(({ kept }) => kept.phase === phase));
  order.sort((a, b) => Number(a === 'warmup') - Number(b === 'warmup'));
  const open = order.includes('fault') ? 'fault' : order[0];
  const groups = order.map((phase) => {
    const own = shown.filter(({ kept }) => kept.phase === phase).sort((a, b) => b.kept.responseMs - a.kept.responseMs);
    return markup`<details class="phase"${phase === open && trusted(' open')}><summary><strong>${phase}</strong> <span class="note">${plural(own.length, 'trace')}</span></summary>
${own.map(({ part }) => part)}</details>`;
  });
  return { groups, kept: shown.map(({ kept }) => kept) };
}

/**
 * Sorts traces by usefulness. Traces that findings link to come first. The others take turns: one trace for each load, phase and
 * reason for keeping it, then a second for each, and so on. The warm-up comes last.
 */
function byUse(list: readonly KeptTrace[], linked: readonly string[]): KeptTrace[] {
  const counts = new Map<string, number>();
  const ranked = list.map((kept) => {
    const key = JSON.stringify([kept.load, kept.phase, kept.keptFor[0]]);
    const rank = counts.get(key) ?? 0;
    counts.set(key, rank + 1);
    if (linked.includes(kept.traceId)) return { kept, rank: -1 };
    return { kept, rank: kept.phase === 'warmup' ? rank + list.length : rank };
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ kept }) => kept);
}

/** Links a trace's id to its page, but only over HTTP(S): results are untrusted input. */
function traceLink(page: string | undefined): (traceId: string) => Part {
  return (traceId) =>
    page !== undefined && /^https?:\/\//.test(page)
      ? markup`<a href="${page.replace('{traceId}', traceId)}">${traceId}</a>`
      : traceId;
}

function details(
  kept: KeptTrace,
  all: ScenarioSpans,
  faults: readonly FaultWindow[],
  loadLabel: string | undefined,
  { linkOf, classOf }: { readonly linkOf: (traceId: string) => Part; readonly classOf: PartClass },
): Markup {
  const { traceId, keptFor, operation, phase, outcome, code, startMs, responseMs, serviceMs, missing = [] } = kept;
  const trace = assemble(traceId, plainDeep(all.get(traceId) ?? []));
  return markup`<details class="trace" id="${`trace-${traceId}`}"><summary><strong>${formatDuration(responseMs)}</strong> ${showOperation(operation)}${loadLabel !== undefined && ` of ${loadLabel}`} <span class="reasons">${keptFor.map((reason) => markup`<span>${reason}</span>`)}</span> <span class="note">${phase}, at ${formatDuration(Math.max(0, startMs))}${outcome !== 'ok' && `, ${code ?? outcome}`}${missing.length > 0 && ', incomplete'}</span></summary>
<p class="note">${missing.length === 0 && markup`<strong>${mostOf(sharesOfTrace(trace))}</strong>, `}sent after ${formatDuration(Math.max(0, responseMs - serviceMs))}, trace ${linkOf(traceId)}</p>
${missing.length > 0 && markup`<p class="bad">Missing: ${missing.join('; ')}</p>`}${trace.spans.length > 0 ? waterfall(trace, faults, classOf) : markup`<p class="note">None of its spans are in the file.</p>`}</details>`;
}
