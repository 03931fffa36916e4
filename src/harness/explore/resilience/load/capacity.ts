// Finds the highest load that the system carries well, in one run whose rates rise in steps.

import type { Interval } from '../../../../runtime/intervals.ts';
import { sum } from '../../../../runtime/sum.ts';
import { meanOf } from '../../../observe/findings/usage.ts';
import { within } from '../call-lists.ts';
import { playHealthy } from '../healthy-runs.ts';
import { countCalls, groupCalls, type Operation, tookMs } from '../operations.ts';
import type { Played } from '../player.ts';
import type { Rates } from '../row-plan.ts';
import type { ResilienceSession } from '../session.ts';
import { withMargin } from '../start-time.ts';
import type { Survey } from '../survey.ts';
import { whyGeneratorLimits, whyMachineLimits } from '../machine-limit.ts';
import type { LoadPace } from './pace.ts';

export interface CapacitySearch {
  readonly survey: Survey;
  readonly paces: readonly LoadPace[];
  /** The steps are multiples of these rates, from `firstFactor` to `lastFactor`. */
  readonly rates: Rates;
  readonly firstFactor: number;
  readonly lastFactor: number;
}

export interface Capacity {
  /** The multiple of the search's rates that was carried. */
  readonly factor: number;
  /** Present if this machine was the limit, or the run failed. */
  readonly doubt?: string | undefined;
  /** Cores that the members and the generator used at the last good step. */
  readonly cores: number;
}

interface RateStep extends Interval {
  readonly factor: number;
}

const STEP_MS = 1_500;
const GROWTH = 1.5;
/** A step is carried well within these limits for further failures, and for the median time against that of the survey. */
const CARRIED = { failedShare: 0.05, timeFactor: 2, moreMs: 100 };
const MIN_CALLS = 3;

export function planSteps({ survey, firstFactor, lastFactor }: CapacitySearch, warmupMs: number): RateStep[] {
  const count = 1 + Math.max(0, Math.ceil(Math.log(lastFactor / firstFactor) / Math.log(GROWTH)));
  const firstMs = Math.max(warmupMs, withMargin(survey.startMs));
  // The last rate is held until the later requests of a flow have reached it too.
  return Array.from({ length: count + 1 + Math.ceil(survey.flowMs / STEP_MS) }, (_, at) => ({
    factor: Math.min(lastFactor, firstFactor * GROWTH ** at),
    fromMs: firstMs + at * STEP_MS,
    toMs: firstMs + (at + 1) * STEP_MS,
  }));
}

export async function findCapacity(session: ResilienceSession, search: CapacitySearch): Promise<Capacity> {
  const { loads } = session.target.valid;
  const steps = planSteps(search, session.target.warmupMs);
  const changes = steps.map(({ fromMs, factor }, at) => ({
    atMs: at === 0 ? 0 : fromMs,
    rate: (usual: number) => roundRate(factor * usual),
  }));
  const window = { durationMs: steps.at(-1)?.toMs ?? 0, rates: search.rates, changes };
  // No row of a scenario's own can have this name.
  const played = await playHealthy(session, window, 'survey_capacity');
  if ('problem' in played) return { factor: 0, cores: 0, doubt: `the run with rising rates failed: ${played.problem}` };
  return readCapacity(played, groupCalls(played.details.calls, loads), steps, search);
}

function readCapacity(
  { result }: Played,
  operations: readonly Operation[],
  steps: readonly RateStep[],
  search: CapacitySearch,
): Capacity {
  const strainedIn = (step: RateStep): Operation[] => operations.filter((each) => isStrained(each, step, search.survey));
  // An early step may be slow because the system is cold.
  const lastGood = steps.findLastIndex((step) => strainedIn(step).length === 0 && whyGeneratorLimits(result, step) === undefined);
  const [good, bad] = [steps[lastGood], steps[lastGood + 1]];
  const cores =
    good === undefined ? 0 : result.instrument.cpu + sum(result.memberResources ?? [], (member) => meanOf(member, 'cpu', [good]));
  if (bad === undefined) return { factor: search.lastFactor, cores };
  // A saturated system completes as much as it can, which is more exact than the steps are.
  const completed = strainedIn(bad).map(({ name, load, calls }) => {
    const perIteration = search.paces.find((pace) => pace.load === load)?.callsPerIteration.get(name) ?? 1;
    const successesIn = ({ fromMs, toMs }: Interval): number =>
      countCalls(calls.filter(({ endMs }) => endMs >= fromMs && endMs < toMs)).succeeded;
    return Math.max(successesIn(bad), successesIn(good ?? bad)) / (STEP_MS / 1_000) / perIteration / (search.rates[load] ?? 1);
  });
  const factor = completed.length === 0 ? (good?.factor ?? 0) : Math.min(bad.factor, ...completed);
  return { factor, cores, doubt: whyMachineLimits(result, bad) };
}

function isStrained({ name, calls }: Operation, { fromMs, toMs }: Interval, survey: Survey): boolean {
  const healthy = survey.operations.find((each) => each.name === name)?.calls;
  const own = within(calls, [fromMs, toMs]);
  if (healthy === undefined || own.length < MIN_CALLS) return false;
  const allowedFailures = 1 + own.length * (CARRIED.failedShare + (2 * countCalls(healthy).failed) / healthy.length);
  return (
    countCalls(own).failed > allowedFailures || tookMs(own, 0.5) > CARRIED.timeFactor * tookMs(healthy, 0.5) + CARRIED.moreMs
  );
}

export function roundRate(rate: number): number {
  return Number(rate.toPrecision(3));
}
