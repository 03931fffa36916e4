// Stands in for the OTLP receiver of Prometheus, which Debian leaves out of its builds. It keeps what
// is pushed, and a real Prometheus loads that afterwards.

import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { freePortRow } from '../../src/cli/testing/free-port-row.ts';
import { joinLabels, labelsText } from '../../src/harness/observe/metrics/exposition.ts';
import { seriesText } from '../../src/harness/observe/metrics/sample-line.ts';
import { samplesOf } from '../../src/harness/observe/otlp/metric-samples.ts';
import { metricsIn } from '../../src/harness/observe/otlp/requests.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { type Prometheus, promtool, startPrometheus } from './prometheus.ts';

export interface OtlpStandIn {
  /** Does not listen yet. */
  readonly server: Server;
  readonly bodies: readonly Buffer[];
  /** Starts a Prometheus with everything that was pushed so far. */
  loaded(folder: string): Promise<Prometheus>;
}

/** Samples get the time of their arrival. @param config text of prometheus.yml, which it shows */
export function otlpStandIn(config: string): OtlpStandIn {
  const lines: string[] = [];
  const bodies: Buffer[] = [];
  let atMs = 0;
  function keep(body: Buffer): void {
    bodies.push(body);
    atMs = Math.max(atMs + 1, Math.round(systemClock.wallTime()));
    for (const { resource, items } of metricsIn(body, 'protobuf')) {
      const target = labelsText({ job: resource.get('service.name') ?? '', instance: resource.get('service.instance.id') ?? '' });
      for (const { name, labels, value } of items.flatMap((metric) => samplesOf(metric)?.samples ?? []))
        lines.push(`${seriesText(name, joinLabels(target, labels))} ${value} ${(atMs / 1_000).toFixed(3)}\n`);
    }
  }
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      if (request.url === '/api/v1/otlp/v1/metrics') keep(body);
      else if (request.url === '/api/v1/status/config') response.write(JSON.stringify({ data: { yaml: config } }));
      else response.statusCode = 404;
      response.end();
    });
  });
  return {
    server,
    bodies,
    async loaded(parent) {
      const folder = mkdtempSync(join(parent, 'prometheus-'));
      writeFileSync(join(folder, 'pushed.txt'), `${lines.join('')}# EOF\n`);
      mkdirSync(join(folder, 'data'));
      await promtool('tsdb', 'create-blocks-from', 'openmetrics', join(folder, 'pushed.txt'), join(folder, 'data'));
      return startPrometheus(folder, await freePortRow(1), config);
    },
  };
}
