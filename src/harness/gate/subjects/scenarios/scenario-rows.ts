// Names the rows of scenarios.

import type { RowLabel, RowName, UnmeasuredRow } from '../../../result/documents/rows.ts';
import { nameQuestion, type PlannedQuestion } from '../../../result/parts/questions.ts';
import type { GatedRoute } from '../../../result/parts/routes.ts';
import { askRoute, makeId } from '../../lists/listed-ids.ts';

/** A route, a worker or a whole scenario, which has a row for each of its figures. */
export interface RowOwner extends Omit<RowLabel, 'figure'> {
  readonly asked: PlannedQuestion;
}

export interface ScenarioRowName extends RowName {
  readonly question: PlannedQuestion;
}

export const COUNT_MEASURE = { measure: 'calls', unit: 'per operation', better: 'lower' } as const;

/** The figure of a route that always fails in HEAD, and never in BASE. */
export const ALL_FAIL = { measure: 'failures', unit: 'percent', better: 'lower', verdict: 'slower', base: 0, head: 100 } as const;

export function toRouteOwner(scenario: string, route: Omit<GatedRoute, 'scenario'>): RowOwner {
  const asked = askRoute(scenario, route);
  return { asked, experiment: asked.route.scenario, load: asked.route.load, part: asked.route.name };
}

/** @param part such as 'jobs of mailer' */
export function toWorkerOwner(scenario: string, part: string): RowOwner {
  return { asked: { topic: 'worker', name: makeId(scenario, part) }, experiment: makeId(scenario), part: makeId(part) };
}

export function nameOwnedRow({ asked, ...label }: RowOwner, figure: string): ScenarioRowName {
  return nameScenarioRow({ ...asked, figure }, { ...label, figure });
}

export function nameScenarioRow(question: PlannedQuestion, label: RowLabel): ScenarioRowName {
  return { kind: 'scenario', id: nameQuestion(question), ...label, question };
}

/** Returns the row of a scenario that has no counts, for a gate that measures nothing else. */
export function withoutCounts(scenario: string, verdict: 'failed' | 'undecided', reason: string): UnmeasuredRow {
  const whole = { asked: { topic: 'scenario', name: scenario }, experiment: scenario };
  return { type: 'unmeasured', ...nameOwnedRow(whole, 'counts'), verdict, reason };
}
