import { isAboutFailures } from '../result/evidence.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { findFailedSubject } from './decide.ts';

/** Whether the run's own verdict found too many failures. */
export function hasTooManyFailures(scenario: ScenarioResult): boolean {
  return scenario.thresholds.some((each) => !each.passed && isAboutFailures(each)) || findFailedSubject(scenario) !== undefined;
}
