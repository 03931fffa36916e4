// Some releases let only the thresholds of a k6 script decide, and recorded all else as warnings. Those become notes.

import type { ScenarioResult, ThresholdResult } from '../../schema.ts';

const NOTES: ReadonlyMap<string, string> = new Map([
  ['only-thresholds', "only the script's thresholds have decided the exit code of this run"],
  ['no-response', "no request got a response, so nothing was measured: check the script's addresses, and that the server runs"],
]);

export function migrateScriptWarnings(scenario: ScenarioResult): void {
  const { script, thresholds, reasons = [], notes = [] } = scenario;
  if (script === undefined) return;
  Reflect.deleteProperty(script, 'onlyThresholds');
  const warnings = thresholds.filter((each) => 'onlyWarns' in each);
  const added = [...reasons.flatMap(({ kind }) => NOTES.get(kind) ?? []), ...warnings.map(describeWarning)];
  if (added.length === 0) return;
  scenario.notes = [...notes, ...added];
  scenario.thresholds = thresholds.filter((each) => !('onlyWarns' in each));
  scenario.reasons = reasons.flatMap((reason) => {
    if (NOTES.has(reason.kind)) return [];
    if (!('threshold' in reason)) return reason;
    const threshold = scenario.thresholds.findIndex((each) => each === thresholds[reason.threshold]);
    return threshold < 0 ? [] : { ...reason, threshold };
  });
}

function describeWarning({ metric, threshold, observed }: ThresholdResult): string {
  return `the default threshold ${metric} ${threshold} did not count for this script; it observed ${observed ?? 'nothing'}`;
}
