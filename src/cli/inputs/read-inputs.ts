// Reads the arguments that say what a command tests, and refuses combinations that make no sense. Nothing is started here.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ScenarioError } from '../../harness/options/options.ts';
import type { HttpWorkload } from '../../harness/scenario/scenario.ts';
import { APP } from '../../harness/systems/kinds/compose/app/options.ts';
import type { SetupCommand } from '../../harness/systems/kinds/compose/options.ts';
import { MAX_VIRTUAL_USERS } from '../../harness/workloads/executors/arrival-rate.ts';
import { perSecondOf } from '../../runtime/amount.ts';
import { parseDuration } from '../../runtime/duration.ts';
import { shownUrl } from '../../runtime/hidden-values.ts';
import { PACKAGE_ROOT } from '../../runtime/package-files.ts';
import { firstGiven, list, optionNames, type TextSpec, text, wholeNumber } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { loadEnvFiles } from '../options/env-file.ts';
import { countOf, rateOf } from '../options/load-options.ts';
import { OPENAPI_OPTIONS, readOpenApiOptions } from '../options/openapi-options.ts';
import { setVariables } from '../options/script-options.ts';
import { recordCommand } from '../recorded-command.ts';
import { classifyArgument } from '../../harness/inputs/argument-kind.ts';
import { adviseScenario, describeMisnamedFile, isFolder } from '../../harness/inputs/compose/compose-files.ts';
import {
  COMPOSE_OPTIONS,
  HEADER_OPTIONS,
  type InputInvocation,
  type SizeInvocation,
  TRAFFIC_OPTIONS,
  URL_OPTIONS,
} from './input-options.ts';
import type { ComposeInput, DescribedInputs, Inputs, SizeInput, TrafficInput } from '../../harness/inputs/inputs.ts';
import { ALLOW_OUTSIDE, readAllowedServers } from '../../harness/systems/outside/allowed-servers.ts';
import { readTests } from './read-tests.ts';

const REQUEST_FLAGS = optionNames({ ...HEADER_OPTIONS, ...URL_OPTIONS });

/** A load that a flag or a positional argument names. Only --url may have several values. */
interface NamedLoad {
  readonly kind: TrafficInput['kind'];
  readonly values: readonly string[];
}

/**
 * Reads the system and the load, and adds the values of -e, --env-file and --allow-outside to the environment.
 * @throws UsageError, ScenarioError
 */
