// How the benchmarks of each group compare.

import { known } from '../../../../runtime/assert.ts';
import { type RankedBenchmark, type RankedGroup, rankGroups, type Standing } from '../../../compare/figures/rank-benchmarks.ts';
import type { Microbenchmark } from '../../../result/parts/microbenchmarks.ts';
import { findShownTime, formatTime } from '../figures/benchmark-spread.ts';
import {
  type MarkedCell,
  numberColumn,
  type Row,
  type Section,
  section,
  type Table,
  textColumn,
  unnamedColumn,
} from '../layout/block.ts';
import { phrase, quote } from '../layout/phrase.ts';

const STANDINGS: Readonly<Record<Standing, MarkedCell>> = {
  fastest: { text: 'fastest', tone: 'good' },
  slower: { text: 'slower' },
  'within noise': { text: 'no clear difference', tone: 'faint' },
  unsettled: { text: 'undecided', tone: 'doubtful' },
};

export function groupSection(benchmarks: readonly Microbenchmark[]): Section {
  return section('groups, the fastest first', [groupTable(benchmarks)], { titleIn: 'rule' });
}

export function groupTable(benchmarks: readonly Microbenchmark[]): Table {
  const groups = rankGroups(benchmarks);
  return {
    kind: 'table',
    indent: 4,
    keepsNames: true,
    columns: [textColumn('group'), numberColumn('time'), numberColumn('factor'), unnamedColumn('verdict')],
    rows: groups.flatMap(listRows),
    caption: explainStandings(new Set(groups.flatMap(({ ranked }) => ranked.map(({ standing }) => standing)))),
  };
}

function listRows({ suite, name, ranked }: RankedGroup, at: number): Row[] {
  const heading: Row['cells'] = [{ text: quote(`${suite}: ${name}`), tone: 'strong' }, '', '', ''];
  return [heading, ...ranked.map((each) => listCells(each, suite))].map((cells) => ({ cells, group: String(at) }));
}

function listCells({ benchmark, factor, standing }: RankedBenchmark, suite: string): Row['cells'] {
  const time = known(findShownTime(benchmark), 'a ranked benchmark has a time');
  return [phrase`  ${quote(benchmark.id.slice(suite.length + 1))}`, formatTime(time), formatFactor(factor), STANDINGS[standing]];
}

/** Returns texts such as 'x1.04', 'x4.1' and 'x310'. */
function formatFactor(factor: number): string {
  if (factor < 1.995) return `x${factor.toFixed(2)}`;
  return `x${factor.toFixed(factor < 9.95 ? 1 : 0)}`;
}

function explainStandings(standings: ReadonlySet<Standing>): string {
  const texts: string[] = [];
  if (standings.has('within noise')) texts.push('No clear difference: it is within the noise between processes.');
  if (standings.has('unsettled'))
    texts.push('Undecided: a benchmark was measured once, or was still warming up; try `micro --time 2s`.');
  return texts.join(' ');
}
