// Checks that a gate which fails does so for the right route, with the right counts and the right query.

import type { GateRow, CountRow } from '../../../src/harness/result/documents/rows.ts';
import type { Journal } from '../model/outcome.ts';
import { resolveName, type Trial } from '../model/trial.ts';
import { type Mistake, namesRoute, namesTable } from './mistake.ts';
import { listHarmful } from './verdict.ts';

const LOSSES: Readonly<Record<string, string>> = { 'dropped-index': 'index', 'wrapped-column': 'index', 'lost-limit': 'bound' };

function listFailedCounts(subjects: readonly GateRow[]): CountRow[] {
  return subjects.filter((row) => row.type === 'count').filter(({ verdict }) => verdict === 'slower');
}

/** Each lost index or bound needs its row, unless the route fails for its rows anyway. No other table may have one. */
function checkPlanRows({ application, changes }: Trial, subjects: readonly GateRow[]): Mistake[] {
  const hasMoreRows = (route: string): boolean =>
    listFailedCounts(subjects).some(({ id, counted }) => counted.quantity === 'rows' && namesRoute(id, application, route));
  const expected = changes.flatMap((change) => {
    const lost = LOSSES[change.kind];
    if (lost === undefined || !('table' in change) || (lost === 'bound' && hasMoreRows(change.route))) return [];
    return `${lost} of ${resolveName(application, change.table)} in ${change.route}`;
  });
  const shown = subjects
    .filter((row) => row.type === 'plan')
    .map(({ plan, causes: [cause] = [] }) => {
      const route = application.routes.find(({ key }) => namesRoute(cause?.plan?.routes[0] ?? '', application, key));
      return `${plan.lost} of ${plan.table} in ${route?.key}`;
    });
  if (shown.join() === expected.join()) return [];
  return [{ category: 'wrong figure', check: 'the rows of plans', detail: `${shown.join()} in place of ${expected.join()}` }];
}

export function checkGateRows(trial: Trial, subjects: readonly GateRow[], journals: readonly Journal[]): Mistake[] {
  const { application } = trial;
  const harmful = listHarmful(trial);
  if (harmful.length === 0) return [];
  const ofPlans = subjects.some(({ verdict }) => verdict === 'slower') ? checkPlanRows(trial, subjects) : [];
  if (ofPlans.length > 0) return ofPlans;
  // A drawn loop more than doubles the queries of its request. Another count, such as the rows, must not stand in for them.
  const loop = harmful.find((each) => each.kind === 'loop' && each.step.when === undefined);
  const failing = listFailedCounts(subjects).map(({ counted }) => counted.quantity);
  // Tests do not wait for each job, so the gate gives the length of its loop in place of its total.
  const quantity =
    trial.hasTests === true && loop?.kind === 'loop' && loop.place === 'job' ? 'repeated statements' : 'statements';
  // If a cache lets the total vary, the row of the loop itself may be the only certain one.
  const hasOwnRow = listFailedCounts(subjects).some(
    ({ counted, head, causes = [] }) =>
      counted.quantity === 'repeated statements' &&
      loop?.kind === 'loop' &&
      loop.step.kind === 'query' &&
      head === loop.step.times &&
      namesTable(causes[0]?.name ?? '', application, loop.step.table),
  );
  if (loop !== undefined && failing.length > 0 && !failing.includes(quantity) && !hasOwnRow)
    return [
      { category: 'wrong figure', check: 'no row has the queries of the loop', detail: failing.join(', '), route: loop.route },
    ];
  return listFailedCounts(subjects).flatMap(({ id, counted: count, causes = [], ...values }): Mistake[] => {
    const isOfJobs = id.includes(' jobs of ');
    const named = application.routes.find(({ key }) => namesRoute(id, application, key))?.key;
    const route = isOfJobs ? harmful.find((each) => 'place' in each && each.place === 'job')?.route : named;
    const change = harmful.find((each) => each.route === route);
    const wrong = (check: string, detail: string): Mistake[] => [
      { category: 'wrong figure', check, detail: `${id}: ${detail}`, route: route ?? harmful[0]?.route },
    ];
    if (route === undefined && !isOfJobs) return wrong('no row names the route', 'it failed the gate');
    if (change === undefined) return wrong('the gate blames another route', `${values.base} became ${values.head}`);
    if (isOfJobs && trial.hasTests === true && change.kind === 'loop' && change.step.kind === 'query') {
      const { table } = change.step;
      if (!causes.every(({ name }) => namesTable(name, application, table))) return wrong('the gate names another query', table);
    }
    if (count.quantity !== 'statements') return [];
    for (const side of ['base', 'head'] as const) {
      const entries = journals.flatMap((each) => (each.side === side ? each[isOfJobs ? 'jobs' : 'requests'] : []));
      // A job also acknowledges itself to the queue.
      const truths = new Set(entries.flatMap((each) => (each.route === route ? each.statements + Number(isOfJobs) : [])));
      const shown = values[side];
      // A row that states a range must have the truth in it.
      const highest = count.atMost?.[side] ?? shown;
      if (!(highest >= Math.min(...truths) - Number(isOfJobs) && shown <= Math.max(...truths)))
        return wrong(
          isOfJobs ? "the gate's count of a job" : "the gate's count",
          `${shown} in ${side}, but it made ${[...truths].join(' or ')}`,
        );
    }
    const tables = trial.changes.flatMap((each) => ('step' in each && each.step.kind === 'query' ? each.step.table : []));
    // A query whose text has changed is as new as an added one.
    const rewritten = trial.changes.flatMap((each) =>
      each.kind === 'lost-limit' || each.kind === 'wrapped-column' ? each.table : [],
    );
    const innocent = causes.find(({ name }) => ![...tables, ...rewritten].some((table) => namesTable(name, application, table)));
    return innocent === undefined ? [] : wrong('the gate names another query', innocent.name);
  });
}