export async function readInputs(invocation: InputInvocation & SizeInvocation): Promise<Inputs> {
  setVariables(invocation);
  await loadEnvFiles(invocation);
  allowOutsideServers(invocation.options['allow-outside'] ?? []);
  refuseMissingExample(invocation.positionals);
  const size = readSize(invocation);
  const tests = readTests(invocation);
  const flagged = optionNames(TRAFFIC_OPTIONS)
    .map((kind): NamedLoad => ({ kind, values: [invocation.options[kind] ?? []].flat() }))
    .filter(({ values }) => values.length > 0);
  const args = Object.groupBy(invocation.positionals, (arg) => classifyArgument(arg, flagged.length > 0));
  const { compose: files = [], running: urls = [], scenario: [scenario] = [] } = args;
  const loads = [
    ...flagged,
    ...(['script', 'openapi', 'har'] as const).flatMap((kind) => (args[kind] ?? []).map((arg) => ({ kind, values: [arg] }))),
  ];
  const [system] = [...files, ...urls];
  if (scenario !== undefined && system !== undefined) {
    const hint = /^\d/.test(scenario)
      ? 'If it was meant for the flag before it, that flag takes no value: see --help'
      : 'A scenario has its own system, so name only one of the two';
    throw new UsageError(
      `${files[0] ?? shownUrl(system)} cannot be combined with ${scenario}, which is not a k6 script, OpenAPI document or HAR file. ${hint}`,
    );
  }
  if (scenario !== undefined) {
    const onHost = firstGiven(invocation, ['app', 'tests']);
    if (onHost !== undefined)
      throw new UsageError(
        `--${onHost} cannot be combined with the scenario ${scenario}, which has its own system. If '${scenario}' belongs to the command, put the whole command in quotes`,
      );
    const other = flagged[0] ?? loads.find(({ kind }) => kind !== 'script');
    if (other !== undefined)
      throw new UsageError(
        `--${other.kind} requires a compose file or a URL: the scenario ${scenario} has its own load. Leave out --${other.kind}, or change the load in that scenario`,
      );
  }
  const isAlone = system === undefined && scenario === undefined && startsOnHost(invocation);
  if (system === undefined && !isAlone && loads.every(({ kind }) => kind === 'script')) {
    const names = [...invocation.positionals, ...flagged.flatMap(({ values }) => values)];
    refuseDescribingFlags(invocation, names);
    return { kind: 'scenarios', names, size };
  }
  if (tests !== undefined && urls.length > 0)
    throw new UsageError(
      '--tests needs a system that the run starts, because tests change its data. Name a compose file, or give --app, in place of the URL',
    );
  if (isAlone && loads.length > 0 && invocation.options.app === undefined)
    throw new UsageError(
      `--${loads[0]?.kind} needs a server that runs without the tests. Add --app with its command, or name a compose file`,
    );
  const [load = tests && { kind: 'tests' as const, values: [] }, second] = loads;
  if (second !== undefined)
    throw new UsageError(`only one kind of load is allowed: give --${load?.kind} or --${second.kind}, not both`);
  if (urls.length > 0 && urls.length + files.length > 1)
    throw new UsageError('name one system: compose files, or one URL. For several paths, repeat --url');
  // This remembers the secrets among the arguments, so that they stay out of the generated scenario.
  recordCommand(invocation);
  const described = files.length > 0 || isAlone ? readProject(invocation, files, load) : readRunning(invocation, urls[0], load);
  return { kind: 'described', ...(await described), size, ...(tests && { tests }) };
}

/** Whether a flag starts the system on this machine, so that no compose file is needed. */
export function startsOnHost(invocation: InputInvocation): boolean {
  return firstGiven(invocation, ['app', 'tests']) !== undefined;
}

function allowOutsideServers(servers: readonly string[]): void {
  const all = [process.env[ALLOW_OUTSIDE] ?? [], servers].flat().join(',');
  if (readAllowedServers(all).length > 0) process.env[ALLOW_OUTSIDE] = all;
}

/** The docs name examples by their path in a checkout, which a project has only after it has copied them. */
function refuseMissingExample(paths: readonly string[]): void {
  for (const path of paths) {
    const [folder, name = ''] = /^(?:\.\/)?examples\/([\w-]+)(?=\/|$)/.exec(path) ?? [];
    if (folder !== undefined && !existsSync(folder) && isFolder(join(PACKAGE_ROOT, 'examples', name)))
      throw new ScenarioError([
        `there is no ${path}. Copy the example into this project: npx --no-install windtunnel init --example ${name}`,
      ]);
  }
}

function readSize({ options: { rate, vus, duration, warmup, timeout } }: SizeInvocation): SizeInput {
  const timeoutMs = timeout === undefined ? undefined : parseDuration(timeout);
  if (timeoutMs === 0) throw new UsageError(`--timeout must be above 0, not '${timeout}'`);
  return {
    ratePerSecond: rate === undefined ? undefined : perSecondOf(rateOf(rate)),
    vus: countOf<{ vus: TextSpec }>({ options: { vus }, positionals: [] }, 'vus', MAX_VIRTUAL_USERS),
    durationMs: duration === undefined ? undefined : parseDuration(duration),
    warmupMs: warmup === undefined ? undefined : parseDuration(warmup),
    timeoutMs,
  };
}

function refuseDescribingFlags(invocation: InputInvocation, [name]: readonly string[]): void {
  const given = firstGiven(invocation, [...optionNames({ ...COMPOSE_OPTIONS, ...OPENAPI_OPTIONS }), ...REQUEST_FLAGS]);
  if (given === undefined) return;
  if (given.startsWith('app-')) throw new UsageError(`--${given} requires --app`);
  const needed = given in OPENAPI_OPTIONS ? '--openapi' : given in COMPOSE_OPTIONS ? 'a compose file' : 'a compose file or a URL';
  const reason = name === undefined ? '' : `: ${name} has its own system and load`;
  throw new UsageError(
    `--${given} requires ${needed}${reason}${given === 'json' ? '. For a report, write --reporter json' : ''}`,
  );
}

