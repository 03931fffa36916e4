// comparison.html: the verdict, the changes, and each scenario's results laid over each other.

import { plural } from '../../../runtime/numbers.ts';
import { describeComparisonCoverage } from '../text/comparison/comparison-coverage.ts';
import {
  describeLead,
  labelSides,
  listCaveats,
  listReasons,
  sideBySideTable,
} from '../text/comparison/comparison-side-by-side.ts';
import { comparisonChanges, describeCount } from '../text/comparison/comparison-changes.ts';
import { asRequests } from '../text/figures/request-view.ts';
import { countsText, openingOf, ratioText, sideText, verdictCounts } from '../text/comparison/comparison-format.ts';
import { plainDeep } from '../text/layout/text.ts';
import type { Comparison } from '../../result/documents/comparison.ts';
import type { Run } from '../../result/schema.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { overlays, type Side } from './charts/comparison-charts.ts';
import { renderDocument } from './html/document.ts';
import { KEY_FIGURES, leadingFigures } from './parts/key-figures.ts';
import { type Markup, markup, type Part } from './html/markup.ts';
import { changeSummary } from './parts/change-parts.ts';
import { profileDifferencePart } from './parts/profile-difference-part.ts';
import { blockTable } from './html/page-renderer.ts';
import { phraseMarkup } from './html/phrase-markup.ts';
import { outcomeBlock } from '../text/comparison/answers.ts';

/**
 * Renders the comparison page. All text from results is escaped.
 * @param runs the base run, then the head run of each comparison; empty if files of other benchmark runners were compared
 */
export function renderComparisonPage(originals: readonly Comparison[], runs: readonly Pick<Run, 'scenarios'>[] = []): string {
  const comparisons = originals.map((each) => plainDeep(each));
  const labels = labelSides(comparisons);
  const charts = new ChartPlaces();
  const scenarios = (runs[0]?.scenarios ?? []).map(({ name }) => {
    const sides = runs.flatMap((run, number) => {
      const scenario = run.scenarios.find((each) => each.name === name);
      return scenario === undefined ? [] : [{ label: labels[number] ?? '', number, scenario: plainDeep(scenario) }];
    });
    const isIncomparable = comparisons.some(({ measurements }) =>
      measurements.some((each) => each.experiment === name && each.isIncomparable === true),
    );
    return sides.length > 1 && scenarioSection(sides, comparisons, charts, isIncomparable);
  });
  const body = markup`<header class="page"><h1><span>Windtunnel</span> Comparison</h1></header>
<main id="comparison">${board(comparisons, labels)}${comparisons.length > 1 && tableSection(comparisons)}
${scenarios}
${notesSection(comparisons)}</main>`.text;
  return renderDocument(
    { title: 'Comparison · Windtunnel', body, data: charts.data },
    { skipTo: { id: 'comparison', name: 'the comparison' } },
  );
}

/** Shows the outcome. Times never change the exit code, but a clear slowdown is still highlighted. */
function board(comparisons: readonly Comparison[], labels: readonly string[]): Markup {
  const [first, second] = comparisons as [Comparison, ...Comparison[]];
  const outcome = outcomeBlock(openingOf(comparisons));
  const facts = [first.base, ...comparisons.map(({ head }) => head)].map((side, at): [string, string] => [
    labels[at] ?? '',
    sideText(side),
  ]);
  const summary = { outcome, lead: describeLead(comparisons), reasons: listReasons(comparisons), facts } as const;
  if (second !== undefined) return changeSummary({ ...summary, changes: [], sides: ['', ''] });
  facts.push(['times', verdictCounts(first.measurements).join(', ') || 'none in both']);
  if (first.counts.length > 0) facts.push(['counts', countsText(first.counts)]);
  const changes = [...comparisonChanges(first), ...first.counts.map(describeCount)];
  return changeSummary({ ...summary, changes, sides: ['base', 'head'] });
}

function tableSection(comparisons: readonly Comparison[]): Markup {
  const table = sideBySideTable(comparisons);
  const { shown = [], folded = [] } = Object.groupBy(table.rows, ({ foldedUnder }) => (foldedUnder ? 'folded' : 'shown'));
  const rest = blockTable('Other figures', { ...table, rows: folded }, { wrapsRows: true });
  return markup`<section class="card changes"><h2>Changes <span class="note">${table.caption}</span></h2>
${blockTable('Changes', { ...table, rows: shown }, { wrapsRows: true })}
${shown.length > 0 && folded.length > 0 ? markup`<details><summary>${plural(folded.length, 'other figure')}</summary>${rest}</details>` : rest}</section>`;
}

function scenarioSection(
  sides: readonly Side[],
  comparisons: readonly Comparison[],
  charts: ChartPlaces,
  isIncomparable: boolean,
): Markup {
  const [base, head] = sides as [Side, Side, ...Side[]];
  const { name, description } = base.scenario;
  const haveTimelines = sides.every(({ scenario }) => scenario.requestTimeline !== undefined);
  const drawn = haveTimelines ? sides.map((side) => ({ ...side, scenario: asRequests(side.scenario) })) : sides;
  return markup`<section class="scenario"><div class="title"><h2>${name}</h2><p class="description">${description}</p></div>
${sides.length === 2 && tiles(base, head, isIncomparable)}
${profileDifferences(sides, comparisons)}
${overlays(drawn, charts)}</section>`;
}

function profileDifferences(sides: readonly Side[], comparisons: readonly Comparison[]): Part {
  const [base, ...heads] = sides as [Side, ...Side[]];
  return heads.map((head) => {
    const profiles = comparisons[head.number - 1]?.profiles?.filter(({ scenario }) => scenario === head.scenario.name);
    return profileDifferencePart(base, head, profiles ?? []);
  });
}

function tiles(base: Side, head: Side, isIncomparable: boolean): Markup {
  const [before, after] = [leadingFigures(base.scenario), leadingFigures(head.scenario)];
  return markup`<dl class="tiles">${KEY_FIGURES.map(({ name, value, text }) => {
    const [from = 0, to = 0] = [value(before), value(after)];
    // Failures are compared in any case.
    const isMarked = isIncomparable && name !== 'errors';
    const ratio = !isMarked && from > 0 && to > 0 && markup`<span class="ratio">${ratioText(to / from)}</span>`;
    return markup`<div class="tile"><dt>${name}${head.label !== 'head' && ` of ${head.label}`}</dt><dd><strong>${text(after)}</strong>${ratio}<span class="note">${text(before)} in the base${isMarked && ', undecided'}</span></dd></div>`;
  })}</dl>`;
}

function notesSection(comparisons: readonly Comparison[]): Markup {
  return markup`<section class="card changes"><h2>Notes</h2>
${listCaveats(comparisons).map((caveat) => markup`<p class="note">${phraseMarkup(caveat)}</p>`)}
<p>${describeComparisonCoverage(comparisons)}</p></section>`;
}
