// Draws violations on one self-contained page: a timeline of the operations that cannot be ordered,
// or a cycle of transactions.

import { sum } from '../../../runtime/sum.ts';
import type {
  CheckedHistory,
  CheckedResult,
  InvolvedOperation,
  ViolationPicture,
} from '../../result/documents/checked-history.ts';
import { showVerdict } from '../../result/shown-verdict.ts';

const STYLE = `
:root { color-scheme: light dark; --ink: #1c1e21; --dim: #626973; --line: #d5d8dd; --paper: #fff; --ok: #d6e6fa; --open: #ececec; --bad: #c62828; --on-bad: #fff; --good: #2e7d32; --doubt: #8a5a00; --soft: #fdecea; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6e7e9; --dim: #9aa1ab; --line: #3a3f46; --paper: #17191c; --ok: #23405f; --open: #33373d; --bad: #ff8a80; --on-bad: #2b0b08; --good: #81c784; --doubt: #ffcc80; --soft: #3a1f1d; } }
body { font: 15px/1.45 system-ui, sans-serif; color: var(--ink); background: var(--paper); margin: 2rem auto; max-width: 72rem; padding: 0 1rem; }
h1 { font-size: 1.4rem; } h2 { font-size: 1.1rem; margin: 0; overflow-wrap: anywhere; } h3 { font-size: 1rem; margin: 1.2rem 0 .4rem; }
section { border-top: 1px solid var(--line); padding: 1.4rem 0 1rem; } p { margin: .4rem 0; } li { overflow-wrap: anywhere; }
.badge { color: var(--paper); border-radius: 4px; padding: .1rem .5rem; margin-right: .4rem; font-size: .9rem; background: var(--doubt); }
.badge.violated, .badge.refused { background: var(--bad); color: var(--on-bad); } .badge.valid { background: var(--good); }
.dim { color: var(--dim); } .why { font-size: 1.05rem; font-weight: 600; margin: 1rem 0 .6rem; } .picture { overflow-x: auto; margin: .6rem 0; }
@media (width < 700px) { svg { zoom: .82; } }
pre { white-space: pre-wrap; overflow-wrap: anywhere; font-size: 13px; } summary { cursor: pointer; }
svg { display: block; } svg text { font: 13px system-ui, sans-serif; fill: var(--ink); }
.lane { stroke: var(--line); } .ok { fill: var(--ok); } .unknown, .fail { fill: var(--open); stroke: var(--dim); } .stuck { fill: var(--bad); } svg .on-stuck { fill: var(--on-bad); font-weight: 600; }
.cycle { border: solid var(--bad); border-width: 2px 0 2px 2px; border-radius: 14px 0 0 14px; padding: .8rem 0 .8rem 1rem; max-width: 52rem; overflow-wrap: anywhere; }
.transaction { background: var(--ok); border-radius: 6px; padding: .5rem .7rem; } .step { color: var(--bad); padding: .35rem .7rem; } .step b { margin-right: .4rem; }
`;

