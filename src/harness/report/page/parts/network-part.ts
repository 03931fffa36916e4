// Shows how requests used the network: their statuses, their bytes, and the parts of their time.

import { STATUS_CODES } from 'node:http';
import { formatBytes, formatCount, formatShare } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { NetworkResult, ScenarioResult } from '../../../result/schema.ts';
import { markCount, plainTable, type Table } from '../../text/layout/block.ts';
import { timingTable } from '../../text/figures/network-table.ts';
import { countStatuses } from '../../text/figures/statuses.ts';
import { pointsOf } from '../charts/scenario-charts.ts';
import { byteCharts } from '../charts/traffic-charts.ts';
import { blockTable } from '../html/block-table.ts';
import { markup, type Part } from '../html/markup.ts';
import { figures } from '../html/tables.ts';
import type { ScenarioContext } from './scenario-context.ts';

export function networkPart(scenario: ScenarioResult, { charts, group, mostPoints }: ScenarioContext): Part {
  const { network = [] } = scenario;
  const total = (read: (load: NetworkResult) => number | undefined, format: (value: number) => string): string | undefined => {
    const value = sum(network, (load) => read(load) ?? 0);
    return value === 0 ? undefined : format(value);
  };
  const facts = [
    ['received', total((each) => each.bytesReceived, formatBytes)],
    ['sent', total((each) => each.bytesSent, formatBytes)],
    ['connections', total((each) => each.connections, formatCount)],
    ['TLS handshakes', total((each) => each.tlsHandshakes, formatCount)],
    ['redirects', total((each) => each.redirects?.followed, formatCount)],
    ['sent again', total((each) => each.resent, formatCount)],
  ] as const;
  if (facts.every(([, value]) => value === undefined)) return undefined;
  const transfer = byteCharts(scenario, pointsOf(scenario, mostPoints), group).map((chart) =>
    charts.add(chart, 'bytes a second'),
  );
  return markup`<section class="part network"><h3>Network</h3>${figures(facts)}
<div class="columns tables">${blockTable('Timings', timingTable(scenario))}${blockTable('Statuses', statusTable(network))}</div>${transfer}</section>`;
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
