// The counts of a whole scenario, and the conditions under which it ran.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, formatRate } from '../../../../runtime/numbers.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { countInstances } from '../causes/member-format.ts';
import { operationNoun } from '../figures/figure-row.ts';
import { warmUpWords } from '../figures/steadiness.ts';
import { type Paragraph, type Section, markCount, paragraph, plainTable, section } from '../layout/block.ts';
import { series } from '../layout/phrase.ts';

export function totalSection(scenario: ScenarioResult): Section {
  if (scenario.survey?.suite !== undefined) return section('totals', []);
  const { totals: all } = scenario;
  const title = operationNoun(scenario) === 'iteration' ? 'iterations' : 'totals';
  const columns = [
    ['scheduled', formatCount(all.scheduled)],
    ['started', formatCount(all.started)],
    ['ok', formatCount(all.ok)],
    ['ok/s', formatRate(all.okPerSecond)],
    ['fail', formatCount(all.fail)],
    ['info', markCount(all.info, 'doubtful')],
    ['dropped', markCount(all.dropped, 'doubtful')],
  ] as const;
  const heads = columns.map(([head]) => head);
  const blocks = [
    plainTable(title, heads, [['', ...columns.map(([, cell]) => cell)]]),
    paragraph(all.info === 0 ? '' : 'info: the operation failed, but may have been applied', { only: 'page', tone: 'faint' }),
    paragraph(hasOtherRate(scenario) ? 'this rate includes the warm-up' : '', { indent: 4, tone: 'faint' }),
    paragraph(conditionWords(all) ?? '', { indent: 4, tone: 'faint' }),
  ];
  return section('totals', blocks, { titleIn: 'table' });
}

/** Whether the table of requests, which leaves out the warm-up, has another rate for the same operations. */
function hasOtherRate({ totals, requests: [total] }: ScenarioResult): boolean {
  return (
    total?.count === totals.ok + totals.fail + totals.info && formatRate(total.okPerSecond) !== formatRate(totals.okPerSecond)
  );
}

/** Explains successes that changed nothing. Undefined if there are none. */
function conditionWords({ conditionNotMet = 0 }: ScenarioResult['totals']): string | undefined {
  if (conditionNotMet === 0) return undefined;
  return `${formatCount(conditionNotMet)} of the ok operations changed nothing: their condition did not hold, as when a compare-and-set finds another value`;
}

export function describeSetting(scenario: ScenarioResult): Paragraph {
  const { target, nodes, seed, durationMs } = scenario;
  const warmUp = warmUpWords(scenario);
  const facts = [
    `${target} system`,
    // An external system has no member count, because only its address is known.
    ...(nodes.length === 0 ? [] : [countInstances(nodes)]),
    ...(scenario.simulatedDisks === undefined ? [] : ['simulated disks']),
    ...(scenario.memberNetwork === 'private' ? ['on a private network'] : []),
    `seed ${seed}`,
    ...(durationMs > 0 ? [formatDuration(durationMs)] : []),
    ...(warmUp === undefined ? [] : [warmUp]),
  ];
  return paragraph(series(facts, ' ·'), { tone: 'faint' });
}
