// Finds the entries of thresholds.json and accepted.json that name nothing in a gate, as after a typing error or a renaming.

import { findNearestName } from '../../../runtime/did-you-mean.ts';
import { COUNTED_QUANTITIES } from '../../result/documents/causes.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { showFigure } from '../../result/shown-names.ts';
import { type Listed, listNames, parsePattern } from './list-pattern.ts';

type Entries = readonly { readonly benchmark: string }[];

export interface ListsInUse {
  readonly thresholds?: Entries;
  readonly gaps?: Entries;
  /** Figures that were measured, also those that have no row because they did not change. */
  readonly measured?: readonly Listed[];
}

type Unmatched = NonNullable<Gate['unmatched']>[number];

export function findUnmatched(
  { questions, subjects, counts, unused, scenarios = [], shard, status }: Omit<Gate, 'exit'>,
  { thresholds = [], gaps = [], measured = [] }: ListsInUse,
): Unmatched[] {
  // Another shard, or the rest of the run, may have used the entry.
  if (shard !== undefined || status !== 'complete') return [];
  const things = [...new Map(questions.map(({ figure: _figure, ...thing }) => [thing.name, thing])).values()];
  const ids = [...subjects.map(({ id }) => id), ...counts.map(({ benchmark, count }) => `${benchmark} ${count}`)];
  const known = [...things, ...questions, ...ids, ...scenarios.map(({ name }) => name), ...measured];
  const counted = things.filter(({ topic }) => topic === 'route' || topic === 'worker');

  const selectUnmatched = (file: string, entries: Entries): Unmatched[] =>
    entries.flatMap(({ benchmark }) => {
      const pattern = parsePattern(benchmark);
      const figures = pattern.isForFigures ? listPossibleFigures(benchmark) : [];
      const candidates = [...known, ...counted.flatMap((thing) => figures.map((figure) => ({ ...thing, figure })))];
      const hasMatch = (entry: string): boolean => candidates.some((each) => parsePattern(entry).matches(each));
      if (hasMatch(benchmark)) return [];
      const names = candidates.flatMap((each) => listNames(each, pattern.isForFigures));
      // An entry with wildcards is near to no name, but another last word may make it match.
      const reworded = figures.map((figure) => benchmark.replace(/\S+$/, () => showFigure(figure))).filter(hasMatch);
      const nearest = findNearestName(benchmark, [...names, ...reworded]);
      return { file, benchmark, ...(nearest !== undefined && { nearest }) };
    });

  // An entry such as 'a/b mean' is right if 'a/b' has a row, because a further figure has its own only if it has changed.
  const doubtful = unused.filter(({ benchmark }) => !ids.some((id) => benchmark.startsWith(`${id} `)));
  return [
    ...selectUnmatched('thresholds.json', thresholds),
    ...selectUnmatched('accepted.json', gaps),
    // The report names every unused acceptance anyway, so only a suggestion is news.
    ...selectUnmatched('accepted.json', doubtful).filter(({ nearest }) => nearest !== undefined),
  ];
}

/** A count has a question only if it has changed, and a gate of counts has no times. An entry for these figures is still right. */
function listPossibleFigures(entry: string): string[] {
  // These figures end with a service or a series, which the gate may not have seen.
  const open = /(?:growth of .+|(?:CPU time of|round trips to|bytes to and from) \S+)$/.exec(entry) ?? [];
  return [...COUNTED_QUANTITIES, 'repeated statements', 'repeated calls', ...open, 'p50', 'p95', 'failures'];
}
