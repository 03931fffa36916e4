// The flags that serve the harness's own metrics, and push a run's metrics.

import type { ListenAddress } from '../../harness/observe/metrics/metrics-server.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { type Invocation, type OptionSpec, text } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

const LOOPBACK = '127.0.0.1';

export const METRICS_OPTION = {
  group: 'Metrics and profiles',
  placeholder: '[HOST:]PORT',
  description: `serve the harness's own metrics at http://HOST:PORT/metrics while it runs; port 0 picks a free one, and HOST is ${LOOPBACK} by default`,
  defaultText: 'not served, only recorded',
} satisfies OptionSpec;

export const PUSH_OPTION = {
  group: 'Metrics and profiles',
  placeholder: 'URL',
  description: 'push the metrics of the run every second to a Prometheus or collector, as OTLP over HTTP',
  defaultText: "the Prometheus of 'windtunnel stack', if it runs",
} satisfies OptionSpec;

/** @throws UsageError */
export function pushAddressOf(invocation: Invocation<{ 'push-metrics': typeof PUSH_OPTION }>): string | undefined {
  const word = text(invocation, 'push-metrics');
  if (word !== undefined && !(/^https?:\/\//i.test(word) && URL.canParse(word)))
    throw new UsageError(`--push-metrics takes an address such as http://127.0.0.1:9090, not '${shownUrl(word)}'`);
  return word;
}

/** Returns undefined if the metrics are not to be served. @throws UsageError */
export function metricsAddressOf(invocation: Invocation<{ 'metrics-port': typeof METRICS_OPTION }>): ListenAddress | undefined {
  const word = text(invocation, 'metrics-port');
  return word === undefined ? undefined : listenAddressOf('metrics-port', word, 0);
}

/** Reads [HOST:]PORT. @throws UsageError */
export function listenAddressOf(flag: string, word: string, leastPort: number): ListenAddress {
  const [, ipv6, name, digits] = /^(?:(?:\[([\da-f:.]+)\]|([^:\s]+)):)?(\d+)$/i.exec(word) ?? [];
  const port = Number(digits);
  if (digits === undefined || port < leastPort || port > 65_535)
    throw new UsageError(`--${flag} takes [HOST:]PORT with a port from ${leastPort} to 65535, not '${word}'`);
  return { host: ipv6 ?? name ?? LOOPBACK, port };
}
