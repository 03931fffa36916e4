// Loads a recorded run into a real Prometheus. Every query of a dashboard must return data.

import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { freePortRow } from '../src/cli/testing/free-port-row.ts';
import { windtunnel } from '../src/cli/testing/windtunnel.ts';
import { processesNaming } from '../src/harness/systems/testing/processes.ts';
import { HARNESS_JOB, NODE_JOB } from '../src/harness/observe/metrics/run-metrics.ts';
import { readRun } from '../src/harness/result/storage/files.ts';
import { LatencyHistogram } from '../src/harness/result/statistics/histogram.ts';
import type { ScenarioResult } from '../src/harness/result/schema.ts';
import { systemClock } from '../src/runtime/clock.ts';
import { DistributedContext } from '../src/telemetry/context.ts';
import { withContext } from '../src/telemetry/current-context.ts';
import { DistributedMetrics } from '../src/telemetry/metrics.ts';
import { DASHBOARDS } from './all.ts';
import { fillIn, Grafana } from './grafana-api.ts';
import { checkStack } from './stack-checks.ts';
import { startFakeGrafana } from './testing/fake-grafana.ts';
import { lintMetrics, type Prometheus, prometheusMissing, promtool, type Series, startPrometheus } from './testing/prometheus.ts';
import { shownPanels, shownRows, variableOptions, variableValues } from './testing/shown.ts';
import { annotationQueries, panelQueries, type PlacedQuery } from './testing/queries.ts';

const skipped = prometheusMissing();
if (skipped !== undefined)
  process.stderr.write(`\n!!! SKIPPED: dashboards and rules were NOT tested against a Prometheus: ${skipped}\n\n`);

const CONFIG_FOLDER = join(import.meta.dirname, 'prometheus');
const rulesOf = (folder: string) => readdirSync(join(CONFIG_FOLDER, folder)).map((name) => join(CONFIG_FOLDER, folder, name));

describe.skipIf(skipped !== undefined)('the files for Prometheus', () => {
  test('are what Prometheus takes', async () => {
    expect(await promtool('check', 'config', join(CONFIG_FOLDER, 'prometheus.yml'))).toContain('SUCCESS');
    expect(await promtool('check', 'rules', ...rulesOf('rules'))).not.toContain('FAILED');
  });

  test('call the nodes as recorded runs do', async () => {
    const found = await promtool('check', 'service-discovery', '--timeout=1s', join(CONFIG_FOLDER, 'prometheus.yml'), NODE_JOB);
    const targets = JSON.parse(found) as { labels: Record<string, string> }[];
    expect(targets.map(({ labels }) => labels['instance'])).toEqual(['n1', 'n2', 'n3']);
  });

  test('and so are our metrics, by the conventions of Prometheus', async () => {
    expect(lintMetrics((await new DistributedMetrics().expose()).text)).toBe('');
    expect(lintMetrics('# TYPE bad counter\nbad 1\n')).toContain('counter metrics should have "_total" suffix');
  });

  test('alert when they should, and only then', async () => {
    expect(await promtool('test', 'rules', ...rulesOf('rule-tests'))).toContain('SUCCESS');
  });
});

const liveConfig = (port: number) => `global: { scrape_interval: 1s, scrape_timeout: 900ms, evaluation_interval: 1s }
rule_files: ['${join(CONFIG_FOLDER, 'rules')}/*.yml']
scrape_configs:
  - job_name: ${HARNESS_JOB}
    static_configs: [{ targets: ['127.0.0.1:${port}'] }]
`;

