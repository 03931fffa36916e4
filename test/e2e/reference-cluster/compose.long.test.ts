// docker-compose.yml as its users see it. Compose accepts the file. This machine loads and disturbs
// its nodes and leaves them running, and its harness loads them from inside. Needs `docker compose`
// or Debian's docker-compose, and an engine for everything but the file's validity.

import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { systemClock } from '../../../src/runtime/clock.ts';
import { composeProgram } from '../../../src/harness/systems/kinds/compose/compose-program.ts';
import { dockerEngine } from '../../../src/harness/systems/docker/docker-engine.ts';
import { findRun } from '../../../src/harness/result/storage/find.ts';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import { freePortRow } from '../../../src/cli/testing/free-port-row.ts';
import { windtunnel } from '../../../src/cli/testing/windtunnel.ts';
import { light } from '../../../src/cli/testing/scenario-folder.ts';
import { ALLOW_OUTAGES } from '../../../src/cli/testing/outages.ts';
import { known } from '../../../src/runtime/assert.ts';

const ROOT = resolve(import.meta.dirname, '../../..');
const PROJECT = `windtunnel-test-${process.pid}`;
const NODES = ['n1', 'n2', 'n3'] as const;
const OTHERS = ['prometheus', 'grafana', 'jaeger'];
const PATIENCE = { timeout: 90_000, interval: 200 };
const RUN_TIMEOUT_MS = 240_000;
/** Time to build the whole image. */
const BUILD_TIMEOUT_MS = 600_000;

const program = composeProgram();
const engine = await dockerEngine().catch(() => undefined);
const noConfig = program === undefined ? 'there is neither docker compose nor docker-compose' : undefined;
const noCluster = noConfig ?? (engine === undefined ? 'no Docker engine responds' : undefined);
if (noConfig !== undefined) process.stderr.write(`\n!!! SKIPPED: docker-compose.yml was NOT validated: ${noConfig}\n\n`);
if (noCluster !== undefined)
  process.stderr.write(`\n!!! SKIPPED: the nodes of docker-compose.yml were NOT started: ${noCluster}\n\n`);

