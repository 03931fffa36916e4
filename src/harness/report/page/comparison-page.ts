// comparison.html: the verdict, the changes, and each scenario's results laid over each other.

import { comparisonChanges, describeCount, isAboutCount } from '../text/comparison/comparison-changes.ts';
import { asRequests } from '../text/figures/request-view.ts';
import {
  causePhrases,
  correctnessTexts,
  countsText,
  openingOf,
  ratioText,
  sideText,
  speedText,
  verdictCounts,
} from '../text/comparison/comparison-format.ts';
import { plainDeep } from '../text/layout/text.ts';
import type { Comparison } from '../../result/documents/comparison.ts';
import type { Run } from '../../result/schema.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { overlays, type Side } from './charts/comparison-charts.ts';
import { renderDocument } from './html/document.ts';
import { KEY_FIGURES, leadingFigures, wholeOf } from './parts/key-figures.ts';
import { type Markup, markup } from './html/markup.ts';
import { changeSummary } from './parts/change-parts.ts';
import { figures } from './html/tables.ts';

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
${comparisons.map((each, at) => methodSection(each, labelOf(at + 1)))}</main>`.text;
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
  const { symbol, words } = openingOf(comparison);
  const mood = exit.code !== 0 ? 'bad' : symbol === '✓' ? 'good' : 'doubtful';
  const reasons = [
    ...exit.reasons.filter((reason) => !isAboutCount(reason, counts)),
    ...correctnessTexts(comparison),
    ...causePhrases(comparison),
  ];
  const facts = [
    ['base', sideText(base)],
    [label, sideText(head)],
    ['times', verdictCounts(measurements).join(', ') || 'none in both'],
    ...(counts.length === 0 ? [] : [['counts', countsText(counts)] as const]),
  ] as const;
  const changes = [...comparisonChanges(comparison), ...counts.map(describeCount)];
  return changeSummary({ mood, words, exitCode: exit.code, changes, reasons, facts, sides: ['base', label] });
}

function scenarioSection(sides: readonly Side[], comparisons: readonly Comparison[], charts: ChartPlaces): Markup {
  const [base, ...heads] = sides as [Side, ...Side[]];
  const { name, description } = base.scenario;
  const obstacles = comparisons
    .flatMap(({ measurements }) => measurements)
    .filter((each) => each.kind === 'scenario' && each.name === name && each.verdict === 'incomparable');
  const reasons = [...new Set(obstacles.flatMap(({ reason }) => reason ?? []))];
  // Results of older versions have charts and key figures only for whole iterations.
  const haveRequests = sides.every(({ scenario }) => scenario.requests !== undefined);
  const haveTimelines = sides.every(({ scenario }) => scenario.requestTimeline !== undefined);
  const drawn = haveTimelines ? sides.map((side) => ({ ...side, scenario: asRequests(side.scenario) })) : sides;
  return markup`<section class="scenario"><div class="title"><h2>${name}</h2><p class="description">${description}</p></div>
${reasons.length > 0 && markup`<div class="alarm doubtful" role="note"><p><strong>incomparable</strong> ${reasons.join('; ')}</p></div>`}
${heads.map((head) => tiles(base, head, heads.length > 1, haveRequests ? leadingFigures : wholeOf))}
${overlays(drawn, charts)}</section>`;
}

function tiles(base: Side, head: Side, isNamed: boolean, select: typeof wholeOf): Markup {
  const [before, after] = [select(base.scenario), select(head.scenario)];
  return markup`<dl class="tiles">${KEY_FIGURES.map(({ name, value, text }) => {
    const [from = 0, to = 0] = [value(before), value(after)];
    const ratio = from > 0 && to > 0 && markup`<span class="ratio">${ratioText(to / from)}</span>`;
    return markup`<div class="tile"><dt>${name}${isNamed && ` of ${head.label}`}</dt><dd><strong>${text(after)}</strong>${ratio}<span class="note">${text(before)} in the base</span></dd></div>`;
  })}</dl>`;
}

function methodSection(comparison: Comparison, label: string): Markup {
  const { differences, onlyInBase, onlyInHead, onTimes } = comparison;
  const only = (side: string, names: readonly string[]) =>
    names.length > 0 && markup`<p><strong>only in ${side}:</strong> ${names.join(', ')}</p>`;
  return markup`<section class="card changes"><h2>Notes on ${label}</h2>${only('base', onlyInBase)}${only(label, onlyInHead)}
${figures(differences.map(({ what, base, head, matters }) => [what, `${base}, and ${head} (matters ${matters})`] as const))}
<p class="note">${speedText(comparison) ?? ''} ${onTimes}</p></section>`;
}
