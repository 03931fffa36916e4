// Table of where requests spent their time, by phase and percentile.

import { tracePageOf } from '../../../result/parts/traces.ts';
import {
  type CriticalPath,
  type KeptTrace,
  type PathBucket,
  type PathPart,
  type Phase,
  type ScenarioResult,
  type ScenarioTraces,
} from '../../../result/schema.ts';
import { partsOf } from '../../../result/path-parts.ts';
import { formatCount, formatLatency, formatPercent, plural } from '../../../../runtime/numbers.ts';
import { pathNotes } from './path-notes.ts';
import {
  type Block,
  drawing,
  type MarkedCell,
  numberColumn,
  paragraph,
  type Row,
  section,
  sentenceList,
  type Table,
  textColumn,
} from '../layout/block.ts';
import { fixedLines } from '../layout/fit-screen.ts';
import { series } from '../layout/phrase.ts';
import { terminalLines } from '../layout/terminal-renderer.ts';
import { shownLength, styleOf } from '../layout/text.ts';
import { fit, safeLine } from '../../../../runtime/plain-text.ts';
import { labelLoad } from '../load-labels.ts';

/** Phases and percentiles that the terminal shows. The page also shows the other phases and p99.9. */
const PHASES_SHOWN: readonly Phase[] = ['baseline', 'fault'];
const BUCKETS_SHOWN: readonly PathBucket[] = ['p50', 'p90', 'p99', 'slowest'];

/** A part gets a row only if it has at least this share of the time in some column. */
const MIN_SHARE = 0.005;
const INDENT = 4;
/** Names are cut to make room for the columns, but never to fewer characters than this. */
const MIN_NAME_WIDTH = 32;
const MAX_HEAD_WIDTH = 24;

/** A breakdown of time, with the head of its column. */
type Column = Omit<CriticalPath, 'bucket'> & { readonly head: string };

/** Returns the tables of where the time went. Empty if nothing was traced. */
export function pathBlocks({ traces, routes }: ScenarioResult, width: number): Block[] {
  if (traces === undefined) return [];
  const { criticalPaths, failedPaths = [] } = traces;
  const all = [...criticalPaths, ...failedPaths];
  // Skip the table if the service sent no spans, because it would have a single row with 100 %.
  if (all.length > 0 && !all.some(isNamed)) return destinationBlocks(traces);
  const loads = new Set(all.map(({ load }) => load));
  const blocks: Block[] = [];
  for (const load of loads) {
    const ok = shownPhases(criticalPaths.filter((path) => path.load === load && BUCKETS_SHOWN.includes(path.bucket)));
    const failed = shownPhases(failedPaths.filter((path) => path.load === load && isNamed(path)));
    if (ok.length + failed.length === 0) continue;
    if (loads.size > 1) blocks.push(paragraph(labelLoad(load, { routes }), { tone: 'faint' }));
    const okColumns = ok.map((path) => ({ ...path, head: path.bucket }));
    const failedColumns = failed.map((path) => ({ ...path, head: path.code }));
    blocks.push(...fitTables('', okColumns, width), sentenceList('-', pathNotes(okColumns)));
    blocks.push(...fitTables('failed', failedColumns, width), sentenceList('-', pathNotes(failedColumns)));
  }
  const facts = traceFacts(traces);
  if (loads.size > 0) facts.push('each column is the mean of its traces');
  blocks.push(paragraph(series(facts), { indent: INDENT, tone: 'faint' }));
  return [section('where the time went', blocks), ...destinationBlocks(traces)];
}

/** Whether a breakdown has anything to show: an exception, or a visible part other than 'other'. */
export function isNamed({ shares, exceptions }: Pick<CriticalPath, 'shares' | 'exceptions'>): boolean {
  return exceptions !== undefined || shares.some(({ part, share }) => part !== 'other' && share >= MIN_SHARE);
}

/** Returns the breakdowns of the baseline and fault phases. If there are none, returns those of the first phase. */
function shownPhases<Path extends Pick<CriticalPath, 'phase'>>(paths: readonly Path[]): Path[] {
  const shown = paths.filter(({ phase }) => PHASES_SHOWN.includes(phase));
  return shown.length > 0 ? shown : paths.filter(({ phase }) => phase === paths[0]?.phase);
}

/** Returns one table if the columns fit side by side. Otherwise each phase gets a table, or even each column. */
function fitTables(name: string, columns: readonly Column[], width: number): Table[] {
  if (columns.length === 0) return [];
  const phases = [...Map.groupBy(columns, ({ phase }) => phase).values()];
  const narrowest = terminalLines([pathTable(name, phases.flat(), MIN_NAME_WIDTH)], styleOf(false), Infinity);
  if (columns.length === 1 || narrowest.every((line) => shownLength(line) <= width))
    return [pathTable(name, phases.flat(), Infinity)];
  const groups = phases.length > 1 ? phases : [columns.slice(0, 1), columns.slice(1)];
  return groups.flatMap((group) => fitTables(name, group, width));
}

