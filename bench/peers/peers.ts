// The load generators to compare, as users would start them, each time in a new process.

import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Run, ScenarioResult } from '../../src/harness/result/schema.ts';
import type { Measurement, Server } from './result.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';

export interface Load {
  readonly url: string;
  readonly server: Server;
  readonly loop: 'closed' | 'open';
  /** Connections of a closed loop; requests per second of an open one. */
  readonly n: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
  /** Folder for files that a generator writes. */
  readonly folder: string;
  /** Path of the package's bin/windtunnel.js. */
  readonly program: string;
}

export interface Peer {
  readonly name: string;
  /** '' if it has none. */
  version(): Promise<string>;
  /** Undefined if the generator does not support this load. */
  measure(load: Load): Promise<Measurement> | undefined;
}

const ROOT = join(import.meta.dirname, '..', '..');
const require = createRequire(import.meta.url);

/** Without a limit, some generators open thousands of connections while a new server is slow. */
export const OPEN_CONNECTIONS = 100;

/** Time for a generator to start and to report. */
const LONGEST_START_MS = 60_000;

/** The output of a program. Rejects if it fails or takes too long. */
export function printed(command: string, args: readonly string[], seconds: number, input = '', codes = [0]): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd: ROOT, timeout: seconds * 1_000 + LONGEST_START_MS, killSignal: 'SIGKILL' });
    let [output, errors] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
    child.on('error', reject);
    child.on('close', (code, signal) => {
      if (code !== null && codes.includes(code)) resolve(output);
      else reject(new Error(`${command} ended with ${code ?? signal}: ${errors.trim().split('\n').slice(-5).join('\n')}`));
    });
    child.stdin.on('error', () => {}).end(input);
  });
}

/** Builds the package and unpacks it into `folder`, so that the benchmark runs what users install. Returns its program. */
export async function unpackPackage(folder: string): Promise<string> {
  const archive = (await printed('npm', ['pack', '--silent', '--pack-destination', folder], 120)).trim().split('\n').at(-1) ?? '';
  await printed('tar', ['-xzf', join(folder, archive), '-C', folder], 60);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'package', 'node_modules'));
  return join(folder, 'package', 'bin', 'windtunnel.js');
}

export function versionOfPackage(name: string): Promise<string> {
  return Promise.resolve((require(`${name}/package.json`) as { readonly version: string }).version);
}

/** The flags that `http` and `grpc` take for a load. */
export function flagsOf({ loop, n, warmUpSeconds, seconds }: Omit<Load, 'url'>): string[] {
  const times = ['--warmup', `${warmUpSeconds}s`, '--duration', `${warmUpSeconds + seconds}s`];
  return [loop === 'closed' ? '--vus' : '--rate', String(n), ...times];
}

export async function runWindtunnel(
  args: readonly string[],
  { warmUpSeconds, seconds, folder, program }: Omit<Load, 'url'>,
): Promise<Measurement> {
  const results = mkdtempSync(join(folder, 'windtunnel-'));
  // A run that is invalid, or that crossed a threshold, has a result as well.
  await printed(process.execPath, [program, ...args, '--results', results], warmUpSeconds + seconds, '', [0, 96, 99]);
  return ofWindtunnel(readOnlyRun(results));
}

/** Returns the first scenario of the one run in a folder of results. */
export function readOnlyRun(results: string): ScenarioResult | undefined {
  const run = JSON.parse(readFileSync(join(results, readdirSync(results)[0] ?? '', 'run.json'), 'utf8')) as Run;
  return run.scenarios[0];
}

const windtunnel: Peer = {
  name: 'windtunnel',
  version: () => versionOfPackage('../..'),
  measure: (load) => runWindtunnel(['http', load.url, ...flagsOf(load)], load),
};