type SystemAndTraffic = Pick<DescribedInputs, 'system' | 'traffic'>;

async function readProject(invocation: InputInvocation, files: readonly string[], load?: NamedLoad): Promise<SystemAndTraffic> {
  const app = readApp(invocation);
  if (load === undefined)
    throw new UsageError(
      `${files.length === 0 ? '--app' : 'a compose file'} requires --url, such as --url /orders, or --script, --openapi or --har, to say what to request${app === undefined ? `. ${adviseScenario(files)}` : ''}`,
    );
  const stray = files.length === 0 ? firstGiven(invocation, ['compose-profile', 'without']) : undefined;
  if (stray !== undefined) throw new UsageError(`--${stray} requires a compose file. Name one, or leave out --${stray}`);
  if (files.length > 1 && files.some(isFolder))
    throw new UsageError(`name compose files or one folder, not ${files.join(' and ')}`);
  const port = wholeNumber(invocation, 'port', 1, 65_535);
  const service = text(invocation, 'service') ?? (app?.command && APP);
  if (port !== undefined && service === undefined) throw new UsageError('--port requires --service or --app');
  const namesIn = (flag: 'compose-profile' | 'without'): string[] =>
    list(invocation, flag).flatMap((names) => names.match(/[^\s,]+/g) ?? []);
  const system: ComposeInput = {
    kind: 'compose',
    files,
    service,
    port,
    ...(app && { app }),
    profiles: namesIn('compose-profile'),
    without: namesIn('without'),
    setup: list(invocation, 'setup').map((each) => parseSetupCommand(each)),
  };
  const traffic = await readTraffic(invocation, load);
  const misnamed = files.flatMap((file) => describeMisnamedFile(file) ?? []);
  if (misnamed.length > 0) throw new ScenarioError(misnamed);
  return { system, traffic };
}

function readApp(invocation: InputInvocation): ComposeInput['app'] {
  const [command, network] = [text(invocation, 'app'), text(invocation, 'app-network')];
  if (!startsOnHost(invocation) && network !== undefined) throw new UsageError('--app-network requires --app');
  if (command?.trim() === '')
    throw new UsageError("--app takes the command that starts the application, such as --app 'npm start'");
  if (network !== undefined && network !== 'private' && network !== 'shared')
    throw new UsageError(`--app-network takes private or shared, not '${network}'`);
  const files = text(invocation, 'app-files');
  if (!startsOnHost(invocation) && files !== undefined) throw new UsageError('--app-files requires --app');
  if (files !== undefined && files !== 'overlay' && files !== 'copy' && files !== 'shared')
    throw new UsageError(`--app-files takes overlay, copy or shared, not '${files}'`);
  if (!startsOnHost(invocation)) return undefined;
  return { ...(command !== undefined && { command }), ...(network && { network }), ...(files && { files }) };
}

/** The error omits the value, which may have a password. */
export function parseSetupCommand(value: string, flag = '--setup', example = 'npm run migrate'): SetupCommand {
  const [, service, command] = /^\s*([\w.-]+):\s*(\S.*)$/s.exec(value) ?? [];
  if (service === undefined || command === undefined)
    throw new UsageError(
      `${flag} takes a service, a colon and a command, such as ${flag} 'api: ${example}'. The service of --app is called app`,
    );
  return { service, command };
}

