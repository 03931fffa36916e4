// The contests that measure a whole command against nginx, from its start to its exit: a constant rate, the highest rate that a
// generator holds, and the CPU time of several kinds of request. They need GNU time.

import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ScenarioResult } from '../../src/harness/result/schema.ts';
import { known } from '../../src/runtime/assert.ts';
import { sum } from '../../src/runtime/sum.ts';
import { isInstalled, ofOha, ofVegeta, ofWindtunnel, OHA_FLAGS, printed, readOnlyRun } from './peers.ts';
import { REQUEST_KINDS } from './ratios.ts';
import type { Measurement } from './result.ts';
import type { Nginx } from './servers.ts';
import { timeCommand } from './start.ts';

export interface Place {
  readonly nginx: Nginx;
  readonly folder: string;
  /** Path of the package's bin/windtunnel.js. */
  readonly program: string;
}

/** A measurement whose `processorUs` is the CPU time of a whole command, which made `count` requests. */
type Counted = Measurement & { readonly count: number };
type Command = (place: Place) => Promise<Counted>;
type RateCommand = (place: Place, rate: number, seconds: number) => Promise<Measurement>;

const MAX_SECONDS = 60;

async function timeWindtunnel(
  { folder, program }: Place,
  args: readonly string[],
): Promise<Measurement & { run: ScenarioResult }> {
  const results = mkdtempSync(join(folder, 'windtunnel-'));
  const command = [process.execPath, program, ...args, '--results', results];
  const { processorUs } = await timeCommand(command, folder, MAX_SECONDS, [0, 96, 99]);
  const run = known(readOnlyRun(results), 'a run has a scenario');
  return { ...ofWindtunnel(run), processorUs, run };
}

/** Each has its defaults. `perSecond` is the rate of successes within the planned time, with the warm-up. */
const ALL_AT_RATE: Readonly<Record<string, RateCommand>> = {
  async windtunnel(place, rate, seconds) {
    const args = ['http', place.nginx.url, '--rate', String(rate), '--duration', `${seconds}s`];
    const { run, ...measured } = await timeWindtunnel(place, args);
    const perSecond = sum(run.timeline.slice(0, seconds), ({ ok }) => ok) / seconds;
    return { ...measured, perSecond, dropped: run.totals.dropped };
  },
  async oha({ nginx, folder }, rate, seconds) {
    const command = ['oha', ...OHA_FLAGS, '-q', String(rate), '-z', `${seconds}s`, '--latency-correction', nginx.url];
    const { processorUs, output } = await timeCommand(command, folder, seconds);
    return { ...ofOha(output), processorUs };
  },
  async vegeta({ nginx, folder }, rate, seconds) {
    const targets = join(folder, 'targets.txt');
    const file = join(folder, 'vegeta.bin');
    writeFileSync(targets, `GET ${nginx.url}\n`);
    const command = ['vegeta', 'attack', `-targets=${targets}`, `-rate=${rate}/s`, `-duration=${seconds}s`, `-output=${file}`];
    const { processorUs } = await timeCommand(command, folder, seconds);
    return { ...ofVegeta(await printed('vegeta', ['report', '-type=json', file], seconds)), processorUs };
  },
};

export const AT_RATE = Object.fromEntries(
  Object.entries(ALL_AT_RATE).filter(([name]) => name === 'windtunnel' || isInstalled({ name })),
);

/** A generator holds a rate if it drops nothing, and completes this share of the requests within the planned time. */
const HELD_SHARE = 0.99;
/** The search covers these shares of the generator's rate in a closed loop. Three steps narrow that to a tenth of this rate. */
const SEARCH = { low: 0.3, high: 1.1, steps: 3 };

