// Lets the charts that were made for operations show the requests of flows.

import type { ScenarioResult } from '../../../result/schema.ts';

/**
 * Returns the scenario with the requests of flows in place of their iterations, in `timeline` and `statistics`. A result without
 * a timeline of such requests is returned as it is.
 */
export function asRequests(scenario: ScenarioResult): ScenarioResult {
  const { requestTimeline, flows = [], statistics, steps = [] } = scenario;
  if (requestTimeline === undefined) return scenario;
  const plain = statistics.filter(
    ({ load, operation }) => !flows.some((row) => row.kind === 'iteration' && row.load === load && row.name === operation),
  );
  return {
    ...scenario,
    // Only iterations are scheduled and dropped.
    timeline: requestTimeline.map((second) => ({ ...second, scheduled: 0, started: 0, dropped: 0 })),
    statistics: [...plain, ...steps.filter(({ isRequest }) => isRequest)],
  };
}
