// The findings of a scenario, each with its evidence and a link to it, and what is not known.

import { linkWords, findingList, openQuestionList } from '../../text/causes/finding-lines.ts';
import { type FindingLink } from '../../../result/parts/findings.ts';
import type { MemberFigure } from '../../../result/parts/members.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { hasTooManyFailures } from '../../../verdict/too-many-failures.ts';
import { anchorOf } from '../html/anchors.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { type Phrase, quoteLink } from '../../text/layout/phrase.ts';
import { blockParts } from '../html/page-renderer.ts';

/** Number of findings that start expanded. The others are folded, so that the chart stays in view. */
const MAX_OPEN = 2;
/** Further findings are folded together. */
const MAX_LISTED = 6;

/**
 * Shows a scenario's findings and open questions.
 * @param has whether the page has an element with this id; links to missing elements are left out
 */
export function findingsPart(scenario: ScenarioResult, number: number, has: (id: string) => boolean): Part {
  const { findings = [] } = scenario.diagnosis ?? {};
  const pointTo = (link: FindingLink): Phrase | undefined => {
    const target = targetsOf(link, number).find(has);
    return target && quoteLink(`See ${link.to === 'trace' ? 'a trace that shows it' : linkWords(link)}`, `#${target}`);
  };
  return [
    findings.length > 0 && markup`<h3>${findings.length === 1 ? 'Finding' : 'Findings'}</h3>`,
    blockParts([{ ...findingList(findings, pointTo, MAX_OPEN), maxUnfolded: MAX_LISTED }]),
    asksForCause(scenario) && questionList(scenario),
  ];
}

/** Shows the open questions that nobody has asked. They do not belong on the first screen. */
export function openQuestionPart(scenario: ScenarioResult): Part {
  const list = !asksForCause(scenario) && questionList(scenario);
  return list !== false && markup`<section class="part">${list}</section>`;
}

/** Whether there is a finding of a cause, or a threshold that did not hold. */
export function hasTrouble({ diagnosis, thresholds }: ScenarioResult): boolean {
  return diagnosis?.findings.some(({ minor }) => minor === undefined) === true || thresholds.some(({ passed }) => !passed);
}

/** An outage or failing requests say more than the slowness around them, which nobody then needs explained. */
function asksForCause(scenario: ScenarioResult): boolean {
  return hasTrouble(scenario) && !hasTooManyFailures(scenario) && (scenario.casualties ?? []).every(({ excused }) => excused);
}

function questionList({ diagnosis }: ScenarioResult): Markup | false {
  const { notKnown = [] } = diagnosis ?? {};
  return notKnown.length > 0 && markup`<h3>Not known</h3>${blockParts([openQuestionList(notKnown)])}`;
}

/** The member figure that each chart shows, by the chart name in a finding's link. */
const FIGURES: Record<'cpu' | 'memory' | 'heap' | 'gc', MemberFigure> = {
  cpu: 'cpu',
  memory: 'memoryBytes',
  heap: 'heapBytes',
  gc: 'gcMsPerSecond',
};

/** Returns the ids of the page elements that may show a finding's evidence, the most specific first. */
function targetsOf(link: FindingLink, number: number): string[] {
  if (link.to === 'trace') return [`trace-${link.traceId}`];
  const section = { chart: 'resources', profile: 'profile', log: 'logs', calls: 'calls', growth: 'growth' }[link.to];
  const own = link.to === 'chart' ? FIGURES[link.chart] : link.member;
  return [`${section}-${own}`, section].map((name) => anchorOf(number, name));
}
