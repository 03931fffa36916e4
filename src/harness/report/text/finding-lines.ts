// The findings of a scenario as text.

import type { Finding, FindingLink } from '../../result/findings.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { hang, type Style } from './text.ts';

/** Findings beyond this number are printed without their evidence. */
const MAX_IN_FULL = 3;

/** Returns the findings with their evidence, then what is not known. Empty if there is neither. */
export function findingLines({ diagnosis }: Pick<ScenarioResult, 'diagnosis'>, style: Style, width: number): string[] {
  const { findings = [], notKnown = [] } = diagnosis ?? {};
  const detail = (text: string): string[] => hang('      ', text, width).map(style.faint);
  return [
    ...findings.flatMap((finding, at) => [
      ...hang('    ▸ ', finding.sentence, width).map(style.strong),
      ...(at < MAX_IN_FULL ? detail(evidenceText(finding)) : []),
    ]),
    ...notKnown.flatMap(({ sentence, wouldTell }) => [
      ...hang('    ? ', sentence, width).map(style.doubtful),
      ...detail(wouldTell),
    ]),
  ];
}

function evidenceText({ evidence, link }: Finding): string {
  return [...evidence, `See ${linkWords(link)}.`].join(' ');
}

const CHARTS = { cpu: 'CPU', memory: 'memory', gc: 'garbage collection' } as const;

/** Such as 'the memory chart of api'. */
export function linkWords(link: FindingLink): string {
  if (link.to === 'trace') return `trace ${link.traceId}`;
  return `the ${link.to === 'chart' ? `${CHARTS[link.chart]} chart` : link.to} of ${link.member}`;
}
