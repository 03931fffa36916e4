// Checks that dashboards and rules use all metrics of the catalogue, and no others.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Dashboard, DashboardLinkType } from '@grafana/grafana-foundation-sdk/dashboard';
import { describe, expect, test } from 'vitest';
import { HARNESS_JOB, NODE_JOB } from '../src/harness/observe/metrics/run-metrics.ts';
import { sum } from '../src/runtime/sum.ts';
import { METRICS } from '../src/telemetry/catalogue.ts';
import { DistributedMetrics } from '../src/telemetry/metrics.ts';
import type { MetricDefinition } from '../src/telemetry/signal.ts';
import { DASHBOARDS } from './all.ts';
import { panelsOf } from './dashboard.ts';
import { fillIn } from './grafana-api.ts';
import { catalogueName, selectedMetrics } from './testing/promql.ts';
import { annotationQueries, panelQueries } from './testing/queries.ts';

const JSON_FOLDER = join(import.meta.dirname, 'grafana', 'dashboards');
const RULES_FOLDER = join(import.meta.dirname, 'prometheus', 'rules');

const dashboards = Object.values(DASHBOARDS);
const FOR_ANY_SYSTEM = ['runs.json', 'home.json', 'compare.json', 'cluster.json'].map((name) => DASHBOARDS[name]);
const definitions: Readonly<Record<string, MetricDefinition>> = METRICS;
const isHistogram = (name: string) => definitions[name]?.type === 'histogram';
const allQueries = dashboards.flatMap((dashboard) => [...panelQueries(dashboard), ...annotationQueries(dashboard)]);
const rules = readdirSync(RULES_FOLDER).map((name) => readFileSync(join(RULES_FOLDER, name), 'utf8'));

