// Metrics as their users see them: served during a run, recorded in its folder, exported again.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { parseExposition } from '../../../src/harness/observe/metrics/exposition.ts';
import { type MetricsRecord, readMetricsRecord } from '../../../src/harness/observe/metrics/record.ts';
import { readRun, writeRun } from '../../../src/harness/result/storage/files.ts';
import { sampleRun } from '../../../src/harness/result/testing/sample-run.ts';
import { METRICS, type MetricName } from '../../../src/telemetry/catalogue.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnel } from '../../../src/cli/testing/windtunnel.ts';
import { ALLOW_OUTAGES } from '../../../src/cli/testing/outages.ts';

const folder = scenarioFolder('metrics');

const namesOf = (text: string) =>
  new Set(parseExposition(text).map(({ name, type }) => (type === 'counter' ? `${name}_total` : name)));

/** Finds our counters that were missing at first, so that Prometheus cannot see their rise. */
function countersThatCameLater({ targets, families, series, scrapes }: MetricsRecord): string[] {
  return targets.flatMap(({ instance }, target) => {
    /** Undefined before a process's first answer. */
    let known: Set<number> | undefined;
    const late: string[] = [];
    for (const { took, changed = [] } of scrapes.filter(({ of }) => of === target)) {
      const isFirst = known === undefined;
      // A process that did not answer may have been replaced.
      known = took === undefined ? undefined : (known ?? new Set());
      for (const [at] of changed) {
        const [family, name = '', labels = ''] = series[at] ?? [0];
        const isOurs = name.startsWith('distributed_') && families[family]?.type !== 'gauge';
        if (isOurs && !isFirst && known?.has(at) === false) late.push(`${instance}: ${name}{${labels}}`);
        known?.add(at);
      }
    }
    return late;
  });
}

