// Two processes of `windtunnel agent` with TLS and a token, and runs that use them.

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { EXIT } from '../../runtime/exit-code.ts';
import { readRun } from '../../harness/result/storage/files.ts';
import { known } from '../../runtime/assert.ts';
import { systemClock } from '../../runtime/clock.ts';
import { makeCertificates } from '../../reference/rpc/certificates.ts';
import { isUnderLoad, waitUntilSaved } from '../testing/scenario-folder.ts';
import { type Running, start } from '../testing/windtunnel.ts';

/** The first three calls in each generator fail. The message shows where the module lies. */
const WORK = `let calls = 0;
export async function work() {
  if (++calls <= 3) throw new Error(import.meta.dirname);
}`;

const TSCONFIG = JSON.stringify({ compilerOptions: { paths: { '@own/*': ['./*'] } } });

let folder: string;
let results: string;
let first: Running & { readonly endpoint: string };
let second: typeof first;
const started: Running[] = [];

function command(line: string): Running {
  // A killed process leaves its temporary folders behind.
  const running = start(line.split(' '), { cwd: folder, env: { TMPDIR: folder } });
  started.push(running);
  return running;
}

async function startAgent() {
  const agent = command('agent --listen 127.0.0.1:0 --token-file token --tls-cert cert --tls-key key');
  await agent.printed(/agent on \S+;/);
  return { ...agent, endpoint: known(/agent on (\S+);/.exec(agent.err())?.[1], 'it was printed') };
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-two-agents-'));
  const { ca, cert, key } = await makeCertificates(['127.0.0.1'], systemClock.wallTime());
  const files = {
    ca,
    cert,
    key,
    token: 'the token of this test, which is long enough',
    'work.mts': WORK,
    'tsconfig.json': TSCONFIG,
  };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  [first, second] = await Promise.all([startAgent(), startAgent()]);
});
beforeEach(() => {
  results = mkdtempSync(join(folder, 'results-'));
});
afterAll(async () => {
  for (const { child } of started) child.kill('SIGKILL');
  await Promise.all(started.splice(0).map(({ ended }) => ended));
  rmSync(folder, { recursive: true });
});

function run(duration: string, thresholds = ''): Running {
  const scenario = `import { defineScenario, external } from '@windtunnel/harness/scenario';
    import { work } from '@own/work';
    const workload = { kind: 'function', run: work };
    export default defineScenario({
      name: 'two', description: 'For a test.', system: external(), warmup: '0s', generators: 1,
      loads: { load: { executor: 'constant-arrival-rate', rate: 200, duration: '${duration}', preAllocatedVUs: 800, maxVUs: 2_000, gracefulStop: '1m', workload } },
      thresholds: { operations_failed: ['rate<1'], ${thresholds} },
    });`;
  writeFileSync(join(folder, 'two.scenario.ts'), scenario);
  return runWithAgents('./two.scenario.ts');
}

function runWithAgents(words: string): Running {
  const agents = `--agents ${first.endpoint},${second.endpoint} --agent-token-file token --agent-ca ca`;
  return command(`run ${words} ${agents} --results ${basename(results)}`);
}

async function resultOf(running: Running) {
  const { code } = await running.ended;
  expect(running.out(), running.err()).toContain('report.html');
  const { scenarios } = await readRun(join(results, known(readdirSync(results)[0], 'a result was written')));
  return { code, ...known(scenarios[0], 'the scenario has a result') };
}

test('agents run their own copies of imported modules, and abortOnFail counts the errors of both', async () => {
  const result = await resultOf(run('10m', "errors: [{ threshold: 'count<6', abortOnFail: true }]"));
  expect(result.thresholds).toContainEqual(expect.objectContaining({ metric: 'errors', observed: 6, aborted: true }));
  expect(result.code).toBe(EXIT.thresholds);
  expect(result.failures?.map(({ count }) => count)).toEqual([3, 3]);
  expect(result.instrument.agents?.map(({ endpoint }) => endpoint)).toEqual([first.endpoint, second.endpoint]);
});

test('a built-in scenario with functions runs on agents', { tags: 'nightly' }, async () => {
  const result = await resultOf(runWithAgents('user-flow --duration 4s'));
  expect(result.status, result.statusReason).toBe('complete');
  expect(result.totals.ok).toBeGreaterThan(0);
});

test('one stands still for a while: the run goes on, is INVALID, and names it', { tags: 'nightly' }, async () => {
  // Only a threshold on a time makes a late generator an invalid run. The load is large enough for a p99 of its lag.
  const running = run('10s', "response_time: ['max<600000']");
  const stoppedMs = (await waitUntilSaved(results, isUnderLoad)).scenarios[0]?.durationMs ?? 0;
  second.child.kill('SIGSTOP');
  await waitUntilSaved(results, ({ scenarios }) => (scenarios[0]?.durationMs ?? 0) > stoppedMs + 1_500);
  second.child.kill('SIGCONT');
  const result = await resultOf(running);
  expect(result).toMatchObject({ code: EXIT.invalid, status: 'complete', totals: { scheduled: 2_000 } });
  expect(result.lateness?.join()).toContain(`generator 2 (${second.endpoint}) started operations late`);
  expect(result.invalid.join()).not.toContain('the clock of');
});

test('the run is killed: the agents end its load and delete its files', async () => {
  const running = run('10m');
  await waitUntilSaved(results, isUnderLoad);
  const copies = () => readdirSync(folder).filter((name) => name.includes('agent'));
  expect(copies()).toHaveLength(2);
  running.child.kill('SIGKILL');
  await Promise.all([first, second].map((agent) => agent.printed(/broke off/)));
  await expect.poll(copies, { timeout: 60_000 }).toEqual([]);
});

test('an agent ends with 0 when it is told to stop', async () => {
  const agent = await startAgent();
  agent.child.kill('SIGTERM');
  expect((await agent.ended).code, agent.err()).toBe(0);
});
