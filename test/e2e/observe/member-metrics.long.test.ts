// Thresholds on the counters of a service that uses prom-client. Its own log is the witness.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const folder = scenarioFolder('member-metrics');

/** Counts every request as an error, but only in its second life. It refuses one scrape. */
const SERVICE = `
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { Counter, register } from '${import.meta.resolve('prom-client')}';
const isRestarted = existsSync('errors.log');
writeFileSync('errors.log', '');
const errors = new Counter({ name: 'http_errors_total', help: 'Errors.', labelNames: ['code'] });
let scrapes = 0;
createServer(async (request, response) => {
  if (request.url === '/metrics') return ++scrapes === 2 ? response.writeHead(429).end() : response.end(await register.metrics());
  if (request.url === '/order' && isRestarted) {
    errors.inc({ code: 500 });
    appendFileSync('errors.log', 'x');
  }
  response.end();
}).listen(process.env.PORT, '127.0.0.1');`;

test('a counter that is born after a crash is counted to the last request, and the crash leaves a doubt', async () => {
  writeFileSync(join(folder.path, 'service.mjs'), SERVICE);
  const path = folder.writeOwn(`
    system: { kind: 'processes', services: { api: { command: [process.execPath, 'service.mjs'], metrics: '/metrics' } } },
    warmup: '0s', recovery: '500ms',
    loads: { orders: { executor: 'constant-arrival-rate', rate: 20, duration: '10s', preAllocatedVUs: 20, maxVUs: 200, workload: { kind: 'http', url: '/order' } } },
    faults: [{ kind: 'crash', target: 'api', at: '1s', duration: '200ms' }],
    thresholds: {
      'metric{name:http_errors_total,code:500}': ['count==0', 'count<1000'],
      'metric{name:http_errors_total,code:503,phase:after}': ['count==0'],
      operations_failed: ['rate<1'],
    }`);
  const results = join(folder.path, 'results');
  const run = folder.start(['run', path, '--results', results]);
  // The threshold that is left in doubt does not hide the one that is broken.
  expect((await run.ended).code, run.out() + run.err()).toBe(99);
  const observed = readFileSync(join(folder.path, 'errors.log'), 'utf8').length;
  const [broken, open, absent] = (await folder.resultOf(results)).scenarios[0]?.thresholds ?? [];
  expect(observed).toBeGreaterThan(0);
  expect(broken, run.out()).toMatchObject({ observed, bound: 'at least', passed: false });
  expect(broken?.undecided).toBeUndefined();
  expect(open).toMatchObject({
    observed,
    undecided: true,
    note: expect.stringContaining('a process of api had ended at') as string,
  });
  expect(absent).toMatchObject({ observed: 0, passed: true });
}, 120_000);

/** Counts its requests, and serves that count on a second port. It sends one batch of spans to a wrong path. */
const SECOND_PORT = `
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
let seen = 0;
createServer((_, response) => response.end('# TYPE seen_total counter\\nseen_total ' + seen + '\\n')).listen(process.env.ADMIN, '127.0.0.1');
createServer((request, response) => {
  if (request.url !== '/order') return response.writeHead(404).end();
  const receiver = process.env.OTEL_EXPORTER_OTLP_TRACES_ENDPOINT ?? process.env.OTEL_EXPORTER_OTLP_ENDPOINT;
  if (seen++ === 0) void fetch(new URL('/api/traces', receiver), { method: 'POST', body: '{}' });
  appendFileSync('seen.log', 'x');
  response.end();
}).listen(process.env.PORT, '127.0.0.1');`;

test('metrics come from a second port, each fault has its figures, and the screen names missing telemetry', async () => {
  writeFileSync(join(folder.path, 'second-port.mjs'), SECOND_PORT);
  const service = `command: [process.execPath, 'second-port.mjs'], ports: ['admin'], env: ({ ports }) => ({ ADMIN: ports.admin })`;
  const path = folder.writeOwn(`
    system: { kind: 'processes', services: { mute: { ${service}, metrics: '/metrics' }, api: { ${service}, metricsPort: 'admin' } } },
    warmup: '0s', recovery: '200ms', operationTimeout: '30s', passes: 'timed',
    loads: { orders: { executor: 'constant-vus', vus: 2, duration: '5s', workload: { kind: 'http', url: '/order' } } },
    faults: [
      { kind: 'latency', name: 'slow', target: 'api', links: 'clients', delay: '100ms', at: '1s', duration: '1s' },
      { kind: 'pause', target: 'api', at: '3s', duration: '1s' },
    ],
    thresholds: {
      'metric{name:seen_total,member:api}': ['count>0'],
      'response_time{fault:slow}': ['max>=100'],
      'response_time{phase:after}': ['max>0'],
    }`);
  const results = join(folder.path, 'second-port');
  const run = folder.start(['run', path, '--results', results]);
  expect((await run.ended).code, run.out() + run.err()).toBe(0);
  const { thresholds, faultRows } = (await folder.resultOf(results)).scenarios[0];
  expect(thresholds[0].observed).toBe(readFileSync(join(folder.path, 'seen.log'), 'utf8').length);
  expect(faultRows.map(({ name, kind }) => name ?? kind)).toEqual(['slow', 'pause']);
  expect(thresholds[1].observed).toBeCloseTo(faultRows[0].max, -1);
  const screen = run.out().replaceAll(/\s+/g, ' ');
  expect(screen).toMatch(/during slow .* during pause/);
  expect(screen).toContain('mute never responded with metrics: /metrics responded with HTTP 404');
  expect(screen).toContain('refused 1 request with spans, so traces are incomplete: the OTLP receiver has no path /api/traces');
}, 120_000);
