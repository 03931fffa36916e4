// Table of where requests spent their time, by phase and percentile.

import {
  type CriticalPath,
  type PathBucket,
  type PathPart,
  type Phase,
  type ScenarioResult,
  type ScenarioTraces,
} from '../result/schema.ts';
import { partsOf } from '../result/path-parts.ts';
import { formatCount, formatLatency } from './numbers.ts';
import { type Cell, shownLength, type Style, table, wrapFacts } from './text.ts';

/** The page also shows the other phases and p99.9. */
const PHASES_SHOWN: readonly Phase[] = ['baseline', 'fault'];
const BUCKETS_SHOWN: readonly PathBucket[] = ['p50', 'p90', 'p99', 'slowest'];

/** Parts with a smaller share in all columns have no row. */
const LEAST_SHARE = 0.005;
const INDENT = 4;

/** Empty if nothing was traced. */
export function pathTable({ traces }: ScenarioResult, style: Style, width: number): string[] {
  if (traces === undefined) return [];
  // Without spans of its own, a service would have a single row with 100 %.
  const isNamed = ({ shares }: CriticalPath) => shares.some(({ part, share }) => part !== 'other' && share >= LEAST_SHARE);
  if (traces.criticalPaths.length > 0 && !traces.criticalPaths.some(isNamed)) return [];
  const loads = [...new Set(traces.criticalPaths.map(({ load }) => load))];
  const title = `  ${style.strong('where the time went')}`;
  const facts = [...traceFacts(traces), ...(loads.length > 0 ? ['each column is the mean of its traces'] : [])];
  const note = wrapFacts(facts, ',', width - INDENT).map((line) => `${' '.repeat(INDENT)}${style.faint(line)}`);
  const tables = loads.map((load) =>
    loadTable(
      traces.criticalPaths.filter((path) => path.load === load),
      style,
      width,
    ),
  );
  return [
    title,
    ...tables.flatMap((lines, at) => [...(loads.length > 1 ? [`  ${style.faint(loads[at] ?? '')}`] : []), ...lines]),
    ...note,
  ];
}

/** Shows phases side by side if they fit. */
function loadTable(paths: readonly CriticalPath[], style: Style, width: number): string[] {
  const shown = paths.filter(({ phase, bucket }) => PHASES_SHOWN.includes(phase) && BUCKETS_SHOWN.includes(bucket));
  // Without these phases, show the first one.
  const first = paths[0]?.phase;
  const all = shown.length > 0 ? shown : paths.filter(({ phase, bucket }) => phase === first && BUCKETS_SHOWN.includes(bucket));
  const phases = [...new Set(all.map(({ phase }) => phase))].map((phase) => all.filter((path) => path.phase === phase));
  const wide = sideBySide(phases, style, width);
  if (Math.max(0, ...wide.map(shownLength)) <= width) return wide;
  return phases.flatMap((columns) => sideBySide([columns], style, width));
}

function sideBySide(phases: readonly (readonly CriticalPath[])[], style: Style, width: number): string[] {
  const parts = partsOf(phases.flat(), LEAST_SHARE);
  const words = [[''], [''], ...['response time', ...parts].map((text) => [text]), [{ text: 'traces', paint: style.faint }]];
  const names = table(words, { align: 'l', indent: INDENT, width });
  return phases
    .map((columns) => [style.strong(columns[0]?.phase ?? ''), ...phaseBlock(columns, parts, style, width)])
    .reduce(joined, names);
}

function phaseBlock(columns: readonly CriticalPath[], parts: readonly PathPart[], style: Style, width: number): string[] {
  const rows: (readonly (Cell | string)[])[] = [
    columns.map(({ bucket }) => ({ text: bucket, paint: style.faint })),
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

function joined(left: readonly string[], right: readonly string[]): string[] {
  const leftWidth = Math.max(...left.map(shownLength));
  return left.map((line, at) => `${line}${' '.repeat(leftWidth - shownLength(line))}    ${right[at] ?? ''}`.trimEnd());
}

export function shareOf({ shares }: CriticalPath, part: PathPart): number {
  return shares.find((each) => each.part === part)?.share ?? 0;
}

/** Such as '62%', '0.3%', or '–' for nothing. */
export function formatPercent(share: number): string {
  const percent = share * 100;
  if (percent < 0.05) return '–';
  return `${percent < 0.95 ? percent.toFixed(1) : Math.round(percent)}%`;
}

/** Such as 'p99: 62% fsync, 20% network'. */
export function pathSentence({ bucket, shares }: CriticalPath): string {
  return `${bucket}: ${mostOf(shares)}`;
}

/** Such as '62% fsync, 40% network'. The second part needs at least half of the first's share. */
export function mostOf(shares: CriticalPath['shares'], afterFirstShare = ''): string {
  const [most, next] = shares.toSorted((a, b) => b.share - a.share);
  if (most === undefined) return 'nothing';
  const shown = next !== undefined && next.share >= most.share / 2 ? [most, next] : [most];
  return shown.map(({ part, share }, at) => `${formatPercent(share)}${at === 0 ? afterFirstShare : ''} ${part}`).join(', ');
}

export function traceFacts({ kept, incomplete, spansDropped, spansLost }: ScenarioTraces): string[] {
  return [
    `${formatCount(kept)} ${kept === 1 ? 'trace' : 'traces'} kept`,
    ...(kept === 0 ? [] : [incomplete === 0 ? 'all complete' : `${formatCount(incomplete)} incomplete`]),
    ...(spansDropped > 0 ? [`${formatCount(spansDropped)} spans dropped by the receiver`] : []),
    ...(spansLost > 0 ? [`${formatCount(spansLost)} spans lost by the processes`] : []),
  ];
}
