// The kinds of mistake that the product still makes. Remove a kind with its repair, and never narrow the generator instead.

import { applyChanges } from './model/changes.ts';
import type { Route, Trial } from './model/trial.ts';
import type { Mistake } from './oracle/mistake.ts';

export interface KnownKind {
  readonly name: string;
  /** A seed that is expected to show it. */
  readonly seed: number;
  explains(mistake: Mistake, trial: Trial): boolean;
}

/** The first kind that fits counts. */
export const KNOWN_KINDS: readonly KnownKind[] = [
  {
    name: 'a slow survey ends before it has learned a slug that is rare, or whose route makes no query',
    seed: 2815,
    explains: (mistake, trial) =>
      mistake.check === 'the route has several rows' &&
      listRoutes(mistake, trial).some(
        ({ address, every, work }) => address === 'slug' && (every !== undefined || work.every(({ kind }) => kind !== 'query')),
      ),
  },
  {
    name: 'without a survey before the load, each slug is a route, and too rare to be tied to its job',
    seed: 20_603,
    explains: ({ category }, { command, application: { load, routes } }) =>
      category !== 'false pass' &&
      (command === 'drain' || command === 'worker-stop') &&
      load !== 'urls' &&
      routes.some(({ address, job }) => address === 'slug' && job !== undefined),
  },
  {
    name: 'the gate judges the CPU time of a route by its median, so a slow load hides computing in some of its requests',
    seed: 20_912,
    explains: ({ category }, { changes }) =>
      category !== 'false alarm' && changes.some((each) => each.kind === 'computing' && each.step.when !== undefined),
  },
  {
    name: 'a rare loop that was proven just in time is undecided in a slower variant',
    seed: 20_681,
    explains: ({ category, detail }, { changes }) =>
      category === 'broken rule' &&
      /94 became 96|96 became 94|gives exit code 96/.test(detail) &&
      changes.some((each) => each.kind === 'loop' && each.step.when !== undefined),
  },
  {
    name: 'a rare route of a slow load is not counted in time, and gets no finding',
    seed: 2693,
    explains: (mistake, trial) =>
      mistake.check.startsWith('no finding') && listRoutes(mistake, trial).some(({ every }) => every !== undefined),
  },
];

/** Returns the route that a mistake is about, or all routes. */
function listRoutes({ route }: Mistake, trial: Trial): Route[] {
  return applyChanges(trial).routes.filter(({ key }) => (route ?? key) === key);
}

export function findKnownKind(mistake: Mistake, trial: Trial): KnownKind | undefined {
  if (mistake.check === 'the play throws') return undefined;
  return KNOWN_KINDS.find((kind) => kind.explains(mistake, trial));
}
