// For scenarios that the gate found slower, finds the statements, spans and functions that take more time in HEAD.

import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { formatLatency } from '../../../../runtime/numbers.ts';
import { describeCode } from '../../../result/code-places.ts';
import type { GateCause } from '../../../result/documents/causes.ts';
import { type GateRow, type Measure, type MeasuredRow } from '../../../result/documents/rows.ts';
import { ExperimentError, type Surroundings } from '../../../compare/rounds/experiment.ts';
import type { Side } from '../benchmarks/paired-round.ts';
import type { GateContext } from '../subject-group.ts';
import type { CountedRoute } from './counts/counted-routes.ts';
import { type PassSurroundings, withProgress } from './counts/play-pass.ts';
import { findSlowerCalls } from './counts/slower-calls.ts';
import { createChangeTest } from './changed-code.ts';
import { type ComparedCpu, compareRouteCpu } from './route-cpu.ts';
import type { ScenarioExperiment } from './scenario-experiment.ts';
import { findCallingRoutes, findSlowerFunctions } from './slower-functions.ts';
import { makeId, askRoute } from '../../lists/listed-ids.ts';
import { isSameRoute } from '../../../result/routes/gate-names.ts';

export type ExplainContext = Surroundings & Pick<GateContext, 'onStep' | 'profile' | 'profiles' | 'folder' | 'trees'>;

/** Measures whose change a breakdown of the response time cannot explain. */
const NOT_TIMES: ReadonlySet<Measure> = new Set(['failures', 'resident', 'leak', 'plan']);

/** Adds the causes to a scenario's slower subjects, and stops its systems. A failure changes no verdict. */
export async function explainSlower(
  subjects: readonly GateRow[],
  scenario: ScenarioExperiment,
  context: ExplainContext,
): Promise<GateRow[]> {
  const { signal, onStep } = context;
  const slower = subjects
    .filter((row) => row.type === 'timed' || row.type === 'requests')
    .filter(({ kind, experiment }) => kind === 'scenario' && experiment === makeId(scenario.id))
    .filter(({ verdict, measure }) => verdict === 'slower' && !NOT_TIMES.has(measure));
  const found = new Map<GateRow | undefined, Pick<MeasuredRow, 'causes' | 'growth'>>();
  const search = async <T>(step: string, find: (surroundings: PassSurroundings) => Promise<readonly T[]>): Promise<T[]> => {
    if (slower.length === 0 || signal.aborted) return [];
    onStep(step);
    try {
      return [...(await find(withProgress(context, step, onStep)))];
    } catch (error) {
      if (error instanceof ExperimentError) scenario.notes.add(`An error ended ${step}: ${error.message}`);
      else if (!signal.aborted) throw error;
      return [];
    }
  };

  const isAbout = ({ question, measure }: MeasuredRow, route: CountedRoute): boolean =>
    (measure === 'time' || measure === 'tail' || measure === 'cpu') &&
    isSameRoute(question?.route, askRoute(scenario.id, route).route);
  const explainAll = (all: readonly CountedRoute[]): boolean =>
    all.every((route) => !slower.some((each) => isAbout(each, route)) || findSlowerCalls(route).length > 0);
  const routes = await search(`timing the calls of ${scenario.id}`, (each) => scenario.sampleRoutes(explainAll, each));
  const routeOf = (subject: MeasuredRow) => routes.find((route) => isAbout(subject, route));
  for (const subject of slower) {
    const route = routeOf(subject);
    const causes = route === undefined ? [] : findSlowerCalls(route);
    if (causes.length > 0) found.set(subject, { causes });
  }
  const listUnexplained = (): MeasuredRow[] => slower.filter((each) => routeOf(each) !== undefined && !found.has(each));
  const isWorseCount = ({ type, verdict }: GateRow): boolean => type === 'count' && verdict === 'slower';
  const hasWorseCount = ({ question }: GateRow): boolean =>
    subjects.some((each) => isWorseCount(each) && each.question?.name === question?.name);
  const needsProfiles = !listUnexplained().every(hasWorseCount) || (found.size === 0 && !subjects.some(isWorseCount));
  const isUnexplained = (route: CountedRoute): boolean => listUnexplained().some((each) => isAbout(each, route));
  const profiled = needsProfiles
    ? await search(`profiling the routes of ${scenario.id}`, (each) => scenario.profileRoutes(isUnexplained, each))
    : [];
  const compared = compareRouteCpu(profiled, createChangeTest(context.trees.base.folder, context.trees.head.folder));
  await scenario[Symbol.asyncDispose]();
  // If no single route is slower, the route with the largest gain explains a figure of the whole load.
  const ofWhole = slower.some(routeOf) ? [] : [slower.find(({ measure }) => measure === 'cpu') ?? slower[0]];
  for (const [at, gain] of compared.filter(({ record }) => record.grew).entries()) {
    const explained = [...slower.filter((each) => isAbout(each, gain.route)), ...(at === 0 ? ofWhole : [])];
    // The slower routes may only be waiting behind the route that has gained the time.
    if (explained.length > 0 || (at === 0 && gain.causes.length > 0)) scenario.notes.add(describeGain(gain));
    if (gain.causes.length === 0) continue;
    for (const subject of explained) found.set(subject, { causes: [...(found.get(subject)?.causes ?? []), ...gain.causes] });
  }
  const unexplained = listUnexplained();
  if (found.size === 0 || unexplained.length > 0) {
    const growth = await search(`tracing ${scenario.id}`, () => scenario.growth(context));
    if (growth.length > 0) found.set(slower[0], { ...found.get(slower[0]), growth });
  }
  if (context.profile) {
    const functions = await search(`profiling ${scenario.id}`, () => compareProfiles(scenario, context));
    const isNeeded = unexplained.length > 0 || compared.every(({ causes }) => causes.length === 0);
    for (const cause of isNeeded ? functions : []) {
      // The slowest route may only wait behind the one that calls the function.
      const callers = findCallingRoutes(cause, profiled.length > 0 ? profiled : routes);
      const rows = chooseRows(slower, (row) => callers.some((route) => isAbout(row, route)));
      if (rows.length === 0) scenario.notes.add(describeLoadGain(cause, callers));
      for (const row of rows) found.set(row, { ...found.get(row), causes: addCause(found.get(row)?.causes ?? [], cause) });
    }
  } else if (found.size === 0 && !unexplained.every(hasWorseCount) && !signal.aborted)
    scenario.notes.add(
      'No query, call or function of a single request explains the slowdown. --cpu-profile profiles the whole load.',
    );
  return subjects.map((subject) => ({ ...subject, ...found.get(subject) }));
}

