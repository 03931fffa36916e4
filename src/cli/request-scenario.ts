// Shared by `windtunnel http` and `windtunnel grpc`: load flags, and the scenario made from them.

import { formatDuration, parseDuration } from '../runtime/duration.ts';
import { freshSeed } from '../runtime/random.ts';
import { EXIT, UsageError } from '../runtime/exit-code.ts';
import type { External, GrpcWorkload, HttpWorkload, ThresholdInput } from '../harness/scenario/scenario.ts';
import { metricNameOf } from '../harness/result/metric-names.ts';
import { FIRST_RATE } from '../harness/run/max-rate/options.ts';
import { checkFiles } from '../harness/scenario/discover.ts';
import { validateScenario } from '../harness/scenario/validate.ts';
import { AGENT_OPTIONS, agentsOf } from './options/agent-options.ts';
import { firstGiven, flag, grouped, type Invocation, list, type OptionSpecs, text, wholeNumber } from './command.ts';
import type { CONNECTION_OPTIONS } from './options/connection-options.ts';
import { manifestsOf } from './options/kubernetes-options.ts';
import { DEFAULT_TIMEOUT, durationOf, LOAD_SHAPE_OPTIONS, loadOf } from './options/load-options.ts';
import { GENERATORS_OPTION, generatorsOf, RECORDING_OPTIONS, recordingOf, SEED_OPTION } from './options/measure-options.ts';
import { estimateLoadMs, MAX_RATE_OPTIONS, readMaxRate } from './options/max-rate-options.ts';
import { metricsUrlsOf, CPU_PROFILE_OPTION, SCRAPE_OPTION } from './options/member-options.ts';
import { asArgument, createFile, moduleFor, scenarioNameOf } from '../harness/inputs/source/scenario-file.ts';
import { RequestVariables } from '../harness/inputs/source/request-variables.ts';
import { type PlainScenario, scenarioSource } from '../harness/inputs/source/scenario-source.ts';

/** The everyday flags come first in the help text. */
export const REQUEST_GROUPS = ['Request', 'Load', 'Result', 'Connection', 'Metrics and profiles', 'Traces'];

export const LOAD_OPTIONS = {
  ...LOAD_SHAPE_OPTIONS,
  ...grouped('Load', {
    ...MAX_RATE_OPTIONS,
    threshold: {
      multiple: true,
      placeholder: '[METRIC:]EXPR',
      description: "what must hold, or the exit code is 99: 'p95<500ms', 'rate<1%' for failures, 'http_reqs:rate>100'",
      defaultText: 'fewer than 1 % of the requests fail',
    },
  }),
  generators: { ...GENERATORS_OPTION, defaultText: 'as many as the load can use, on fewer than half of the cores' },
  seed: SEED_OPTION,
  ...AGENT_OPTIONS,
  metrics: SCRAPE_OPTION,
  'cpu-profile': {
    ...CPU_PROFILE_OPTION,
    description: 'take a CPU profile of a Go service that serves pprof beside its --metrics',
  },
  ...RECORDING_OPTIONS,
  ...grouped('Result', {
    write: { placeholder: 'FILE.ts', description: 'also save this load as a scenario, for windtunnel run' },
  }),
} satisfies OptionSpecs;

/** Maps option names of wrk, hey, vegeta and k6 to Windtunnel's. */
export const LOAD_OPTIONS_ELSEWHERE: Readonly<Record<string, string>> = {
  '-z': '--duration',
  '-q': '--rate',
  '-r': '--rate',
  '-i': '--iterations',
  '-t': '--timeout for the time of one request, --generators for threads',
  '--threads': '--generators',
  '--stages': '--stage',
  '--rps': '--rate',
  '--qps': '--rate',
  '--users': '--vus',
  '--concurrency': '--vus',
};

/** One request and the system that it is sent to. */
export interface Request {
  /** Names the scenario, so that later runs of the same request are compared with it. */
  readonly name: string;
  /** The request as it is shown to users: 'GET http://localhost:3000/'. */
  readonly title: string;
  readonly system: External;
  readonly workload: HttpWorkload | GrpcWorkload;
}

