// `windtunnel resilience SCENARIO`: fails each dependency in each way, and names the weaknesses that show.

import { resolve } from 'node:path';
import { formatDuration, parseDuration } from '../../runtime/duration.ts';
import {
  type CommandDefinition,
  flag,
  grouped,
  type Invocation,
  list,
  type OptionName,
  type OptionSpecs,
  text,
  wholeNumber,
} from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { CURL_OPTIONS } from '../options/curl-options.ts';
import { INPUT_NOTE, INPUT_OPTIONS } from '../inputs/input-options.ts';
import { readInputs, refuseRunningSystem } from '../inputs/read-inputs.ts';
import { FAILURES } from '../../harness/explore/resilience/failures/registry.ts';
import { resultsFolder } from '../../runtime/folders.ts';
import { RESULTS_OPTION } from '../options/measure-options.ts';
import { prepareFiles } from '../../harness/run/display/make-report.ts';
import { REPORTER_OPTION, reportsOf } from '../reports.ts';
import { refuseTests } from '../inputs/read-tests.ts';

const MAX_RATE = 2_000;
const MAX_PARALLEL = 8;
const LONGEST_MS = 5 * 60_000;

const OPTIONS = {
  ...INPUT_OPTIONS,
  // These keep the short names of curl, which are free in this command.
  data: CURL_OPTIONS.data,
  cookie: CURL_OPTIONS.cookie,
  user: CURL_OPTIONS.user,
  ...grouped('Load', {
    warmup: {
      placeholder: 'D',
      description: 'minimum time that the load runs before each failure; it is extended if the system starts slowly',
      defaultText: "the scenario's, or 500ms",
    },
    rate: {
      placeholder: 'R',
      description: "iterations a second of every load: '20', '90/min'",
      defaultText: "each load's own; without one, 10, or a share of the measured capacity for stall, cold-cache and surge",
    },
  }),
  ...grouped('Failure tests', {
    only: {
      multiple: true,
      placeholder: 'TESTS',
      description:
        'run only these tests: a service (db), a failure (silent), a caller with both (api:db:silent), or basic for the five short failures; may be repeated',
    },
    skip: {
      multiple: true,
      placeholder: 'TESTS',
      description: 'leave out these services or tests, written as for --only; may be repeated',
    },
    'drop-packets': {
      description:
        'in the failure silent, drop the packets between containers, so that TCP timeouts take effect; skips the failure dead-connections',
    },
    parallel: {
      placeholder: 'N',
      description: 'run at most this many tests side by side, each on a system of its own',
      defaultText: 'up to three for each core and 8 in all, or 1 if two systems would share something',
    },
  }),
  ...grouped('Verdict', {
    timeout: {
      placeholder: 'D',
      description: 'a request counts as hanging if it gets no response in this time',
      defaultText: '10s, or a longer operationTimeout',
    },
    recovery: {
      placeholder: 'D',
      description: 'how soon after a failure requests must succeed again',
      defaultText: "the scenario's, or 5s",
    },
    'drain-timeout': {
      placeholder: 'D',
      description: 'time after the load in which accepted background work must be done; 0s skips that check',
      defaultText: "the scenario's, or 90s, and 3m if the worker was stopped",
    },
    optional: {
      multiple: true,
      placeholder: 'DEPENDENCY',
      description:
        "requests must succeed even while this dependency fails: cache, or 'cache=GET /price' for one route; may be repeated",
    },
    accept: {
      multiple: true,
      placeholder: 'WEAKNESS',
      description:
        "do not exit with 99 for this known weakness: hangs, hangs:db or 'hangs:db=GET /orders'; untested:db:reset allows that failure to stay undecided; may be repeated",
    },
  }),
  results: RESULTS_OPTION,
  reporter: {
    ...REPORTER_OPTION,
    description: 'make a report: text, json, html, junit or markdown; use - as FILE to print it; may be repeated',
  },
} satisfies OptionSpecs;

type ResilienceInvocation = Invocation<typeof OPTIONS>;

export const resilience: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  elsewhere: {
    '--vus': '--rate, because a fixed number of users would all wait for the request that hangs',
    '--duration': '--warmup, --timeout or --recovery, because those decide how long a failure test lasts',
  },
  notes: `${INPUT_NOTE}

Each failure test causes one failure, such as a restart of the database. The failures are ${FAILURES.map(({ name }) => name).join(', ')}.

Exit codes: 99 a weakness was found, 96 a failure test is undecided, 0 otherwise.

Examples:
  windtunnel resilience ./my.scenario.ts
  windtunnel resilience compose.yaml --url /orders --url /price --optional cache
  windtunnel resilience compose.yaml --script load.js
  windtunnel resilience compose.yaml --openapi openapi.yaml
  windtunnel resilience . --url /orders --json '{"item":"tea"}' -H 'Host: shop.test' --skip mail
  windtunnel resilience ./my.scenario.ts --only db:silent
  windtunnel resilience ./my.scenario.ts --accept multiplies-delay:db --reporter junit=junit.xml`,
  async run(invocation) {
    refuseTests(invocation, 'resilience');
    const inputs = await readInputs(invocation);
    if (inputs.kind === 'scenarios' && inputs.names.length !== 1)
      throw new UsageError('resilience takes one scenario: the path of a module, of compose files, or of their folder');
    refuseRunningSystem(inputs, 'resilience starts a fresh system for each failure');
    if ((inputs.size.ratePerSecond ?? 0) > MAX_RATE)
      throw new UsageError(`--rate must be at most ${MAX_RATE} a second, because resilience records every request`);
    const order = {
      inputs,
      parallel: wholeNumber(invocation, 'parallel', 1, MAX_PARALLEL),
      timeoutMs: durationOf(invocation, 'timeout', 1_000),
      recoveryMs: durationOf(invocation, 'recovery', 0),
      warmupMs: durationOf(invocation, 'warmup', 0),
      drainTimeoutMs: durationOf(invocation, 'drain-timeout', 0),
      dropsPackets: flag(invocation, 'drop-packets'),
      skip: list(invocation, 'skip').flatMap((rows) => rows.split(',')),
      only: list(invocation, 'only').flatMap((rows) => rows.split(',')),
      optional: list(invocation, 'optional'),
      accept: list(invocation, 'accept'),
      results: resolve(text(invocation, 'results') ?? resultsFolder()),
      reports: reportsOf(invocation),
    };
    if (order.reports.some(({ reporter }) => reporter.name === 'openmetrics'))
      throw new UsageError(
        'resilience cannot write the format openmetrics: use npx --no-install windtunnel report on the result folder of one tested failure',
      );
    await prepareFiles(order.reports);
    const { carryOutResilience } = await import('../../harness/explore/resilience/command/carry-out.ts');
    return carryOutResilience(order);
  },
};

function durationOf(
  invocation: ResilienceInvocation,
  name: OptionName<typeof OPTIONS, string>,
  leastMs: number,
): number | undefined {
  const value = text(invocation, name);
  const ms = value === undefined ? undefined : parseDuration(value);
  if (ms !== undefined && (ms < leastMs || ms > LONGEST_MS))
    throw new UsageError(`--${name} must be from ${formatDuration(leastMs)} to ${formatDuration(LONGEST_MS)}, not '${value}'`);
  return ms;
}
