// The network times, bytes and statuses of requests.

import { STATUS_CODES } from 'node:http';
import { formatBytes, formatCount, formatLatency, plural, formatShare } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { restsOnFewSamples, isMerelyMaximum } from '../../../result/parts/latency.ts';
import type { NetworkResult, ScenarioResult } from '../../../result/schema.ts';
import { FEW_MARK } from '../figures/headline.ts';
import { countStatuses, statusText } from '../figures/statuses.ts';
import { plainTable, type Table, type Block, type Section, markCount, paragraph, section } from '../layout/block.ts';
import { quote, series } from '../layout/phrase.ts';
import { labelLoad } from '../load-labels.ts';

const NETWORK_PARTS = [
  ['wait', 'wait in the client'],
  ['connect', 'connect'],
  ['tls', 'TLS'],
  ['firstByte', 'first byte'],
  ['body', 'body'],
] as const satisfies readonly (readonly [keyof NetworkResult, string])[];

function timingTable(scenario: ScenarioResult): Table {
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

export function networkSection(scenario: ScenarioResult): Section {
  const { network = [] } = scenario;
  const blocks: Block[] = [
    timingTable(scenario),
    ...network.map((load) => paragraph(series(factsOf(load, scenario).map(quote), ' ·'))),
    { ...statusTable(network), only: 'page' },
  ];
  return section('network', blocks, { titleIn: 'table' });
}

function statusTable(network: readonly NetworkResult[]): Table {
  const counts = countStatuses(network.flatMap(({ statuses = [] }) => statuses));
  const all = sum(counts, ({ ok, failed }) => ok + failed);
  const rows = counts.map(({ status, ok, failed }) => [
    status === undefined ? 'no HTTP response' : `${status} ${STATUS_CODES[status] ?? ''}`,
    formatCount(ok + failed),
    formatShare((ok + failed) / all),
    formatCount(ok),
    markCount(failed, 'bad'),
  ]);
  return plainTable('status', ['count', 'share', 'accepted', 'failed'], rows);
}

function networkPercentile(times: NonNullable<NetworkResult['connect']>, name: 'p50' | 'p95' | 'p99'): string {
  if (isMerelyMaximum(times.count ?? 0, name)) return '–';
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
