// Finds a load whose operations succeed again after the faults, but take far longer than before them.

import { attempt } from '../../runtime/attempt.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import type { ReasonOf } from '../result/parts/reasons.ts';
import type { ScenarioResult, Statistic } from '../result/schema.ts';
import { parseMetric } from '../scenario/thresholds.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { canBeJudged } from './recovery-evidence.ts';

type StillSlow = ReasonOf<'still-slow'>;

/** The time must have grown by this factor and by this much. A busy machine explains less. */
const MIN_FACTOR = 10;
const MIN_GROWTH_MS = 50;
const TIMES: ReadonlySet<string> = new Set(['response_time', 'service_time', 'request_time']);

/**
 * Returns a reason for each such load, which names the operation or request that has slowed down most. The run fails if not even
 * one response was quick again. Otherwise the reason is a warning, because a cache may be filling, or a backlog draining.
 */
export function findStillSlow(scenario: ScenarioResult): StillSlow[] {
  const { statistics, steps = [], subjects, saturation } = scenario;
  // Without counted subjects, the recorded thresholds alone decide.
  if (subjects === undefined) return [];
  const successes = [...statistics, ...steps].filter(({ outcome, load }) => outcome === 'ok' && load !== saturation?.load);
  const operations = Map.groupBy(successes, ({ load, operation }) => `${load} ${operation}`).values();
  const slow = [...operations].flatMap((phases) => compare(phases, scenario));
  const worstFirst = slow.toSorted((a, b) => b.exitCode - a.exitCode || b.afterMs / b.beforeMs - a.afterMs / a.beforeMs);
  return [...Map.groupBy(worstFirst, ({ load }) => load).values()].flatMap((ofLoad) => ofLoad.slice(0, 1));
}

function compare(phases: readonly Statistic[], scenario: ScenarioResult): StillSlow[] {
  const inPhase = (wanted: Statistic['phase']): Statistic | undefined => phases.find(({ phase }) => phase === wanted);
  const before = inPhase('baseline') ?? inPhase('warmup');
  const after = inPhase('after');
  if (before === undefined || after === undefined) return [];
  // Without enough samples for a median, take the bound that understates the growth.
  const beforeMs = before.responseTime.p50 ?? before.responseTime.max;
  const afterMs = after.responseTime.p50 ?? after.responseTime.min;
  const isSlow = (ms: number): boolean => ms >= MIN_FACTOR * beforeMs && ms - beforeMs >= MIN_GROWTH_MS;
  if (!isSlow(afterMs)) return [];
  // The service time leaves out the delays of a late generator.
  const isNeverQuick = after.serviceTime.p50 !== undefined && isSlow(after.serviceTime.min);
  const fails = isNeverQuick && areFaultsTheCause(scenario) && !hasOwnLimit(after.load, scenario);
  const exitCode = fails ? EXIT.thresholds : EXIT.passed;
  return [{ kind: 'still-slow', exitCode, load: after.load, operation: after.operation, beforeMs, afterMs }];
}

/** A load that rises or joins later may slow the system down by itself. */
function areFaultsTheCause(scenario: ScenarioResult): boolean {
  const { loads = {} } = scenario.configuration as Partial<ValidScenario>;
  const isSteady = Object.values(loads).every((load) => !('stages' in load) && !(load.startTimeMs > 0));
  return isSteady && scenario.status === 'complete' && canBeJudged(scenario, Infinity);
}

/** Whether the user has said how long the load may take after the faults. */
function hasOwnLimit(load: string, { thresholds }: ScenarioResult): boolean {
  return thresholds.some(({ metric }) => {
    // A k6 script may have metrics of its own.
    const { name, tags } = attempt(() => parseMetric(metric)) ?? { name: metric };
    return TIMES.has(name) && (tags?.phase ?? 'after') === 'after' && (tags?.load ?? load) === load;
  });
}
