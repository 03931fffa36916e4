// The members' use of their simulated disks.

import { formatBytes, formatCount, formatRate } from '../../../../runtime/numbers.ts';
import type { ScenarioResult, SimulatedDisksResult } from '../../../result/schema.ts';
import { neverSyncedWords } from '../causes/disks.ts';
import { type Block, type Section, type Table, paragraph, plainTable, section, sentenceList } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';

export function diskSection(scenario: ScenarioResult): Section {
  const { simulatedDisks: disks } = scenario;
  if (disks === undefined) return section('disks', []);
  const warning = neverSyncedWords(scenario);
  const blocks: Block[] = [
    fsyncTable(disks),
    { ...sentenceList('!', warning === undefined ? [] : [warning]), tone: 'doubtful' },
    paragraph(simulatedWords(disks), { indent: 4, tone: 'faint' }),
  ];
  return section('disks', blocks, { titleIn: 'table' });
}

function fsyncTable({ members }: SimulatedDisksResult): Table {
  const rows = members.map(({ member, fsyncs, fsyncsPerSecond, writtenBytes }) => [
    quote(member),
    formatCount(fsyncs),
    formatRate(fsyncsPerSecond),
    formatBytes(writtenBytes),
  ]);
  return plainTable('disks', ['fsyncs', 'fsyncs/s', 'written'], rows);
}

function simulatedWords({ model }: SimulatedDisksResult): string {
  return `the disks were simulated (model ${model}), so times are not those of a real disk`;
}