async function readRunning(invocation: InputInvocation, given: string | undefined, load?: NamedLoad): Promise<SystemAndTraffic> {
  const [value = ''] = load?.values ?? [];
  // The server that a saved document or recording names is often production, so the user must name the system.
  const address = given ?? (load?.kind === 'openapi' && /^https?:/i.test(value) ? URL.parse(value)?.origin : undefined);
  if (address === undefined)
    throw new UsageError(
      `--${load?.kind} is only the load. Name the system too: a compose file, its folder, a URL such as http://localhost:3000, or a command such as --app 'npm start'`,
    );
  const url = URL.parse(/^https?:/i.test(address) ? address : `http://${address}`);
  if (url === null) throw new UsageError(`'${shownUrl(address)}' is not a URL such as http://localhost:3000`);
  if (url.username + url.password !== '') throw new UsageError('give the credentials with --user NAME:PASSWORD, not in the URL');
  const stray = firstGiven(invocation, optionNames(COMPOSE_OPTIONS));
  if (stray === 'app')
    throw new UsageError(
      `--app starts the application, but ${url.origin} names one that is already running. Leave out --app, or give only the path: --url /orders`,
    );
  if (stray !== undefined)
    throw new UsageError(
      `--${stray} requires a compose file: ${url.origin} is already running. Leave out --${stray}, or name the compose file in place of the URL`,
    );
  if (load === undefined) {
    const traffic = await readTraffic(invocation, { kind: 'url', values: [url.pathname + url.search] });
    return { system: { kind: 'running', baseUrl: url.origin }, traffic };
  }
  if (url.search !== '') throw new UsageError(`with --${load.kind}, the URL names only the system: leave out its query`);
  const baseUrl = url.origin + url.pathname.replace(/\/+$/, '');
  if (load.kind === 'script' && baseUrl !== `http://${url.host}`)
    throw new UsageError(
      `a script chooses its own scheme and paths. Run it alone, and set the variable that it reads: npx --no-install windtunnel run ${value} -e BASE_URL=${shownUrl(baseUrl)}`,
    );
  return { system: { kind: 'running', baseUrl }, traffic: await readTraffic(invocation, load) };
}

async function readTraffic(invocation: InputInvocation, { kind, values }: NamedLoad): Promise<TrafficInput> {
  const ofOpenApi = kind === 'openapi' ? undefined : firstGiven(invocation, optionNames(OPENAPI_OPTIONS));
  if (ofOpenApi !== undefined) throw new UsageError(`--${ofOpenApi} requires --openapi`);
  if (kind === 'url') {
    const wrong = values.find((url) => !url.startsWith('/'));
    if (wrong !== undefined)
      throw new UsageError(
        `--url takes a path such as /orders, not '${shownUrl(wrong)}': the host comes from the system. To choose another, use --service and --port, or -H 'Host: NAME'`,
      );
    const request = await readRequest(invocation);
    return { kind, requests: [...new Set(values)].map((url) => ({ ...request, url })) };
  }
  const stray = firstGiven(invocation, kind === 'script' || kind === 'tests' ? REQUEST_FLAGS : optionNames(URL_OPTIONS));
  if (stray !== undefined)
    throw new UsageError(`--${stray} applies only to --url; leave it out, because --${kind} defines its own requests`);
  if (kind === 'tests') return { kind };
  const [path = ''] = values;
  const isFile = existsSync(path) && !isFolder(path);
  if (kind !== 'openapi' && !isFile)
    throw new UsageError(`--${kind} names ${path}, which is not a file: correct the path, which starts from the current folder`);
  if (kind === 'script') return { kind, path };
  const { headers = {} } = await readRequest(invocation);
  if (kind === 'har') return { kind, path, headers };
  return { kind, place: path, isServed: path.startsWith('/') && !isFile, choices: readOpenApiOptions(invocation), headers };
}

/** Call this only once, because a body may come from standard input. */
async function readRequest(invocation: InputInvocation): Promise<HttpWorkload> {
  const { httpRequest } = await import('../commands/http.ts');
  const options = Object.fromEntries(REQUEST_FLAGS.map((name) => [name, invocation.options[name]]));
  const { workload } = await httpRequest('http://localhost/', { ...invocation, options } as Parameters<typeof httpRequest>[1]);
  return workload as HttpWorkload;
}

/** For commands that start and stop the system. @param reason says why the command must do so @throws UsageError */
export function refuseRunningSystem(inputs: Inputs, reason: string): void {
  if (inputs.kind === 'described' && inputs.system.kind === 'running')
    throw new UsageError(
      `${reason}, so it cannot use ${shownUrl(inputs.system.baseUrl)}, which is already running. Name its compose file, or give its command with --app`,
    );
}