/**
 * Runs the load that the flags describe, and resolves with the exit code of `windtunnel run`.
 * @throws UsageError for a malformed flag, ScenarioError for a scenario that cannot run
 */
export async function runRequests(
  request: Request,
  invocation: Invocation<typeof LOAD_OPTIONS & typeof CONNECTION_OPTIONS>,
): Promise<number> {
  const maxRate = readMaxRate(invocation);
  const file = text(invocation, 'write');
  const scenario = requestScenario(request, invocation, file);
  const valid = validateScenario(scenario, request.name);
  await checkFiles(valid, request.name);
  if (flag(invocation, 'dry-run')) {
    process.stdout.write(await manifestsOf(invocation, estimateLoadMs(valid, maxRate)));
    return EXIT.passed;
  }
  const options = {
    seed: wholeNumber(invocation, 'seed', 0, Number.MAX_SAFE_INTEGER) ?? freshSeed(),
    profiles: flag(invocation, 'cpu-profile'),
    ...recordingOf(invocation),
    agents: await agentsOf(invocation, estimateLoadMs(valid, maxRate)),
  };
  if (file !== undefined) {
    await saveRequest(scenario, file);
    process.stderr.write(`wrote ${file}; run it again: npx --no-install windtunnel run ${asArgument(file)}\n`);
  }
  process.stderr.write(`${scenario.description}\n`);
  // Warn if --connections is given without a flag that sets the load. In autocannon and wrk, --connections sets the load, but
  // here it is only a limit.
  const connections = text(invocation, 'connections');
  if (connections !== undefined && firstGiven(invocation, ['vus', 'rate', 'iterations', 'stage', 'find-max-rate']) === undefined)
    process.stderr.write(`--connections is only a limit; to keep ${connections} connections busy, write --vus ${connections}\n`);
  const { measure } = await import('./measure.ts');
  return measure(invocation, { ...options, maxRate, scenarios: [valid] });
}

/**
 * Makes the scenario that the flags describe.
 * @param file the file to write, which names the scenario
 * @throws UsageError
 */
export function requestScenario(request: Request, invocation: Invocation<typeof LOAD_OPTIONS>, file?: string): PlainScenario {
  const timeout = durationOf(invocation, 'timeout') ?? DEFAULT_TIMEOUT;
  const searches = flag(invocation, 'find-max-rate');
  const { load, how } = loadOf(request.workload, invocation, timeout, searches ? FIRST_RATE : undefined);
  // No warm-up for --iterations: the load may end at any time, and every request should count.
  const warmup = durationOf(invocation, 'warmup') ?? (load.executor === 'shared-iterations' ? '0s' : undefined);
  const generators = generatorsOf(invocation);
  const metrics = metricsUrlsOf(invocation);
  return {
    name: file === undefined ? request.name : scenarioNameOf(file, '--write'),
    description: `${request.title}: ${searches ? 'a search for the highest rate' : how}.`,
    system: { ...request.system, ...(metrics.length > 0 && { metrics }) },
    ...(generators !== undefined && { generators }),
    operationTimeout: timeout,
    ...(warmup !== undefined && { warmup }),
    loads: { requests: load },
    thresholds: thresholdsOf(invocation),
  };
}

/** Default thresholds: under 1 % of requests may fail, and the run is aborted early if all fail. */
const FAILURES: ThresholdInput[] = ['rate<0.01', { threshold: 'rate<1', abortOnFail: true, delayAbortEval: '3s' }];

/**
 * Returns the given thresholds, plus the default thresholds for failures unless the user has given a threshold for failures.
 * @throws UsageError
 */