/** Returns the highest rate that a generator held in a binary search, or 0 if it held none. */
export async function findHighestRate(closedRate: number, measure: (rate: number) => Promise<Measurement>): Promise<number> {
  let low = SEARCH.low * closedRate;
  let high = SEARCH.high * closedRate;
  let highest = 0;
  for (let step = 0; step < SEARCH.steps; step++) {
    const rate = Math.round((low + high) / 2);
    const { perSecond, dropped = 0 } = await measure(rate);
    if (dropped === 0 && perSecond >= HELD_SHARE * rate) low = highest = rate;
    else high = rate;
  }
  return highest;
}

/** The users of a failing load mostly wait, for a timeout or in the pause after a refusal. So many keep the generator busy. */
const USERS = 512;
const TIMEOUT = '50ms';
const HTTP2_STREAMS = 32;
/** HTTP/2 is compared with a native program, so it gets so many times the requests. V8's compilers then count for less. */
const HTTP2_FACTOR = 5;

/** Returns the URL and the timeout that lead to each outcome. */
function describeOutcomes({ url, refusingUrl }: Nginx): Record<(typeof REQUEST_KINDS)[number], { url: string; timeout: string }> {
  return {
    'a success': { url, timeout: '10s' },
    'status 500': { url: `${url}failing`, timeout: '10s' },
    refused: { url: refusingUrl, timeout: '10s' },
    'timed out': { url: `${url}hanging`, timeout: TIMEOUT },
  };
}

async function countRequests(place: Place, count: number, args: readonly string[]): Promise<Counted> {
  const { run, processorUs } = await timeWindtunnel(place, args);
  const { started } = run.totals;
  // A POST without a response has the outcome `fail` only if it was never sent.
  const unsent = sum(run.failures, (each) => (each.outcome === 'fail' && !each.code.startsWith('HTTP_') ? each.count : 0));
  const problem = started === count ? undefined : `${started} of ${count} requests were started`;
  return { perSecond: (1_000 * started) / run.durationMs, processorUs, requests: started - unsent, problem, count };
}

/** Returns commands that send at least `count` requests each, by the name of their row. */
export function listRequestCommands(count: number): Record<string, Command> {
  const commands: Record<string, Command> = {};
  for (const kind of REQUEST_KINDS) {
    commands[kind] = (place) => {
      const { url, timeout } = describeOutcomes(place.nginx)[kind];
      const load = ['-n', String(count), '-c', String(USERS), '--timeout', timeout];
      return countRequests(place, count, ['http', url, '-X', 'POST', ...load, '--threshold', 'rate<=1']);
    };
    commands[`${kind}, in a flow`] = (place) => {
      const { url, timeout } = describeOutcomes(place.nginx)[kind];
      return countRequests(place, count, ['run', writeFlow(place.folder, url, timeout, count)]);
    };
  }
  const many = HTTP2_FACTOR * count;
  commands['HTTP/2'] = (place) =>
    countRequests(place, many, ['http', place.nginx.http2Url, '--http2', '-n', String(many), '-c', String(HTTP2_STREAMS)]);
  if (isInstalled({ name: 'h2load' }))
    commands['HTTP/2, h2load'] = async ({ nginx, folder }) => {
      const command = ['h2load', `-n${many}`, '-c1', `-m${HTTP2_STREAMS}`, nginx.http2Url];
      const { perSecond, processorUs } = await timeCommand(command, folder, MAX_SECONDS);
      return { perSecond: perSecond * many, processorUs, count: many };
    };
  return commands;
}

function writeFlow(folder: string, url: string, timeout: string, count: number): string {
  const file = join(folder, 'request.scenario.mjs');
  const source = `export default {
    name: 'flow',
    description: 'One request in a flow',
    system: { kind: 'external', httpEndpoints: ['${new URL(url).host}'] },
    warmup: '0s',
    operationTimeout: '10s',
    loads: {
      flow: {
        executor: 'shared-iterations', vus: ${USERS}, iterations: ${count},
        workload: { kind: 'function', run: async ({ http }) => void (await http.post('${url}', { timeout: '${timeout}' })) },
      },
    },
    thresholds: { operations_failed: ['rate<=1'] },
  };`;
  writeFileSync(file, source);
  return file;
}
