// One of two agents fails during a run. Each agent is a process.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { exitOf } from '../../../report/text/verdict/exit.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { runScenario } from '../../../run/run.ts';
import { external } from '../../../scenario/scenario.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import { nightly } from '../../../../runtime/testing/nightly.ts';

const PROGRAM = join(import.meta.dirname, 'testing/agent-program.ts');
const TOKEN = 'a token of this test';
const VERSION = '1.2.3';

interface AgentProcess {
  readonly child: ChildProcess;
  readonly endpoint: string;
}

let server: Server;
let folder: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-agent-failures-'));
  server = createServer((_, response) => response.end('ok'));
  await new Promise<void>((listening) => void server.listen(0, '127.0.0.1', listening));
});
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

const processes: AgentProcess[] = [];
afterEach(async () => {
  for (const { child } of processes.splice(0)) {
    if (child.exitCode !== null || child.signalCode !== null) continue;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
});

async function startAgent({ version = VERSION, driftPerSecondMs = 0 } = {}): Promise<AgentProcess> {
  const words = [PROGRAM, version, TOKEN, String(driftPerSecondMs)];
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [port] = (await once(child.stdout, 'data')) as [Buffer];
  const agent = { child, endpoint: `127.0.0.1:${String(port).trim()}` };
  processes.push(agent);
  return agent;
}

interface Moments {
  /** Called when the load has run for a second. */
  readonly onLoad?: () => void;
  readonly onStep?: (step: string) => void;
  readonly warmup?: string;
  readonly signal?: AbortSignal;
}

function run(agents: readonly AgentProcess[], duration: string, moments: Moments = {}): Promise<ScenarioResult> {
  const { onLoad = () => {}, onStep = () => {}, warmup = '500ms', signal = new AbortController().signal } = moments;
  const { port } = server.address() as AddressInfo;
  const workload = { kind: 'http', url: `http://127.0.0.1:${port}/`, timeout: '1m' } as const;
  const load = {
    executor: 'constant-arrival-rate',
    rate: 40,
    duration,
    preAllocatedVUs: 40,
    maxVUs: 400,
    gracefulStop: '1m',
    workload,
  } as const;
  const thresholds = { operations_failed: ['rate<0.01'] };
  const scenario = { name: 'agents', description: 'For a test.', system: external(), warmup, thresholds, loads: { load } };
  let isLoaded = false;
  return runScenario(validateScenario(scenario, 'agents'), {
    folder,
    seed: 1,
    clock: systemClock,
    signal,
    agents: { addresses: agents.map(({ endpoint }) => ({ endpoint, access: { token: TOKEN } })), version: VERSION },
    onStep,
    onProgress({ elapsedMs }) {
      if (isLoaded || elapsedMs < 1_000) return;
      isLoaded = true;
      onLoad();
    },
  });
}

const two = () => Promise.all([startAgent(), startAgent()]);

test('one is killed: the load ends, and the run fails with its name', { tags: 'nightly' }, async () => {
  const agents = await two();
  const killed = agents[1];
  const result = await run(agents, '60s', { onLoad: () => killed.child.kill('SIGKILL') });
  expect(result).toMatchObject({ status: 'failed', verdicts: { fast: 'invalid' } });
  expect(result.statusReason).toMatch(`generator 2 (${killed.endpoint}) is gone`);
  expect(result.statusReason).not.toContain('generator 1');
  expect(result.durationMs).toBeLessThan(60_000);
  expect(result.totals.ok).toBeGreaterThan(0);
});

test.each(['load', ...nightly('in the warm-up', 'reading everything back')])(
  'one is lost (%s): only it is blamed',
  async (moment) => {
    const [kept, lost] = await two();
    const kill = () => lost.child.kill('SIGKILL');
    const result = await (moment === 'in the warm-up'
      ? run([kept, lost], '90s', { warmup: '80s', onLoad: kill })
      : run([kept, lost], '2s', { onStep: (step) => step === moment && kill() }));
    const { code, reasons } = exitOf({ status: 'complete', microbenchmarks: [], scenarios: [result] });
    expect(code).toBe(96);
    expect(reasons).toContainEqual(expect.stringContaining(`invalid: generator 2 (${lost.endpoint}) is gone`));
    expect(result.thresholds.filter(({ passed, undecided }) => !passed && !undecided)).toEqual([]);
  },
);

test('Ctrl-C ends the wait for one that does not answer', async () => {
  const agent = await startAgent();
  agent.child.kill('SIGSTOP');
  const interruption = new AbortController();
  const running = run([agent], '5s', { signal: interruption.signal, onStep: () => interruption.abort() });
  await expect(running).rejects.toThrow('had not responded when the run was interrupted');
});

test('one stands still: the same, as soon as it has been silent for too long', { tags: 'nightly' }, async () => {
  const agents = await two();
  const stalled = agents[1];
  const result = await run(agents, '90s', { onLoad: () => stalled.child.kill('SIGSTOP') });
  expect(result).toMatchObject({ status: 'failed', verdicts: { fast: 'invalid' } });
  expect(result.statusReason).toMatch(`generator 2 (${stalled.endpoint}) is gone`);
  expect(result.durationMs).toBeLessThan(90_000);
});

test('one has another version: nothing begins', async () => {
  const agents = await Promise.all([startAgent(), startAgent({ version: '9.9.9' })]);
  await expect(run(agents, '5s')).rejects.toThrow(
    `the agent ${agents[1].endpoint} has version 9.9.9 of Windtunnel, not ${VERSION}`,
  );
});

test('the clock of one drifts: the run goes on, and is INVALID', async () => {
  const agents = await Promise.all([startAgent({ driftPerSecondMs: 20 }), startAgent()]);
  const result = await run(agents, '4s');
  expect(result).toMatchObject({ status: 'complete', verdicts: { fast: 'invalid' }, totals: { scheduled: 160 } });
  expect(result.invalid.filter((reason) => reason.includes('the clock of'))).toEqual([
    expect.stringMatching(`the clock of the agent ${agents[0].endpoint} drifted by`),
  ]);
  const [drifting, ...steady] = result.instrument.agents ?? [];
  expect(drifting?.clockDriftMs).toBeGreaterThan(20);
  expect(Math.max(...steady.map(({ clockDriftMs }) => clockDriftMs))).toBeLessThan(5);
});