describe.skipIf(skipped !== undefined)('a recorded run in a Prometheus', () => {
  const scenario = `dashboards-${process.pid}`;
  // stack.long.test.ts has the two runs that this one needs.
  const dashboards = Object.values(DASHBOARDS).filter((each) => each !== DASHBOARDS['compare.json']);
  let folder: string;
  let prometheus: Prometheus;
  /** Scrapes the harness during the run and evaluates the rules. */
  let live: Prometheus;
  let result: ScenarioResult;
  let range: { startSeconds: number; endSeconds: number; stepSeconds: number };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-dashboards-'));
    // The leader crashes together with a follower, so nobody can lead for four seconds. This
    // causes errors, retries, open breakers and new sessions.
    writeFileSync(
      join(folder, `${scenario}.ts`),
      `export default {
        name: '${scenario}', description: 'the leader crashes', warmup: '1s', warmupLimit: '1s', recovery: '2s', operationTimeout: '1s',
        loads: {
          registers: { executor: 'constant-arrival-rate', rate: 100, duration: '18s', preAllocatedVUs: 50, workload: { kind: 'registers', keys: 10 } },
          flow: { executor: 'constant-arrival-rate', rate: 1, duration: '18s', preAllocatedVUs: 5, workload: { kind: 'function', async run({ http, check, count, rate, trend }) {
            const reply = await http.stream('/metrics', { format: 'lines', events: 3 }).catch(() => undefined);
            [check, count, rate, trend].forEach((record) => record('answered', reply ? 1 : 0));
          } } },
        },
        faults: [{ kind: 'crash', target: 'majority', at: '3s', duration: '4s' }],
        thresholds: { operations_failed: ['rate<1'], checks: ['rate>0'], dropped_iterations: ['count>=0'] },
      };`,
    );
    const results = join(folder, 'results');
    const [livePort, port] = [await freePortRow(1), await freePortRow(1)];
    const liveFolder = join(folder, 'live');
    mkdirSync(liveFolder);
    live = await startPrometheus(liveFolder, livePort, liveConfig(port));
    const traces = ['--traces', `file=${join(folder, 'traces.jsonl')}`, '--sample', '0.5'];
    const run = await windtunnel(
      'run',
      join(folder, `${scenario}.ts`),
      '--results',
      results,
      '--seed',
      '11',
      ...traces,
      '--metrics-port',
      String(port),
    );
    expect(run.code, run.out + run.err).toBe(0);
    const [id = ''] = readdirSync(results);
    const [first] = (await readRun(join(results, id))).scenarios;
    result = first as ScenarioResult;
    const exported = join(folder, 'run.txt');
    expect(await windtunnel('report', join(results, id), '--openmetrics', exported)).toMatchObject({ code: 0 });
    mkdirSync(join(folder, 'data'));
    await promtool('tsdb', 'create-blocks-from', 'openmetrics', exported, join(folder, 'data'));
    prometheus = await startPrometheus(folder, await freePortRow(1), 'global: {}\n');
    const startSeconds = Math.floor(Date.parse(result.startedAt) / 1_000);
    // The last scrape comes after the load, and is slow on a busy machine.
    range = { startSeconds, endSeconds: startSeconds + Math.ceil(result.durationMs / 1_000) + 5, stepSeconds: 1 };
  }, 180_000);

  afterAll(async () => {
    await prometheus?.[Symbol.asyncDispose]();
    await live?.[Symbol.asyncDispose]();
    await vi.waitFor(() => expect(processesNaming(`${scenario}-`)).toEqual([]), { timeout: 60_000, interval: 50 });
    rmSync(folder, { recursive: true, force: true });
  });

  const filled = (expr: string) =>
    // Grafana fills in all values of every variable, and four scrapes for a rate.
    fillIn(expr, {
      ...Object.fromEntries(['instance', 'member', 'scenario', 'run'].map((name) => [name, '.*'])),
      commit_time: 'distributed_raft_fsync_seconds_bucket',
      __interval: '1s',
      __rate_interval: '4s',
      __range: '1h',
      __from: String(1_000 * range.startSeconds),
      __to: String(1_000 * range.endSeconds),
    });
  const hasData = (series: readonly Series[]) => series.some(({ values }) => values.some(([, value]) => value !== 'NaN'));

  async function emptyOnes(queries: readonly PlacedQuery[]): Promise<string[]> {
    const empty: string[] = [];
    for (const { place, expr } of queries)
      if (!hasData(await prometheus.queryRange(filled(expr), range))) empty.push(`${place}: ${filled(expr)}`);
    return empty;
  }

  test('every query of every panel returns data', async () => {
    // The reference cluster has no dependencies. stack.long.test.ts has a service with some.
    // runs.long.test.ts has a failed run with findings, and a member whose own metrics it chooses.
    const elsewhere = /distributed_dependency_|distributed_result_(reason|finding)_|\$(metric|round_trip)/;
    const queries = dashboards.flatMap(panelQueries).filter(({ expr }) => !elsewhere.test(expr));
    expect(queries.length).toBeGreaterThan(60);
    // A majority's crash leaves no response to time, and no follower to compare a catch-up with. A folder in memory has no bytes
    // to disk.
    const seen = new Set(result.costs?.accounts.flatMap(({ figures }) => Object.keys(figures)));
    const unseen = ['responseMs', 'catchUpBytes', 'catchUpMs', 'diskBytes'].filter((figure) => !seen.has(figure));
    const ofUnseen = queries.filter(({ expr }) => unseen.some((figure) => expr.includes(`figure="${figure}"`)));
    expect(await emptyOnes(queries)).toEqual(ofUnseen.map(({ place, expr }) => `${place}: ${filled(expr)}`));
  });

  test('faults and elections are annotated, at their time', async () => {
    // The run has a commit only in a git repository.
    const queries = dashboards.flatMap(annotationQueries).filter(({ place }) => !place.endsWith('Commits'));
    expect(queries.length).toBe(2 + 2 * (dashboards.length - 3));
    expect(await emptyOnes(queries)).toEqual([]);
    const [faults, elections] = annotationQueries(DASHBOARDS['overview.json'] as Dashboard) as [PlacedQuery, PlacedQuery];
    const [series, ...more] = await prometheus.queryRange(filled(faults.expr), range);
    expect(more).toEqual([]);
    expect(series?.metric).toMatchObject({ kind: 'crash', target: 'majority', scenario });
    const [fault] = result.faults;
    const startedSeconds = Date.parse(result.startedAt) / 1_000;
    const [firstAt = 0] = series?.values[0] ?? [];
    const [lastAt = 0] = series?.values.at(-1) ?? [];
    // Precise to one step.
    expect(firstAt).toBeGreaterThanOrEqual(startedSeconds + (fault?.startMs ?? 0) / 1_000 - 1);
    expect(firstAt).toBeLessThanOrEqual(startedSeconds + (fault?.startMs ?? 0) / 1_000 + 2);
    const [election] = await prometheus.queryRange(filled(elections.expr), range);
    expect(election?.values.some(([at]) => at > firstAt)).toBe(true);
    expect(lastAt).toBeLessThanOrEqual(startedSeconds + (fault?.endMs ?? 0) / 1_000 + 1);
  });

  test('every variable has values', async () => {
    const view = { ...range, chosen: {} };
    const offered: Record<string, string[]> = {};
    for (const dashboard of dashboards) {
      const values = await variableValues(dashboard, prometheus, view);
      for (const variable of dashboard.templating?.list ?? [])
        if (variable.definition !== undefined) offered[variable.name] = await variableOptions(variable, values, prometheus, view);
    }
    expect(offered).toEqual({
      scenario: [scenario],
      run: readdirSync(join(folder, 'results')),
      member: ['n3', 'n2', 'n1'],
      instance: ['n3', 'n2', 'n1'],
      // The nodes do not measure their round trips.
      round_trip: [],
      commit_time: expect.arrayContaining(['distributed_raft_fsync_seconds_bucket']),
      metric: expect.arrayContaining(['distributed_raft_term']),
    });
  });

  test('exemplars are in the export, and lead to traces that were sent', () => {
    const exported = readFileSync(join(folder, 'run.txt'), 'utf8');
    const traceIds = new Set(
      [...exported.matchAll(/^distributed_request_duration_seconds_bucket\{.* # \{trace_id="(\w+)"\}/gm)].map(([, id]) => id),
    );
    expect(traceIds.size).toBeGreaterThan(10);
    const sent = readFileSync(join(folder, 'traces.jsonl'), 'utf8');
    expect([...traceIds].filter((id) => !sent.includes(`"traceId":"${id}"`))).toEqual([]);
  });

  test('a Prometheus that scraped the run while it was under way saw it, and its rules did', async () => {
    const last = async (expr: string) => {
      const [series] = await live.queryRange(expr, range);
      return Number(series?.values.at(-1)?.[1]);
    };
    expect(await last('max(max_over_time(distributed_fault_active{kind="crash",target="majority"}[1m]))')).toBe(1);
    const scraped = await last('max(max_over_time(distributed_load_started_total[1m]))');
    expect(scraped).toBeGreaterThan(0);
    expect(scraped).toBeLessThanOrEqual(result.totals.started);
    expect(await last('max(max_over_time(job:distributed_load_achieved:ratio_rate1m[1m]))')).toBeGreaterThan(0);
    // The harness has no nodes, so none leads.
    const alerts = await live.queryRange('ALERTS{alertname="WindtunnelNoLeader",alertstate="firing"}', range);
    expect(alerts[0]?.metric).toMatchObject({ severity: 'critical' });
  });

  /** Returns the values of a panel with one query and one line, second by second. */
  async function shown(dashboard: keyof typeof DASHBOARDS, panel: string): Promise<{ atMs: number; value: number }[]> {
    const board = DASHBOARDS[dashboard] as Dashboard;
    const [query, ...others] = panelQueries(board).filter(({ place }) => place === `${board.title} / ${panel} (A)`);
    expect(others).toEqual([]);
    const [series, ...more] = await prometheus.queryRange(filled(query?.expr ?? ''), range);
    expect(more).toEqual([]);
    return (series?.values ?? []).map(([seconds, value]) => ({
      atMs: seconds * 1_000 - Date.parse(result.startedAt),
      value: Number(value),
    }));
  }

  test('panels show the crash: who led, who was down, and what was refused', async () => {
    const [{ startMs, endMs } = { startMs: 0, endMs: 0 }] = result.faults;
    // Starts after a scrape has seen the crash, also a late one, and ends before any node restarts.
    const during = ({ atMs }: { atMs: number }) => atMs > startMs + 2_000 && atMs < Math.min(endMs, startMs + 4_000);
    const leaders = await shown('overview.json', 'Leaders');
    expect(leaders.filter(during).map(({ value }) => value)).toEqual(leaders.filter(during).map(() => 0));
    expect(leaders.filter(during).length).toBeGreaterThan(0);
    for (const part of [leaders.filter(({ atMs }) => atMs < startMs), leaders.filter(({ atMs }) => atMs > endMs)])
      expect(Math.max(...part.map(({ value }) => value))).toBe(1);
    const down = await shown('overview.json', 'Nodes down');
    expect(down.filter(during).every(({ value }) => value >= 2)).toBe(true);
    expect(down.at(-1)?.value).toBe(0);
    // The remaining node refuses all writes or delays them.
    const errors = await shown('overview.json', 'Errors');
    expect(Math.max(...errors.filter(during).map(({ value }) => value))).toBeGreaterThan(0);
  });

  test('panels show what the harness counted, to the last operation', async () => {
    const last = async (panel: string) => (await shown('harness.json', panel)).at(-1)?.value;
    const { ok, dropped } = result.totals;
    const failed = result.failures.reduce((sum, { count }) => sum + count, 0);
    expect(failed).toBeGreaterThan(0);
    // A time range that ends before the run does has the same figure.
    expect((await shown('harness.json', 'Failed'))[0]?.value).toBe(failed);
    expect([await last('Succeeded'), await last('Failed'), await last('Dropped')]).toEqual([ok, failed, dropped]);
  });

  test('an imported run has its verdict', async () => {
    const runs = DASHBOARDS['runs.json'] as Dashboard;
    const rows = shownRows(runs, await shownPanels(runs, prometheus, { ...range, chosen: {} }), 'Runs');
    expect(rows).toMatchObject([{ scenario, verdict: 'passed', p99: Number(result.requests?.[0]?.responseTime?.p99) / 1_000 }]);
  });

  test.each(['with', 'without'])("the tables of a run's dashboard have the counts of the result, %s its figures", async (way) => {
    // A scraped run and a killed one lack the figures.
    const json = JSON.stringify(DASHBOARDS['home.json']);
    const home = JSON.parse(way === 'with' ? json : json.replaceAll('distributed_result_', 'absent_')) as Dashboard;
    const panels = await shownPanels(home, prometheus, { ...range, chosen: {} });
    const byName = (series: readonly Series[] = []) =>
      Object.fromEntries(series.map(({ metric, values }) => [`${metric['load']} ${metric['name']}`, Number(values[0]?.[1])]));
    const [counts, failures, rates, means, , , p99, max] = (panels.get('Requests') ?? []).map(byName);
    const rows = result.requests?.filter(({ load, name }) => load !== undefined && name !== undefined) ?? [];
    expect(rows.map(({ name }) => name)).toContain('GET /metrics');
    expect(counts).toEqual(Object.fromEntries(rows.map(({ load, name, count }) => [`${load} ${name}`, count])));
    expect(failures).toEqual(Object.fromEntries(rows.map(({ load, name, failed }) => [`${load} ${name}`, failed])));
    for (const column of [rates, means, p99, max])
      expect(Object.keys(column ?? {}).sort()).toEqual(Object.keys(counts ?? {}).sort());
    const errors = Object.values(panels.get('Errors by code')?.[0] ?? []).map(({ values }) => Number(values[0]?.[1]));
    expect(errors.reduce((all, count) => all + count, 0)).toBe(result.requests?.[0]?.failed);
  });

  test('the check of the whole stack finds what there is, and says what is not', async () => {
    await using fake = await startFakeGrafana(prometheus, join(folder, 'traces.jsonl'));
    const stack = { grafana: new Grafana(fake.url), jaegerUrl: fake.url, clock: systemClock, patienceMs: 0 };
    const checks = await checkStack(result, stack);
    expect(checks.filter(({ isRight }) => !isRight)).toEqual([]);
    expect(checks.map(({ what, seen }) => `${what}: ${seen}`)).toEqual([
      expect.stringMatching(/^Leaders: .*1, 0, 1$/),
      expect.stringMatching(/^Nodes down: .*2/),
      expect.stringMatching(/^Errors: .*, (0\.\d+|1)/),
      // The words have three digits. `isRight` compares the exact count.
      expect.stringMatching(new RegExp(`^Succeeded: ${Number(result.totals.ok.toPrecision(3))}$`)),
      expect.stringMatching(/^Failed: [1-9]\d*$/),
      expect.stringMatching(/^a trace from the load to the nodes: [0-9a-f]{32}: windtunnel[-\w]*, windtunnel[-\w]*$/),
    ]);
    const wrongOnes = async (changed: Partial<ScenarioResult>, other: Partial<typeof stack> = {}) =>
      (await checkStack({ ...result, ...changed }, { ...stack, ...other })).flatMap(({ what, isRight }) =>
        isRight ? [] : [what],
      );
    expect(await wrongOnes({ totals: { ...result.totals, ok: result.totals.ok + 1 }, failures: [] })).toEqual([
      'Succeeded',
      'Failed',
    ]);
    expect(await wrongOnes({}, { jaegerUrl: 'http://127.0.0.1:1' })).toEqual(['a trace from the load to the nodes']);
    expect((await wrongOnes({}, { grafana: new Grafana('http://127.0.0.1:1') })).length).toBe(checks.length);
  });

  test('a quantile that is read from buckets is that of the report, to a bucket', async () => {
    const exact = new LatencyHistogram();
    for (const { outcome, responseTime } of result.statistics)
      if (outcome === 'ok') exact.merge(LatencyHistogram.decode(responseTime.histogram));
    const expr = 'histogram_quantile(0.9, sum by (le) (distributed_load_response_time_seconds_bucket))';
    const seconds = Number((await prometheus.queryRange(expr, range))[0]?.values.at(-1)?.[1]);
    const ratio = (seconds * 1e6) / (exact.percentile(90) ?? 0);
    expect(ratio).toBeGreaterThan(1 / 1.3);
    expect(ratio).toBeLessThan(1.3);
  });
});

test.skipIf(skipped !== undefined)(
  'a Prometheus that scrapes keeps the traces of requests as exemplars',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'windtunnel-exemplars-'));
    const metrics = new DistributedMetrics();
    const server = createServer((request, response) => {
      void metrics
        .expose(request.headers.accept)
        .then(({ contentType, text }) => response.writeHead(200, { 'content-type': contentType }).end(text));
    });
    try {
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      const target = `127.0.0.1:${(server.address() as AddressInfo).port}`;
      const config = `global: { scrape_interval: 1s, scrape_timeout: 900ms }
storage: { exemplars: { max_exemplars: 100 } }
scrape_configs:
  - job_name: windtunnel-node
    static_configs: [{ targets: ['${target}'] }]
`;
      await using prometheus = await startPrometheus(folder, await freePortRow(1), config);
      const context = DistributedContext.root();
      await vi.waitFor(
        async () => {
          // Repeated, because exemplars older than the last scrape are ignored.
          withContext(context, () => metrics.recordRequest('write', 'ok', 0.004));
          const seconds = performance.timeOrigin / 1_000;
          const found = await prometheus.ask<{ seriesLabels: object; exemplars: { labels: object }[] }[]>(
            '/api/v1/query_exemplars',
            {
              query: 'distributed_request_duration_seconds_bucket',
              start: String(seconds - 3_600),
              end: String(seconds + 3_600),
            },
          );
          expect(found[0]?.exemplars[0]?.labels).toEqual({ trace_id: context.traceId });
        },
        { timeout: 30_000, interval: 500 },
      );
    } finally {
      server.closeAllConnections();
      server.close();
      rmSync(folder, { recursive: true, force: true });
    }
  },
  60_000,
);
