// `npm run bench:agents`: how many operations per second a run can take from its agents, and what
// that costs. The agents make their operations up (bench/agents/synthetic-agent.ts).
// Everything else is as in any other run.

import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { formatBytes, formatCount, formatShare } from '../../src/runtime/numbers.ts';
import { table } from '../../src/harness/report/text/layout/text.ts';
import { captureEnvironment } from '../../src/harness/result/environment.ts';
import { runScenario } from '../../src/harness/run/run.ts';
import { external } from '../../src/harness/scenario/scenario.ts';
import { validateScenario } from '../../src/harness/scenario/validate.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { garbageCollector } from '../../src/runtime/garbage-collector.ts';
import { assert, known } from '../../src/runtime/assert.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const HELP = `Measures how many operations a second one run can take from its agents, which make them up.

Usage: npm run bench:agents -- [options]

Options:
  --agents N       number of agents (default: 50)
  --rates N,N      operations a second of all agents together (default: 100000,500000,700000)
  --seconds N      how long each rate lasts (default: 20)
  --rounds N       how often each rate is measured (default: 3)
  --results DIR    where the result is written (default: bench/agents/results)
  --processes N    processes that host the agents (default: one less than there are cores)

A round ends after the first rate that is too much. The machine should do nothing else meanwhile.
`;

const VERSION = 'synthetic';

const { values } = parseArgs({
  options: {
    agents: { type: 'string', default: '50' },
    rates: { type: 'string', default: '100000,500000,700000' },
    seconds: { type: 'string', default: '20' },
    rounds: { type: 'string', default: '3' },
    results: { type: 'string', default: join('bench', 'agents', 'results') },
    processes: { type: 'string', default: String(Math.max(1, availableParallelism() - 1)) },
    help: { type: 'boolean', short: 'h' },
  },
});

function wholeNumber(option: string, given: string): number {
  const number = Number(given);
  if (Number.isSafeInteger(number) && number >= 1) return number;
  process.stderr.write(`--${option} must be a whole number from 1 on, not '${given}'\n`);
  process.exit(2);
}

interface AgentsProcess {
  readonly child: ChildProcess;
  readonly ports: readonly number[];
  /** Event loop utilization since the last call. */
  busy(): Promise<number>;
}

async function startAgents(count: number): Promise<AgentsProcess> {
  const program = join(import.meta.dirname, 'agents-program.ts');
  const child = spawn(process.execPath, [program, VERSION, String(count)], { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => known((await lines.next()).value, 'the process of the agents runs');
  return {
    child,
    ports: JSON.parse(await next()) as number[],
    async busy() {
      child.stdin.write('\n');
      return Number(await next());
    },
  };
}

/** The measurements of one rate. */
interface Step {
  readonly rate: number;
  readonly counted: number;
  /** How far counting was behind the schedule at its end. The agents hold back 100 ms. */
  readonly behindMs: number;
  /** Event loop utilization of the run, and of the busiest agent process. */
  readonly busy: number;
  readonly agentsBusy: number;
  /** CPU time of the run's process for a million operations. */
  readonly cpuSeconds: number;
  /** Memory that the statistics of all counted operations keep in use. */
  readonly keptBytes: number;
  /** Peak resident memory of the run. */
  readonly residentBytes: number;
}

/** Beyond this, a run falls further and further behind its agents. */
const MAX_BEHIND_MS = 500;
const BUSY = 0.95;

function scenarioOf(rate: number, seconds: number) {
  const load = {
    executor: 'constant-arrival-rate',
    rate,
    duration: `${seconds}s`,
    preAllocatedVUs: 1,
    // Nothing is sent there.
    workload: { kind: 'http', url: 'http://127.0.0.1:9/' },
  } as const;
  const description = 'Operations that agents make up.';
  return validateScenario({ name: 'made-up', description, system: external(), loads: { load }, warmup: '0s' }, 'made-up');
}

function bytesInUse(): number {
  const collect = garbageCollector();
  // The second collection waits until the first has freed its buffers.
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

/** Returns a function that reports resource usage since this call. */
function watchUse(processes: readonly AgentsProcess[]) {
  const [bytes, cpu, loop] = [bytesInUse(), process.cpuUsage(), performance.eventLoopUtilization()];
  for (const each of processes) void each.busy();
  return async () => {
    const { user, system } = process.cpuUsage(cpu);
    const busy = performance.eventLoopUtilization(loop).utilization;
    const shares = Promise.all(processes.map((each) => each.busy()));
    return { cpuUs: user + system, busy, keptBytes: bytesInUse() - bytes, agentsBusy: Math.max(...(await shares)) };
  };
}

async function measure(rate: number, seconds: number, processes: readonly AgentsProcess[]): Promise<Step> {
  const addresses = processes.flatMap(({ ports }) => ports.map((port) => ({ endpoint: `127.0.0.1:${port}`, access: {} })));
  const folder = makeTemporaryFolder('agents');
  let usedSoFar: ReturnType<typeof watchUse> | undefined;
  let usedByLoad: ReturnType<ReturnType<typeof watchUse>> | undefined;
  let behindMs = 0;
  let residentBytes = 0;
  try {
    const { totals } = await runScenario(scenarioOf(rate, seconds), {
      folder,
      seed: 1,
      clock: systemClock,
      signal: new AbortController().signal,
      agents: { addresses, version: VERSION },
      onStep(_text, stage) {
        if (stage === 'loading') usedSoFar = watchUse(processes);
        else usedByLoad ??= usedSoFar?.();
      },
      onProgress({ elapsedMs, snapshot: { ok } }) {
        residentBytes = Math.max(residentBytes, process.memoryUsage.rss());
        behindMs = elapsedMs - (ok * 1_000) / rate;
      },
    });
    assert(totals.ok === rate * seconds, `all ${rate * seconds} operations are counted, not ${totals.ok}`);
    const { cpuUs, ...used } = await known(usedByLoad, 'another step follows the load');
    return { rate, counted: totals.ok, behindMs, cpuSeconds: cpuUs / totals.ok, ...used, residentBytes };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The bottleneck, or undefined if the run kept up. */
function limitOf({ behindMs, busy, agentsBusy }: Step): string | undefined {
  if (behindMs <= MAX_BEHIND_MS) return undefined;
  if (busy >= BUSY) return 'the event loop of the run';
  return agentsBusy >= BUSY ? 'the made-up agents: more --processes' : 'the cores of this machine';
}

async function measureRounds(agents: number, seconds: number): Promise<Step[]> {
  const rates = values.rates.split(',').map((each) => wholeNumber('rates', each));
  const rounds = wholeNumber('rounds', values.rounds);
  const count = Math.min(agents, wholeNumber('processes', values.processes));
  const processes: AgentsProcess[] = [];
  const steps: Step[] = [];
  try {
    for (let at = 0; at < count; at++) processes.push(await startAgents(Math.ceil((agents - at) / count)));
    for (let round = 0; round < rounds; round++) {
      for (const rate of rates) {
        const step = await measure(rate, seconds, processes);
        steps.push(step);
        process.stderr.write(`${formatCount(rate)}/s: ${limitOf(step) ?? 'kept up'}\n`);
        if (limitOf(step) !== undefined) break;
      }
    }
    return steps;
  } finally {
    for (const { child } of processes) child.kill();
  }
}

function tableOf(steps: readonly Step[]): string {
  const rows = steps.map((step) => [
    `${formatCount(step.rate)}/s`,
    formatCount(step.counted),
    formatDuration(step.behindMs),
    formatShare(step.busy),
    formatShare(step.agentsBusy),
    `${step.cpuSeconds.toFixed(2)} s`,
    formatBytes(Math.max(0, step.keptBytes)),
    formatBytes(step.residentBytes),
    limitOf(step) ?? '',
  ]);
  const heads = ['rate', 'counted', 'behind', 'run busy', 'agents busy', 'CPU/million', 'kept', 'memory', 'limited by'];
  return table([heads, ...rows], { align: 'rrrrrrrrl', indent: 0, width: 200 }).join('\n');
}

async function main(): Promise<void> {
  const [agents, seconds] = [wholeNumber('agents', values.agents), wholeNumber('seconds', values.seconds)];
  const { cpuModel, cores, platform, nodeVersion, git } = await captureEnvironment(systemClock);
  const startedAt = new Date(systemClock.wallTime()).toISOString();
  const steps = (await measureRounds(agents, seconds)).map((step) => ({ ...step, limitedBy: limitOf(step) }));
  const result = { startedAt, commit: git?.commit, machine: { cpuModel, cores, platform, nodeVersion }, agents, seconds, steps };
  mkdirSync(values.results, { recursive: true });
  const file = join(values.results, `${startedAt.replaceAll(/[-:]|\.\d+/g, '')}.json`);
  writeFileSync(file, `${JSON.stringify(result, null, 2)}\n`);
  process.stdout.write(`${agents} agents\n${tableOf(steps)}\nresult  ${file}\n`);
}

if (values.help === true) process.stdout.write(HELP);
else await main();