function pathTable(name: string, columns: readonly Column[], maxNameWidth: number): Table {
  const heads = columns.map(({ head, phase }) => ({ ...numberColumn(fit(head, MAX_HEAD_WIDTH)), above: phase }));
  const rows: Row[] = [{ cells: ['response time', ...columns.map(({ responseMs }) => formatLatency(responseMs))] }];
  for (const part of partsOf(columns, MIN_SHARE))
    rows.push({ cells: [fit(part, maxNameWidth), ...columns.map((path) => shareCell(path, part))] });
  const counts = ['traces', ...columns.map(({ traces }) => formatCount(traces))];
  rows.push({ cells: counts.map((text) => ({ text, tone: 'faint' })) });
  return { kind: 'table', indent: INDENT, isNamed: true, columns: [textColumn(name), ...heads], rows };
}

/** Emphasises the largest share of a column. */
function shareCell(path: Column, part: PathPart): MarkedCell {
  const share = shareOf(path, part);
  const isLargest = path.shares.every((each) => each.share <= share);
  return { text: formatPercent(share), tone: isLargest ? 'strong' : undefined };
}

function destinationBlocks(traces: ScenarioTraces): Block[] {
  const places = tracePlaces(traces);
  if (places.length === 0) return [];
  const destination = paragraph(`traces ${places.join(', ')}`);
  const link = slowestLink({ ...traces, page: tracePageOf(traces) });
  // Do not wrap the link, because it could then not be clicked.
  return link === undefined ? [destination] : [destination, drawing(() => [fixedLines([`    the slowest: ${link}`])])];
}

/** Says where traces went or came from: 'sent to otlp=URL' and 'read from URL'. Empty if they are only in the result. */
export function tracePlaces(traces: ScenarioTraces): string[] {
  const { readFrom } = traces;
  return [...describeExport(traces), ...(readFrom === undefined ? [] : [`read from ${readFrom}`])];
}

function describeExport({ sentTo, spansLost, lostBecause = `traces go to ${sentTo}` }: ScenarioTraces): string[] {
  if (sentTo === undefined) return [];
  if (spansLost === 0) return [`sent to ${sentTo}`];
  return [`incomplete, ${plural(spansLost, 'span')} lost: ${safeLine(lostBecause)}`];
}

/** Returns a link to the slowest trace, preferring complete traces after the warm-up. Undefined if no viewer is known. */
export function slowestLink({ page, list }: Pick<ScenarioTraces, 'page' | 'list'>): string | undefined {
  const rank = ({ phase, missing }: KeptTrace): number => Number(phase === 'warmup') + 2 * Number(missing !== undefined);
  const [slowest] = list.toSorted((a, b) => rank(a) - rank(b) || b.responseMs - a.responseMs);
  return slowest && page?.replace('{traceId}', slowest.traceId);
}

export function shareOf({ shares }: Pick<CriticalPath, 'shares'>, part: PathPart): number {
  return shares.find((each) => each.part === part)?.share ?? 0;
}

/** Describes a breakdown, such as 'p99: 62% fsync, 40% network'. */
export function pathSentence(head: string, shares: CriticalPath['shares']): string {
  return `${head}: ${mostOf(shares)}`;
}

/** Returns the largest part, and the second one if its share is at least half as large. */
export function largestShares(shares: Readonly<CriticalPath['shares']>): CriticalPath['shares'] {
  const largest = shares.toSorted((a, b) => b.share - a.share).slice(0, 2);
  return largest.filter(({ share }) => share >= (largest[0]?.share ?? 0) / 2);
}

/** Names the largest parts, such as '62% fsync, 40% network'. */
export function mostOf(shares: CriticalPath['shares']): string {
  const parts = largestShares(shares).map(({ part, share }) => `${formatPercent(share)} ${part}`);
  return parts.join(', ') || 'nothing';
}

export function traceFacts({ kept, incomplete, spansDropped, spansLost }: ScenarioTraces): string[] {
  return [
    `${plural(kept, 'trace')} kept`,
    ...(kept === 0 ? [] : [incomplete === 0 ? 'all complete' : `${formatCount(incomplete)} incomplete`]),
    ...(spansDropped > 0 ? [`${formatCount(spansDropped)} spans dropped by the receiver`] : []),
    ...(spansLost > 0 ? [`${formatCount(spansLost)} spans lost by the processes`] : []),
  ];
}
