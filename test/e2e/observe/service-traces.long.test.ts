// The traces of a service that already runs, end to end. jaeger.long.test.ts has those in a Jaeger.

import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../src/harness/systems/members/free-ports.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { closeNow, listen } from '../../../src/runtime/listen.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { INVOICES, runningService } from './testing/running-service.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const TIMEOUT_MS = 120_000;
const folder = scenarioFolder('service-traces');

async function http(exitCode: number, url: string, ...flags: string[]) {
  const results = join(folder.path, 'results');
  const running = folder.start(['http', url, '--rate', '20', '--duration', '2s', '--results', results, ...flags]);
  expect((await running.ended).code, running.out() + running.err()).toBe(exitCode);
  return { printed: running.out() + running.err(), traces: (await folder.resultOf(results)).scenarios[0]?.traces };
}

test(
  'its own tracing is left alone, and its Server-Timing says where the time went',
  async () => {
    const told = new Set<unknown>();
    const server = createServer(({ headers }, response) => {
      told.add(headers['traceparent']);
      systemClock.schedule(30, () => response.setHeader('Server-Timing', ['db;dur=20;desc="of alice"', 'render;dur=5']).end());
    });
    onTestFinished(() => closeNow(server));
    const { printed, traces } = await http(0, `http://127.0.0.1:${await listen(server)}/`);
    expect([...told]).toEqual([undefined]);
    expect(
      traces?.criticalPaths
        .at(-1)
        ?.shares.filter(({ kind }) => kind === 'timing')
        .map(({ part }) => part),
      printed,
    ).toEqual(['server: db', 'server: render']);
  },
  TIMEOUT_MS,
);

test(
  "--receive takes its spans over gRPC, with the SDK's sampler and delay, and failures have their exception",
  async () => {
    const [port] = await freePorts(1, new Random(freshSeed()));
    const origin = await runningService({
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'grpc',
    });
    const { printed, traces } = await http(99, `${origin}/fail`, '--receive', String(port));
    expect(traces, printed).toMatchObject({ incomplete: 0 });
    expect(traces?.failedPaths?.at(-1)).toMatchObject({
      code: 'HTTP_500',
      shares: expect.arrayContaining([expect.objectContaining({ part: INVOICES, calls: 3 })]),
      exceptions: [{ type: 'RangeError', message: 'no such invoice', at: expect.stringContaining('traced-service.ts') }],
    });
    expect(printed).toContain('`api` fails with `RangeError: no such invoice`');
  },
  TIMEOUT_MS,
);

test(
  'a port of --receive that is taken is refused before the load',
  async () => {
    const server = createServer();
    onTestFinished(() => closeNow(server));
    const port = await listen(server);
    const running = folder.start([
      'http',
      `http://127.0.0.1:${port}/`,
      '--receive',
      String(port),
      '--results',
      join(folder.path, 'results'),
    ]);
    expect((await running.ended).code).toBe(1);
    expect((running.out() + running.err()).replaceAll(/\s+/g, ' ')).toContain(`--receive cannot listen at 127.0.0.1:${port}`);
  },
  TIMEOUT_MS,
);
