// The options of a trial's scenario and command, which both players use.

import type { Program } from './program.ts';
import { makeRequest } from './traffic.ts';
import type { Trial } from './trial.ts';

export const STRICT_LIMIT = [{ benchmark: '**/* queries', change: '0%' }];
/** The value of --drain-timeout for `resilience`. */
export const DRAIN_TIMEOUT_MS = 10_000;
/** The value of --min-change in the guide's commands for services. */
export const MIN_CHANGE_MS = 5;
/** The think time at the end of each iteration of a flow or a script. */
export const THINK_MS = 100;

/** Returns the executor and its options, for each load of the trial. */
export function planSchedule({ command }: Trial): Readonly<Record<string, unknown>> {
  if (command === 'drain') return { executor: 'shared-iterations', vus: 1, iterations: 24 };
  if (command === 'worker-stop') return { executor: 'constant-arrival-rate', rate: 5, duration: '10s', preAllocatedVUs: 50 };
  return { executor: 'constant-vus', vus: 1, duration: '4s' };
}

/** Returns the scenario without its system. @param flow the workload of the load 'users', unless each URL has its own load */
export function planScenario(trial: Trial, { routes }: Program, flow: unknown): Readonly<Record<string, unknown>> {
  const ofUrl = { executor: 'constant-arrival-rate', rate: 2, duration: '4s', preAllocatedVUs: 20 };
  const urls = routes.map((route, at) => {
    const { json, ...line } = makeRequest(route, 1);
    return [`url${at + 1}`, { ...ofUrl, workload: { kind: 'http', ...line, ...(json && { body: json }) } }];
  });
  return {
    name: 'shop',
    description: `The application of the seed ${trial.seed}.`,
    warmup: '0s',
    operationTimeout: '30s',
    loads: trial.application.load === 'urls' ? Object.fromEntries(urls) : { users: { ...planSchedule(trial), workload: flow } },
    ...(trial.command === 'drain' && { thresholds: { drain_time: ['max<20s'] } }),
  };
}

/** Returns the routes without their work, so that a load differs between the commits only if its requests or responses do. */
export function listLoadRoutes({ routes }: Program): unknown[] {
  return routes.map((route) => ({ ...route, work: undefined, job: undefined }));
}
