// `windtunnel resilience SCENARIO`: fails each dependency in each way, and names the weaknesses that show.

import { resolve } from 'node:path';
import { formatDuration, parseDuration } from '../../runtime/duration.ts';
import {
  type CommandDefinition,
  grouped,
  type Invocation,
  list,
  type OptionName,
  type OptionSpecs,
  text,
  UsageError,
  wholeNumber,
} from '../command.ts';
import { resultsFolder } from '../../runtime/folders.ts';
import { RESULTS_OPTION } from '../options/measure-options.ts';
import { prepareFiles } from '../../harness/run/display/make-report.ts';
import { REPORTER_OPTION, reportsOf } from '../reports.ts';

const MAX_RATE = 2_000;
const LONGEST_MS = 5 * 60_000;

const OPTIONS = {
  ...grouped('Load', {
    url: {
      multiple: true,
      placeholder: 'PATH',
      description: 'with a compose file: a path to request with GET; may be repeated',
    },
    service: {
      placeholder: 'NAME',
      description: 'with a compose file: the service that gets the requests',
      defaultText: 'the front',
    },
    rate: {
      placeholder: 'N',
      description: 'operations per second of each load',
      defaultText: "an open loop's own, otherwise 10",
    },
  }),
  ...grouped('Rows', {
    only: {
      multiple: true,
      placeholder: 'ROWS',
      description: 'run only these rows: db, silent or api:db:silent; may be repeated',
    },
  }),
  ...grouped('Verdict', {
    timeout: {
      placeholder: 'D',
      description: 'a request without a response in this time hangs',
      defaultText: '10s, or a longer operationTimeout',
    },
    recovery: {
      placeholder: 'D',
      description: 'time in which operations must work again',
      defaultText: "the scenario's, or 5s",
    },
    optional: {
      multiple: true,
      placeholder: 'DEPENDENCY',
      description: "operations must succeed without it: cache, or 'cache=GET /price' for one; may be repeated",
    },
    accept: {
      multiple: true,
      placeholder: 'WEAKNESS',
      description:
        "a known weakness, which then gives no exit code 99: hangs, hangs:db or 'hangs:db=GET /orders'; may be repeated",
    },
  }),
  results: RESULTS_OPTION,
  reporter: {
    ...REPORTER_OPTION,
    description: 'make a report: text, json, html, junit or markdown; FILE - prints; may be repeated',
  },
} satisfies OptionSpecs;

type ResilienceInvocation = Invocation<typeof OPTIONS>;

export const resilience: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `SCENARIO is the path of a module, or of a compose file. The failures are slow, silent, restart, reset and deploy.

Exit codes: 99 a weakness, 96 a row could not be tested, 0 neither.

Examples:
  windtunnel resilience ./my.scenario.ts
  windtunnel resilience compose.yaml --url /orders --url /price --optional cache
  windtunnel resilience ./my.scenario.ts --only db:silent
  windtunnel resilience ./my.scenario.ts --accept multiplies-delay:db --reporter junit=junit.xml`,
  async run(invocation) {
    const [scenario, ...others] = invocation.positionals;
    if (scenario === undefined || others.length > 0)
      throw new UsageError('resilience takes one scenario: the path of a module, or of a compose file');
    const order = {
      scenario,
      compose: composeOf(scenario, list(invocation, 'url'), text(invocation, 'service')),
      rate: wholeNumber(invocation, 'rate', 1, MAX_RATE),
      timeoutMs: durationOf(invocation, 'timeout', 1_000),
      recoveryMs: durationOf(invocation, 'recovery', 0),
      only: list(invocation, 'only').flatMap((rows) => rows.split(',')),
      optional: list(invocation, 'optional'),
      accept: list(invocation, 'accept'),
      results: resolve(text(invocation, 'results') ?? resultsFolder()),
      reports: reportsOf(invocation),
    };
    if (order.reports.some(({ reporter }) => reporter.name === 'openmetrics'))
      throw new UsageError('resilience has no report in openmetrics: use windtunnel report on the run of a row');
    await prepareFiles(order.reports);
    const { carryOutResilience } = await import('../resilience/carry-out.ts');
    return carryOutResilience(order);
  },
};

function composeOf(scenario: string, urls: readonly string[], service: string | undefined) {
  if (!/\.ya?ml$/i.test(scenario)) {
    if (urls.length === 0 && service === undefined) return undefined;
    throw new UsageError(
      `--${urls.length > 0 ? 'url' : 'service'} requires a compose file: the scenario ${scenario} has its own load`,
    );
  }
  if (urls.length === 0) throw new UsageError(`a compose file requires --url, such as --url /orders, to say what to request`);
  const wrong = urls.find((url) => !url.startsWith('/'));
  if (wrong !== undefined)
    throw new UsageError(`--url takes a path such as /orders, not '${wrong}': the run chooses host and port`);
  return { urls: [...new Set(urls)], service };
}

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