/** Returns the rows of a function's callers, or else one figure of the whole load. */
function chooseRows(slower: readonly MeasuredRow[], isOfCaller: (row: MeasuredRow) => boolean): MeasuredRow[] {
  const ofCallers = slower.filter(isOfCaller);
  if (ofCallers.length > 0) return ofCallers;
  const ofWhole = slower.filter(({ question }) => question?.route === undefined);
  const chosen = ofWhole.find(({ measure }) => measure === 'cpu') ?? ofWhole[0];
  return chosen === undefined ? [] : [chosen];
}

/** A route's single requests give a function's time more exactly than the whole load does, so their cause stays. */
function addCause(causes: readonly GateCause[], added: GateCause): GateCause[] {
  const isNamed = causes.some(({ name, service }) => name === added.name && service === added.service);
  return isNamed ? [...causes] : [...causes, added];
}

function describeLoadGain({ name, code = { name }, service, base, head }: GateCause, callers: readonly CountedRoute[]): string {
  const calledBy = callers.length === 0 ? '' : ` It is called by ${callers.map((route) => route.name).join(', ')}.`;
  return `Under load, the CPU time of ${service} in ${describeCode(code)} grew from ${formatLatency(base)} to ${formatLatency(head)} for each request.${calledBy}`;
}

function describeGain({ record: { route, service, base, head }, causes: [cause] }: ComparedCpu): string {
  const where = cause?.code === undefined ? '' : `, above all in ${describeCode(cause.code)}`;
  return `The CPU time of ${service} for one ${route} grew from ${formatLatency(base)} to ${formatLatency(head)}${where}.`;
}

/** Profiles both sides, and keeps their files for the result. */
async function compareProfiles(scenario: ScenarioExperiment, context: ExplainContext): Promise<GateCause[]> {
  const profile = async (side: Side) => {
    const folder = join(context.folder, `profiles-${side}`);
    const result = await scenario.profile(side, folder, context);
    context.signal.throwIfAborted();
    for (const file of result.profiles?.flatMap(({ files }) => files) ?? [])
      context.profiles.set(`${scenario.id}-${side}-${basename(file)}`, await readFile(join(folder, file)));
    return result;
  };
  const head = await profile('head');
  if ((head.profiles ?? []).length === 0) {
    scenario.notes.add(
      'Nothing was profiled: --cpu-profile needs Node, Python or JVM services, or Go programs that serve pprof.',
    );
    return [];
  }
  const functions = findSlowerFunctions(await profile('base'), head);
  if (functions.length === 0) scenario.notes.add('No function takes clearly more CPU time in the profiles of HEAD.');
  return functions;
}
