// Warnings for a reader who would otherwise take a scenario's figures for those of a warm, undisturbed system at full load.

import { formatDuration } from '../../../../runtime/duration.ts';
import { medianOf } from '../../../../runtime/median.ts';
import { formatPercent, formatRate, plural, namesInShort } from '../../../../runtime/numbers.ts';
import { trendOf } from '../../../load/statistics/distributions/mann-kendall.ts';
import { findCrowding } from '../../../observe/findings/usage.ts';
import { isAboutFailures } from '../../../result/evidence.ts';
import { isUnanswered } from '../../../result/parts/subjects.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';

/** The trend of the throughput is judged by the last seconds of the baseline. */
const TREND_SECONDS = { min: 8, max: 60 };
const MIN_RISE = 1.15;
const MAX_PROBABILITY = 0.05;

export function describeConditions(scenario: ScenarioResult): string[] {
  return [describeFit(scenario), describeElections(scenario), describeRise(scenario)].filter((text) => text !== undefined);
}

/** Names other programs beside a threshold that slow responses may have failed. The page always names an overloaded machine. */
export function describeCrowding(scenario: ScenarioResult): string[] {
  const hasTimeouts = scenario.failures.some((each) => isUnanswered([each]));
  const mayBeCause = scenario.thresholds.some((each) => !each.passed && (hasTimeouts || !isAboutFailures(each)));
  const share = mayBeCause ? findCrowding(scenario) : undefined;
  if (share === undefined) return [];
  return [
    `other programs used ${formatPercent(share)} of the machine, so the times may be too high. Run again on an idle machine`,
  ];
}

function describeFit({ machineFit }: ScenarioResult): string | undefined {
  if (machineFit === undefined || machineFit.size === 'full') return undefined;
  const { size, rateShare, limitFactor, freeCores } = machineFit;
  const limits = limitFactor > 1 ? `, with ${limitFactor} times the limits on response times` : '';
  const why = freeCores === undefined ? '' : `, because only ${freeCores.toFixed(1)} cores were free`;
  return `ran at ${formatPercent(rateShare)} of the usual rates${limits} (--load-size ${size})${why}`;
}

/** Names the changes of the leader outside every fault and its recovery. */
function describeElections({ roles, phases }: ScenarioResult): string | undefined {
  const calm = phases.filter(({ phase }) => phase !== 'fault' && phase !== 'recovery');
  const leaders = roles.filter(({ role }) => role === 'leader');
  const times = leaders
    .filter(({ term }, at) => term > (leaders[at - 1]?.term ?? Infinity))
    .filter(({ atMs }) => calm.some(({ startMs, endMs }) => atMs >= startMs && atMs < endMs))
    .map(({ atMs }) => formatDuration(atMs));
  if (times.length === 0) return undefined;
  return `${plural(times.length, 'unplanned election')}, at ${namesInShort(times)}: a new leader was elected while no fault was active`;
}

/** Only a fixed number of users can show that a system gets faster. Other loads set their own rate. */
function describeRise({ configuration, phases, timeline }: ScenarioResult): string | undefined {
  const loads = Object.values((configuration as Partial<ValidScenario>).loads ?? {});
  const isClosed = loads.length > 0 && loads.every((load) => load?.executor === 'constant-vus' && load.startTimeMs === 0);
  const baseline = phases.find(({ phase }) => phase === 'baseline');
  if (!isClosed || baseline === undefined) return undefined;
  const rates = timeline
    .filter(({ atMs }) => atMs >= baseline.startMs && atMs + 1_000 <= baseline.endMs)
    .slice(-TREND_SECONDS.max)
    .map(({ ok }) => ok);
  if (rates.length < TREND_SECONDS.min) return undefined;
  const third = Math.ceil(rates.length / 3);
  const first = medianOf(rates.slice(0, third));
  const last = medianOf(rates.slice(-third));
  if (last <= MIN_RISE * first || trendOf(rates).probability > MAX_PROBABILITY) return undefined;
  return `still getting faster: the throughput rose from ${formatRate(first)}/s to ${formatRate(last)}/s. A longer --duration and --warmup show its final speed`;
}