/** Returns the page as HTML. It loads nothing and runs no script. Violations come first. */
export function violationPage(reports: readonly CheckedHistory[]): string {
  const groups = ORDER.map((verdict) => reports.filter((report) => report.verdict === verdict));
  const summary = groups
    .flatMap((group) => (group[0] === undefined ? [] : [`${group.length} ${showVerdict(group[0].verdict)}`]))
    .join(', ');
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Checked histories: ${summary}</title>
<style>${STYLE}</style>
<h1>Checked histories: ${summary}</h1>
${groups.flat().map(sectionOf).join('\n')}
</html>
`;
}

const ORDER: readonly CheckedHistory['verdict'][] = ['violated', 'unknown', 'refused', 'valid'];

function sectionOf(report: CheckedHistory): string {
  const { verdict, path } = report;
  const head = `<h2><span class="badge ${verdict}">${showVerdict(verdict)}</span> ${escape(path)}</h2>`;
  if (report.verdict === 'refused') return `<section>${head}\n<p>${escape(report.error)}</p></section>`;
  const { evidence, model, consistency, results, reason, note } = report;
  const facts = `${model}, ${consistency}; ${number(evidence.succeeded)} of ${number(evidence.operations)} operations succeeded`;
  const parts = [
    head,
    `<p class="dim">${escape(facts)}</p>`,
    ...[reason, note].flatMap((sentence) => (sentence === undefined ? [] : [`<p>${escape(sentence)}</p>`])),
    ...results.flatMap(partsOf),
  ];
  return `<section>${parts.join('\n')}</section>`;
}

function partsOf({ verdict, reason, satisfies, violations, explanation }: CheckedResult): string[] {
  const isViolated = verdict === 'violated';
  const holds = satisfies?.join(', ') || 'none of the consistency models';
  // If there is no drawing, show the text explanation expanded.
  const open = violations.length === 0 ? ' open' : '';
  return [
    ...(reason === undefined ? [] : [`<p class="why">${escape(reason)}</p>`]),
    ...violations.map((violation) => pictureOf(violation, reason === undefined)),
    ...(isViolated && satisfies !== undefined ? [`<p>It satisfies: ${escape(holds)}</p>`] : []),
    ...(explanation === undefined
      ? []
      : [`<details${open}><summary>In words</summary><pre>${escape(explanation)}</pre></details>`]),
  ];
}

/**
 * Draws one violation as HTML. The page of a run uses it too.
 * @param isOnly whether the title is the only explanation, and so is emphasised
 */
export function pictureOf({ title, operations, dependencies }: ViolationPicture, isOnly: boolean): string {
  const cycle = dependencies.length === 0 ? '' : cycleOf(operations, dependencies);
  return `<p class="${isOnly ? 'why' : 'dim'}">${escape(title)}</p>\n${cycle}\n${timelineOf(operations, cycle !== '')}`;
}

const LANE = 46;
/** Approximate width of one character in pixels, at the drawing's font size of 13 pixels. */
const LETTER = 7;

/** Returns the borders of the columns in pixels, from 0. Each operation is as wide as its label. */
function columnsFor(places: readonly (readonly [from: number, to: number])[], labels: readonly number[]): number[] {
  const widths = Array.from({ length: Math.max(...places.map(([, to]) => to)) }, () => 20);
  const narrowFirst = [...places.keys()].sort((a, b) => spanOf(places[a]) - spanOf(places[b]));
  for (const at of narrowFirst) {
    const [from, to] = places[at] as readonly [number, number];
    const missing = (labels[at] as number) - sum(widths.slice(from, to));
    for (let column = from; column < to; column++)
      widths[column] = (widths[column] as number) + Math.max(0, missing) / (to - from);
  }
  let end = 0;
  return [0, ...widths.map((width) => (end += Math.ceil(width)))];
}

function spanOf([from, to]: readonly [number, number] = [0, 0]): number {
  return to - from;
}

/**
 * Draws the operations on a timeline, with a row per process and a column per invocation or completion.
 * @param isNamed whether to label them only with names such as T1, which the page has already explained
 */
function timelineOf(operations: readonly InvolvedOperation[], isNamed: boolean): string {
  const processes = [...new Set(operations.map(({ process }) => process))].sort((a, b) => a - b);
  const start = LETTER * Math.max(...processes.map((process) => `process ${process}`.length)) + 8;
  const moments = [
    ...new Set(operations.flatMap(({ calledAt, returnedAt }) => [calledAt, ...(returnedAt === undefined ? [] : [returnedAt])])),
  ];
  moments.sort((a, b) => a - b);
  const isOpen = operations.some(({ returnedAt }) => returnedAt === undefined);
  const places = operations.map(({ calledAt, returnedAt }): readonly [from: number, to: number] => {
    return [moments.indexOf(calledAt), returnedAt === undefined ? moments.length : moments.indexOf(returnedAt)];
  });
  const labels = operations.map(({ name, text }) => (isNamed && name !== undefined ? name : shorten(text, 44)));
  const edges = columnsFor(
    places,
    labels.map((label) => label.length * LETTER + 24),
  );
  const x = (column: number) => start + (edges[column] as number);
  const width = x(edges.length - 1) + 8;
  const height = processes.length * LANE;
  const lanes = processes.map((process, lane) => {
    const y = lane * LANE + 20;
    return `<line class="lane" x1="${start}" x2="${width}" y1="${y}" y2="${y}"/><text x="0" y="${y + 4}">process ${process}</text>`;
  });
  const bars = operations.map((operation, at) => {
    const y = processes.indexOf(operation.process) * LANE + 6;
    const [left, right] = (places[at] as readonly [number, number]).map(x) as [number, number];
    const kind = operation.isStuck ? 'stuck' : operation.outcome;
    const dashes = operation.returnedAt === undefined ? ' stroke-dasharray="4"' : '';
    const bar = `<rect class="${kind}" x="${left}" y="${y}" width="${right - left}" height="28" rx="4"${dashes}/>`;
    const label = `<text${operation.isStuck ? ' class="on-stuck"' : ''} x="${left + 8}" y="${y + 18}">${escape(labels[at] as string)}</text>`;
    return `<g><title>${escape(titleOf(operation))}</title>${bar}${label}</g>`;
  });
  const legend = `time, not to scale${isOpen ? '; dashed: it never ended, or its outcome is unknown' : ''}`;
  const svg = `<svg width="${width}" height="${height}" role="img">${lanes.join('')}${bars.join('')}</svg>`;
  return `<div class="picture">${svg}</div>\n<p class="dim">${legend}</p>`;
}

function titleOf({ text, index, calledMs, returnedMs, outcome }: InvolvedOperation): string {
  const times =
    calledMs === undefined
      ? ''
      : `, ${calledMs.toFixed(3)} ms to ${returnedMs === undefined ? '?' : `${returnedMs.toFixed(3)} ms`}`;
  return `${text} (event ${index}${times}, ${outcome})`;
}

/** Lists the transactions of a cycle, with the reason why each comes before the next. */
function cycleOf(operations: readonly InvolvedOperation[], dependencies: ViolationPicture['dependencies']): string {
  const rows = dependencies.map(({ before, after, text }, at) => {
    const operation = operations.find(({ name }) => name === before);
    const what =
      operation === undefined
        ? ''
        : `${escape(shorten(operation.text, 300))} <span class="dim">process ${operation.process}</span>`;
    const arrow = at === dependencies.length - 1 ? `\u2191 back to ${escape(after)}` : '\u2193';
    return `<div class="transaction"><b>${escape(before)}</b> ${what}</div>\n<div class="step"><b>${arrow}</b> ${escape(text)}</div>`;
  });
  return `<div class="cycle">${rows.join('\n')}</div>`;
}

function shorten(text: string, letters: number): string {
  return text.length <= letters ? text : `${text.slice(0, letters - 1)}\u2026`;
}

function number(value: number): string {
  return value.toLocaleString('en-US');
}

function escape(text: string): string {
  const named: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };
  return text
    .replaceAll(/[&<>"]/g, (character) => named[character] as string)
    .replaceAll(/\p{Cc}/gu, (character) => (character === '\n' ? character : '\uFFFD'));
}
