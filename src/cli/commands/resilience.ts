// `windtunnel resilience SCENARIO`: fails each dependency in each way, and names the weaknesses that show.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { formatDuration, parseDuration } from '../../runtime/duration.ts';
import {
  type CommandDefinition,
  firstGiven,
  grouped,
  type Invocation,
  list,
  type OptionName,
  optionNames,
  type OptionSpecs,
  text,
  UsageError,
  wholeNumber,
} from '../command.ts';
import { CURL_OPTIONS } from '../options/curl-options.ts';
import {
  adviseScenario,
  type ComposeLoad,
  describeMisnamedFile,
  hasComposeFile,
  isFolder,
  type Traffic,
} from '../resilience/compose-scenario.ts';
import { http, httpRequest } from './http.ts';
import { FAILURES } from '../../harness/explore/resilience/failures/registry.ts';
import { ScenarioError } from '../../harness/options/options.ts';
import type { HttpWorkload } from '../../harness/scenario/scenario.ts';
import { resultsFolder } from '../../runtime/folders.ts';
import { RESULTS_OPTION } from '../options/measure-options.ts';
import { prepareFiles } from '../../harness/run/display/make-report.ts';
import { REPORTER_OPTION, reportsOf } from '../reports.ts';

const MAX_RATE = 2_000;
const MAX_PARALLEL = 8;
const LONGEST_MS = 5 * 60_000;

/** The flags of `windtunnel http` that make sense without a host. */
const REQUEST_OPTIONS = grouped('Request', {
  request: CURL_OPTIONS.request,
  header: CURL_OPTIONS.header,
  data: CURL_OPTIONS.data,
  'data-raw': CURL_OPTIONS['data-raw'],
  'data-binary': CURL_OPTIONS['data-binary'],
  json: CURL_OPTIONS.json,
  form: CURL_OPTIONS.form,
  cookie: CURL_OPTIONS.cookie,
  user: CURL_OPTIONS.user,
  location: CURL_OPTIONS.location,
  'expect-status': http.options['expect-status'],
});

