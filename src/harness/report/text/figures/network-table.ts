// Table of network times and bytes.

import type { NetworkResult, ScenarioResult } from '../../../result/schema.ts';
import { formatBytes, formatCount, formatLatency, plural } from '../../../../runtime/numbers.ts';
import { restsOnFewSamples } from '../../../result/parts/latency.ts';
import { plainTable, type Table } from '../layout/block.ts';
import { quote } from '../layout/phrase.ts';
import { terminalLines } from '../layout/terminal-renderer.ts';
import { FEW_MARK } from './headline.ts';
import { countStatuses, statusText } from './statuses.ts';
import { type Style, wrapFacts } from '../layout/text.ts';
import { labelLoad } from '../load-labels.ts';

const NETWORK_PARTS = [
  ['wait', 'wait in the client'],
  ['connect', 'connect'],
  ['tls', 'TLS'],
  ['firstByte', 'first byte'],
  ['body', 'body'],
] as const satisfies readonly (readonly [keyof NetworkResult, string])[];

export function timingTable(scenario: ScenarioResult): Table {
  const { network = [] } = scenario;
  const rows = network.flatMap((load) =>
    NETWORK_PARTS.flatMap(([part, name]) => {
      const times = load[part];
      if (times === undefined) return [];
      const count = times.count === undefined ? '–' : formatCount(times.count);
      const percentiles = (['p50', 'p95', 'p99'] as const).map((percentile) => networkPercentile(times, percentile));
      return [[quote(label(name, load, scenario)), count, formatLatency(times.mean), ...percentiles, formatLatency(times.max)]];
    }),
  );
  return plainTable('network', ['count', 'mean', 'p50', 'p95', 'p99', 'max'], rows);
}

/** Returns the table of network times. Empty for a scenario without HTTP or gRPC requests. */
export function networkTable(scenario: ScenarioResult, style: Style, width: number): string[] {
  const { network = [] } = scenario;
  return [
    ...terminalLines([timingTable(scenario)], style, width),
    ...network.flatMap((load) => wrapFacts(factsOf(load, scenario), ' ·', width - 2).map((line) => `  ${line}`)),
  ];
}

function networkPercentile(times: NonNullable<NetworkResult['connect']>, name: 'p50' | 'p95' | 'p99'): string {
  return formatLatency(times[name]) + (restsOnFewSamples(times.count ?? 0, name) ? FEW_MARK : '');
}

function factsOf(load: NetworkResult, scenario: ScenarioResult): string[] {
  const { connections, tlsHandshakes, resent, redirects, bytesSent, bytesReceived } = load;
  return [
    label(`${formatBytes(bytesSent)} sent`, load, scenario),
    `${formatBytes(bytesReceived)} received`,
    ...countStatuses(load.statuses ?? []).map((each) => `${formatCount(each.ok + each.failed)} × ${statusText(each.status)}`),
    ...(connections === 0 ? [] : [`${plural(connections, 'connection')} made`]),
    ...(tlsHandshakes === undefined ? [] : [plural(tlsHandshakes, 'TLS handshake')]),
    ...(redirects === undefined ? [] : [`${plural(redirects.followed, 'redirect')} followed`]),
    ...(resent === 0
      ? []
      : [`${formatCount(resent)} sent again, because the server had closed the idle connection or refused the stream`]),
  ];
}

/** Adds the load's name to a label if the scenario has several loads. */
function label(text: string, { load }: NetworkResult, scenario: ScenarioResult): string {
  return scenario.network?.length === 1 ? text : `${labelLoad(load, scenario)}: ${text}`;
}
