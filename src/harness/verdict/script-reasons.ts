// Adapts the reasons of a scenario to its k6 script. In k6, only the script itself fails a test: by a threshold, or by a call.

import { EXIT } from '../../runtime/exit-code.ts';
import { hasNoSuccess } from '../result/evidence.ts';
import type { Reason } from '../result/parts/reasons.ts';
import { CUT_OFF } from '../result/parts/subjects.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { GRPC_STATUSES } from '../workloads/grpc/status-names.ts';
import { findSpoiled, isLateness } from './lateness.ts';

/**
 * Adds the reasons that a script has given. If only its thresholds count, the reasons of the default rules become warnings. A run
 * that is invalid or has measured nothing still does not pass.
 */
export function withScriptReasons(reasons: readonly Reason[], scenario: ScenarioResult): Reason[] {
  const { script, thresholds, status } = scenario;
  if (script === undefined) return [...reasons];
  const stops = script.stops.map(({ kind }, stop): Reason => ({
    kind: 'script-stopped',
    exitCode: kind === 'unsupported' ? EXIT.configuration : EXIT.thresholds,
    stop,
  }));
  // The iterations that a stop has ended have failed, which says nothing about the system.
  if (script.stops.some(({ kind }) => kind !== 'fail')) return [...stops, ...reasons.filter(({ kind }) => kind === 'violation')];
  if (!script.onlyThresholds || status === 'failed') return [...stops, ...reasons];
  const spoiled = reasons.some((reason) => isLateness(reason, scenario)) ? findSpoiled(scenario) : [];
  const own = thresholds.flatMap((result, threshold): Reason[] => {
    if (result.script === undefined || spoiled.includes(result)) return [];
    if (!result.passed) return [{ kind: 'threshold', exitCode: EXIT.thresholds, threshold }];
    return result.observed === undefined ? [{ kind: 'empty-threshold', exitCode: EXIT.passed, threshold }] : [];
  });
  const others = reasons.filter((reason) => !('threshold' in reason) || thresholds[reason.threshold]?.script === undefined);
  const isBroken = hasNoIteration(scenario);
  const exitCodeOf = ({ kind, exitCode }: Reason): number =>
    kind === 'invalid' ? EXIT.invalid : kind === 'load-without-success' && isBroken ? exitCode : EXIT.passed;
  const all: Reason[] = [
    ...stops,
    ...own,
    ...(!isBroken && hasNoResponse(scenario) ? [{ kind: 'no-response', exitCode: EXIT.thresholds } as const] : []),
    ...others.map((reason) => ({ ...reason, exitCode: exitCodeOf(reason) })),
  ];
  const fails = ({ exitCode }: Reason): boolean => exitCode !== EXIT.passed;
  return others.some(fails) && !all.some(fails) ? [...all, { kind: 'only-thresholds', exitCode: EXIT.passed }] : all;
}

/** Whether every iteration has failed. Iterations that outlast the test do not count as failed if their requests have worked. */
function hasNoIteration(scenario: ScenarioResult): boolean {
  if (!hasNoSuccess(scenario)) return false;
  const hasWorked = scenario.requests?.some(({ count, failed }) => count > failed) === true;
  return !(hasWorked && scenario.errors.some(({ code }) => code === CUT_OFF));
}

/** Whether the script has sent requests, and no server has responded to any. A threshold on failed requests decides by itself. */
function hasNoResponse({ requests: [total] = [], stepFailures = [], thresholds }: ScenarioResult): boolean {
  const isResponse = ({ code }: { readonly code: string }): boolean =>
    /^HTTP_\d/.test(code) || (GRPC_STATUSES.includes(code) && !['UNAVAILABLE', 'DEADLINE_EXCEEDED'].includes(code));
  const isJudged = thresholds.some(({ metric, observed }) => metric === 'http_req_failed' && observed !== undefined);
  return stepFailures.length > 0 && total?.failed === total?.count && !stepFailures.some(isResponse) && !isJudged;
}
