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
import { type Cell, hang, shownLength, type Style, table, wrapFacts } from '../layout/text.ts';
import { fit, safeLine } from '../../../../runtime/plain-text.ts';
import { labelLoad } from '../load-labels.ts';

/** Phases and percentiles that the terminal shows. The page also shows the other phases and p99.9. */
const PHASES_SHOWN: readonly Phase[] = ['baseline', 'fault'];
const BUCKETS_SHOWN: readonly PathBucket[] = ['p50', 'p90', 'p99', 'slowest'];

/** A part gets a row only if it has at least this share of the time in some column. */
const MIN_SHARE = 0.005;
const INDENT = 4;
const GAP = '    ';
/** Names are cut to make room for the columns, but never to fewer characters than this. */
const MIN_NAME_WIDTH = 32;
const MAX_HEAD_WIDTH = 24;

/** A breakdown of time, with the head of its column. */
type Column = Omit<CriticalPath, 'bucket'> & { readonly head: string };

/** Returns the tables of where the time went. Empty if nothing was traced. */
export function pathTable({ traces, configuration, routes }: ScenarioResult, style: Style, width: number): string[] {
  if (traces === undefined) return [];
  const { criticalPaths, failedPaths = [] } = traces;
  const all = [...criticalPaths, ...failedPaths];
  const where = destinationLines(traces, style, width);
  // Skip the table if the service sent no spans, because it would have a single row with 100 %.
  if (all.length > 0 && !all.some(isNamed)) return where;
  const loads = [...new Set(all.map(({ load }) => load))];
  const title = `  ${style.strong('where the time went')}`;
  const facts = [...traceFacts(traces), ...(loads.length > 0 ? ['each column is the mean of its traces'] : [])];
  const note = wrapFacts(facts, ',', width - INDENT).map((line) => `${' '.repeat(INDENT)}${style.faint(line)}`);
  const tables = loads.flatMap((load) => {
    const ok = shownPhases(criticalPaths.filter((path) => path.load === load && BUCKETS_SHOWN.includes(path.bucket))).map(
      (path) => ({ ...path, head: path.bucket }),
    );
    const failed = shownPhases(failedPaths.filter((path) => path.load === load && isNamed(path))).map((path) => ({
      ...path,
      head: path.code,
    }));
    if (ok.length + failed.length === 0) return [];
    return [
      ...(loads.length > 1 ? [`  ${style.faint(labelLoad(load, { configuration, routes }))}`] : []),
      ...loadTable(ok, '', style, width),
      ...loadTable(failed, 'failed, ', style, width),
    ];
  });
  return [title, ...tables, ...note, ...where];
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

/** Returns the breakdown table of one load, with its phases side by side if they fit. */
function loadTable(all: readonly Column[], title: string, style: Style, width: number): string[] {
  if (all.length === 0) return [];
  const phases = [...Map.groupBy(all, ({ phase }) => phase).values()];
  const fits = (lines: readonly string[]): boolean => Math.max(...lines.map(shownLength)) <= width;
  const tableOf = (columns: readonly Column[]): string[] => {
    const lines = sideBySide([columns], title, style, width);
    return fits(lines) || columns.length === 1 ? lines : [...tableOf(columns.slice(0, 1)), ...tableOf(columns.slice(1))];
  };
  const wide = sideBySide(phases, title, style, width);
  const notes = pathNotes(all).flatMap((text) => hang(`${' '.repeat(INDENT)}- `, text, width));
  return [...(fits(wide) ? wide : phases.flatMap(tableOf)), ...notes];
}

function sideBySide(phases: readonly (readonly Column[])[], title: string, style: Style, width: number): string[] {
  const parts = partsOf(phases.flat(), MIN_SHARE);
  const blocks = phases
    .map((columns) => [style.strong(`${title}${columns[0]?.phase}`), ...phaseBlock(columns, parts, style, width)])
    .reduce((left, right) => joined(left, right));
  const room = Math.max(MIN_NAME_WIDTH + INDENT, width - GAP.length - Math.max(...blocks.map(shownLength)));
  const words = [[''], [''], ...['response time', ...parts].map((text) => [text]), [{ text: 'traces', paint: style.faint }]];
  return joined(table(words, { align: 'l', indent: INDENT, width: room }), blocks);
}

function phaseBlock(columns: readonly Column[], parts: readonly PathPart[], style: Style, width: number): string[] {
  const rows: (readonly (Cell | string)[])[] = [
    columns.map(({ head }) => ({ text: fit(head, MAX_HEAD_WIDTH), paint: style.faint })),
    columns.map(({ responseMs }) => formatLatency(responseMs)),
    ...parts.map((part) =>
      columns.map((path): Cell => {
        const share = shareOf(path, part);
        const isMost = share === Math.max(...path.shares.map((each) => each.share));
        return { text: formatPercent(share), ...(isMost ? { paint: style.strong } : {}) };
      }),
    ),
    columns.map(({ traces }) => ({ text: formatCount(traces), paint: style.faint })),
  ];
  return table(rows, { align: 'r'.repeat(columns.length), indent: 0, width });
}

function destinationLines(traces: ScenarioTraces, style: Style, width: number): string[] {
  const places = tracePlaces(traces);
  const link = slowestLink({ ...traces, page: tracePageOf(traces) });
  if (places.length === 0) return [];
  const [first = '', ...rest] = hang('  traces ', places, width);
  // Do not wrap the link, because it could then not be clicked.
  return [first.replace('traces', style.strong('traces')), ...rest, ...(link === undefined ? [] : [`    the slowest: ${link}`])];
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

function joined(left: readonly string[], right: readonly string[]): string[] {
  const leftWidth = Math.max(...left.map(shownLength));
  return left.map((line, at) => `${line}${' '.repeat(leftWidth - shownLength(line))}${GAP}${right[at] ?? ''}`.trimEnd());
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
