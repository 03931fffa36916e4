// The report of a sweep: a table for each figure, and what follows from it.

import { EXIT } from '../../../../runtime/exit-code.ts';
import { plural } from '../../../../runtime/numbers.ts';
import type { Sweep, SweepTable } from '../../../result/documents/sweep.ts';
import { judgeSweep } from '../../../verdict/sweep-questions.ts';
import { type Block, GAP, type Outcome, paragraph, sentenceList } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { plainDeep } from '../layout/text.ts';
import { describeIdleSetting, describeTable } from '../sweep/sweep-sentences.ts';
import { sweepTable } from '../sweep/sweep-table.ts';

const MEASURE_WORDS: Readonly<Record<SweepTable['measure'], string>> = {
  time: 'time of one call',
  reported: 'as the command reports it',
  mean: 'mean response time',
  throughput: 'successes per second',
  'highest rate': 'highest rate',
};

export function sweepBlocks(original: Sweep): Block[] {
  const sweep = plainDeep(original);
  const blocks: Block[] = [];
  for (const table of sweep.tables)
    blocks.push({ kind: 'heading', text: quote(table.name), facts: describeMethod(table) }, ...tableBlocks(table, sweep), GAP);
  return [...blocks, ...sweepRemarks(sweep), GAP, sweepOutcome(sweep)];
}

export function describeMethod({ measure, better, rounds }: SweepTable): string[] {
  return [MEASURE_WORDS[measure], `${better} is better`, plural(rounds, 'round')];
}

function tableBlocks(table: SweepTable, sweep: Sweep): Block[] {
  return [sweepTable(table, sweep), ...describeTable(table, sweep).map((text) => paragraph(text, { tone: 'strong' }))];
}

export function sweepRemarks({ settings, notes, exit }: Sweep): Block[] {
  const idle = settings.map(describeIdleSetting).filter((text) => text !== undefined);
  return [
    { kind: 'list', marker: '!', tone: 'doubtful', items: idle.map((text) => ({ text })) },
    sentenceList('-', notes),
    sentenceList('✗', exit.code === EXIT.interrupted ? [] : exit.reasons),
  ];
}

export function sweepOutcome(sweep: Sweep): Outcome {
  const { code } = sweep.exit;
  const common = { kind: 'outcome', words: judgeSweep(sweep).headline, exitCode: code } as const;
  if (code === EXIT.passed) return { ...common, symbol: '✓', tone: 'good', emoji: '✅' };
  return { ...common, symbol: '✗', tone: 'bad', emoji: code === EXIT.invalid ? '❔' : '❌' };
}
