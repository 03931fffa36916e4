// Classifies the metric names of thresholds. A result stores each name as the user wrote it, which may be k6's name for it.

/** Maps k6's metric names to Windtunnel's. */
export const K6_METRICS: ReadonlyMap<string, string> = new Map([
  ['http_req_duration', 'request_time'],
  ['grpc_req_duration', 'request_time'],
  ['http_req_failed', 'requests_failed'],
  ['http_reqs', 'requests'],
  ['http_req_waiting', 'first_byte'],
  ['iteration_duration', 'response_time'],
  ['iterations', 'operations'],
]);

/** Our name of a metric such as 'http_req_duration{name:login}', without its tags. */
export function metricNameOf(written: string): string {
  const name = written.replace(/\{.*/s, '').trim();
  return K6_METRICS.get(name) ?? name;
}

const OF_FAULTS = /^(election|first_write|write_gap|unavailable|recovered)$/;

export function isOfFaults(name: string): boolean {
  return OF_FAULTS.test(name);
}

/** Whether the values of a metric are milliseconds. */
export function isTime(name: string): boolean {
  return (
    isOfFaults(name) ||
    /^((response|service|request|drain)_time|first_byte|first_event|event_gap|gc_time|event_loop_delay)$/.test(name)
  );
}

export function isBytes(name: string): boolean {
  return /^(memory|heap|disk_read|disk_written)$/.test(name);
}

export function countsFailures(name: string): boolean {
  return /^(operations_failed|requests_failed|errors|checks)$/.test(name);
}

/** Whether the `rate` of a metric is a share from 0 to 1, and not a number per second. */
export function hasShare(name: string): boolean {
  return countsFailures(name) || name === 'rate';
}

const GROUP_SEPARATOR = ' › ';

/** Names a check of a k6 script after its groups: 'shop › cart › is 200'. @param group such as '::shop::cart', or '' */
export function nameCheck(group: string, name: string): string {
  return group === '' ? name : `${group.slice('::'.length).replaceAll('::', GROUP_SEPARATOR)}${GROUP_SEPARATOR}${name}`;
}

/** Whether the name in a threshold selects a subject. The name of a check selects it in every group. */
export function selectsName(wanted: string | undefined, name: string): boolean {
  return wanted === undefined || wanted === name || name.endsWith(GROUP_SEPARATOR + wanted);
}
