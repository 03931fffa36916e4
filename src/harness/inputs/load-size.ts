// Chooses the rate, the duration and the timeout of a generated load, from the times of single requests on the idle system.

import { formatDuration } from '../../runtime/duration.ts';
import { largestOf } from '../../runtime/intervals.ts';
import { sum } from '../../runtime/sum.ts';
import type { SurveyResult } from '../result/parts/survey.ts';
import type { LoadFit } from '../run/passes.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { withOverrides } from '../scenario/validate.ts';
import { type SizeInput, USUAL_DURATION_MS, USUAL_TIMEOUT_MS } from './inputs.ts';
import { chooseFlowRate } from './openapi/trial/flow-rate.ts';
import { formatRate } from '../../runtime/numbers.ts';

/** The timeout while the times of the requests are not known. */
export const FIRST_TIMEOUT_MS = 20_000;
/** Under load, a request may take this many times as long as the slowest one does alone. */
const TIMEOUT_FACTOR = 5;
/** In a cycle, each flow runs once. A load has this many, or fewer if it would last too long. */
const CYCLES = { usual: 4, withinMs: 60_000 };
/** At least one whole cycle follows the warm-up, which may last this long. */
const MAX_WARM_UP_MS = 15_000;

export interface FittedSize {
  readonly size: SizeInput;
  /** Absent if the usual size fits. */
  readonly note?: string;
}

/**
 * Fills in the parts of the size that the user has not given, where their usual values do not fit.
 * @param flows the time of each request of each flow. The flows take turns
 * @param minRate the iterations per second of a command that chooses its own duration, as `resilience` does
 */
export function fitSize(given: SizeInput, flows: readonly (readonly number[])[], minRate?: number): FittedSize {
  const timesMs = flows.flat();
  const [requests, totalMs] = [timesMs.length / flows.length, sum(timesMs)];
  const isClosed = given.ratePerSecond === undefined && given.vus !== undefined;
  // --rate says how often each operation is sent, whether or not the document was split.
  const givenRate = given.ratePerSecond && given.ratePerSecond * flows.length;
  const rate = givenRate ?? Math.max(minRate ?? 0, chooseFlowRate(requests, totalMs / flows.length));
  const cycleMs = isClosed ? totalMs : (1_000 * flows.length) / rate;
  const wantedMs = Math.max(cycleMs + Math.min(cycleMs, MAX_WARM_UP_MS), Math.min(CYCLES.usual * cycleMs, CYCLES.withinMs));
  const durationMs = given.durationMs ?? roundUp(wantedMs, USUAL_DURATION_MS);
  const timeoutMs = given.timeoutMs ?? roundUp(TIMEOUT_FACTOR * largestOf(timesMs), USUAL_TIMEOUT_MS);
  const size: SizeInput = {
    ...given,
    ...(!isClosed && { ratePerSecond: rate }),
    durationMs,
    timeoutMs,
    gracefulStopMs: Math.max(timeoutMs, roundUp(TIMEOUT_FACTOR * largestOf(flows.map((flow) => sum(flow))), 30_000)),
  };
  const isUsual =
    (isClosed || rate === (givenRate ?? chooseFlowRate(requests))) &&
    durationMs === (given.durationMs ?? USUAL_DURATION_MS) &&
    timeoutMs === (given.timeoutMs ?? USUAL_TIMEOUT_MS);
  if (totalMs === 0 || (isUsual && flows.length === 1)) return { size };
  const subject = flows.length === 1 ? 'One iteration takes' : `The operations are in ${flows.length} flows, which together take`;
  const pace = isClosed
    ? 'runs'
    : rate < 1
      ? `starts one every ${formatDuration(1_000 / rate)}`
      : `starts ${formatRate(rate)} a second`;
  const [length, flags] = minRate === undefined ? [` for ${formatDuration(durationMs)}`, '--rate, --duration'] : ['', '--rate'];
  return {
    size,
    note: `${subject} ${formatDuration(totalMs)} on the idle system. The load ${pace}${length}, with a timeout of ${formatDuration(timeoutMs)}. ${flags} and --timeout override these values.${flows.length > 1 ? ' --rate counts the starts of each flow.' : ''}`,
  };
}

/** Fits the timed pass of URLs or of a recording, which have no trial. Their loads run side by side, so they count as one flow. */
export function fitToSurvey(given: SizeInput): LoadFit {
  return {
    surveyTimeoutMs: given.timeoutMs ?? FIRST_TIMEOUT_MS,
    resize(scenario: ValidScenario, survey: SurveyResult) {
      const timesMs = listSingleTimesMs(survey);
      const rate = largestOf(Object.values(scenario.loads).map((load) => Number(load['rate'] ?? 0)));
      // These times include those of the links. So the rate stays, unless a server with one thread could not keep up.
      const keepsUp = (given.ratePerSecond ?? given.vus) !== undefined || rate * sum(timesMs) <= 1_000;
      if (keepsUp && TIMEOUT_FACTOR * largestOf(timesMs) <= scenario.operationTimeoutMs) return { scenario };
      const { size, note } = fitSize(given, [timesMs]);
      return { scenario: withOverrides(keepsUp ? scenario : staggerLoads(scenario, size.ratePerSecond ?? rate), size), note };
    },
  };
}

/** Returns the time of each request in one iteration of all loads, on the idle system. */
export function listSingleTimesMs({ routes, rounds }: SurveyResult): number[] {
  return routes.flatMap(({ figures, sent }) =>
    figures === undefined ? [] : Array.from({ length: Math.ceil(sent / Math.max(1, rounds)) }, () => figures.timeMs.min),
  );
}

/** Without this, the requests of all loads would arrive at the same instant, and wait for each other. */
function staggerLoads(scenario: ValidScenario, ratePerSecond: number): ValidScenario {
  const loads = Object.entries(scenario.loads);
  const gapMs = Math.floor(1_000 / ratePerSecond / loads.length);
  return {
    ...scenario,
    loads: Object.fromEntries(loads.map(([name, load], at) => [name, { ...load, startTimeMs: at * gapMs }])),
  };
}

function roundUp(ms: number, stepMs: number): number {
  return stepMs * Math.max(1, Math.ceil(ms / stepMs));
}
