import { expect, test } from 'vitest';
import type { MemberSeries } from './member-series.ts';
import { computeNodeFigures } from './node-figures.ts';

/** The values are those of scrapes before the load, and after one and two seconds. */
function node(entries: number[], appends: number[]): MemberSeries {
  const series = Object.entries({ sum: entries, count: appends }).map(([suffix, values]) => ({
    name: `distributed_raft_append_batch_entries_${suffix}`,
    labels: '',
    isCounter: true,
    moments: [0, 1, 2],
    values,
    recreated: new Set<number>(),
  }));
  const names = new Map(series.map(({ name }) => [name, new Set<string>()]));
  return { member: 'n', job: 'node', scrapes: [-2, 1_000, 2_000].map((atMs) => ({ atMs })), series, names, downtimes: [] };
}

const busy = node([900, 1_200, 9_000], [100, 200, 210]);

test('a figure covers all nodes, from the start of the load to the first fault', () => {
  expect(computeNodeFigures([busy, node([0, 200, 200], [0, 100, 100])], 1_500)).toEqual([
    { name: 'entries per append', unit: 'count', better: 'higher', value: 2.5 },
  ]);
});

test('there is no figure with few events, with a silent node, or without nodes', () => {
  for (const members of [[node([0, 5, 9], [0, 2, 3])], [busy, { ...busy, series: [], names: new Map() }], []])
    expect(computeNodeFigures(members, Infinity)).toEqual([]);
});
