// comparison.html: the outcome, each scenario's results laid over each other, and all times.

import { plainText } from '../text/blocks/phrase.ts';
import {
  byEffect,
  causePhrases,
  correctnessTexts,
  countsText,
  openingOf,
  quantityText,
  ratioText,
  sideText,
  speedText,
  verdictCounts,
} from '../text/comparison/comparison-format.ts';
import { plainDeep } from '../text/layout/text.ts';
import { VERDICT_MARKS } from '../text/verdict/verdict-lines.ts';
import type { Comparison, Measurement } from '../../result/documents/comparison.ts';
import type { Run } from '../../result/schema.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { overlays, type Side } from './charts/comparison-charts.ts';
import { renderDocument } from './html/document.ts';
import { KEY_FIGURES, wholeOf } from './parts/key-figures.ts';
import { type Markup, markup, type Part } from './html/markup.ts';
import { outcomeBanner } from './parts/overview.ts';
import { dataTable, figures, numberColumns } from './html/tables.ts';

const BAR_WIDTH = 200;

/**
 * Renders the comparison page. All text from results is escaped.
 * @param runs the base run, then the head run of each comparison; empty if files of other benchmark runners were compared
 */
export function renderComparisonPage(originals: readonly Comparison[], runs: readonly Run[] = []): string {
  const comparisons = originals.map((each) => plainDeep(each));
  const labelOf = (number: number): string => (number === 0 ? 'base' : comparisons.length === 1 ? 'head' : `head ${number}`);
  const charts = new ChartPlaces();
  const scenarios = (runs[0]?.scenarios ?? []).map(({ name }) => {
    const sides = runs.flatMap((run, number) => {
      const scenario = run.scenarios.find((each) => each.name === name);
      return scenario === undefined ? [] : [{ label: labelOf(number), number, scenario: plainDeep(scenario) }];
    });
    return sides.length > 1 && scenarioSection(sides, comparisons, charts);
  });
  const body = markup`<header class="page"><h1><span>Windtunnel</span> Comparison</h1></header>
<main id="comparison">${comparisons.map((each, at) => board(each, labelOf(at + 1)))}
${scenarios}
${comparisons.map((each, at) => timesSection(each, labelOf(at + 1)))}</main>`.text;
  return renderDocument(
    { title: 'Comparison · Windtunnel', body, data: charts.data },
    { skipTo: { id: 'comparison', name: 'the comparison' } },
  );
}

/**
 * Shows the outcome of one comparison. Times never change a comparison's exit code, but a clear slowdown is still highlighted.
 */
function board(comparison: Comparison, label: string): Markup {
  const { base, head, measurements, counts, exit } = comparison;
  const slower = byEffect(measurements).find(({ verdict }) => verdict === 'slower');
  const { symbol, words } = openingOf(comparison);
  const mood = exit.code !== 0 ? 'bad' : symbol === '✓' ? 'good' : 'doubtful';
  const reasons = [
    ...exit.reasons,
    ...correctnessTexts(comparison),
    ...(slower === undefined ? [] : [changeText(slower)]),
    ...causePhrases(comparison).map((cause) => plainText(cause).replaceAll('`', '')),
  ];
  const facts = [
    ['base', sideText(base)],
    [label, sideText(head)],
    ['times', verdictCounts(measurements).join(', ') || 'none in both'],
    ...(counts.length === 0 ? [] : [['counts', countsText(counts)]]),
  ];
  return markup`<div class="board one">${outcomeBanner(mood, words, exit.code, reasons.length > 0 && markup`<ul>${reasons.map((reason) => markup`<li>${reason}</li>`)}</ul>`)}
<article class="verdicts"><dl class="answers">${facts.map(([name, text]) => markup`<div><dt>${name}</dt><dd>${text}</dd></div>`)}</dl></article></div>`;
}

function changeText(measurement: Measurement): string {
  const { name, metric, base, head, ratio } = measurement;
  return `${name} ${metric}: from ${quantityText(measurement, base?.value)} to ${quantityText(measurement, head?.value)}, ${ratioText(ratio)}`;
}

function scenarioSection(sides: readonly Side[], comparisons: readonly Comparison[], charts: ChartPlaces): Markup {
  const [base, ...heads] = sides as [Side, ...Side[]];
  const { name, description } = base.scenario;
  const obstacles = comparisons
    .flatMap(({ measurements }) => measurements)
    .filter((each) => each.kind === 'scenario' && each.name === name && each.verdict === 'incomparable');
  const reasons = [...new Set(obstacles.flatMap(({ reason }) => reason ?? []))];
  return markup`<section class="scenario"><div class="title"><h2>${name}</h2><p class="description">${description}</p></div>
${reasons.length > 0 && markup`<div class="alarm doubtful" role="note"><p><strong>incomparable</strong> ${reasons.join('; ')}</p></div>`}
${heads.map((head) => tiles(base, head, heads.length > 1))}
${overlays(sides, charts)}</section>`;
}

function tiles(base: Side, head: Side, isNamed: boolean): Markup {
  const [before, after] = [wholeOf(base.scenario), wholeOf(head.scenario)];
  return markup`<dl class="tiles">${KEY_FIGURES.map(({ name, value, text }) => {
    const [from = 0, to = 0] = [value(before), value(after)];
    const ratio = from > 0 && to > 0 && markup`<span class="ratio">${ratioText(to / from)}</span>`;
    return markup`<div class="tile"><dt>${name}${isNamed && ` of ${head.label}`}</dt><dd><strong>${text(after)}</strong>${ratio}<span class="note">${text(before)} in the base</span></dd></div>`;
  })}</dl>`;
}

function timesSection(comparison: Comparison, label: string): Markup {
  const { measurements, differences } = comparison;
  const columns = [
    { head: '' },
    ...numberColumns(['base', label, 'ratio', 'corrected']),
    { head: `base above ${label}` },
    { head: '' },
  ];
  const rows = byEffect(measurements).map((each) => ({
    cells: [
      `${each.name} ${each.metric}`,
      quantityText(each, each.base?.value),
      quantityText(each, each.head?.value),
      ratioText(each.ratio),
      ratioText(each.corrected),
      bars(each),
      verdictOf(each),
    ],
  }));
  return markup`<section><h2>Times of ${label} <span class="note">the largest effect first</span></h2>
${figures(differences.map(({ what, base, head, matters }) => [what, `${base}, and ${head} (matters ${matters})`] as const))}
<p class="note">${speedText(comparison) ?? ''} ${comparison.onTimes}</p>
${dataTable(`Times of ${label}`, columns, rows)}</section>`;
}

function verdictOf({ verdict, reason }: Measurement): Part {
  const isChange = verdict === 'slower' || verdict === 'faster';
  return [
    isChange ? markup`<strong class="${VERDICT_MARKS[verdict].mood}">${verdict}</strong>` : verdict,
    reason !== undefined && markup`<span class="note">: ${reason}</span>`,
  ];
}

/** Draws the base and head values as two bars that start at zero. The bar of the larger value has the full length. */
function bars({ base, head }: Measurement): Part {
  const most = Math.max(base?.value ?? 0, head?.value ?? 0);
  if (base === undefined || head === undefined || most === 0) return undefined;
  const length = (value: number): string => ((BAR_WIDTH * value) / most).toFixed(1);
  return markup`<svg class="pair" width="${BAR_WIDTH}" height="14" aria-hidden="true"><rect class="base" width="${length(base.value)}" height="6"/><rect class="head" y="8" width="${length(head.value)}" height="6"/></svg>`;
}