function thresholdsOf(invocation: Invocation<typeof LOAD_OPTIONS>): Readonly<Record<string, readonly ThresholdInput[]>> {
  const thresholds: Record<string, ThresholdInput[]> = {};
  for (const word of list(invocation, 'threshold')) {
    // Split METRIC:EXPRESSION at the first colon outside braces, because tags contain colons too:
    // response_time{phase:baseline}:p(99)<250.
    const [, named, expression = ''] = /^(?:([^:{]+(?:\{[^}]*\})?):)?(.*)$/.exec(word) ?? [];
    const metric = named ?? (/^\s*rate\s*[<=]/.test(expression) ? 'operations_failed' : 'response_time');
    if (/^\s*metric\s*\{/.test(metric) && invocation.options['metrics'] === undefined)
      throw new UsageError(`--threshold '${word}' needs the service's metrics: say where they are with --metrics URL`);
    (thresholds[metric.trim()] ??= []).push(expression.trim());
  }
  const isOnFailures = (metric: string): boolean =>
    !metric.includes('{') && /^(operations|requests)_failed$/.test(metricNameOf(metric));
  if (!Object.keys(thresholds).some(isOnFailures)) thresholds['operations_failed'] = FAILURES;
  return thresholds;
}

/** Examples of options that have no flag. The generated scenario shows them as comments. */
const IDEAS = {
  http: [
    'Builds each request. Fields that it does not return keep the values above.',
    'request: ({ random }) => ({ path: `/items/${random.integer(1, 100)}` }),',
    'Checks each response; return a string to say what is wrong with it.',
    "check: (response) => response.json().id !== undefined || 'it has no id',",
  ],
  grpc: [
    'Makes each request.',
    'request: ({ random }) => ({ id: random.integer(1, 100) }),',
    'Checks each response; return a string to say what is wrong with it.',
    "check: (reply) => reply.id !== undefined || 'it has no id',",
  ],
};

/** Writes a scenario that reads its possible secrets from the environment, and names those variables. @throws UsageError */
export async function saveRequest(scenario: PlainScenario, file: string): Promise<void> {
  const variables = new RequestVariables();
  await createFile(file, requestSource(scenario, file, variables));
  const settings = variables.listSettings().map((setting) => `  ${setting}\n`);
  if (settings.length > 0)
    process.stderr.write(
      `${file} leaves out values that may be secret. To run it, set in the environment:\n${settings.join('')}`,
    );
}

/** Returns a module that defines the scenario, with comments on what users may want to change. */
export function requestSource(scenario: PlainScenario, file: string, variables = new RequestVariables()): string {
  const { operationTimeout = DEFAULT_TIMEOUT } = scenario;
  const workload = scenario.loads['requests']?.workload as Request['workload'];
  const endsEarly = scenario.thresholds?.['operations_failed'] === FAILURES;
  return scenarioSource(scenario, {
    file,
    module: moduleFor(file),
    variables,
    heading: [
      `Run it: npx --no-install windtunnel run ${asArgument(file)}`,
      'Your editor shows the documentation of every option.',
    ],
    comments: {
      name: ['Later runs of this name are compared with it: npx --no-install windtunnel history'],
      system: ['A service that is already running. The run only sends it requests.'],
      operationTimeout: [`A request without a response after ${formatDuration(parseDuration(operationTimeout))} has failed.`],
      warmup: ["The first part of the load, measured separately. '0s' measures a cold start."],
      loads: ['Any number of loads, named as you like. They run side by side.'],
      'loads.requests.executor': [
        'How requests are started: constant-arrival-rate, ramping-arrival-rate, constant-vus,',
        'ramping-vus and shared-iterations, as in k6.',
      ],
      'loads.requests.rate': ['Requests start on schedule, however long responses take.'],
      'loads.requests.vus': ['Users. Each sends its next request after the last response.'],
      'loads.requests.preAllocatedVUs': ['Maximum number of concurrent requests. Further ones are dropped and counted.'],
      'loads.requests.gracefulStop': ['How long the last responses may take after the load has ended.'],
      'loads.requests.workload.': IDEAS[workload.kind],
      thresholds: ['What must hold, or the exit code is 99. Times are milliseconds, shares go from 0 to 1.'],
      ...(endsEarly && { 'thresholds.operations_failed[1]': ['Ends a run in which nothing succeeds.'] }),
    },
  });
}