const OPTIONS = {
  ...grouped('Load', {
    url: {
      multiple: true,
      placeholder: 'PATH',
      description: 'with a compose file: a path to request; may be repeated',
    },
    script: { placeholder: 'FILE', description: 'with a compose file: a k6 script to run' },
    openapi: { placeholder: 'FILE|URL', description: 'with a compose file: an OpenAPI document, whose operations are called' },
    service: {
      placeholder: 'NAME',
      description: 'with a compose file: the service that gets the requests',
      defaultText: 'the front',
    },
    port: {
      placeholder: 'N',
      description: 'with --service: the port inside its container',
      defaultText: 'the first that it publishes',
    },
    warmup: {
      placeholder: 'D',
      description: 'least time of load before each failure; it grows by itself if the system starts slowly',
      defaultText: "the scenario's, or 500ms",
    },
    rate: {
      placeholder: 'N',
      description: 'operations per second of each load',
      defaultText: "an open loop's own, otherwise 10",
    },
  }),
  ...REQUEST_OPTIONS,
  ...grouped('Rows', {
    only: {
      multiple: true,
      placeholder: 'ROWS',
      description: 'run only these rows: db, silent, api:db:silent, or basic for the five short failures; may be repeated',
    },
    skip: {
      multiple: true,
      placeholder: 'ROWS',
      description: 'leave out these services or rows, written as for --only; may be repeated',
    },
    parallel: {
      placeholder: 'N',
      description: 'run at most this many rows side by side, each on a system of its own',
      defaultText: 'three for each core, or 1 if two systems would share something',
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

const TRAFFIC_OPTIONS = ['url', 'script', 'openapi'] as const;

type ResilienceInvocation = Invocation<typeof OPTIONS>;

export const resilience: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `SCENARIO is the path of a module, of one or more compose files, or of their folder. The failures are ${FAILURES.map(({ name }) => name).join(', ')}.

Exit codes: 99 a weakness, 96 a row could not be tested, 0 neither.

Examples:
  windtunnel resilience ./my.scenario.ts
  windtunnel resilience compose.yaml --url /orders --url /price --optional cache
  windtunnel resilience compose.yaml --script load.js
  windtunnel resilience compose.yaml --openapi openapi.yaml
  windtunnel resilience . --url /orders --json '{"item":"tea"}' -H 'Host: shop.test' --skip mail
  windtunnel resilience ./my.scenario.ts --only db:silent
  windtunnel resilience ./my.scenario.ts --accept multiplies-delay:db --reporter junit=junit.xml`,
  async run(invocation) {
    const [scenario, ...others] = invocation.positionals;
    if (scenario === undefined || (others.length > 0 && !invocation.positionals.every(isYaml)))
      throw new UsageError('resilience takes one scenario: the path of a module, of compose files, or of their folder');
    const order = {
      scenario,
      compose: await composeOf(scenario, invocation),
      rate: wholeNumber(invocation, 'rate', 1, MAX_RATE),
      parallel: wholeNumber(invocation, 'parallel', 1, MAX_PARALLEL),
      timeoutMs: durationOf(invocation, 'timeout', 1_000),
      recoveryMs: durationOf(invocation, 'recovery', 0),
      warmupMs: durationOf(invocation, 'warmup', 0),
      skip: list(invocation, 'skip').flatMap((rows) => rows.split(',')),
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

function isYaml(path: string): boolean {
  return /\.ya?ml$/i.test(path);
}

/** Returns undefined if the command has a scenario, and no compose file. @throws UsageError */
async function composeOf(scenario: string, invocation: ResilienceInvocation): Promise<ComposeLoad | undefined> {
  const { positionals: files } = invocation;
  const given = firstGiven(invocation, [...TRAFFIC_OPTIONS, 'service', 'port', ...optionNames(REQUEST_OPTIONS)]);
  if (!isYaml(scenario) && !(isFolder(scenario) && (given !== undefined || hasComposeFile(scenario)))) {
    if (given === undefined) return undefined;
    throw new UsageError(`--${given} requires a compose file: the scenario ${scenario} has its own load`);
  }
  const [service, port] = [text(invocation, 'service'), wholeNumber(invocation, 'port', 1, 65_535)];
  if (port !== undefined && service === undefined) throw new UsageError('--port requires --service');
  const traffic = await trafficOf(invocation);
  const misnamed = describeMisnamedFile(scenario);
  if (misnamed !== undefined) throw new ScenarioError([misnamed]);
  return { files, service, port, traffic };
}

/** @throws UsageError */
async function trafficOf(invocation: ResilienceInvocation): Promise<Traffic> {
  const [kind, other] = TRAFFIC_OPTIONS.filter((name) => firstGiven(invocation, [name]) !== undefined);
  if (kind === undefined)
    throw new UsageError(
      `a compose file requires --url, such as --url /orders, or --script or --openapi, to say what to request. ${adviseScenario(invocation.positionals)}`,
    );
  if (other !== undefined) throw new UsageError(`resilience takes --${kind} or --${other}, not both`);
  if (kind === 'url') return { requests: await requestsOf(invocation) };
  const request = firstGiven(invocation, optionNames(REQUEST_OPTIONS));
  if (request !== undefined) throw new UsageError(`--${request} describes the requests of --url; --${kind} has its own`);
  const place = text(invocation, kind) ?? '';
  if (kind === 'script') {
    if (!existsSync(place) || isFolder(place)) throw new UsageError(`--script names ${place}, which is not a file`);
    return { script: place };
  }
  if (place.startsWith('/') && !existsSync(place))
    throw new UsageError(
      `--openapi names ${place}, which is not a file. The document is read before the system starts: save it, or give the whole URL of a service that runs`,
    );
  const { readOpenApiFlow } = await import('../init/openapi/openapi-flow.ts');
  return { openApi: await readOpenApiFlow(place, { isTypeScript: true }) };
}

async function requestsOf(invocation: ResilienceInvocation): Promise<HttpWorkload[]> {
  const urls = [...new Set(list(invocation, 'url'))];
  const wrong = urls.find((url) => !url.startsWith('/'));
  if (wrong !== undefined)
    throw new UsageError(
      `--url takes a path such as /orders, not '${wrong}': the run chooses the host. Use --service and --port, or -H 'Host: NAME'`,
    );
  // The flags are read once, because a body may come from standard input.
  const options = Object.fromEntries(optionNames(REQUEST_OPTIONS).map((name) => [name, invocation.options[name]]));
  const { workload } = await httpRequest('http://localhost/', { ...invocation, options } as Parameters<typeof httpRequest>[1]);
  return urls.map((url) => ({ ...(workload as HttpWorkload), url }));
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