test('a run serves its metrics, records those of everybody, a crashed node as a gap, and exports them', async () => {
  const path = folder.writeOwn(
    `warmup: '500ms', warmupLimit: '1s', recovery: '1s', operationTimeout: '10s', thresholds: ${JSON.stringify(ALLOW_OUTAGES)},
      loads: {
        registers: { executor: 'constant-arrival-rate', rate: 60, duration: '8s', preAllocatedVUs: 10, workload: { kind: 'registers', keys: 3 } },
      },
      faults: [{ kind: 'crash', target: 'leader', at: '2s', duration: '3s' }]`,
  );
  const results = join(folder.path, 'results');
  const run = folder.start(['run', path, '--results', results, '--seed', '7', '--metrics-port', '0']);
  await run.printed(/the harness's own metrics: http:\/\/127\.0\.0\.1:\d+\/metrics/);
  const url = /http:\/\/127\.0\.0\.1:\d+\/metrics/.exec(run.err())?.[0] ?? '';
  // Includes metrics of the generator threads, which appear after a second.
  const live = await vi.waitFor(
    async () => {
      const text = await (await fetch(url, { headers: { accept: 'application/openmetrics-text' } })).text();
      expect(text).toMatch(/^distributed_fault_active\{kind="crash",target="leader"\} 1$/m);
      expect(text).toMatch(/^distributed_generator_cpu_seconds_total\{generator="1"\} /m);
      return text;
    },
    { timeout: 60_000, interval: 100 },
  );
  expect(namesOf(live)).toContain('distributed_breaker_state');
  const { code } = await run.ended;
  expect(code, run.out() + run.err()).toBe(0);

  const [id = ''] = readdirSync(results);
  const base = join(results, id);
  const [result] = (await readRun(base)).scenarios;
  expect(result?.metricsFile).toBe(`${folder.scenario}/metrics.jsonl`);
  const record = await readMetricsRecord(join(base, result?.metricsFile ?? ''));
  expect(record.targets.map(({ instance }) => instance)).toEqual(['n1', 'n2', 'n3', 'harness']);
  const upOf = (instance: string) =>
    record.scrapes.flatMap(({ of, took }) => (record.targets[of]?.instance === instance ? [took === undefined ? 0 : 1] : []));
  const crashed = result?.faults[0]?.nodes[0] ?? '';
  // The generator may already have lost its session with the crashed node.
  const survivor = crashed === 'n1' ? 'n2' : 'n1';
  expect(live.split('\n')).toContain(`distributed_pool_size{generator="1",pool="sessions ${survivor}"} 1`);
  // On a busy machine, late answers to scrapes count as down too. So the number of zeros is open.
  expect(upOf(crashed).join('')).toMatch(/1.*00.*1/);
  expect(upOf('harness')).not.toContain(0);
  // Error codes are not known in advance.
  expect(countersThatCameLater(record).filter((series) => !series.includes('_request_errors_total'))).toEqual([]);

  const file = join(folder.path, 'out.txt');
  expect(await windtunnel('report', base, '--openmetrics', file)).toEqual({ code: 0, out: `${file}\n`, err: '' });
  const text = readFileSync(file, 'utf8');
  expect(text.endsWith('# EOF\n')).toBe(true);
  const recorded = namesOf(text.replaceAll(/ \d+\.\d{3}(?= #|$)/gm, ''));
  // The crash may cause no error, no warning and no finding.
  const byChance = /^distributed_(load_request_errors_total|result_(reason|finding)_rank)$/;
  const names = (Object.keys(METRICS) as MetricName[]).filter((name) => !byChance.test(name));
  // This run has no flow, no HTTP, and no calls between services. dashboards/prometheus.long.test.ts records a flow.
  expect(names.filter((name) => !recorded.has(name))).toEqual(
    names.filter((name) => /^distributed_(flow_|dependency_|load_(bytes|exchange))/.test(name)),
  );
  const active = [...text.matchAll(/^distributed_fault_active\{(.*)\} ([01]) ([\d.]+)$/gm)];
  expect(active.map(([, , value]) => value).join('')).toMatch(/^0+1+0+$/);
  for (const label of [`scenario="${folder.scenario}"`, `run="${id}"`, 'job="windtunnel-harness"', 'instance="harness"'])
    expect(active[0]?.[1]).toContain(label);
}, 120_000);

test('a port that is taken or is none is refused before anything runs', async () => {
  const results = join(folder.path, 'results');
  const none = await windtunnel('run', 'steady', '--metrics-port', '70000', '--results', results);
  expect(none).toMatchObject({ code: 1, out: '' });
  expect(none.err).toContain("--metrics-port takes [HOST:]PORT with a port from 0 to 65535, not '70000'");
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const taken = await windtunnel('run', 'steady', '--metrics-port', String(port), '--results', results);
  server.close();
  expect(taken).toMatchObject({ code: 1, out: '' });
  expect(taken.err).toMatch(new RegExp(`^windtunnel: cannot serve metrics on 127\\.0\\.0\\.1:${port}: .*EADDRINUSE.*\n$`));
  expect(existsSync(results)).toBe(false);
});

test('a result without metrics, or whose metrics were not kept, has none to export', async () => {
  const run = sampleRun();
  const write = (scenarios: typeof run.scenarios) => writeRun(folder.path, { ...run, scenarios });
  const exported = () => windtunnel('report', folder.path, '--openmetrics');
  await write(run.scenarios);
  expect(await exported()).toMatchObject({
    code: 1,
    out: '',
    err: expect.stringContaining(`no metrics were recorded in ${folder.path}`),
  });
  await write(run.scenarios.map((each) => ({ ...each, metricsFile: `${each.name}/metrics.jsonl` })));
  expect(await exported()).toMatchObject({
    code: 1,
    out: '',
    err: expect.stringContaining('steady/metrics.jsonl does not exist'),
  });
  expect(readdirSync(folder.path)).toEqual(['run.json']);
});
