// The kinds of mistake that the product still makes. Remove a kind with its repair, and never narrow the generator instead.

import { applyChanges } from './model/changes.ts';
import { writeSchema } from './model/statements.ts';
import { type Change, resolveName, type Route, type Trial, type Write } from './model/trial.ts';
import type { Mistake } from './oracle/mistake.ts';

export interface KnownKind {
  readonly name: string;
  /** A seed that is expected to show it. */
  readonly seed: number;
  explains(mistake: Mistake, trial: Trial): boolean;
}

const NO_ROW = 'no row names the route';

/** The first kind that fits counts. */
export const KNOWN_KINDS: readonly KnownKind[] = [
  {
    name: 'a job that writes a second later is tied to no route, so its worker is not tested',
    seed: 388,
    explains: ({ detail }, { command }) =>
      command === 'worker-stop' && /selects no row|104 became|became 104|104, but|but 104/.test(detail),
  },
  {
    name: 'a repeated job passes if its results are in a Redis that another service uses',
    seed: 110,
    explains: (mistake, trial) => misses(mistake, trial, 'repeated-job') !== undefined && trial.application.database === 'redis',
  },
  {
    name: 'a conflict clause excuses a repeat that added a row',
    seed: 300,
    explains: (mistake, trial) => misses(mistake, trial, 'repeated-job')?.conflict === 'no-index',
  },
  {
    name: 'a word such as "execution" in a table or a column excuses a repeat',
    seed: 9366,
    explains: (mistake, trial) =>
      misses(mistake, trial, 'repeated-job') !== undefined &&
      listWrites(mistake, trial).some(({ table, column }) =>
        [table, column].some((key) => /attempt|retry|tries|execution/.test(resolveName(trial.application, key))),
      ),
  },
  {
    name: "a job's lost writes pass if their total fits another route, or are too few to judge",
    seed: 668,
    explains: (_, trial) => hasChange(trial, 'undone-write'),
  },
  {
    name: 'a table whose name suggests a cluster switches the counts off',
    seed: 5919,
    explains: ({ check }, { application }) =>
      application.isComposed === true &&
      !/row/.test(check) &&
      /\bjgroups|seed_(?:nodes|hosts)/.test(writeSchema(application).join()),
  },
  {
    name: 'the full gate fails a quick route for one more query',
    seed: 241,
    explains: ({ check }, trial) => check === 'gate of nothing harmful' && hasChange(trial, 'one-more-query'),
  },
  {
    name: 'a load that needs a new or renamed route stops early in BASE',
    seed: 66,
    explains: ({ check }, trial) =>
      check !== NO_ROW &&
      hasChange(trial, 'new-route', 'renamed-route') &&
      (trial.application.load === 'flow' || trial.command === 'gate' || hasNeeds(trial)),
  },
  {
    name: 'a load that needs the new shape of a response stops early in BASE',
    seed: 1265,
    explains: ({ check }, trial) => check !== NO_ROW && hasChange(trial, 'new-shape') && hasNeeds(trial),
  },
  {
    name: 'the survey ends before it has learned a slug that is rare, or whose route makes no query',
    seed: 2815,
    explains: (mistake, trial) =>
      mistake.check === 'the route has several rows' &&
      listRoutes(mistake, trial).some(
        ({ address, every, work }) => address === 'slug' && (every !== undefined || work.every(({ kind }) => kind !== 'query')),
      ),
  },
  {
    name: 'without a survey before the load, each slug is a route, and too rare to be tied to its job',
    seed: 734,
    explains: ({ category }, { command, application: { load, routes } }) =>
      category !== 'false pass' &&
      (command === 'drain' || command === 'worker-stop') &&
      load !== 'urls' &&
      routes.some(({ address, job }) => address === 'slug' && job !== undefined),
  },
  {
    name: "an API that the load overloads is blamed on the worker's stop",
    seed: 6200,
    explains: ({ detail }, { command, application }) =>
      command === 'worker-stop' &&
      /recover|dropped/.test(detail) &&
      application.routes.some(({ work }) => work.some(({ kind }) => kind === 'compute')),
  },
];

/** Returns the trial's change of this kind, if the mistake is that the command did not fail for it. */
function misses<Kind extends Change['kind']>(
  { category }: Mistake,
  { changes }: Trial,
  kind: Kind,
): (Change & { readonly kind: Kind }) | undefined {
  if (category !== 'false pass' && category !== 'exit code 96' && category !== 'broken rule') return undefined;
  return changes.find((each): each is Change & { readonly kind: Kind } => each.kind === kind);
}

function listWrites(mistake: Mistake, trial: Trial): Write[] {
  return listRoutes(mistake, trial).flatMap(({ job = [] }) => job.filter((step) => step.kind === 'write'));
}

function hasChange({ changes }: Trial, ...kinds: Change['kind'][]): boolean {
  return changes.some(({ kind }) => kinds.includes(kind));
}

function hasNeeds({ application, changes }: Trial): boolean {
  return application.routes.some(({ needs }) => changes.some(({ route }) => route === needs));
}

/** Returns the route that a mistake is about, or all routes. */
function listRoutes({ route }: Mistake, trial: Trial): Route[] {
  return applyChanges(trial).routes.filter(({ key }) => (route ?? key) === key);
}

export function findKnownKind(mistake: Mistake, trial: Trial): KnownKind | undefined {
  if (mistake.check === 'the play throws') return undefined;
  return KNOWN_KINDS.find((kind) => kind.explains(mistake, trial));
}