/** A function that sends one request with `http`, and so has cookies, a name and a step. */
const flow: Peer = {
  name: 'windtunnel, a flow',
  version: () => versionOfPackage('../..'),
  measure(load) {
    const { url, server, loop, n, warmUpSeconds, seconds, folder } = load;
    if (server !== 'nginx' && loop === 'closed') return undefined;
    const executor =
      loop === 'closed'
        ? `'constant-vus', vus: ${n}`
        : `'constant-arrival-rate', rate: ${n}, preAllocatedVUs: ${OPEN_CONNECTIONS}, maxVUs: ${n}`;
    const file = join(folder, 'flow.scenario.mjs');
    const scenario = `export default {
      name: 'flow',
      description: 'One request in a flow',
      system: { kind: 'external', httpEndpoints: ['${new URL(url).host}'] },
      warmup: '${warmUpSeconds}s',
      loads: {
        flow: {
          executor: ${executor}, duration: '${warmUpSeconds + seconds}s',
          workload: { kind: 'function', run: async ({ http }) => void (await http.get('/')) },
        },
      },
    };`;
    writeFileSync(file, scenario);
    return runWindtunnel(['run', file], load);
  },
};

export function ofWindtunnel(scenario: ScenarioResult | undefined): Measurement {
  const measured = scenario?.statistics.find(({ outcome, phase }) => outcome === 'ok' && phase === 'baseline');
  if (scenario === undefined || measured === undefined) return { perSecond: 0, problem: 'nothing succeeded' };
  const { responseTime, serviceTime } = measured;
  const problems = [...new Set([...scenario.invalid, ...(scenario.lateness ?? [])])];
  return {
    perSecond: scenario.loads?.[0]?.okPerSecond ?? 0,
    requests: scenario.totals.started,
    ...(serviceTime.p50 !== undefined && { p50Ms: serviceTime.p50 }),
    ...(serviceTime.p99 !== undefined && { p99Ms: serviceTime.p99 }),
    ...(responseTime.p50 !== undefined && { responseP50Ms: responseTime.p50 }),
    ...(responseTime.p99 !== undefined && { responseP99Ms: responseTime.p99 }),
    ...(problems.length > 0 && { problem: problems.join('; ') }),
  };
}

export const undici: Peer = {
  name: 'undici',
  version: () => versionOfPackage('undici'),
  async measure({ url, loop, n, warmUpSeconds, seconds }) {
    const times = [warmUpSeconds, seconds].map((each) => String(each * 1_000));
    const args = [join(import.meta.dirname, 'undici-load.ts'), url, loop, String(n), ...times];
    return JSON.parse(await printed(process.execPath, args, warmUpSeconds + seconds)) as Measurement;
  },
};

export const autocannon: Peer = {
  name: 'autocannon',
  version: () => versionOfPackage('autocannon'),
  measure({ url, loop, n, warmUpSeconds, seconds }) {
    // At a given rate, it makes up samples that it did not measure.
    if (loop === 'open') return undefined;
    const warmUp = ['--warmup', '[', '-c', String(n), '-d', String(warmUpSeconds), ']'];
    const args = [require.resolve('autocannon'), '-j', '-c', String(n), '-d', String(seconds), ...warmUp, url];
    return printed(process.execPath, args, warmUpSeconds + seconds).then(ofAutocannon);
  },
};

/** The first line of the output belongs to the warm-up. */
export function ofAutocannon(output: string): Measurement {
  const { requests, latency } = JSON.parse(output.trim().split('\n').at(-1) ?? '') as {
    readonly requests: { readonly average: number };
    readonly latency: { readonly p50: number; readonly p99: number };
  };
  return { perSecond: requests.average, p50Ms: latency.p50, p99Ms: latency.p99 };
}

export const wrk: Peer = {
  name: 'wrk',
  // It prints its version and exits with 1.
  version: async () => /wrk (\S+)/.exec(await printed('wrk', ['-v'], 1, '', [0, 1]))?.[1] ?? '',
  measure({ url, loop, n, warmUpSeconds, seconds }) {
    if (loop === 'open') return undefined;
    const run = (duration: number) => printed('wrk', ['-t1', `-c${n}`, `-d${duration}s`, '--latency', url], duration);
    return run(warmUpSeconds).then(async () => ofWrk(await run(seconds)));
  },
};