/** Returns the metrics that Prometheus and prom-client add. */
async function knownOfOthers(): Promise<Set<string>> {
  const { text } = await new DistributedMetrics({ metrics: {}, processMetrics: true }).expose();
  const declared = [...text.matchAll(/^# TYPE (\S+) (\w+)$/gm)].flatMap(([, name = '', type]) =>
    type === 'histogram' ? [`${name}_bucket`, `${name}_sum`, `${name}_count`] : [name],
  );
  return new Set(['up', 'scrape_duration_seconds', ...declared]);
}

describe('the JSON', () => {
  test('is that of the sources (UPDATE_DASHBOARDS=1 npm run unit -- dashboards writes it)', () => {
    const texts = Object.fromEntries(
      Object.entries(DASHBOARDS).map(([name, dashboard]) => [name, `${JSON.stringify(dashboard, null, 2)}\n`]),
    );
    if (process.env['UPDATE_DASHBOARDS'] === '1')
      for (const [name, text] of Object.entries(texts)) writeFileSync(join(JSON_FOLDER, name), text);
    const committed = readdirSync(JSON_FOLDER).map((name) => [name, readFileSync(join(JSON_FOLDER, name), 'utf8')]);
    expect(Object.fromEntries(committed)).toEqual(texts);
  });

  test('has an address of its own for every dashboard', () => {
    const uids = dashboards.map(({ uid }) => uid);
    expect(new Set(uids).size).toBe(dashboards.length);
    for (const uid of uids) expect(uid).toMatch(/^windtunnel-[a-z]+$/);
  });
});

describe.each(dashboards.map((dashboard) => [dashboard.title ?? '', dashboard] as const))('%s', (_, dashboard) => {
  test('says of every panel what it shows, and in which unit', () => {
    const panels = panelsOf(dashboard);
    expect(panels.length).toBeGreaterThan(3);
    expect(new Set(panels.map(({ title }) => title)).size).toBe(panels.length);
    for (const { title = '', description = '', fieldConfig, targets = [] } of panels) {
      expect(title).toMatch(/^[\p{L}]/u);
      expect([title, description]).toEqual([title, expect.stringMatching(/^.{15,}[.]$/)]);
      expect([title, fieldConfig?.defaults.unit]).toEqual([title, expect.stringMatching(/^\w+$/)]);
      expect(targets.length).toBeGreaterThan(0);
    }
    expect(dashboard.description).toMatch(/\.$/);
  });

  const isOfTwoRuns = dashboard === DASHBOARDS['compare.json'];
  const isList = dashboard === DASHBOARDS['runs.json'];
  const isOfAnySystem = FOR_ANY_SYSTEM.includes(dashboard);

  test('takes its Prometheus, its nodes and its runs from variables, everywhere', () => {
    const ofOneRun = isList ? /scenario=~"\$scenario",run!=""/ : /scenario=~"\$scenario",run=~"\$run"/;
    const runs = isOfTwoRuns ? /scenario=~"\$scenario",run="\$(base|head)"/ : ofOneRun;
    for (const panel of panelsOf(dashboard)) expect(panel.datasource?.uid).toBe('${datasource}');
    for (const { datasource } of dashboard.annotations?.list ?? []) expect(datasource?.uid).toBe('${datasource}');
    for (const { place, expr } of [...panelQueries(dashboard), ...annotationQueries(dashboard)]) {
      const selectors = [...expr.matchAll(/(?<!\$)\{([^}]*)\}/g)].map(([, inside = '']) => inside);
      expect([place, selectors.length]).not.toEqual([place, 0]);
      for (const selector of selectors) {
        expect([place, selector]).toEqual([place, expect.stringMatching(/job(=~?|!=)"windtunnel-/)]);
        expect([place, selector]).toEqual([place, expect.stringMatching(runs)]);
        // The members' own metrics are those of all other jobs, and only of runs.
        if (isOfAnySystem) expect(selector).toMatch(new RegExp(`job="${HARNESS_JOB}"|job!="${HARNESS_JOB}".*,run!=""`));
        // Elections concern all nodes, whichever are selected.
        const isOfCluster = place.includes(' / Leaders ') || place.includes(' annotation ');
        if (selector.includes(`job="${NODE_JOB}"`) && !isOfCluster) expect(selector).toContain('instance=~"$instance"');
      }
      // A fixed window would miss samples between the steps of a chart. Only the peak has one, within its own fixed steps.
      const windows = /\[(\$__rate_interval|\$__interval|\$__range|60d)\]|\[4s\]\)+\[\$__range:1s\]/g;
      expect([place, expr.replaceAll(windows, '')]).toEqual([place, expect.not.stringContaining('[')]);
    }
  });

  test("has a point for each second, whatever the data source's scrape interval is", () => {
    for (const { title, interval, targets = [] } of panelsOf(dashboard)) {
      const intervals = [interval, ...(targets as { interval?: string }[]).map((target) => target.interval)];
      expect([title, new Set(intervals)]).toEqual([title, new Set(['1s'])]);
    }
  });

  test('says of every panel without data why it has none', () => {
    for (const { title, fieldConfig } of panelsOf(dashboard))
      expect([title, fieldConfig?.defaults.noValue]).toEqual([title, expect.stringMatching(/^[A-Z].{15,}[.]$/)]);
  });

  test('has tables whose columns all fit a screen of 1,440 pixels', () => {
    for (const { type, title, gridPos, fieldConfig } of panelsOf(dashboard)) {
      if (type !== 'table') continue;
      const { minWidth = 150 } = (fieldConfig?.defaults.custom ?? {}) as { minWidth?: number };
      const columns = (fieldConfig?.overrides ?? []).map(
        ({ properties }) => new Map(properties.map(({ id, value }) => [id, value])),
      );
      const shown = columns.filter((column) => !column.has('custom.hidden'));
      const width = sum(shown, (column) => Number(column.get('custom.width') ?? minWidth));
      expect(shown.length, title).toBeGreaterThan(1);
      expect(width, title).toBeLessThan((1_380 * Number(gridPos?.w)) / 24);
    }
  });

  test('draws each outcome in its own colour', () => {
    for (const { title, targets = [], fieldConfig } of panelsOf(dashboard)) {
      if (!targets.some((target) => 'legendFormat' in target && String(target.legendFormat).endsWith('{{outcome}}'))) continue;
      const colourOf = (name: string): unknown =>
        fieldConfig?.overrides.find(
          ({ matcher }) => matcher.id === 'byRegexp' && new RegExp(String(matcher.options).slice(1, -1)).test(name),
        )?.properties[0]?.value;
      expect(['ok', 'GET /ok fail', 'info'].map(colourOf), title).toMatchObject(
        ['green', 'red', 'orange'].map((fixedColor) => ({ fixedColor })),
      );
    }
  });

  test('gives each panel an id of its own', () => {
    const ids = (dashboard.panels ?? []).map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
  });

  test('shades the faults of one run, and marks the elections of the reference cluster', () => {
    const names = (dashboard.annotations?.list ?? []).map(({ name }) => name);
    if (isList) expect(names).toEqual(['Commits']);
    else expect(names).toEqual([...(isOfTwoRuns ? [] : ['Faults']), ...(isOfAnySystem ? [] : ['Elections'])]);
  });

  test('shows links to all others, and not only in a menu', () => {
    const { links = [] } = dashboard;
    const isLinked = ({ uid, tags = [] }: Dashboard): boolean =>
      links.some((link) => link.url?.startsWith(`/d/${uid}?`) === true || link.tags.some((tag) => tags.includes(tag)));
    expect(dashboards.filter((other) => other !== dashboard && !isLinked(other))).toEqual([]);
    // The 30 days of the list are no range for a run's charts.
    for (const link of links.filter(({ type }) => type === DashboardLinkType.Dashboards))
      expect(link).toMatchObject({ keepTime: !isList, includeVars: true });
    for (const shown of [...links, ...(dashboard.annotations?.list ?? [])]) expect(shown).not.toHaveProperty('placement');
  });

  test('colours only verdicts and the state of a cluster, and judges no figure by a limit of its own', () => {
    for (const { type, title = '', fieldConfig } of panelsOf(dashboard)) {
      if (type !== 'stat') continue;
      const colours = (fieldConfig?.defaults.thresholds?.steps ?? []).map(({ value, color }) => `${value} ${color}`);
      // A tile without data has the first colour.
      expect([title, colours[0]]).toEqual([title, 'null text']);
      if (['Leaders', 'Nodes down'].includes(title)) continue;
      expect([title, colours]).toEqual([title, title.startsWith('Verdict') ? ['null text', '0 green', '1 red'] : ['null text']]);
    }
  });

  test('shows gauges and totals of no target that is gone', () => {
    for (const { place, expr } of panelQueries(dashboard)) {
      // Selectors with a range need no such condition.
      for (const { 0: selector, 1: name, index } of expr.matchAll(/(\w+)\{[^}]*\}(?![[])/g)) {
        if (name === 'up') continue;
        const rest = expr.slice(index + selector.length);
        expect([place, name, rest]).toEqual([
          place,
          name,
          expect.stringMatching(/^ and on \(job, instance, scenario, run\) up\{|^ == 1\)\)/),
        ]);
      }
    }
  });
});

test('Grafana opens on the runs of 30 days', () => {
  const compose = readFileSync(join(import.meta.dirname, '..', 'docker-compose.yml'), 'utf8');
  const [, name = ''] = /HOME_DASHBOARD_PATH: .*\/(\S+)/.exec(compose) ?? [];
  expect(DASHBOARDS[name]).toMatchObject({ uid: 'windtunnel-runs', time: { from: 'now-30d', to: 'now' } });
  expect(compose).toContain('retention.time=30d');
});

test.each([
  ['windtunnel-home', 2, 'Rate'],
  ['windtunnel-home', 6, 'Requests'],
  ['windtunnel-home', 31, 'Disk'],
  ['windtunnel-compare', 2, 'Succeeded'],
  ['windtunnel-compare', 13, 'Memory'],
  ['windtunnel-harness', 2, 'Succeeded'],
  ['windtunnel-overview', 2, 'Peak rate'],
])('a released link to %s still shows panel %i, %s', (uid, id, title) => {
  const { panels = [] } = dashboards.find((each) => each.uid === uid) ?? {};
  expect(panels.find((panel) => panel.id === id)?.title).toBe(title);
});

describe('metrics', () => {
  test('every one that a dashboard asks for is in the catalogue, or is of Prometheus or prom-client', async () => {
    const others = await knownOfOthers();
    const unknown = allQueries.flatMap(({ place, expr }) =>
      selectedMetrics(expr)
        .filter((series) => !(catalogueName(series, isHistogram) in METRICS) && !others.has(series))
        .map((series) => `${place}: ${series}`),
    );
    expect(unknown).toEqual([]);
    expect(allQueries.filter(({ expr }) => selectedMetrics(expr).length === 0 && !expr.includes('__name__=~"$'))).toEqual([]);
  });

  test('every label that is matched or grouped by is one of its metric, or of the target', () => {
    const ofTargets = ['job', 'instance', 'scenario', 'run', 'generator', 'le', '__name__'];
    const wrong: string[] = [];
    for (const { place, expr } of allQueries) {
      const names = selectedMetrics(expr).map((series) => catalogueName(series, isHistogram));
      const labels = new Set([...ofTargets, ...names.flatMap((name) => Object.keys(definitions[name]?.labels ?? { kind: '' }))]);
      const used = [
        ...[...expr.matchAll(/([a-z_]+)\s*(?:=~|!=|!~|=)"/g)].map(([, label = '']) => label),
        ...[...expr.matchAll(/\b(?:by|on)\s*\(([^)]*)\)/g)].flatMap(([, list = '']) => list.match(/\w+/g) ?? []),
      ];
      wrong.push(...used.filter((label) => !labels.has(label)).map((label) => `${place}: ${label}`));
    }
    expect(wrong).toEqual([]);
  });

  test('every one of the catalogue is on a panel', () => {
    const shown = new Set(
      dashboards
        .flatMap(panelQueries)
        .flatMap(({ expr }) => selectedMetrics(expr).map((series) => catalogueName(series, isHistogram))),
    );
    const missing = Object.keys(METRICS).filter((name) => !shown.has(name));
    expect(missing).toEqual([]);
  });

  test('every one that a rule asks for is in the catalogue, or recorded by a rule', () => {
    const text = rules.join('\n').replaceAll(/^\s*#.*$/gm, '');
    const recorded = new Set([...text.matchAll(/record: (\S+)/g)].map(([, name]) => name));
    const asked = [...text.matchAll(/(?<![\w:])distributed_\w+(?![\w:])/g)].map(([series]) => catalogueName(series, isHistogram));
    expect(asked.length).toBeGreaterThan(10);
    expect(asked.filter((name) => !(name in METRICS))).toEqual([]);
    const askedOfRules = [...text.matchAll(/(?<!record: )\b(?:instance|job):distributed_\w+:\w+/g)].map(([name]) => name);
    expect(askedOfRules.filter((name) => !recorded.has(name))).toEqual([]);
  });

  test('Prometheus scrapes under the jobs that the harness records under, and calls nodes as it does', () => {
    const config = readFileSync(join(import.meta.dirname, 'prometheus', 'prometheus.yml'), 'utf8');
    expect([...config.matchAll(/job_name: (\S+)/g)].map(([, job]) => job)).toEqual([NODE_JOB, HARNESS_JOB]);
    expect([...config.matchAll(/'(n\d):\d+'[,\]]/g)].map(([, node]) => node)).toEqual(['n1', 'n2', 'n3']);
  });

  test('exemplars lead to Jaeger under the name that they are written with', async () => {
    const provisioned = readFileSync(
      join(import.meta.dirname, 'grafana', 'provisioning', 'datasources', 'windtunnel.yaml'),
      'utf8',
    );
    const [, label] = /exemplarTraceIdDestinations:\s+- name: (\w+)\s+url: \S+JAEGER_PAGE/.exec(provisioned) ?? [];
    expect(label).toBe('trace_id');
    expect(provisioned).toContain('uid: windtunnel-jaeger');
    const withExemplars = dashboards.flatMap(({ panels = [] }) =>
      panels
        .flatMap((panel) => ('targets' in panel ? (panel.targets ?? []) : []))
        .filter((target) => 'exemplar' in target && target.exemplar === true),
    );
    expect(withExemplars.length).toBeGreaterThan(0);
    for (const target of withExemplars) {
      const [series = ''] = selectedMetrics((target as unknown as { expr: string }).expr);
      expect(definitions[catalogueName(series, isHistogram)]).toMatchObject({ exemplars: true });
    }
  });
});

describe('the tests themselves', () => {
  test.each([
    ['sum by (le, a) (rate(x_bucket{le="0.1",b=~"c|d{}"}[5m])) / on (a) y', ['x_bucket', 'y']],
    ['1 - sum(a:b:c) > bool 3 and ignoring (d) max(e offset 5m)', ['a:b:c', 'e']],
    ['histogram_quantile(0.99, sum by (le) (rate(z_bucket[$__rate_interval])))', ['z_bucket']],
    ['up', ['up']],
  ])('find the metrics of %s', (query, expected) => expect(selectedMetrics(query)).toEqual(expected));

  test('fill in every variable or say which they cannot', () => {
    expect(
      fillIn('a{i=~"$instance"}[$__rate_interval] ${datasource}', { instance: '.*', __rate_interval: '4s', datasource: 'p' }),
    ).toBe('a{i=~".*"}[4s] p');
    expect(() => fillIn('$nobody', {})).toThrow('no value for $nobody');
  });
});
