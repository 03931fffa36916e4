// Measures what a k6 script costs: its CPU time beside that of the same flow, and the memory of many users.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { medianOf } from '../../src/runtime/median.ts';
import { printed } from '../peers/peers.ts';
import { estimateRatio, type Ratio } from '../peers/ratios.ts';

const PROGRAM = join(import.meta.dirname, '../../bin/windtunnel.js');
const LONGEST_RUN_SECONDS = 300;
const USERS = 32;
const REQUESTS_PER_ITERATION = 2;

/**
 * Both send the same two requests, check them, and have thresholds on times and failures. Each user of the script also gets a copy
 * of all users' tokens.
 */
const SCRIPT = `import http from 'k6/http';
import { check, sleep } from 'k6';
const { URL, VUS, ITERATIONS, PAUSE } = __ENV;
export const options = {
  scenarios: { shop: { executor: 'shared-iterations', vus: Number(VUS), iterations: Number(ITERATIONS) } },
  thresholds: { http_req_duration: ['avg>=0'], http_req_failed: ['rate==0'], checks: ['rate==1'] },
};
function order(item) {
  return http.post(URL + 'orders', JSON.stringify({ item }), { headers: { 'Content-Type': 'application/json' } });
}
export const setup = () => Array.from({ length: VUS }, (_, id) => ({ id, token: String(id).padEnd(800, 'x') }));
export default function (tokens) {
  if (!tokens[__VU - 1].token) throw new Error('no token');
  check(http.get(URL + 'items'), { 'is 200': (r) => r.status === 200, 'has text': (r) => r.body.includes('ok') });
  check(order(__ITER), { 'is ordered': (r) => r.status === 200 });
  if (PAUSE) sleep(Number(PAUSE));
}`;

const FLOW = `const { URL, VUS, ITERATIONS, PAUSE } = process.env;
const order = (http, item) => http.post(URL + 'orders', { json: { item } });
async function run({ http, check, pause, iteration }) {
  const items = await http.get(URL + 'items');
  check('is 200', items.status === 200);
  check('has text', items.text().includes('ok'));
  check('is ordered', (await order(http, iteration)).status === 200);
  if (PAUSE) await pause(PAUSE + 's');
}
export default {
  name: 'flow', description: 'The same as the script.', system: { kind: 'external' }, warmup: '0s', operationTimeout: '60s',
  loads: { shop: { executor: 'shared-iterations', vus: Number(VUS), iterations: Number(ITERATIONS), workload: { kind: 'function', run } } },
  thresholds: { http_req_duration: ['avg>=0'], http_req_failed: ['rate==0'], checks: ['rate==1'] },
};`;

const REPORT_USAGE = `import { writeFileSync } from 'node:fs';
process.on('exit', () => writeFileSync(new URL('usage.json', import.meta.url), JSON.stringify(process.resourceUsage())));`;

type Subject = 'script' | 'flow';

export interface CostOptions {
  /** A server that responds with 'ok' to every path. */
  readonly url: string;
  readonly folder: string;
  readonly rounds: number;
  readonly iterations: number;
  /** Number of users whose memory is measured. */
  readonly manyUsers: number;
}

export interface Cost {
  /** Median CPU time of a request in microseconds, without that of a run's start. */
  readonly cpuUs: Readonly<Record<Subject, number>>;
  /** The script's CPU time divided by the flow's. Undefined if the noise of a run's start hid the requests in every round. */
  readonly ratio: Ratio | undefined;
  /** Highest resident memory of the whole run. */
  readonly memoryBytes: Readonly<Record<Subject, number>>;
}

export async function measureCost({ url, folder, rounds, iterations, manyUsers }: CostOptions): Promise<Cost> {
  mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries({ 'script.js': SCRIPT, 'flow.js': FLOW, 'usage.mjs': REPORT_USAGE }))
    writeFileSync(join(folder, name), text);
  const run = async (subject: Subject, variables: Readonly<Record<string, number>>): Promise<NodeJS.ResourceUsage> => {
    const flags = Object.entries({ URL: url, ...variables }).flatMap(([name, value]) => ['-e', `${name}=${value}`]);
    const args = ['--import', join(folder, 'usage.mjs'), PROGRAM, 'run', join(folder, `${subject}.js`), ...flags];
    // A generator that runs at full speed is late, which gives a flow the exit code 96, and changes no CPU time.
    await printed(process.execPath, [...args, '--generators=1', `--results=${folder}/results`], LONGEST_RUN_SECONDS, '', [0, 96]);
    return JSON.parse(readFileSync(join(folder, 'usage.json'), 'utf8')) as NodeJS.ResourceUsage;
  };
  const cpuOfRun = async (subject: Subject, count: number): Promise<number> => {
    const { userCPUTime, systemCPUTime } = await run(subject, { VUS: USERS, ITERATIONS: count });
    return userCPUTime + systemCPUTime;
  };
  const cpuUs: Record<Subject, number[]> = { script: [], flow: [] };
  for (let round = 0; round < rounds; round++)
    for (const subject of round % 2 === 0 ? (['script', 'flow'] as const) : (['flow', 'script'] as const)) {
      const usedUs = (await cpuOfRun(subject, USERS + iterations)) - (await cpuOfRun(subject, USERS));
      cpuUs[subject].push(usedUs / (iterations * REQUESTS_PER_ITERATION));
    }
  const memoryOf = async (subject: Subject): Promise<number> =>
    (await run(subject, { VUS: manyUsers, ITERATIONS: 10 * manyUsers, PAUSE: 1 })).maxRSS * 1_024;
  return {
    cpuUs: { script: medianOf(cpuUs.script), flow: medianOf(cpuUs.flow) },
    ratio: estimateRatio(cpuUs.script, cpuUs.flow),
    memoryBytes: { script: await memoryOf('script'), flow: await memoryOf('flow') },
  };
}