/** Free ports by variable, so that the test disturbs nobody who uses the usual ones. */
const ports = await freePortsFor(
  [...readFileSync(join(ROOT, 'docker-compose.yml'), 'utf8').matchAll(/\{(WINDTUNNEL_\w+_PORT):/g)].map(([, name = '']) => name),
);

async function freePortsFor(names: readonly string[]): Promise<Readonly<Record<string, string>>> {
  const distinct = [...new Set(names)];
  const first = await freePortRow(distinct.length);
  return Object.fromEntries(distinct.map((name, at) => [name, String(first + at)]));
}

/**
 * Accepts spans over OTLP and prints their services. Its image is available where Jaeger's registry
 * cannot be reached.
 */
const STANDS_IN_FOR_JAEGER = `
  require('node:http').createServer(async (request, response) => {
    const parts = await Array.fromAsync(request);
    console.log(request.url, ...new Set(Buffer.concat(parts).toString('latin1').match(/service.name[^a-z]+[a-z-]+/g)?.map((name) => name.replace(/[^]*[^a-z-]/, ''))));
    response.end();
  }).listen(4318);`;

/** Accepts pushed metrics, and prints their names. */
const STANDS_IN_FOR_PROMETHEUS = `
  require('node:http').createServer(async (request, response) => {
    const body = Buffer.concat(await Array.fromAsync(request));
    const plain = request.headers['content-encoding'] === 'gzip' ? require('node:zlib').gunzipSync(body) : body;
    console.log(...new Set(plain.toString('latin1').match(/distributed_[a-z_]+/g)));
    response.end();
  }).listen(9090);`;

let environment: Readonly<Record<string, string>> = ports;
let files: readonly string[] = ['docker-compose.yml'];

function compose(...args: string[]): string {
  const [name, ...first] = program as readonly [string, ...string[]];
  return execFileSync(name, [...first, '--project-name', PROJECT, ...files.flatMap((file) => ['--file', file]), ...args], {
    cwd: ROOT,
    encoding: 'utf8',
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

test.skipIf(noConfig !== undefined)('compose accepts the file', () => {
  const services = compose('--profile', 'load', 'config', '--services').trim().split('\n');
  expect(services.sort()).toEqual([...NODES, ...OTHERS, 'harness'].sort());
});

describe.skipIf(noCluster !== undefined)('three nodes of compose', () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-compose-'));
  const results = join(folder, 'results');
  const aim = ['--target', `compose=${PROJECT}`, '--results', results];

  beforeAll(async () => {
    const [, tag = ''] = (await windtunnel('image')).out.trim().split(':');
    environment = { ...ports, WINDTUNNEL_TAG: tag, WINDTUNNEL_SCENARIO: '/scenarios/inside.ts', WINDTUNNEL_SAMPLE: '0.5' };
    // The containers' user must be able to read the folder.
    chmodSync(folder, 0o755);
    const changes = join(folder, 'changes.yml');
    const jaeger = { image: `windtunnel:${tag}`, entrypoint: ['node', '-e', STANDS_IN_FOR_JAEGER] };
    const prometheus = { ...jaeger, entrypoint: ['node', '-e'], command: [STANDS_IN_FOR_PROMETHEUS], stop_signal: 'SIGKILL' };
    writeFileSync(
      changes,
      JSON.stringify({ services: { jaeger, prometheus, harness: { volumes: [`${folder}:/scenarios:ro`] } } }),
    );
    files = ['docker-compose.yml', changes];
    compose('up', '-d', '--no-build', 'jaeger', 'prometheus', ...NODES);
    await ready();
  }, BUILD_TIMEOUT_MS);
  afterAll(() => {
    compose('--profile', 'load', 'down', '--volumes', '--timeout', '5');
    rmSync(folder, { recursive: true, force: true });
  }, RUN_TIMEOUT_MS);

  const ready = () =>
    vi.waitFor(async () => {
      for (const id of ['N1', 'N2', 'N3'])
        expect((await fetch(`http://127.0.0.1:${ports[`WINDTUNNEL_${id}_HTTP_PORT`]}/readyz`)).status).toBe(200);
    }, PATIENCE);

  const containers = async () => {
    const all = await engine?.container.dockerode.listContainers({
      all: true,
      filters: { label: [`com.docker.compose.project=${PROJECT}`] },
    });
    return (all ?? []).map(({ Id: id, State: state, Labels: labels }) => ({
      id,
      state,
      service: labels['com.docker.compose.service'],
    }));
  };

  function scenarioFile(name: string, seconds: number, faults: readonly object[] = []): string {
    const path = join(folder, `${name}.ts`);
    const scenario = {
      name,
      description: 'For a test.',
      warmup: '500ms',
      warmupLimit: '1s',
      recovery: '1s',
      operationTimeout: '10s',
      loads: {
        registers: light(`${seconds}s`, { kind: 'registers', keys: 3 }),
        elements: light(`${seconds}s`, { kind: 'set' }),
      },
      faults,
      thresholds: ALLOW_OUTAGES,
    };
    writeFileSync(path, `export default ${JSON.stringify(scenario)};`);
    return path;
  }

  test(
    'are killed, paused and stopped under load, and left as they were found',
    { tags: 'nightly', timeout: RUN_TIMEOUT_MS },
    async () => {
      const before = await containers();
      const path = scenarioFile('disturbed', 26, [
        { kind: 'crash', target: 'leader', at: '2s', duration: '2s' },
        { kind: 'pause', target: 'follower', at: '14s', duration: '2s' },
        { kind: 'restart', target: 'follower', at: '22s', duration: '1s' },
      ]);
      const { code, out, err } = await windtunnel('run', path, ...aim, '--seed', '7');
      expect(code, out + err).toBe(0);
      const run = await readRun(await findRun('latest', results, { clock: systemClock }));
      const [result] = run.scenarios;
      expect(result).toMatchObject({ target: 'compose', status: 'complete', nodes: [...NODES] });
      expect(result?.checks.map(({ checker, verdict }) => [checker, verdict])).toEqual([
        ['linearizability', 'valid'],
        ['acknowledged-writes', 'valid'],
        ['raft-invariants', 'valid'],
      ]);
      expect(
        result?.faults.map(({ kind, proof }) => [kind, proof.proven, proof.observations]),
        out,
      ).toEqual([
        ['crash', true, expect.arrayContaining([expect.stringMatching(/^the process of n\d, the leader, ended by SIGKILL$/)])],
        ['pause', true, expect.arrayContaining([expect.stringMatching(/was stopped at the beginning and at the end/)])],
        ['restart', true, expect.arrayContaining([expect.stringMatching(/ended in good order/)])],
      ]);
      // The harness asked for the leader, because it was elected before anybody listened.
      expect(result?.roles[0]?.atMs).toBeLessThan(0);
      expect(result?.roles.filter(({ role }) => role === 'leader').length).toBeGreaterThanOrEqual(2);
      const log = join(results, run.id, 'disturbed', `${result?.faults[0]?.nodes[0]}.log`);
      for (const event of ['listening', 'recovered']) expect(readFileSync(log, 'utf8')).toContain(`"event":"${event}"`);

      expect(await containers()).toEqual(before);
      await ready();
    },
  );

  test('keep their data, which the next run does not meet', { tags: 'nightly', timeout: RUN_TIMEOUT_MS }, async () => {
    const endpoint = ['--endpoints', `localhost:${ports['WINDTUNNEL_N2_PORT']}`];
    const sql = async (text: string) =>
      expect(await windtunnel('query', ...endpoint, '--timeout', '30s', text)).toMatchObject({ code: 0 });
    await sql('create table if not exists kept (k primary key)');
    const { code, out, err } = await windtunnel('run', scenarioFile('again', 3), ...aim, '--seed', '7');
    expect(code, out + err).toBe(0);
    expect((await readRun(await findRun('latest', results, { clock: systemClock }))).scenarios[0]?.verdicts.correct).toBe(
      'valid',
    );
    await sql('insert into kept values (1)');
  });

  test(
    'are loaded by the harness inside, with its metrics for Prometheus, and spans of both sides for Jaeger',
    { tags: 'nightly', timeout: RUN_TIMEOUT_MS },
    async () => {
      const { container: client } = known(engine, 'the tests have an engine');
      scenarioFile('inside', 8);
      // Its dependencies run already.
      compose('--profile', 'load', 'up', '-d', '--no-build', '--no-deps', 'harness');
      const found = await containers();
      const container = (name: string) => client.getById(found.find(({ service }) => service === name)?.id ?? '');
      const said = async (name: string) => (await container(name).logs({ stdout: true, stderr: true })).toString();
      const { StatusCode: code } = (await container('harness').wait()) as { StatusCode: number };
      const printed = await said('harness');
      expect(code, printed).toBe(0);
      expect(printed).toMatch(/✓ correct: .*linearizability/s);
      expect(printed).toContain('/results/');
      expect(await said('prometheus')).toContain('distributed_load_started');
      await vi.waitFor(async () => expect(await said('jaeger')).toMatch(/v1\/traces .*windtunnel-node/), PATIENCE);
      expect(await said('jaeger')).toMatch(/v1\/traces .*windtunnel\b(?!-)/);
    },
  );

  test(
    'that do not run, or that are not there, are named, and what to do about it',
    async () => {
      const path = scenarioFile('hopeless', 2);
      const failure = async (...target: string[]) => {
        const { code, out, err } = await windtunnel('run', path, ...target, '--results', join(folder, 'failed'));
        expect(code).toBe(1);
        return `${out}${err}`.replaceAll(/\s+/g, ' ');
      };
      compose('pause', 'n2');
      expect(await failure(...aim.slice(0, 2))).toMatch(/n2 of .* is paused: 'docker compose unpause n2' resumes it/);
      compose('unpause', 'n2');
      compose('stop', '--timeout', '5', 'n3');
      expect(await failure(...aim.slice(0, 2))).toMatch(/n3 of .* does not run \(exited\): start it with 'docker compose up -d'/);
      expect(await failure('--target', 'compose=nobody-has-this')).toMatch(
        /no compose project 'nobody-has-this' has Windtunnel nodes in this Docker engine: start one with 'docker compose up -d'/,
      );
      expect(existsSync(join(folder, 'failed'))).toBe(true);
    },
    RUN_TIMEOUT_MS,
  );
});
