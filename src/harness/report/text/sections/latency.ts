// The response times and service times of a scenario, by phase, load and operation.

import { formatCount } from '../../../../runtime/numbers.ts';
import { type Group, type Time, countOf, listPercentiles, noteOf, numbers } from '../figures/latency-table.ts';
import { GAP, type Row, type Section, type Table, numberColumn, paragraph, section, textColumn } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';

/**
 * Width in characters that the table needs besides its labels: with response and service time side by side, and with only one of
 * them.
 */
const BESIDE_LABELS = { both: 110, one: 66 } as const;

const SHORTEST_LABEL = 'baseline'.length;

const TIME_NAMES: Readonly<Record<Time, string>> = { responseTime: 'response time', serviceTime: 'service time' };

/**
 * @param width of the terminal. If the two times do not fit side by side, each gets a table.
 * @param isFewExplained whether a table above has the legend of the mark for few responses
 */
export function latencySection(groups: readonly Group[], width = Infinity, isFewExplained = false): Section {
  if (groups.length === 0) return section('latency', []);
  const longestLabel = Math.max(SHORTEST_LABEL, ...groups.map(({ label }) => label.length));
  const tables =
    width >= BESIDE_LABELS.both + longestLabel
      ? [timeTable('latency', ['responseTime', 'serviceTime'], groups, width)]
      : [
          timeTable(TIME_NAMES.responseTime, ['responseTime'], groups, width),
          GAP,
          timeTable(TIME_NAMES.serviceTime, ['serviceTime'], groups, width),
        ];
  return section('latency', [...tables, paragraph(noteOf(groups, isFewExplained), { tone: 'faint' })], { titleIn: 'table' });
}

function timeTable(title: string, times: readonly Time[], groups: readonly Group[], width: number): Table {
  const heads = [...listPercentiles(groups).map(([name]) => name), 'max'];
  const rows = groups.flatMap((group, at): Row[] => {
    const { label, remark = '' } = group;
    // If the label is too long, put its remark on a separate row, so that the remark is not cut off.
    const isSplit = remark !== '' && label.length > width - BESIDE_LABELS.one;
    const cells: Row['cells'] = [
      // Only the first group of each kind shows the kind.
      { text: group.group === groups[at - 1]?.group ? '' : group.group, tone: 'faint' },
      quote(isSplit ? label.slice(0, -remark.length - 1) : label),
      formatCount(countOf(group.statistics)),
      ...times.flatMap((time) => numbers(group, time, groups)),
    ];
    return isSplit ? [{ cells }, { cells: ['', remark] }] : [{ cells }];
  });
  const columns = [
    textColumn(title),
    textColumn(),
    numberColumn('count'),
    ...times.flatMap((time) =>
      heads.map((head) => ({ ...numberColumn(head), above: times.length > 1 ? TIME_NAMES[time] : undefined })),
    ),
  ];
  return { kind: 'table', isNamed: true, elasticColumn: 1, columns, rows };
}
