// The file of --summary-export. Its format is older than the argument of `handleSummary`.

import type { ScriptMetric } from '../result/parts/script.ts';
import type { SummaryGroup } from './libraries/summary-values.ts';

export function exportSummary(metrics: Readonly<Record<string, ScriptMetric>>, root: SummaryGroup): string {
  const exported = Object.entries(metrics).map(([name, metric]) => [name, exportMetric(metric)] as const);
  return JSON.stringify({ root_group: exportGroup(root), metrics: Object.fromEntries(exported) }, undefined, 4);
}

function exportMetric({ type, values, thresholds }: ScriptMetric): object {
  const { rate, ...others } = values;
  return {
    ...(type === 'rate' ? { ...others, value: rate } : values),
    // In this format, true means that the threshold has failed.
    thresholds: thresholds && Object.fromEntries(Object.entries(thresholds).map(([text, { ok }]) => [text, !ok])),
  };
}

function exportGroup({ groups, checks, ...own }: SummaryGroup): object {
  return {
    ...own,
    groups: Object.fromEntries(groups.map((group) => [group.name, exportGroup(group)])),
    checks: Object.fromEntries(checks.map((check) => [check.name, check])),
  };
}
