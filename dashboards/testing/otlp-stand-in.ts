// Stands in for the OTLP receiver of Prometheus, which Debian leaves out of its builds. It keeps what
// is pushed, and a real Prometheus loads that afterwards.

import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import protobuf from 'protobufjs';
import { freePortRow } from '../../src/cli/testing/free-port-row.ts';
import { joinLabels, labelsText } from '../../src/harness/observe/metrics/exposition.ts';
import { seriesText } from '../../src/harness/observe/metrics/sample-line.ts';
import { samplesOf } from '../../src/harness/observe/otlp/metric-samples.ts';
import { metricsIn } from '../../src/harness/observe/otlp/requests.ts';
import { type Prometheus, promtool, startPrometheus } from './prometheus.ts';

export interface OtlpStandIn {
  /** Does not listen yet. */
  readonly server: Server;
  readonly bodies: readonly Buffer[];
  /** Takes a push without the server. */
  readonly keep: (body: Buffer) => void;
  /** Starts a Prometheus with everything that was pushed so far. */
  loaded(folder: string): Promise<Prometheus>;
}

/** The part of OTLP that has the times of points, which the product's own decoder leaves out. */
const TIMES = protobuf
  .parse(
    `syntax = "proto3";
    message Request { repeated Resource resources = 1; }
    message Resource { repeated Scope scopes = 2; }
    message Scope { repeated Metric metrics = 2; }
    message Metric { Points gauge = 5; Points sum = 7; Points histogram = 9; }
    message Points { repeated Point points = 1; }
    message Point { fixed64 time = 3; }`,
  )
  .root.lookupType('Request');

type Timed = Record<string, { points: { time: string }[] }>;

/** Returns the time of each metric of a push, in milliseconds. The points of one metric share it. */
function readTimes(body: Buffer): number[] {
  const { resources } = TIMES.toObject(TIMES.decode(body), { longs: String, arrays: true }) as {
    resources: { scopes: { metrics: Timed[] }[] }[];
  };
  const metrics = resources.flatMap(({ scopes }) => scopes).flatMap((scope) => scope.metrics);
  return metrics.map((metric) => Number(BigInt(Object.values(metric)[0]?.points[0]?.time ?? 0) / 1_000_000n));
}

/** @param config text of prometheus.yml, which it shows */
export function otlpStandIn(config: string): OtlpStandIn {
  const lines: string[] = [];
  const bodies: Buffer[] = [];
  function keep(body: Buffer): void {
    bodies.push(body);
    const times = readTimes(body);
    for (const { resource, items } of metricsIn(body, 'protobuf')) {
      const target = labelsText({ job: resource.get('service.name') ?? '', instance: resource.get('service.instance.id') ?? '' });
      for (const metric of items) {
        const seconds = (Number(times.shift()) / 1_000).toFixed(3);
        for (const { name, labels, value } of samplesOf(metric)?.samples ?? [])
          lines.push(`${seriesText(name, joinLabels(target, labels))} ${value} ${seconds}\n`);
      }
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
    keep,
    async loaded(parent) {
      const folder = mkdtempSync(join(parent, 'prometheus-'));
      writeFileSync(join(folder, 'pushed.txt'), `${lines.join('')}# EOF\n`);
      mkdirSync(join(folder, 'data'));
      await promtool('tsdb', 'create-blocks-from', 'openmetrics', join(folder, 'pushed.txt'), join(folder, 'data'));
      return startPrometheus(folder, await freePortRow(1), config);
    },
  };
}
