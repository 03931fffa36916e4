// Chooses the load of a gate: HEAD's if it works in both commits, or else BASE's, or else each commit's own.
//
// Each load gets fresh systems, because one that fails halfway leaves the sides with different data.

import { ExpectedError } from '../../../../../runtime/exit-code.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import type { FailingRequest } from '../../../gate-options.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import { alwaysFails, type CountedRoute } from '../counts/counted-routes.ts';
import type { LoadTrial } from '../round-verdict.ts';
import { answerUntimed } from '../scenario-questions.ts';
import { type CountedLoad, countLoad, type LoadContext, makeSurroundings } from './count-load.ts';
import { listFallbackRoutes, listSuspects } from './fallback-routes.ts';
import { type CountsByLoad, listMisfits, type MergedCounts, mergeCounts } from './merge-counts.ts';
import { probeFallbacks } from './probe-fallbacks.ts';

export interface ChosenLoad extends CountedLoad {
  readonly merged?: MergedCounts;
}

const NOTES = {
  changed: "The load differs between the commits, so BASE's load is tried too, on fresh systems.",
  ofBase:
    "HEAD's load has requests that BASE does not serve as expected, such as those to a new route. Both commits were therefore compared with BASE's load.",
  own: "Neither commit's load works in the other, so each was counted with its own. A count may have changed because the load asks for something else.",
  untimed:
    'No load works in both commits, so response times and throughput were not compared. The CPU times of single requests were.',
};

/** Returns BASE's version of the load if that differs, or else why it cannot be used. */
export async function readLoadOfBase(
  scenario: ValidScenario,
  context: LoadContext,
): Promise<{ readonly ofBase?: ValidScenario; readonly problem?: string }> {
  try {
    const found = await context.findLoadOfBase?.(scenario, context.trees);
    return found === undefined ? {} : { ofBase: { ...found, name: scenario.name } };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return { problem: `BASE's load could not be used: ${error.message}` };
  }
}

export async function chooseLoad(
  scenario: ValidScenario,
  ofBase: ValidScenario | undefined,
  context: LoadContext,
): Promise<ChosenLoad> {
  const head = await countLoad(scenario, context);
  const isUncountable = head.counts === undefined && head.failure === undefined;
  if (isUncountable || head.experiment.isBroken('head')) return conclude(head, { head: head.counts });
  return ofBase === undefined ? reduceLoad(scenario, head, context) : tryBothLoads(scenario, ofBase, head, context);
}

async function tryBothLoads(
  scenario: ValidScenario,
  ofBase: ValidScenario,
  head: CountedLoad,
  context: LoadContext,
): Promise<ChosenLoad> {
  const trial = await tryRound(head, context);
  await head.experiment[Symbol.asyncDispose]();
  context.onNote?.(NOTES.changed);
  const passesTrial = trial.base === undefined || trial.head !== undefined;
  // If HEAD's load works, BASE's only shows the routes that HEAD's no longer sends.
  const surelyFits = passesTrial && fits(head, 'head') && listSuspects(head.counts, 'head').length === 0;
  const base = await countLoad(ofBase, surelyFits ? { ...context, countsOnly: true } : context);
  const probe = async (
    load: ValidScenario,
    owner: 'base' | 'head',
    own: CountedLoad,
    other: CountedLoad,
  ): Promise<CountedRoute[]> => {
    const known = listFallbackRoutes(own.counts, owner, other.counts);
    const suspects = listSuspects(own.counts, owner, other.counts).filter((route) => !known.includes(route));
    if (suspects.length === 0) return [];
    await base.experiment[Symbol.asyncDispose]();
    return probeFallbacks(load, suspects, owner, context);
  };
  const added = await probe(scenario, 'head', head, base);
  const removed = await probe(ofBase, 'base', base, head);
  const fitsBase = passesTrial && added.length === 0 && fits(head, 'head', base);
  const byLoad = { head: head.counts, base: base.counts, probed: [...added, ...removed] };
  const open = answerFailuresOfHead(scenario, trial);
  if (
    !fitsBase &&
    head.counts !== undefined &&
    removed.length === 0 &&
    fits(base, 'base', head) &&
    (await tryRound(base, context)).failsMoreInHead !== true
  ) {
    base.experiment.notes.add(NOTES.ofBase);
    return conclude(base, byLoad, open);
  }
  await base.experiment[Symbol.asyncDispose]();
  if (fitsBase) return conclude(head, byLoad);
  if (base.failure !== undefined && base.experiment.isBroken('base')) return base;
  const own = await countLoad(scenario, { ...context, baseScenario: ofBase });
  if (own.counts === undefined) {
    await own.experiment[Symbol.asyncDispose]();
    return own.failure === undefined ? conclude(head, byLoad) : own;
  }
  own.experiment.notes.add(NOTES.own);
  return conclude(own, { ...byLoad, own: own.counts }, [...open, ...skipRounds(own, context)]);
}

