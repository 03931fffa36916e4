// Flags that collect profiles and metrics from the members.

import { isMetricsUrl } from '../../harness/systems/found/metrics-paths.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { type Invocation, list, type OptionSpec } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

export const CPU_PROFILE_OPTION = {
  group: 'Metrics and profiles',
  description: 'profile the load too: Node, Python and JVM services that the run starts, and Go services that serve pprof',
} satisfies OptionSpec;

export const SCRAPE_OPTION = {
  group: 'Metrics and profiles',
  multiple: true,
  placeholder: 'URL',
  description: "read the service's Prometheus metrics here every second; may be repeated",
  defaultText: 'not read',
} satisfies OptionSpec;

/** Reads SCRAPE_OPTION. As with curl, http:// may be left out. @throws UsageError */
export function metricsUrlsOf(invocation: Invocation<{ metrics: typeof SCRAPE_OPTION }>): string[] {
  return list(invocation, 'metrics').map((word) => {
    const url = word.includes('://') ? word : `http://${word}`;
    if (isMetricsUrl(url) && !/^(\/|\d+$)/.test(word)) return url;
    throw new UsageError(`--metrics takes a whole URL such as http://localhost:3000/metrics, not '${shownUrl(word)}'`);
  });
}
