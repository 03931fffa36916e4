// Finds the entries of thresholds.json and the accepted gaps that name nothing in a gate, as after a typing error or a renaming.

import { GATED_QUANTITIES } from '../../result/documents/causes.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { nameCount } from '../../result/shown-names.ts';
import { type Listed, parsePattern } from './list-pattern.ts';

type Entries = readonly { readonly benchmark: string }[];

export interface ListsInUse {
  readonly thresholds?: Entries;
  readonly gaps?: Entries;
  /** Figures that were measured, also those that have no row because they did not change. */
  readonly measured?: readonly Listed[];
}

export function findUnmatched(
  { questions = [], subjects, scenarios = [], shard, status }: Omit<Gate, 'exit'>,
  { thresholds = [], gaps = [], measured = [] }: ListsInUse,
): NonNullable<Gate['unmatched']> {
  // Another shard, or the rest of the run, may have used the entry.
  if (shard !== undefined || status !== 'complete') return [];
  const things = [...new Map(questions.map(({ figure: _figure, ...thing }) => [thing.name, thing])).values()];
  const ids = subjects.map(({ id }) => id);
  const known = [...things, ...questions, ...ids, ...scenarios.map(({ name }) => name), ...measured];
  const counted = things.filter(({ topic }) => topic === 'route' || topic === 'worker');
  const matchesNothing = ({ benchmark }: Entries[number]): boolean => {
    const pattern = parsePattern(benchmark);
    const figures = pattern.isForFigures ? listPossibleFigures(benchmark) : [];
    return (
      !known.some((each) => pattern.matches(each)) &&
      !counted.some((thing) => figures.some((figure) => pattern.matches({ ...thing, figure })))
    );
  };
  return [
    ...thresholds.filter(matchesNothing).map(({ benchmark }) => ({ file: 'thresholds.json', benchmark })),
    ...gaps.filter(matchesNothing).map(({ benchmark }) => ({ file: 'accepted.json', benchmark })),
  ];
}

/** A count has a question only if it has changed, and a gate of counts has no times. An entry for these figures is still right. */
function listPossibleFigures(entry: string): string[] {
  const service = entry.slice(entry.lastIndexOf(' ') + 1);
  const growth = /growth of .+/.exec(entry) ?? [];
  return [
    ...GATED_QUANTITIES.map((each) => nameCount(each, service)),
    `CPU time of ${service}`,
    ...growth,
    'p50',
    'p95',
    'failures',
  ];
}
