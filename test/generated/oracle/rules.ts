// Rules that need no expected value. Each plays a variant of a trial, and compares the two answers of the product.

import { EXIT } from '../../../src/runtime/exit-code.ts';
import type { Outcome, Player } from '../model/outcome.ts';
import { type Application, type Change, flattenSteps, type Route, type Trial } from '../model/trial.ts';
import { type Mistake, namesRoute } from './mistake.ts';
import { listHarmful } from './verdict.ts';

interface Played {
  readonly trial: Trial;
  readonly outcome: Outcome;
}

export interface Rule {
  readonly name: string;
  /** Returns undefined if the rule says nothing about this trial. */
  vary(original: Played): Trial | undefined;
  /** Returns how the answers break the rule, if they do. */
  compare(original: Played, variant: Played): string | undefined;
}

const BYSTANDER: Route = { key: 'bystanders', address: 'plain', work: [{ kind: 'query', table: 'visitors', rows: 2, times: 2 }] };

export const RULES: readonly Rule[] = [
  {
    name: 'renaming changes no verdict',
    vary: ({ trial }) => (Object.keys(trial.application.names).length === 0 ? undefined : edit(trial, { names: {} })),
    compare: compareResults,
  },
  {
    name: "an unrelated route changes no other route's result",
    vary: ({ trial }) => edit(trial, { routes: [...trial.application.routes, BYSTANDER] }),
    compare: compareResults,
  },
  {
    name: "an unrelated worker changes no route's result",
    vary: ({ trial }) =>
      edit(trial, { timers: [...trial.application.timers, { in: 'scheduler', periodMs: 700, work: BYSTANDER.work }] }),
    compare: compareResults,
  },
  {
    name: 'a harmless change does not hide a harmful one',
    vary({ trial, outcome }) {
      const changes = listHarmful(trial);
      return !hasFailed(outcome) && changes.length > 0 && changes.length < trial.changes.length
        ? { ...trial, changes }
        : undefined;
    },
    compare: (_, { outcome }) => (hasFailed(outcome) ? 'the harmful change fails only by itself' : undefined),
  },
  {
    name: 'making a harmful change larger never makes it pass',
    vary({ trial, outcome }) {
      const changes = trial.changes.map(enlarge);
      return hasFailed(outcome) && changes.some((each) => !trial.changes.includes(each)) ? { ...trial, changes } : undefined;
    },
    compare: (_, { outcome }) => (hasFailed(outcome) ? undefined : `four times the change gives exit code ${outcome.exitCode}`),
  },
];

export async function checkRule(rule: Rule, original: Played, play: Player): Promise<Mistake[]> {
  const trial = rule.vary(original);
  const detail = trial && rule.compare(original, { trial, outcome: await play(trial) });
  return detail === undefined ? [] : [{ category: 'broken rule', check: rule.name, detail }];
}

function edit(trial: Trial, fields: Partial<Application>): Trial {
  return { ...trial, application: { ...trial.application, ...fields } };
}

function hasFailed({ exitCode }: Outcome): boolean {
  return exitCode !== EXIT.passed && exitCode !== EXIT.invalid;
}

function enlarge(change: Change): Change {
  if (change.kind === 'loop' && change.step.kind === 'query')
    return { ...change, step: { ...change.step, times: 4 * change.step.times } };
  if (change.kind === 'computing' && change.step.kind === 'compute')
    return { ...change, step: { ...change.step, ms: 4 * change.step.ms } };
  return change;
}

function compareResults(original: Played, variant: Played): string | undefined {
  if (original.outcome.exitCode !== variant.outcome.exitCode)
    return `exit code ${original.outcome.exitCode} became ${variant.outcome.exitCode}`;
  for (const { key, work } of original.trial.application.routes) {
    // The count of such a route depends on which of its requests the survey sees.
    if (flattenSteps(work).some(({ when }) => when !== undefined)) continue;
    const before = readExactCount(original, key);
    const after = readExactCount(variant, key);
    if (before !== undefined && after !== undefined && before !== after) return `${before} statements of ${key} became ${after}`;
  }
  return undefined;
}

function readExactCount({ trial, outcome }: Played, key: string): number | undefined {
  const row = outcome.run?.survey?.routes.find(({ name }) => namesRoute(name, trial.application, key));
  return row?.open === undefined ? row?.figures?.statements?.max : undefined;
}