/** For a load without a version of BASE: drops the requests that always fail there, because they would spoil all rounds. */
async function reduceLoad(scenario: ValidScenario, first: CountedLoad, context: LoadContext): Promise<ChosenLoad> {
  const dropped: CountedRoute[] = [];
  const suspects = context.isLoadUnversioned === true ? listSuspects(first.counts, 'head') : [];
  if (suspects.length > 0) await first.experiment[Symbol.asyncDispose]();
  const probed = suspects.length === 0 ? [] : await probeFallbacks(scenario, suspects, 'head', context);
  let current = first;
  while (current.counts !== undefined && current.experiment.deaths.length === 0) {
    const failing = current.counts.routes.filter(
      (route) =>
        (alwaysFails(route.base) || probed.includes(route)) && !dropped.some(({ operation }) => operation === route.operation),
    );
    const replanned =
      failing.length === 0 ? undefined : await context.planWithout?.([...dropped, ...failing].map(describeDropped));
    if (replanned === undefined) break;
    dropped.push(...failing);
    await current.experiment[Symbol.asyncDispose]();
    current = await countLoad(replanned, context);
  }
  const chosen = await timeWithoutMisfits(
    dropped.length === 0 ? scenario : undefined,
    current,
    current === first ? probed : [],
    context,
  );
  const leftOut = dropped.map(describeDropped).map(({ operation, reason }): Question => {
    chosen.experiment.notes.add(`${operation} is left out: ${reason}.`);
    return { topic: 'route', name: makeId(scenario.name, operation), answer: 'outside the scope', reason };
  });
  const { merged } = chosen;
  if (merged === undefined) return chosen;
  const added = [...merged.added, ...dropped.filter(({ head }) => head.requests.length > 0)];
  return { ...chosen, merged: { ...merged, added, questions: [...merged.questions, ...leftOut] } };
}

/**
 * @param scenario given if its loads may be dropped one by one, as those of --url
 * @param probed the routes that get a fallback page in BASE
 */
async function timeWithoutMisfits(
  scenario: ValidScenario | undefined,
  head: CountedLoad,
  probed: readonly CountedRoute[],
  context: LoadContext,
): Promise<ChosenLoad> {
  const { counts, experiment } = head;
  const byLoad = { head: counts, probed };
  const misfits = counts === undefined || experiment.deaths.length > 0 ? [] : [...listMisfits(counts, 'head'), ...probed];
  if (misfits.length === 0 || !experiment.hasRounds) return conclude(head, byLoad);
  const trial = await tryRound(head, context);
  if ((trial.base === undefined && probed.length === 0) || trial.head !== undefined) return conclude(head, byLoad);
  const isKept = (load: string | undefined): boolean => !misfits.some((route) => route.load === load);
  const loads = Object.entries(scenario?.loads ?? {}).filter(([name]) => isKept(name));
  const losesOthers = counts?.routes.some((route) => !isKept(route.load) && !misfits.includes(route));
  if (scenario === undefined || loads.length === 0 || losesOthers === true)
    return conclude(head, byLoad, skipRounds(head, context));
  await experiment[Symbol.asyncDispose]();
  const thresholds = scenario.thresholds.filter(({ selector }) => isKept(selector.tags.load));
  return conclude(await countLoad({ ...scenario, loads: Object.fromEntries(loads), thresholds }, context), byLoad);
}

function describeDropped({ operation, head }: CountedRoute): FailingRequest {
  return { operation, reason: alwaysFails(head) ? 'it fails in both commits' : 'it works only in HEAD' };
}

/**
 * Whether the single requests of one commit's load work in the other commit.
 * @param other that commit's own load, which can show that a response is no fallback page
 */
function fits({ counts, experiment }: CountedLoad, owner: 'base' | 'head', other?: CountedLoad): boolean {
  if (counts === undefined || experiment.deaths.length > 0) return false;
  return listMisfits(counts, owner).length === 0 && listFallbackRoutes(counts, owner, other?.counts).length === 0;
}

/** Single requests show neither failed checks, nor a script that throws after its last request. */
async function tryRound({ counts, experiment }: CountedLoad, context: LoadContext): Promise<LoadTrial> {
  if (counts === undefined || !experiment.hasRounds || experiment.deaths.length > 0) return {};
  context.onStep(`${experiment.id}, trying the load in both commits`);
  return experiment.tryRound(makeSurroundings(context, 'trial'));
}

/** If HEAD's load gets no rounds, nothing else would notice that HEAD fails it. */
function answerFailuresOfHead({ name }: ValidScenario, { head: reason }: LoadTrial): Question[] {
  const remedy = 'HEAD must pass its own load: try that with `run`.';
  return reason === undefined ? [] : [{ topic: 'scenario', name, figure: 'own load', answer: 'not answered', reason, remedy }];
}

function skipRounds({ experiment, counts }: CountedLoad, context: LoadContext): Question[] {
  if (!experiment.hasRounds) return [];
  experiment.hasRounds = false;
  experiment.notes.add(NOTES.untimed);
  return answerUntimed(experiment.id, counts?.routes ?? [], context);
}

function conclude(chosen: CountedLoad, byLoad: CountsByLoad, more: readonly Question[] = []): ChosenLoad {
  if (chosen.counts === undefined) return chosen;
  const merged = mergeCounts(chosen.experiment.id, chosen.counts, byLoad);
  return { ...chosen, merged: { ...merged, questions: [...merged.questions, ...more] } };
}
