// The kinds of mistake that the product still makes. Remove a kind with its repair, and never narrow the generator instead.

import { mayPrecedeSlugs } from '../../src/telemetry/path-values.ts';
import { type Application, flattenSteps, resolveName, type Step, type Trial } from './model/trial.ts';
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
    name: 'one more route leaves a loop in some inputs undecided',
    seed: 844068521,
    explains: ({ check, detail }, { changes }) =>
      check === "an unrelated route changes no other route's result" &&
      detail === 'exit code 94 became 96' &&
      changes.some((each) => each.kind === 'loop' && each.step.when?.kind === 'some-inputs'),
  },
  {
    name: "a request gets the query of a rare timer, which is also the route's own",
    seed: 799362466,
    explains: ({ check, route }, { application }) => check === "the gate's count" && sharesTableWithTimer(application, route),
  },
  {
    name: 'slugs stay apart where APIs name their operations, if their work differs',
    seed: 799364003,
    explains: ({ check, route = '' }, { application }) =>
      check === 'the route has several rows' && !mayPrecedeSlugs(`/${resolveName(application, route)}`),
  },
  {
    name: 'the writes of several jobs fit all routes of a slow flow, so no worker is tested',
    seed: 799356665,
    explains: ({ category, detail }, { application }) =>
      category === 'error' &&
      detail.includes('the healthy run showed no background write') &&
      application.routes.filter(({ job }) => job !== undefined).length > 1,
  },
];

function sharesTableWithTimer({ routes, timers }: Application, route: string | undefined): boolean {
  const listTables = (work: readonly Step[]): string[] =>
    flattenSteps(work).flatMap((step) => (step.kind === 'query' ? step.table : []));
  const own = listTables(routes.find(({ key }) => key === route)?.work ?? []);
  return timers.some(({ work }) => listTables(work).some((table) => own.includes(table)));
}

export function findKnownKind(mistake: Mistake, trial: Trial): KnownKind | undefined {
  if (mistake.check === 'the play throws') return undefined;
  return KNOWN_KINDS.find((kind) => kind.explains(mistake, trial));
}
