// The findings of a scenario as blocks.

import { type Finding, type FindingLink, type OpenQuestion } from '../../../result/parts/findings.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { type Item, type List, type Section, section } from '../layout/block.ts';
import { quote, type Phrase, quoteSentence } from '../layout/phrase.ts';

/** The short report has only the headlines of further findings. */
const MAX_IN_BRIEF = 2;

/** Lists the findings with their evidence, and then the open questions. */
export function findingSection({ diagnosis }: Pick<ScenarioResult, 'diagnosis'>): Section {
  const { findings = [], notKnown = [] } = diagnosis ?? {};
  return section('findings', [findingList(findings), openQuestionList(notKnown)]);
}

/**
 * Lists findings with their evidence.
 * @param pointTo says where to read more
 * @param maxOpen the page folds the evidence of further findings
 */
export function findingList(
  findings: readonly Finding[],
  pointTo: (link: FindingLink) => Phrase | undefined = describeLink,
  maxOpen = Infinity,
): List {
  const items = findings.map((each, at) => ({ ...describeInFull(each, pointTo(each.link)), isFolded: at >= maxOpen }));
  return { kind: 'list', marker: '▸', isBoxed: true, items };
}

export function briefFindings(findings: readonly Finding[]): List {
  const items = findings.map((finding, at) => (at < MAX_IN_BRIEF ? describeInBrief(finding) : toHeadline(finding)));
  return { kind: 'list', marker: '▸', items };
}

export function toHeadline({ headline }: Finding): Item {
  return { text: quote(headline), tone: 'strong' };
}

function describeInFull(finding: Finding, onward: Phrase | undefined): Item {
  return { ...toHeadline(finding), body: quoteSentence(finding.sentence), evidence: listEvidence(finding), onward };
}

/** A finding without a remedy keeps its evidence, which then says what to do. */
function describeInBrief(finding: Finding): Item {
  const { sentence, conclusion = sentence, place, remedy } = finding;
  if (remedy === undefined) return describeInFull(finding, describeLink(finding.link));
  return { ...toHeadline(finding), paragraphs: [conclusion, place, remedy].filter((text) => text !== undefined).map(quote) };
}

/** Returns the evidence, and the remedy unless the evidence has it. */
function listEvidence({ evidence, remedy }: Finding): string[] {
  return remedy === undefined || evidence.some((text) => text.includes(remedy)) ? evidence : [...evidence, remedy];
}

/** Lists the open questions, each with what to add to the next run to answer it. */
export function openQuestionList(notKnown: readonly OpenQuestion[]): List {
  const items = notKnown.map(({ sentence, wouldTell }): Item => ({
    text: quoteSentence(sentence),
    detail: quoteSentence(wouldTell),
  }));
  return { kind: 'list', marker: '?', tone: 'doubtful', isBoxed: true, items };
}

function describeLink(link: FindingLink): Phrase {
  const isOnPage = link.to === 'calls' || link.to === 'growth';
  return quote(`See ${linkWords(link)}${isOnPage ? ' on the page' : ''}.`);
}

const CHARTS = { cpu: 'CPU', memory: 'memory', heap: 'heap', gc: 'garbage collection' } as const;

/** Names the target of a link, such as 'the memory chart of api'. */
export function linkWords(link: FindingLink): string {
  if (link.to === 'trace') return `trace ${link.traceId}`;
  return `the ${link.to === 'chart' ? `${CHARTS[link.chart]} chart` : link.to} of ${link.member}`;
}
