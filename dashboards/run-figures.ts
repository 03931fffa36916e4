// Queries for the figures of a whole run. A run that has ended has pushed those of its run.json. For other runs, they are
// computed from the counters so far, which include the warm-up, and percentiles are estimated from buckets.

export const REQUESTS = 'distributed_load_requests_total';
export const REQUEST_TIME = 'distributed_load_request_time_seconds';

/** Returns a query for the last value of a metric. `own` has further matchers, each after a comma. */
export type LastValue = (metric: string, own?: string) => string;
export type RunFigures = Readonly<
  Record<'count' | 'failed' | 'errors' | 'rate' | 'mean' | 'p50' | 'p95' | 'p99' | 'max', string>
>;

/**
 * Each query gives a series for each run of each scenario, or for each request of those.
 * @param lastPushed reads the result of a run
 * @param last reads the counters of a run without a result
 */
export function runFigures(lastPushed: LastValue, last: LastValue, level: 'total' | 'requests'): RunFigures {
  const labels = level === 'total' ? 'scenario, run' : 'scenario, run, load, name';
  const sum = (metric: string, own = ''): string => `sum by (${labels}) (${last(metric, own)})`;
  const pushed = (name: string, own = ''): string =>
    `sum by (${labels}) (${lastPushed(`distributed_result_${name}`, `,name${level === 'total' ? '=' : '!='}""${own}`)})`;
  // Names that were declared and never sent, such as the flows of a mix, have a count of 0.
  const either = (exact: string, soFar: string): string =>
    `(${exact} or ((${soFar}) and ${sum(REQUESTS)} > 0 unless on (scenario, run) ${lastPushed('distributed_result_requests')}))`;
  const time = (statistic: string, soFar: string): string =>
    either(pushed('response_time_seconds', `,statistic="${statistic}"`), soFar);
  const slowest = `(max by (${labels}) (${last('distributed_load_slowest_request_seconds')}) > 0)`;
  const buckets = `sum by (le, ${labels}) (${last(`${REQUEST_TIME}_bucket`)})`;
  // An estimate from a bucket may exceed the slowest request, which then replaces it.
  const percentile = (p: number): string =>
    time(`p${p}`, `histogram_quantile(${p / 100}, ${buckets}) < ${slowest} or ${slowest}`);
  const seconds = `max by (scenario, run) (${last('distributed_load_running_seconds')})`;
  const count = either(pushed('requests'), sum(REQUESTS));
  const failed = either(pushed('failed_requests'), sum(REQUESTS, ',outcome!="ok"'));
  return {
    count,
    failed,
    errors: `(${failed} / ${count})`,
    rate: either(pushed('request_rate'), `${sum(REQUESTS)} / on (scenario, run) group_left () ${seconds}`),
    mean: time('mean', `${sum(`${REQUEST_TIME}_sum`)} / (${sum(`${REQUEST_TIME}_count`)} > 0)`),
    p50: percentile(50),
    p95: percentile(95),
    p99: percentile(99),
    max: time('max', slowest),
  };
}
