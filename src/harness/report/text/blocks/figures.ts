// The tables of a scenario's main figures as blocks, with their legends.

import type { ScenarioResult } from '../../../result/schema.ts';
import { showFixedRequests } from '../../../result/shown-names.ts';
import { type Figures, timesLegend, warmUpLegend } from '../figures/figures.ts';
import { FEW_LEGEND, FEW_MARK } from '../figures/headline.ts';
import { RANK } from '../layout/fit-screen.ts';
import { type Block, paragraph, type Shortening, type Table } from '../layout/block.ts';
import { type Phrase, quote } from '../layout/phrase.ts';
import { addSurveyColumns, describeHiddenRows, explainSurveyColumns } from './routes.ts';
import { plural } from '../../../../runtime/numbers.ts';
import type { SurveyResult } from '../../../result/parts/survey.ts';
import { describeSuite } from '../figures/suite-sentences.ts';
import { surveyTable } from './survey.ts';
import { isAboutFailures } from '../../../result/evidence.ts';
import { hasMark } from '../figures/figure-table.ts';

/** Findings and warnings cannot push this many routes off the screen. */
const MIN_SHOWN_ROUTES = 8;

/** @param isBrief leaves out the legends that would not change how a reader takes the figures */
export function figureBlocks(scenario: ScenarioResult, tables: readonly Figures[], isBrief = false): Block[] {
  if (scenario.survey?.suite !== undefined) return suiteBlocks(scenario.survey);
  const has = (mark: string): boolean => tables.some(({ table }) => hasMark(table, mark));
  const legend = (text: Phrase, shortening: Shortening): Block => paragraph(text, { indent: 4, tone: 'faint', shortening });
  return [
    ...tables.map((figures) => toTable(figures, scenario)),
    legend(has(FEW_MARK) ? FEW_LEGEND : '', {
      rank: RANK.figure,
      keep: Number(scenario.survey !== undefined),
      explains: tables.length === 1 ? FEW_MARK : undefined,
    }),
    legend(isBrief && scenario.thresholds.every(isAboutFailures) ? '' : quote(timesLegend(scenario)), { rank: RANK.figure }),
    legend(warmUpLegend(scenario, isBrief), { rank: RANK.figure }),
  ];
}

function suiteBlocks(survey: SurveyResult): Block[] {
  const more = (count: number): string => `and ${plural(count, 'more route')} on the page`;
  return [
    {
      ...surveyTable(survey),
      caption: explainSurveyColumns(survey),
      shortening: { fixedRows: 1, rank: RANK.figure, keep: MIN_SHOWN_ROUTES, more },
    },
    ...describeSuite(survey).map((text) =>
      paragraph(quote(text), { indent: 4, tone: 'faint', shortening: { rank: RANK.cause } }),
    ),
  ];
}

function toTable({ table: whole, totals, routes }: Figures, scenario: ScenarioResult): Table {
  const { steps, survey } = scenario;
  const more = (count: number): string => describeHiddenRows(routes ?? [], count);
  // If the screen is full, routes are among the last to be dropped. Other rows only split the total by load or operation.
  const hasRoutes = steps !== undefined || survey !== undefined || showFixedRequests(scenario).size > 1;
  const shortening: Shortening = hasRoutes ? { rank: RANK.figure, keep: MIN_SHOWN_ROUTES, more } : { rank: RANK.aside };
  const table: Table = { ...whole, shortening: { ...shortening, fixedRows: totals } };
  return routes ? addSurveyColumns(table, routes, scenario) : table;
}
