// Shows where the time went, with a bar and a table for each percentile and each kind of failure.

import { formatDuration } from '../../../../runtime/duration.ts';
import { callWords, pathNotes } from '../../text/causes/path-notes.ts';
import { isNamed, pathSentence, shareOf } from '../../text/causes/path-table.ts';
import { formatPercent } from '../../../../runtime/numbers.ts';
import { isKnownPart, partsOf } from '../../../result/path-parts.ts';
import { type CriticalPath, type PathPart, type PathShare, PHASES, type ScenarioTraces } from '../../../result/schema.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { meaningOf } from './part-meanings.ts';
import { dataTable } from '../html/tables.ts';
import { labelLoad, type LoadContext } from '../../text/load-labels.ts';

type Breakdowns = Pick<ScenarioTraces, 'criticalPaths' | 'failedPaths'>;
/** A breakdown with the name of its bar: a percentile, or an error code. */
type Bar = Omit<CriticalPath, 'bucket'> & { readonly head: string; readonly hasFailed: boolean };

/** Returns the class that gives a part its colour. */
export type PartClass = (part: PathPart) => string;

/** Number of colour classes in traces.css for the parts of the breakdown that come from the tested system's own spans. */
const OWN_COLOURS = 16;
/** Widths in SVG units: of a figure's longest bar, and of the shortest bar that is still visible. */
const WIDTH = 1_000;
const MIN_WIDTH = 4;
/** The legend leaves out parts that are too thin to be seen. */
const MIN_SHARE = 0.005;

/** Returns a figure for each load and phase, except the warm-up. */
export function pathBars(traces: Breakdowns, context?: LoadContext): Part {
  const bars = barsOf(traces);
  const classOf = partClasses(traces);
  const loads = [...new Set(bars.map(({ load }) => load))];
  const figures = loads.flatMap((load) =>
    PHASES.flatMap((phase) =>
      [false, true].flatMap((hasFailed) => {
        const own = bars.filter((bar) => bar.load === load && bar.phase === phase && bar.hasFailed === hasFailed);
        const title = [...(loads.length > 1 ? [labelLoad(load, context)] : []), phase, ...(hasFailed ? ['failed'] : [])].join(
          ', ',
        );
        return own.length === 0 ? [] : [pathFigure(title, own, classOf)];
      }),
    ),
  );
  if (figures.length === 0) return undefined;
  return markup`<div class="legend parts">${partsOf(bars, MIN_SHARE).map((part) => markup`<span><i class="swatch ${classOf(part)}"></i>${part}</span>`)}</div>
<div class="columns">${figures}</div>
<details class="numbers"><summary>What the parts are</summary><dl class="meanings">${partsOf(bars).map((part) => markup`<dt>${part}</dt><dd>${meaningOf(largestOf(bars, part))}</dd>`)}</dl></details>`;
}

/**
 * Assigns colours to the parts that come from the tested system's own spans, the largest part first. Parts for which no colour is
 * left look like `other`.
 */
export function partClasses(traces: Breakdowns): PartClass {
  const shares = barsOf(traces).flatMap((bar) => bar.shares.filter(({ part }) => !isKnownPart(part)));
  const own = [...new Set(shares.toSorted((a, b) => b.share - a.share).map(({ part }) => part))].slice(0, OWN_COLOURS);
  return (part) => {
    if (isKnownPart(part)) return `part-${part.replaceAll(' ', '-')}`;
    return own.includes(part) ? `part-own-${own.indexOf(part)}` : 'part-other';
  };
}

function barsOf({ criticalPaths, failedPaths = [] }: Breakdowns): Bar[] {
  return [
    ...criticalPaths.map((path) => ({ ...path, head: path.bucket, hasFailed: false })),
    ...failedPaths.filter(isNamed).map((path) => ({ ...path, head: path.code, hasFailed: true })),
  ].filter(({ phase }) => phase !== 'warmup');
}

function largestOf(bars: readonly Bar[], part: PathPart): PathShare {
  const all = bars.flatMap(({ shares }) => shares.filter((each) => each.part === part));
  return all.reduce((most, each) => (each.share > most.share ? each : most));
}

function pathFigure(title: string, bars: readonly Bar[], classOf: PartClass): Markup {
  const longestMs = Math.max(...bars.map(({ responseMs }) => responseMs));
  return markup`<figure class="paths"><figcaption><h4>${title}</h4></figcaption>
${bars.map((bar) => pathRow(bar, Math.max(MIN_WIDTH, (WIDTH * bar.responseMs) / longestMs || 0), classOf))}
${pathNotes(bars).map((words) => markup`<p class="path-note">${words}</p>`)}
<details class="numbers"><summary>Numbers<span class="unseen"> of where the time went, ${title}</span></summary>${pathTable(title, bars)}</details></figure>`;
}

function pathRow(bar: Bar, length: number, classOf: PartClass): Markup {
  const { head, responseMs, shares, traces } = bar;
  let at = 0;
  const rects = partsOf([bar]).map((part) => {
    const own = largestOf([bar], part);
    const words = [formatPercent(own.share), formatDuration(own.share * responseMs), callWords(own)].filter(Boolean).join(', ');
    const rect = markup`<rect class="${classOf(part)}" x="${round(at)}" width="${round(length * own.share)}" height="1"><title>${`${part}: ${words}`}</title></rect>`;
    at += length * own.share;
    return rect;
  });
  const sentence = pathSentence(head, shares);
  return markup`<div class="path"><span class="bucket">${bar.hasFailed ? 'failed' : head}</span>
<svg viewBox="0 0 ${WIDTH} 1" preserveAspectRatio="none" role="img" aria-label="${sentence}">${rects}</svg>
<span class="note sentence">${sentence} (${traces > 1 ? `${traces} traces` : 'one trace'} of ${formatDuration(responseMs)}${traces > 1 && ' on average'})</span></div>`;
}

function pathTable(title: string, bars: readonly Bar[]): Markup {
  const parts = partsOf(bars).map((part) => largestOf(bars, part));
  const calls = (text: string): string[] => (parts.some((each) => each.calls !== undefined) ? [text] : []);
  const columns = [
    { head: 'part' },
    ...bars.map(({ head }) => ({ head, isNumber: true })),
    ...calls('calls').map((head) => ({ head })),
  ];
  const rows = [
    { cells: ['mean time of these traces', ...bars.map(({ responseMs }) => formatDuration(responseMs)), ...calls('')] },
    ...parts.map((each) => ({
      cells: [each.part, ...bars.map((bar) => formatPercent(shareOf(bar, each.part))), ...calls(callWords(each))],
    })),
    { cells: ['traces', ...bars.map(({ traces }) => traces), ...calls('')] },
  ];
  return dataTable(`Where the time went, ${title}`, columns, rows);
}

function round(value: number): number {
  return Math.round(value * 100) / 100;
}
