// Groups the weaknesses of a matrix by their cause, and ranks the causes by their harm.

import { HARMS, type MatrixRow, type Resilience, type Weakness } from '../../../result/documents/resilience.ts';

/** The weaknesses that one change in one place removes. */
export interface WeaknessGroup {
  /** The weakness that stands for the group. It is one of the first row. */
  readonly first: Weakness;
  readonly rows: readonly MatrixRow[];
  readonly all: readonly Weakness[];
  readonly operations: readonly string[];
}

interface Sighting {
  readonly row: MatrixRow;
  readonly weakness: Weakness;
}

export const HARM_TEXTS: Readonly<Record<(typeof HARMS)[number], string>> = {
  'wrong-data': 'data becomes wrong',
  'lasting-outage': 'the outage outlasts its cause',
  'wider-outage': 'the outage is worse than necessary',
  'failed-requests': 'some requests fail',
  waste: 'it costs time or resources',
};

/** Returns the most harmful group first, and the accepted ones last. With equal harm, more operations weigh more. */
export function groupWeaknesses({ rows }: Pick<Resilience, 'rows'>): WeaknessGroup[] {
  const found = rows.flatMap((row) => row.weaknesses.map((weakness) => ({ row, weakness })));
  const groups = Map.groupBy(found, (each) =>
    JSON.stringify([findCause(each).remedy, each.weakness.isAccepted, findPlace(each, found)]),
  );
  const rankSighting = (each: Sighting): number => (findCause(each) === each.weakness ? rank(each.weakness) : HARMS.length + 1);
  return [...groups.values()]
    .map((same) => same.toSorted((a, b) => rankSighting(a) - rankSighting(b)))
    .map((same) => ({
      first: (same[0] as Sighting).weakness,
      rows: [...new Set(same.map(({ row }) => row))],
      all: same.map(({ weakness }) => weakness),
      operations: [...new Set(same.flatMap(({ weakness }) => weakness.operation ?? []))],
    }))
    .toSorted(
      (a, b) =>
        Number(a.first.isAccepted) - Number(b.first.isAccepted) ||
        rank(a.first) - rank(b.first) ||
        b.operations.length - a.operations.length,
    );
}

/** Returns the first weakness of each kind. */
export function oneOfEachKind({ all }: WeaknessGroup): Weakness[] {
  return all.filter((weakness) => weakness === all.find(({ kind }) => kind === weakness.kind));
}

/** Says which real failure the group's first row stands for. Empty if the result does not say. */
export function describeImitation({ rows: [row, ...others] }: WeaknessGroup): string {
  return row?.imitates === undefined
    ? ''
    : `${others.length === 0 ? 'This test' : `The test '${row.failure}'`} simulates ${row.imitates}.`;
}

/** Says which variables the command that repeats a weakness needs. Empty if it needs none. */
export function describeVariables({ variables = [] }: Weakness['repeat']): string {
  if (variables.length === 0) return '';
  const values = variables.length === 1 ? 'value that you gave. It was' : 'values that you gave. They were';
  return `First set ${variables.join(', ')} in the environment, to the ${values} not saved.`;
}

function rank({ harm }: Weakness): number {
  return harm === undefined ? HARMS.length : HARMS.indexOf(harm);
}

/** A write that is applied twice is the cause of the wrong results in its row. */
function findCause({ row, weakness }: Sighting): Weakness {
  return (weakness.kind === 'wrong-results' && row.weaknesses.find(({ kind }) => kind === 'repeats-writes')) || weakness;
}

/** The callers of a dependency share the runs that kill it, so each of their rows may show the same event. */
function findPlace({ row, weakness }: Sighting, all: readonly Sighting[]): string {
  const isSame = (other: Sighting): boolean =>
    other.weakness.sentence === weakness.sentence && other.row.runs.some((run) => row.runs.includes(run));
  return row.failure === 'deploy' ? '' : (all.find(isSame)?.row ?? row).subject;
}
