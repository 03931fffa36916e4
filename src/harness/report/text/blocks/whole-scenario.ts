// The sections of one scenario in the whole summary, in k6's order.

import type { ScenarioResult } from '../../../result/schema.ts';
import { growthTable } from '../causes/data-growth.ts';
import { findingSection } from '../causes/finding-lines.ts';
import { hottestSection, resourceTable } from '../causes/member-sections.ts';
import { pathBlocks } from '../causes/path-table.ts';
import { subjectNoun } from '../figures/figure-row.ts';
import { requestFigures } from '../figures/figures.ts';
import { groupsOf } from '../figures/latency-table.ts';
import { loadsTable } from '../figures/loads-table.ts';
import { ownFigureList } from '../figures/own-metric-lines.ts';
import { otherNamesHint } from '../figures/request-remarks.ts';
import { asRequests } from '../figures/request-view.ts';
import { describeSuite } from '../figures/suite-sentences.ts';
import { timelineChart } from '../figures/timeline-chart.ts';
import { type Block, type Section, drawing, paragraph, section, separate, sentenceList } from '../layout/block.ts';
import { fixedLines } from '../layout/fit-screen.ts';
import { quote } from '../layout/phrase.ts';
import { memberAlarms, scenarioAlarms } from '../sections/alarms.ts';
import { checkSection } from '../sections/checks.ts';
import { costSection } from '../sections/costs.ts';
import { diskSection } from '../sections/disks.ts';
import { caughtErrorSection, errorSection } from '../sections/errors.ts';
import { faultSection } from '../sections/faults.ts';
import { generatorSection } from '../sections/generator.ts';
import { latencySection } from '../sections/latency.ts';
import { logSection } from '../sections/logs.ts';
import { networkSection } from '../sections/network.ts';
import { maxRateSection } from '../sections/max-rate.ts';
import { saturationSection } from '../sections/saturation.ts';
import { thresholdSection } from '../sections/thresholds.ts';
import { describeSetting, totalSection } from '../sections/totals.ts';
import { figureBlocks } from './figures.ts';
import { surveyTable } from './survey.ts';
import { callSentences } from '../causes/call-lines.ts';
import { hasMark } from '../figures/figure-table.ts';
import { FEW_MARK } from '../figures/headline.ts';
import { describeSlowRoutes } from '../causes/slow-routes.ts';

const MAX_ERROR_CODES = 20;

/**
 * Returns everything but the verdicts.
 * @param folder folder of run.json, as shown to the user
 * @param width of the terminal
 */
export function wholeScenario(scenario: ScenarioResult, folder: string, width: number): Section {
  const { name, description, survey, dataGrowth } = scenario;
  const toParagraph = (sentence: string): Block => paragraph(quote(sentence));
  const latencies = groupsOf(scenario).filter(({ group }) => group !== 'request');
  const figures = requestFigures(scenario);
  const parts: (Block | Block[])[] = [
    [toParagraph(description), describeSetting(scenario)],
    memberAlarms(scenario),
    scenarioAlarms(scenario),
    findingSection(scenario),
    thresholdSection(scenario),
    checkSection(scenario, folder, width),
    section('checks and metrics of flows', [ownFigureList(scenario)]),
    section(`${subjectNoun(scenario)}s`, figureBlocks(scenario, [figures])),
    { ...surveyTable(survey), indent: 2 },
    sentenceList('·', [...describeSlowRoutes(scenario), ...callSentences(scenario)]),
    { ...growthTable(dataGrowth), indent: 2 },
    survey?.suite ? describeSuite(survey).map(toParagraph) : totalSection(scenario),
    loadsTable(scenario),
    saturationSection(scenario),
    maxRateSection(scenario),
    latencySection(latencies, width, hasMark(figures.table, FEW_MARK)),
    otherNamesHint(scenario).map(toParagraph),
    networkSection(scenario),
    costSection(scenario),
    diskSection(scenario),
    resourceTable(scenario),
    hottestSection(scenario),
    pathBlocks(scenario, width),
    drawing((style) => [fixedLines(timelineChart(asRequests(scenario), style, width))]),
    faultSection(scenario),
    errorSection(scenario, MAX_ERROR_CODES),
    caughtErrorSection(scenario, MAX_ERROR_CODES),
    logSection(scenario, folder),
    generatorSection(scenario),
  ];
  return section(name, separate(parts), { titleIn: 'rule' });
}