export function ofWrk(output: string): Measurement {
  const time = (percentile: string) => {
    const [, value = '', unit = ''] = new RegExp(`^\\s+${percentile}%\\s+([\\d.]+)(us|ms|s)$`, 'm').exec(output) ?? [];
    return Number(value) * ({ us: 0.001, ms: 1, s: 1_000 }[unit] ?? Number.NaN);
  };
  return {
    perSecond: Number(/^Requests\/sec:\s+([\d.]+)$/m.exec(output)?.[1]),
    p50Ms: time('50'),
    p99Ms: time('99'),
  };
}

const vegeta: Peer = {
  name: 'vegeta',
  version: async () => /^Version:\s*(\S+)$/m.exec(await printed('vegeta', ['-version'], 1))?.[1] ?? '',
  async measure({ url, loop, n, warmUpSeconds, seconds, folder }) {
    const load =
      loop === 'closed'
        ? ['-rate=0', `-max-workers=${n}`, `-workers=${n}`]
        : [`-rate=${n}/s`, `-max-connections=${OPEN_CONNECTIONS}`];
    const file = join(folder, 'vegeta.bin');
    for (const duration of [warmUpSeconds, seconds])
      await printed('vegeta', ['attack', ...load, `-duration=${duration}s`, `-output=${file}`], duration, `GET ${url}\n`);
    return ofVegeta(await printed('vegeta', ['report', '-type=json', file], seconds));
  },
};

export function ofVegeta(output: string): Measurement {
  const { latencies, rate, success } = JSON.parse(output) as {
    readonly latencies: Readonly<Record<'50th' | '99th', number>>;
    readonly rate: number;
    readonly success: number;
  };
  return {
    // Its `throughput` includes the wait for the last answer.
    perSecond: rate * success,
    p50Ms: latencies['50th'] / 1e6,
    p99Ms: latencies['99th'] / 1e6,
    ...(success < 1 && { problem: `only ${success * 100} % succeeded` }),
  };
}

export const OHA_FLAGS = ['--no-tui', '--output-format', 'json'];

const oha: Peer = {
  name: 'oha',
  version: async () => /oha (\S+)/.exec(await printed('oha', ['--version'], 1))?.[1] ?? '',
  async measure({ url, loop, n, warmUpSeconds, seconds }) {
    const load = loop === 'closed' ? ['-c', String(n)] : ['-q', String(n), '--latency-correction'];
    const run = (duration: number) => printed('oha', [...OHA_FLAGS, ...load, '-z', `${duration}s`, url], duration);
    await run(warmUpSeconds);
    return ofOha(await run(seconds));
  },
};

export function ofOha(output: string): Measurement {
  const { summary, latencyPercentiles, statusCodeDistribution } = JSON.parse(output) as {
    readonly summary: { readonly total: number; readonly successRate: number };
    readonly latencyPercentiles: Readonly<Record<'p50' | 'p99', number>>;
    readonly statusCodeDistribution: Readonly<Record<string, number>>;
  };
  return {
    // Its `requestsPerSec` includes the requests that the end of the run has cut off.
    perSecond: (statusCodeDistribution['200'] ?? 0) / summary.total,
    p50Ms: latencyPercentiles.p50 * 1_000,
    p99Ms: latencyPercentiles.p99 * 1_000,
    ...(summary.successRate < 1 && { problem: `only ${summary.successRate * 100} % succeeded` }),
  };
}

export function isInstalled({ name }: Pick<Peer, 'name'>): boolean {
  return findProgram(name, widened(process.env['PATH']), ROOT) !== undefined;
}

/** Some are not npm packages, and may be missing. */
export const PEERS: readonly Peer[] = [windtunnel, flow, undici, autocannon, ...[wrk, oha, vegeta].filter(isInstalled)];
