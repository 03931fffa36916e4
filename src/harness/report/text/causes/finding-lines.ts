// The findings of a scenario as text.

import { type Finding, type FindingLink, type OpenQuestion, linkKind } from '../../../result/parts/findings.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { type Item, type List, type Section, section } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';

/** The whole summary prints findings beyond this number without their evidence. */
const MAX_IN_FULL = 3;

/** Lists the findings with their evidence, and then the open questions. */
export function findingSection({ diagnosis }: Pick<ScenarioResult, 'diagnosis'>): Section {
  const { findings = [], notKnown = [] } = diagnosis ?? {};
  return section('findings', [findingList(findings, MAX_IN_FULL, Infinity), openQuestionList(notKnown)]);
}

/** Lists the findings. Only the first `maxInFull` of them get their evidence, and the first `maxSentences` their sentence. */
export function findingList(findings: readonly Finding[], maxInFull = Infinity, maxSentences = maxInFull): List {
  const items = findings.map((finding, at): Item => ({
    text: quote(finding.headline ?? finding.sentence),
    tone: 'strong',
    body: finding.headline === undefined || at >= maxSentences ? undefined : quote(finding.sentence),
    detail: at < maxInFull ? quote(evidenceText(finding)) : undefined,
  }));
  return { kind: 'list', marker: '▸', items };
}

/** Lists the open questions, each with what to add to the next run to answer it. */
export function openQuestionList(notKnown: readonly OpenQuestion[]): List {
  const items = notKnown.map(({ sentence, wouldTell }): Item => ({ text: quote(sentence), detail: quote(wouldTell) }));
  return { kind: 'list', marker: '?', tone: 'doubtful', items };
}

function evidenceText({ evidence, link }: Finding): string {
  return [...evidence, `See ${linkWords(link)}${linkKind(link) !== link.to ? ' on the page' : ''}.`].join(' ');
}

const CHARTS = { cpu: 'CPU', memory: 'memory', gc: 'garbage collection' } as const;

/** Names the target of a link, such as 'the memory chart of api'. */
export function linkWords(link: FindingLink): string {
  if (link.to === 'trace') return `trace ${link.traceId}`;
  return `the ${link.to === 'chart' ? `${CHARTS[link.chart]} chart` : linkKind(link)} of ${link.member}`;
}
