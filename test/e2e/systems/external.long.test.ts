// Loads a running cluster and leaves it as it was.

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import { freePortRow } from '../../../src/cli/testing/free-port-row.ts';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { type Running, start, windtunnel } from '../../../src/cli/testing/windtunnel.ts';
import { ALLOW_OUTAGES } from '../../../src/cli/testing/outages.ts';

const TIMEOUT_MS = 180_000;

let folder: string;
let cluster: Running | undefined;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-external-'));
});
afterAll(async () => {
  cluster?.child.kill('SIGKILL');
  await cluster?.ended;
  await vi.waitFor(() => expect(processesNaming(folder)).toEqual([]), { timeout: 60_000, interval: 50 });
  rmSync(folder, { recursive: true, force: true });
});

function scenarioFile(): string {
  const path = join(folder, 'short.ts');
  const load = (workload: string) =>
    `{ executor: 'constant-arrival-rate', rate: 20, duration: '3s', preAllocatedVUs: 2, workload: ${workload} }`;
  writeFileSync(
    path,
    `export default {
      name: 'short', description: 'For a test.', warmup: '500ms', warmupLimit: '1s', operationTimeout: '10s',
      thresholds: ${JSON.stringify(ALLOW_OUTAGES)},
      loads: {
        registers: ${load("{ kind: 'registers', keys: 3 }")}, elements: ${load("{ kind: 'set' }")},
        lists: ${load("{ kind: 'append' }")}, bank: ${load("{ kind: 'bank', accounts: 3 }")},
        queue: ${load("{ kind: 'queue' }")}, counter: ${load("{ kind: 'counter' }")},
        ids: ${load("{ kind: 'unique-ids' }")},
        statements: ${load("{ kind: 'sql', statements: [{ sql: 'select 1' }] }")},
      },
    };`,
  );
  return path;
}

test.concurrent(
  'it is loaded and checked, again too although it keeps the data, and goes on afterwards',
  async () => {
    const port = await freePortRow(6);
    const data = join(folder, 'data');
    cluster = start(['cluster', 'up', '--data', data, '--port', String(port)]);
    await cluster.printed(/Ctrl-C stops the cluster/);
    const endpoints = [0, 1, 2].map((at) => `127.0.0.1:${port + at}`);
    const aim = ['--target', 'external', ...endpoints.flatMap((endpoint) => ['--endpoint', endpoint])];
    const results = join(folder, 'results');
    const path = scenarioFile();
    for (const round of [1, 2]) {
      const { code, out, err } = await windtunnel('run', path, ...aim, '--results', results, '--seed', '7', '--verbose');
      expect(code, out + err).toBe(0);
      // Only the steps show a warm-up, which would leave its own tables in the cluster.
      expect(err).not.toContain('warming up');
      const runs = readdirSync(results).sort();
      expect(runs).toHaveLength(round);
      const [result] = (await readRun(join(results, runs.at(-1) as string))).scenarios;
      expect(result).toMatchObject({ target: 'external', status: 'complete', nodes: endpoints, faults: [], roles: [] });
      expect(result?.verdicts.correct, out).toBe('valid');
      expect(result?.checks.map(({ checker }) => checker)).not.toContain('raft-invariants');
      expect(result?.loads?.filter(({ ok }) => ok === 0)).toEqual([]);
    }
    expect(await windtunnel('query', '--data', data, '--timeout', '30s', 'select 1')).toMatchObject({ code: 0 });
    expect(readFileSync(join(data, 'endpoints.json'), 'utf8')).toContain(endpoints[0]);
    const faulty = await windtunnel('run', 'leader-crash', ...aim);
    expect(faulty).toMatchObject({ code: 104, err: expect.stringContaining('(crash) needs a system that the run starts') });
  },
  TIMEOUT_MS,
);

// This run only waits for the limit of its set-up, so it runs beside the other.
test.concurrent(
  'where nobody answers is a failed scenario that says so',
  async () => {
    const nobody = `127.0.0.1:${await freePortRow(1)}`;
    const results = join(folder, 'failed');
    const aim = ['--target', 'external', '--protocol', 'etcd', '--endpoint', nobody];
    const { code, out } = await windtunnel('run', 'steady', ...aim, '--results', results);
    expect(code).toBe(1);
    expect(out).toMatch(/FAILED[^]*No connection established/);
  },
  TIMEOUT_MS,
);
