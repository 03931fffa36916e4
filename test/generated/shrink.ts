// Makes a trial smaller for as long as it still shows a mistake.

import { applyChanges } from './model/changes.ts';
import { type Application, isGate, type Route, type Step, type Trial } from './model/trial.ts';

export async function shrink(trial: Trial, showsMistake: (trial: Trial) => Promise<boolean>): Promise<Trial> {
  let smallest = trial;
  for (let before: Trial | undefined; before !== smallest;) {
    before = smallest;
    // After a success, the same position holds the next candidate.
    for (let at = 0, candidate; (candidate = simplifyTrial(smallest)[at]) !== undefined;)
      if (isSound(candidate) && (await showsMistake(candidate))) smallest = candidate;
      else at++;
  }
  return smallest;
}

/** Whether the trial still means what the oracle assumes: each change has an effect, and the command has something to judge. */
function isSound(trial: Trial): boolean {
  const { application, changes, command } = trial;
  const base = JSON.stringify(application);
  const [first] = application.routes;
  const isFirstKept = !changes.some(
    ({ kind, route }) => route === first?.key && (kind === 'removed-route' || kind === 'renamed-route'),
  );
  const hasJobs = application.routes.some(({ job }) => job !== undefined);
  return (
    first !== undefined &&
    first.every === undefined &&
    isFirstKept &&
    (hasJobs || command === 'survey' || isGate(trial)) &&
    changes.every((change) => JSON.stringify(applyChanges({ application, changes: [change] })) !== base)
  );
}

function simplifyTrial(trial: Trial): Trial[] {
  const changes = simplifyList(trial.changes, (change) =>
    'step' in change ? omitEach(change.step, 'when').map((step) => ({ ...change, step })) : [],
  );
  return [
    ...simplifyApplication(trial.application).map((application) => ({ ...trial, application })),
    ...changes.map((each) => ({ ...trial, changes: each })),
    ...omitEach(trial, 'hasStrictLimit'),
  ];
}

function simplifyApplication(application: Application): Application[] {
  const { routes, timers, names, load, database, runtime } = application;
  const edits: Partial<Application>[] = [
    ...simplifyList(routes, simplifyRoute).map((each) => ({ routes: each })),
    ...simplifyList(timers).map((each) => ({ timers: each })),
    ...simplifyList(Object.entries(names)).map((each) => ({ names: Object.fromEntries(each) })),
    ...(load === 'flow' ? [] : [{ load: 'flow' } as const]),
    ...(database === 'postgresql' ? [] : [{ database: 'postgresql' } as const]),
    ...(runtime === 'node' ? [] : [{ runtime: 'node' } as const]),
  ];
  return [...edits.map((each) => ({ ...application, ...each })), ...omitEach(application, 'isComposed', 'crashAfterRequests')];
}

/** A job keeps its steps, because its pauses and its write make a stop of the worker harmful. */
function simplifyRoute(route: Route): Route[] {
  return [
    ...omitEach(route, 'job', 'times', 'every', 'needs'),
    ...(route.address === 'plain' ? [] : [{ ...route, address: 'plain' } as const]),
    ...simplifyList(route.work, simplifyStep).map((work) => ({ ...route, work })),
  ];
}

function simplifyStep(step: Step): Step[] {
  if (step.kind !== 'call') return omitEach(step, 'when');
  const endpoints = simplifyList(step.endpoints, (endpoint) =>
    simplifyList(endpoint.work, simplifyStep).map((work) => ({ ...endpoint, work })),
  );
  return [...omitEach(step, 'when'), ...endpoints.map((each) => ({ ...step, endpoints: each }))];
}

/** Returns the list without all of its items, without each half and so on, and then with one simpler item. */
function simplifyList<T>(list: readonly T[], simplify: (item: T) => T[] = () => []): T[][] {
  const shorter: T[][] = [];
  for (let size = list.length; size > 0; size = Math.floor(size / 2))
    for (let at = 0; at < list.length; at += size) shorter.push(list.toSpliced(at, size));
  return [...shorter, ...list.flatMap((item, at) => simplify(item).map((simpler) => list.with(at, simpler)))];
}

function omitEach<T extends object>(value: T, ...fields: (keyof T)[]): T[] {
  return fields
    .filter((field) => field in value)
    .map((field) => Object.fromEntries(Object.entries(value).filter(([key]) => key !== field)) as T);
}
