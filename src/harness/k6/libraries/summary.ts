// A local equivalent of the library k6-summary, written from its documentation.

import { escapeMarkup } from '../../../runtime/escape-markup.ts';
import type { Exports } from '../loading/instances.ts';
import { checksOf, formatValues, fullNameOf, metricsOf, type SummaryData, thresholdsOf } from './summary-values.ts';

function textSummary(data: SummaryData, { indent = ' ' }: { readonly indent?: string } = {}): string {
  const checks = checksOf(data.root_group).map(
    (check) =>
      `${check.fails === 0 ? '✓' : '✗'} ${fullNameOf(check)}${check.fails === 0 ? '' : `: ${check.fails} of ${check.passes + check.fails} failed`}`,
  );
  const metrics = metricsOf(data);
  const width = Math.max(0, ...metrics.map(([name]) => name.length)) + 3;
  const rows = metrics.map(([name, metric]) => {
    const results = Object.values(metric.thresholds ?? {});
    const mark = results.length === 0 ? ' ' : results.every(({ ok }) => ok) ? '✓' : '✗';
    return `${mark} ${name.padEnd(width, '.')}: ${formatValues(metric, data.options?.summaryTimeUnit)}`;
  });
  return [...checks, ...(checks.length > 0 ? [''] : []), ...rows]
    .map((line) => (line === '' ? '\n' : `${indent}${line}\n`))
    .join('');
}

function jUnit(
  data: SummaryData,
  { name = 'k6 thresholds', classname = name }: { readonly name?: string; readonly classname?: string } = {},
): string {
  const thresholds = thresholdsOf(data);
  const counts = `tests="${thresholds.length}" failures="${thresholds.filter(({ ok }) => !ok).length}"`;
  const cases = thresholds.map(
    ({ metric, threshold, ok }) =>
      `<testcase name="${escapeMarkup(`${metric} - ${threshold}`)}" classname="${escapeMarkup(classname)}">${ok ? '' : '<failure message="failed" />'}</testcase>`,
  );
  return [
    '<?xml version="1.0"?>',
    `<testsuites ${counts}>`,
    `<testsuite name="${escapeMarkup(name)}" ${counts}>`,
    ...cases,
    '</testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

export function summary(): Exports {
  return { textSummary, jUnit };
}
