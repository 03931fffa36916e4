// With real servers, streams and threads on this machine.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { abandonedFolders } from '../../../../runtime/temporary-folder.ts';
import { makeCertificates } from '../../../../reference/rpc/certificates.ts';
import { readHistory } from '../../../history/reader.ts';
import { Recorder } from '../../statistics/recorder.ts';
import { scenarioOf } from '../../users/testing/fake-server.ts';
import { PhaseTracker } from '../../../scenario/phases.ts';
import type { Load } from '../../../scenario/loads.ts';
import { AgentServer } from './agent-server.ts';
import type { Agent } from './agent.ts';
import { connectAgents } from './agents.ts';
import { Generators } from '../generators.ts';

const DRIVERS = new URL('../testing/drivers.ts', import.meta.url).href;
const TOKEN = 'a token of this test';
const VERSION = '1.2.3';

let folder: string;
let cleanup: AsyncDisposableStack;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-agents-'));
  cleanup = new AsyncDisposableStack();
});
afterEach(async () => {
  await cleanup.disposeAsync();
  rmSync(folder, { recursive: true });
});

async function serve(options: Partial<Parameters<typeof AgentServer.start>[0]> = {}) {
  const runs: string[] = [];
  const onRun = (text: string) => runs.push(text);
  const server = await AgentServer.start({
    listen: '127.0.0.1:0',
    token: TOKEN,
    version: VERSION,
    clock: systemClock,
    onRun,
    ...options,
  });
  cleanup.defer(() => server.close());
  return { server, runs, endpoint: `127.0.0.1:${server.port}` };
}

async function connect(endpoints: readonly string[], access: object = { token: TOKEN }): Promise<readonly Agent[]> {
  const addresses = endpoints.map((endpoint) => ({ endpoint, access }));
  const agents = await connectAgents({ addresses, version: VERSION }, systemClock);
  cleanup.defer(() => agents.forEach((agent) => agent.close()));
  return agents;
}

async function generate(agents: readonly Agent[], driver: string, loads: Readonly<Record<string, Load>>, onSecond = () => {}) {
  const scenario = scenarioOf(loads);
  const generators = await Generators.start({
    scenario,
    addresses: { endpoints: [], httpEndpoints: [] },
    folder,
    seed: 5,
    clock: systemClock,
    drivers: { module: DRIVERS, export: driver },
    agents,
  });
  const phases = new PhaseTracker(scenario);
  const recorder = new Recorder((ms) => phases.phaseAt(ms));
  const { signal } = new AbortController();
  await generators.run({ originMs: systemClock.now(), recorder, onSecond, signal });
  const histories = await generators.close();
  return { recorder, histories, failures: generators.failures };
}

test('two agents are one load: every arrival once, one history, and nothing is left', async () => {
  // Other tests kill runs, and so leave folders in the machine's temporary folder.
  vi.stubEnv(
    'TMPDIR',
    cleanup.adopt(mkdtempSync(`${folder}-`), (path) => rmSync(path, { recursive: true })),
  );
  cleanup.defer(() => void vi.unstubAllEnvs());
  const [one, other] = [await serve(), await serve()];
  const agents = await connect([one.endpoint, other.endpoint]);
  const workload = { kind: 'registers', keys: 10, mix: { read: 1 } } as const;
  const { recorder, histories, failures } = await generate(agents, 'constantDelay', {
    // A user for each arrival, so that a stalled generator drops none.
    steady: { executor: 'constant-arrival-rate', rate: 100, duration: '3s', preAllocatedVUs: 50, maxVUs: 300, workload },
  });
  expect(failures).toEqual([]);
  expect(recorder.snapshot()).toMatchObject({ ok: 300, failed: 0 });
  const events = [];
  for await (const event of readHistory(histories.files[0] as string)) events.push(event);
  expect(events.filter(({ type }) => type === 'invoke')).toHaveLength(300);
  expect(events.filter(({ type }) => type === 'ok')).toHaveLength(300);
  expect(readdirSync(folder)).toHaveLength(1);
  for (const agent of agents) {
    expect(agent.result).toMatchObject({ clockDriftMs: expect.closeTo(0, 0) });
    agent.close();
  }
  await expect.poll(() => [one.runs.length, other.runs.length], { timeout: 30_000 }).toEqual([2, 2]);
  expect(abandonedFolders()).toEqual([]);
});

test('an agent that goes away ends the load, and is named', async () => {
  const [one, other] = [await serve(), await serve()];
  const agents = await connect([one.endpoint, other.endpoint]);
  const load = { executor: 'constant-vus', vus: 4, duration: '60s', workload: { kind: 'registers', keys: 10 } } as const;
  let seconds = 0;
  const { failures, histories } = await generate(agents, 'constantDelay', { load }, () => {
    if (++seconds === 1) void other.server.close();
  });
  expect(failures).toEqual([expect.stringContaining(`generator 2 (${other.endpoint}) is gone: its agent `)]);
  expect(histories.complete).toBe(false);
});

test('TLS, another token, another version, and nobody there', async () => {
  const { ca, cert, key } = await makeCertificates(['127.0.0.1'], systemClock.wallTime());
  const { endpoint } = await serve({ tls: { cert, key } });
  const [agent] = await connect([endpoint], { token: TOKEN, tls: { ca } });
  expect(agent?.result.cores).toBeGreaterThan(0);
  const plain = await serve({ version: '9.9.9' });
  await expect(connect([plain.endpoint], { token: 'a' })).rejects.toThrow(
    `${plain.endpoint} refused the run: the token does not match that of the agent`,
  );
  await expect(connect([plain.endpoint])).rejects.toThrow(`${plain.endpoint} has version 9.9.9 of Windtunnel, not ${VERSION}`);
  await plain.server.close();
  await expect(connect([plain.endpoint])).rejects.toThrow(`${plain.endpoint} cannot be reached`);
});
