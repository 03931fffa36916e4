// Checks that docs/reference-cluster/containers.md names all dashboards, flags and spans, and no others.

import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { bench } from './cli/commands/bench.ts';
import { query } from './cli/commands/query.ts';
import { run } from './cli/commands/run.ts';
import { listScenarios, loadScenarios } from './harness/scenario/discover.ts';
import { SPANS } from './telemetry/catalogue.ts';

const ROOT = resolve(import.meta.dirname, '..');
const DASHBOARDS = join(ROOT, 'dashboards/grafana/dashboards');
const page = readFileSync(join(ROOT, 'docs/reference-cluster/containers.md'), 'utf8');

function section(heading: string): string {
  const [, rest] = page.split(`\n${heading}\n`);
  if (rest === undefined) throw new Error(`docs/reference-cluster/containers.md has no heading '${heading}'`);
  return rest.split(/^#/m)[0] ?? '';
}

test('every dashboard is in its table, and nothing else', () => {
  const titles = readdirSync(DASHBOARDS).map((file) => {
    const { title } = JSON.parse(readFileSync(join(DASHBOARDS, file), 'utf8')) as { title: string };
    return title.replace('Windtunnel / ', '');
  });
  const [, ...rows] = [...section('## What to look at').matchAll(/^\| ([A-Z][^|]+) \|/gm)].map(([, name]) => name);
  expect(titles.length).toBe(5);
  expect(new Set(rows)).toEqual(new Set(titles));
});

test('the flags it gives to commands exist', async () => {
  const lines = [...page.matchAll(/windtunnel (run|bench|query)([^`\n]*)/g)];
  expect(lines.length).toBeGreaterThan(1);
  for (const [, name, rest = ''] of lines) {
    const command = [run, bench, query].find((each) => each.name === name);
    for (const [, flag = ''] of rest.matchAll(/ --([a-z-]+)/g))
      expect(command?.options, `${name} --${flag}`).toHaveProperty([flag]);
  }
  for (const [, flag = ''] of page.matchAll(/`--(target|traces|metrics-port)\b/g)) {
    expect(run.options).toHaveProperty([flag]);
    expect(bench.options).toHaveProperty([flag]);
  }
  const scenarios = await listScenarios(join(ROOT, 'scenarios'));
  for (const [, name] of page.matchAll(/WINDTUNNEL_SCENARIO=([a-z-]+)/g)) {
    expect(scenarios).toContain(name);
    const [scenario] = await loadScenarios([name as string], join(ROOT, 'scenarios'));
    expect([...(scenario?.faults ?? []), ...(scenario?.nemesis?.mix ?? [])]).toEqual([]);
  }
});

test('the spans it names are made', () => {
  const named = [...section('## What to look at').matchAll(/`((?:client|retry|rpc|raft)\.[a-z]+)`/g)].map(([, name]) => name);
  expect(named.length).toBeGreaterThan(3);
  for (const name of named) expect(SPANS).toHaveProperty([name as string]);
});
