// Tests HTTP load end to end, with generator threads, real sockets and a server process.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { nightly } from '../../../runtime/testing/nightly.ts';
import { Recorder } from '../statistics/recorder.ts';
import { arrivals, scenarioOf } from '../users/testing/fake-server.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { Phase } from '../../result/schema.ts';
import { PhaseTracker } from '../../scenario/phases.ts';
import type { Load } from '../../scenario/loads.ts';
import type { Scenario } from '../../scenario/scenario.ts';
import { Generators } from './generators.ts';
import type { ServerMeasured } from './testing/http-server.ts';

let folder: string;
const servers: ChildProcess[] = [];
const started: Generators[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-http-load-'));
});
afterEach(async () => {
  for (const generators of started.splice(0)) await generators.terminate();
  for (const server of servers.splice(0)) {
    if (server.exitCode !== null || server.signalCode !== null) continue;
    server.kill('SIGKILL');
    await once(server, 'exit');
  }
  rmSync(folder, { recursive: true });
});

async function startServer(delayMs: number) {
  const program = join(import.meta.dirname, 'testing/http-server.ts');
  const process_ = spawn(process.execPath, [program, String(delayMs)], { stdio: ['ignore', 'pipe', 'inherit'] });
  servers.push(process_);
  const [port] = (await once(process_.stdout, 'data')) as [Buffer];
  const address = `127.0.0.1:${String(port).trim()}`;
  return {
    process: process_,
    address,
    measured: async () => (await (await fetch(`http://${address}/measured`)).json()) as ServerMeasured,
  };
}

const http = { kind: 'http', url: '/', body: 'x' } as const;

async function generate(
  httpEndpoint: string,
  loads: Readonly<Record<string, Load>>,
  more: Partial<Scenario> = {},
  meanwhile: (tracker: PhaseTracker, originMs: number) => () => void = () => () => {},
) {
  const scenario = scenarioOf(loads, { operationTimeout: '20s', ...more });
  const addresses = { endpoints: [], httpEndpoints: [httpEndpoint] };
  const generators = await Generators.start({ scenario, addresses, folder, seed: 5, clock: systemClock });
  started.push(generators);
  const tracker = new PhaseTracker(scenario);
  const recorder = new Recorder((ms) => tracker.phaseAt(ms));
  const originMs = systemClock.now();
  const stop = meanwhile(tracker, originMs);
  const { signal } = new AbortController();
  const report = await generators.run({ originMs, recorder, onSecond: () => {}, signal });
  stop();
  expect(generators.failures).toEqual([]);
  await generators.close();
  const histogram = (time: 'responseTime' | 'serviceTime', load: string, ...phases: Phase[]) => {
    const all = new LatencyHistogram();
    for (const cell of recorder.measured()) {
      if (cell.load === load && (phases.length === 0 || phases.includes(cell.phase))) all.merge(cell[time]);
    }
    return all;
  };
  return {
    totals: recorder.totals(report.durationMs),
    percentile: (p: number, ...of: Parameters<typeof histogram>) =>
      (histogram(...of).percentile(p) ?? histogram(...of).max) / 1_000,
    fastest: (...of: Parameters<typeof histogram>) => histogram(...of).min / 1_000,
    count: (load: string, ...phases: Phase[]) => histogram('serviceTime', load, ...phases).count,
  };
}

describe('a server that takes 50 ms', () => {
  test.each<[number, string, number, number]>([
    ...nightly<[number, string, number, number]>([10, '3s', 30, 1], [1_000, '2s', 2_000, 1]),
    [500, '2s', 1_000, 2],
  ])('at %d/s for %s is reported so, with exactly %d samples, by %d generators', async (rate, duration, count, generators) => {
    const server = await startServer(50);
    const load = arrivals(rate, duration, { workload: http });
    const { totals, percentile, fastest } = await generate(server.address, { a: load }, { generators });
    expect(totals).toMatchObject({ scheduled: count, started: count, ok: count, fail: 0, info: 0, dropped: 0 });
    const measured = await server.measured();
    expect(measured.count).toBe(count);
    const [service, response] = [percentile(50, 'serviceTime', 'a'), percentile(50, 'responseTime', 'a')];
    // Answers cannot precede the server's, and requests cannot be sent before they are due.
    expect(service).toBeGreaterThanOrEqual(measured.p50 - 0.5);
    expect(response).toBeGreaterThanOrEqual(service - 0.1);
    // A busy machine delays most requests, but only an error of the generator adds time to all of them.
    expect(fastest('responseTime', 'a')).toBeLessThanOrEqual(measured.p50 + 2);
  });
});

test('a fast load rehearses without a request to its server, and a freeze of 400 ms shows in its percentiles', async () => {
  const server = await startServer(0);
  const load = arrivals(20_000, '2s', { workload: http, preAllocatedVUs: 1_000, maxVUs: 40_000 });
  const frozen = { fromMs: 0, toMs: 0 };
  const { totals, percentile } = await generate(server.address, { a: load }, { operationTimeout: '60s' }, (_, originMs) => {
    let cancel = systemClock.schedule(1_000, () => {
      server.process.kill('SIGSTOP');
      frozen.fromMs = systemClock.now() - originMs;
      cancel = systemClock.schedule(400, () => {
        frozen.toMs = systemClock.now() - originMs;
        server.process.kill('SIGCONT');
      });
    });
    return () => cancel();
  });
  expect(totals).toMatchObject({ scheduled: 40_000, ok: (await server.measured()).count, dropped: 0 });
  // The slowest 1 % are 400 requests, and as many were due in the first 20 ms of the freeze. A slow machine only adds to their time.
  expect(percentile(99, 'responseTime', 'a')).toBeGreaterThan(frozen.toMs - frozen.fromMs - 25);
  expect(percentile(90, 'responseTime', 'a')).toBeGreaterThan(frozen.toMs - frozen.fromMs - 205);
});

test('a server that is frozen for 2 s of 10: the response times show it, and autocannon does not', async () => {
  const server = await startServer(5);
  const autocannon: Load = { executor: 'autocannon', connections: 2, duration: '10s', workload: http };
  const { totals, percentile, count } = await generate(
    server.address,
    { open: arrivals(100, '10s', { workload: http }), closed: autocannon },
    { recovery: '1s' },
    (tracker, originMs) => {
      let cancel = systemClock.schedule(2_000, () => {
        server.process.kill('SIGSTOP');
        tracker.faultStarted(systemClock.now() - originMs);
        // The freeze has its full length even if it began late.
        cancel = systemClock.schedule(2_000, () => {
          server.process.kill('SIGCONT');
          tracker.faultEnded(systemClock.now() - originMs);
        });
      });
      return () => cancel();
    },
  );
  expect(totals).toMatchObject({ fail: 0, info: 0, dropped: 0 });
  expect(count('open')).toBe(1_000);
  expect(percentile(99, 'responseTime', 'open')).toBeGreaterThanOrEqual(1_000);
  // Every request that was due during the freeze is counted, and waited about a second.
  expect(count('open', 'fault')).toBeGreaterThan(190);
  expect(percentile(50, 'responseTime', 'open', 'fault')).toBeGreaterThan(800);
  // A closed loop notices only two slow requests.
  expect(count('closed')).toBeGreaterThan(200);
  expect(percentile(99, 'responseTime', 'closed')).toBeLessThan(1_000);
  // A second after the freeze, everything is normal again.
  expect(count('open', 'after')).toBeGreaterThan(250);
  expect(percentile(95, 'serviceTime', 'open', 'after')).toBeLessThan(1_000);
  expect(percentile(50, 'serviceTime', 'open', 'after')).toBeLessThan(500);
});
