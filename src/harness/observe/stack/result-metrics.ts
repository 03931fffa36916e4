// Adds a scenario's result to the harness's last scrape. Dashboards then show the figures of run.json instead of estimates
// from buckets, and the kept traces as exemplars.

import { RESULT_METRICS } from '../../../telemetry/harness-metrics.ts';
import type { KeptTrace } from '../../result/parts/traces.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { roundNumber } from '../../result/storage/layout.ts';
import { type Family, labelsText } from '../metrics/exposition.ts';
import { numberOf, parseLabels, type Sample } from '../metrics/sample-line.ts';

export type PushedResult = Pick<ScenarioResult, 'requests' | 'traces' | 'startedAt'>;
type LabelledValue = readonly [labels: Readonly<Record<string, string>>, value: number];

const WITH_EXEMPLARS = 'distributed_load_response_time_seconds';

export function addResult(families: readonly Family[], result: PushedResult): Family[] {
  return [
    ...families.map((family) => (family.name === WITH_EXEMPLARS ? addExemplars(family, result) : family)),
    ...buildFigures(result),
  ];
}

/** Returns the figures of each request of each load, and their total, which has neither label. */
function buildFigures({ requests = [] }: PushedResult): Family[] {
  const rows = requests
    .filter(({ load, name }) => (load === undefined) === (name === undefined))
    .map(({ load = '', name, ...figures }) => ({ ...figures, labels: name === undefined ? {} : { load, name } }));
  const gauge = (name: keyof typeof RESULT_METRICS, read: (row: (typeof rows)[number]) => LabelledValue[]): Family => ({
    name,
    type: 'gauge',
    help: RESULT_METRICS[name].help,
    samples: rows
      .flatMap(read)
      .map(([labels, value]) => ({ name, labels: labelsText(labels), value: String(value), exemplar: undefined })),
  });
  return [
    gauge('distributed_result_requests', ({ labels, count }) => [[labels, count]]),
    gauge('distributed_result_failed_requests', ({ labels, failed }) => [[labels, failed]]),
    gauge('distributed_result_request_rate', ({ labels, perSecond }) => [[labels, roundNumber(perSecond)]]),
    gauge('distributed_result_response_time_seconds', ({ labels, responseTime }) =>
      Object.entries(responseTime ?? {}).map(([statistic, ms]) => [{ ...labels, statistic }, roundNumber(ms) / 1_000]),
    ),
  ];
}

/** Gives each bucket its slowest kept trace. Traces that were not exported are left out, because nobody could open them. */
function addExemplars(family: Family, { traces, startedAt }: PushedResult): Family {
  if (traces?.sentTo === undefined) return family;
  const unused = new Set<KeptTrace>(
    traces.list.filter(({ outcome }) => outcome === 'ok').sort((a, b) => b.responseMs - a.responseMs),
  );
  // The harness lists the buckets of a series in ascending order.
  const samples = family.samples.map((sample): Sample => {
    const { load, operation, le = 'NaN' } = Object.fromEntries(parseLabels(sample.labels));
    const inBucket = [...unused].filter(
      (trace) =>
        trace.load === load &&
        (trace.operation === operation || operation === 'other') &&
        trace.responseMs / 1_000 <= numberOf(le),
    );
    for (const trace of inBucket) unused.delete(trace);
    if (inBucket[0] === undefined) return sample;
    const { traceId, startMs, responseMs } = inBucket[0];
    const endSeconds = (Date.parse(startedAt) + startMs + responseMs) / 1_000;
    return { ...sample, exemplar: `{trace_id="${traceId}"} ${responseMs / 1_000} ${endSeconds}` };
  });
  return { ...family, samples };
}
