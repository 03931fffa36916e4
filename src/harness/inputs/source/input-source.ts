// Writes a system and its load as the source of a scenario. `init` saves this source, and the other commands run it.

import { basename, dirname, resolve, sep } from 'node:path';
import { durationText } from '../../../runtime/duration.ts';
import { hidePathSecrets } from '../../../runtime/hidden-values.ts';
import type { HttpWorkload } from '../../scenario/scenario.ts';
import { plural } from '../../../runtime/numbers.ts';
import { pathFromModule } from '../../../runtime/real-path.ts';
import { writeRecordedFlow } from '../har/flow-source.ts';
import type { Recording } from '../har/recording.ts';
import { type Field, listOf, objectOf } from './literals.ts';
import type { OpenApiFlow } from '../openapi/openapi-flow.ts';
import { PACKAGE } from './scenario-file.ts';
import { asScenarioName } from '../../result/routes/scenario-names.ts';
import { property, quote } from './scenario-source.ts';
import { APP } from '../../systems/kinds/compose/app/options.ts';
import { isFolder } from '../compose/compose-files.ts';
import { chooseFlowRate } from '../openapi/trial/flow-rate.ts';
import type { ComposeInput, DescribedInputs, RequestHeaders, SizeInput, SystemInput, TrafficInput } from '../inputs.ts';
import { USUAL_DURATION_MS, USUAL_TIMEOUT_MS } from '../inputs.ts';
import { RequestVariables } from './request-variables.ts';

/** A load whose document or recording has been read. */
export type ResolvedTraffic =
  | Extract<TrafficInput, { kind: 'url' | 'script' | 'tests' }>
  | { readonly kind: 'openapi'; readonly flow: OpenApiFlow; readonly headers: RequestHeaders }
  | { readonly kind: 'har'; readonly recording: Recording; readonly headers: RequestHeaders };

export interface ResolvedInputs extends Pick<DescribedInputs, 'system' | 'size' | 'tests'> {
  readonly traffic: ResolvedTraffic;
  /** Whether `run` surveys the system, which then gets more requests than those of its load. Default false. */
  readonly isSurveyed?: boolean;
}

export interface InputSource {
  readonly source: string;
  /** Values that may be secret, which the source reads from the environment. */
  readonly values: RequestVariables['values'];
  /** Other environment variables that must be set. */
  readonly variables: readonly string[];
}

interface LoadSource {
  readonly description: string;
  /** Options of the scenario, with its loads. */
  readonly options: readonly Field[];
  readonly imports?: readonly string[];
  readonly declarations?: string;
  readonly variables?: readonly string[];
}

interface SourceContext extends ResolvedInputs {
  readonly secrets: RequestVariables;
  readonly writePath: (path: string) => string;
}

/** An open loop may have users for this many seconds of arrivals, because iterations pile up during an outage. */
const BACKLOG_SECONDS = 60;
const MAX_BACKLOG_VUS = 10_000;

export function nameScenario(system: SystemInput): string {
  if (system.kind === 'running') return asScenarioName(new URL(system.baseUrl).host) || 'service';
  const [first = '.'] = system.files;
  return asScenarioName(basename(resolve(isFolder(first) ? first : dirname(first)))) || 'compose';
}

/**
 * Returns the source of a module at `file`.
 * @param module import path of `defineScenario`
 */
export function writeInputSource(inputs: ResolvedInputs, file: string, module = PACKAGE): InputSource {
  const { system, traffic, size } = inputs;
  const secrets = new RequestVariables();
  const writePath = (path: string): string => quote(pathFromModule(file, path).split(sep).join('/') || '.');
  const context = { ...inputs, secrets, writePath };
  const { description, options, imports = [], declarations = '', variables = [] } = writeLoads(context);
  // With the 60 s of a script, each row of `resilience` would wait that long for a request that hangs.
  const usualTimeoutMs = traffic.kind === 'script' || traffic.kind === 'openapi' ? USUAL_TIMEOUT_MS : undefined;
  const scenario = objectOf([
    ['name', quote(nameScenario(system) + (traffic.kind === 'tests' ? '-tests' : ''))],
    ['description', quote(description)],
    ['system', system.kind === 'compose' ? writeCompose(system, context) : writeExternal(system.baseUrl, traffic)],
    ...optional('passes', inputs.isSurveyed === true ? 'both' : undefined, quote),
    ...optional('warmup', size.warmupMs, writeDuration),
    ...optional('operationTimeout', size.timeoutMs ?? usualTimeoutMs, writeDuration),
    ...options,
  ]);
  const names = [system.kind === 'compose' ? 'compose' : 'external', 'defineScenario', ...imports].toSorted();
  const leftOut = traffic.kind === 'openapi' ? traffic.flow.leftOut : [];
  const paragraphs = [
    `import { ${names.join(', ')} } from ${quote(module)};`,
    declarations.trim(),
    secrets.writeDeclarations().trim(),
    `export default defineScenario(${scenario});`,
    leftOut.map(({ operation, reason }) => `// ${operation} is left out: ${reason}`).join('\n'),
  ];
  return { source: `${paragraphs.filter(Boolean).join('\n\n')}\n`, values: secrets.values, variables };
}

function writeCompose({ files, service, port, profiles, without, setup, app }: ComposeInput, context: SourceContext): string {
  const paths = files.map(context.writePath);
  // With a port alone, the other services would not count as under test.
  const owner = app?.command === undefined ? service : APP;
  const tests = context.traffic.kind === 'tests' ? context.tests : undefined;
  const services = owner === undefined || port === undefined ? '{}' : `{ ${property(owner)}: { port: ${port}, job: false } }`;
  const commands = setup.map(
    (each) => `{ service: ${quote(each.service)}, command: ${context.secrets.writeCommand(each.command)} }`,
  );
  const isConfined = context.traffic.kind === 'openapi' && context.traffic.flow.needsConfinement;
  const lists = Object.entries({ profiles: profiles.map(quote), without: without.map(quote), setup: commands });
  const more = objectOf([
    ...optional('app', (app?.command ?? tests) === undefined ? undefined : { ...app }, ({ command, network, files: appFiles }) =>
      objectOf([
        ...optional('command', command, (each) => context.secrets.writeCommand(each, 'APP_COMMAND')),
        ...optional('tests', tests?.command, (each) => context.secrets.writeCommand(each, 'TESTS_COMMAND')),
        ...optional('testsTimeout', tests?.timeoutMs, writeDuration),
        ...optional('testsWait', tests?.maxWaitMs, writeDuration),
        ...optional('testFiles', tests?.files, (paths) => listOf('[', paths.map(quote), ']')),
        ['cwd', context.writePath('.')],
        ...optional('network', network, quote),
        ...optional('files', appFiles, quote),
      ]),
    ),
    ...optional('requestsTo', service, quote),
    ...lists.filter(([, items]) => items.length > 0).map(([name, items]): Field => [name, listOf('[', items, ']')]),
    ...optional('outsideServers', isConfined ? 'blocked' : undefined, quote),
    ...optional('ports', files.length > 0 ? 'free' : undefined, quote),
  ]);
  return `compose(${paths.length === 1 ? paths.join() : `[${paths.join(', ')}]`}, ${services}, ${more})`;
}

/** A script's requests to this machine go to the system's service. The other loads have the URL themselves. */
function writeExternal(baseUrl: string, { kind }: ResolvedTraffic): string {
  const { hostname, port } = new URL(baseUrl);
  return kind === 'script' ? `external({ services: { server: [${quote(`${hostname}:${port || 80}`)}] } })` : 'external()';
}

function writeLoads(context: SourceContext): LoadSource {
  const { traffic } = context;
  if (traffic.kind === 'tests')
    return {
      description: "The requests of the project's own tests, one at a time.",
      options: [['loads', '{}']],
    };
  if (traffic.kind === 'url') return writeRequests(traffic.requests, context);
  if (traffic.kind === 'script') return writeScript(traffic.path, context);
  if (traffic.kind === 'har') return writeRecording(traffic.recording, traffic.headers, context);
  const { operations, leftOut, workload } = traffic.flow;
  return {
    ...traffic.flow,
    description: `Users call ${operations.length} of ${plural(operations.length + leftOut.length, 'operation')} of an OpenAPI document.`,
    options: [
      writeClients(context.secrets.writeHeaders(traffic.headers), context),
      ['loads', objectOf([['users', writeLoad(workload, context.size, operations.length)]])],
    ],
  };
}

/** Each URL is a load of its own, so that the survey of `resilience` can run it alone. */
function writeRequests(requests: readonly HttpWorkload[], { system, size, secrets }: SourceContext): LoadSource {
  const baseUrl = system.kind === 'running' ? system.baseUrl : '';
  const loads = requests.map((request, at): Field => {
    const name = `url${at + 1}`;
    const workload = { ...request, url: baseUrl + request.url, ...(request.followRedirects === true && { redirectOrigins: [] }) };
    return [name, writeLoad(secrets.writeWorkload(workload, name), size)];
  });
  const started = system.kind === 'compose' && system.files.length === 0 ? 'an application' : 'a compose project';
  return { description: `Requests to ${hidePathSecrets(baseUrl) || started}.`, options: [['loads', objectOf(loads)]] };
}

function writeScript(path: string, { size, writePath }: SourceContext): LoadSource {
  const env = [...optional('K6_VUS', size.vus, (vus) => `'${vus}'`), ...optional('K6_DURATION', size.durationMs, writeDuration)];
  return {
    description: `The k6 script ${basename(path)}.`,
    imports: ['k6Script'],
    options: [['loads', `k6Script(${writePath(path)}${env.length === 0 ? '' : `, { env: ${objectOf(env)} }`})`]],
  };
}

function writeRecording(recording: Recording, given: RequestHeaders, context: SourceContext): LoadSource {
  const hasOrigin = Object.keys(given).some((name) => name.toLowerCase() === 'origin');
  const host = Object.entries(given).find(([name]) => name.toLowerCase() === 'host')?.[1];
  const { system, secrets, size } = context;
  const known = system.kind === 'running' ? new URL(system.baseUrl).origin : host && `http://${host}`;
  // Some frameworks refuse a form whose header 'origin' differs from its host.
  const origin = known === undefined ? "'http://' + httpEndpoints[0]" : quote(known);
  const flow = writeRecordedFlow(recording, hasOrigin ? [] : [`http.headers['origin'] = ${origin};`]);
  return {
    ...flow,
    description: 'Users repeat a visit that a browser has recorded.',
    options: [
      writeClients(secrets.writeHeaders(given), context, [['connectionsPer', "'iteration'"]]),
      ['loads', objectOf([['visitors', writeLoad(flow.workload, size, recording.visits.length)]])],
    ],
  };
}

function writeClients(
  headers: readonly Field[],
  { system, traffic, secrets }: SourceContext,
  more: readonly Field[] = [],
): Field {
  const http = objectOf([
    ...optional('baseUrl', system.kind === 'running' ? findBaseUrl(system.baseUrl, traffic) : undefined, (url) =>
      secrets.writeUrl(url, 'base_url'),
    ),
    ...optional('headers', headers.length === 0 ? undefined : headers, objectOf),
    ...more,
    ['redirectOrigins', '[]'],
  ]);
  return ['clients', objectOf([['http', http]])];
}

/** Drops a path such as /api/v1 from the system's URL if the document's requests already begin with it. */
function findBaseUrl(baseUrl: string, traffic: ResolvedTraffic): string {
  if (traffic.kind !== 'openapi') return baseUrl;
  const { origin, pathname } = new URL(baseUrl);
  const { basePath, operations } = traffic.flow;
  return operations.every((name) => `${name.replace(/^\S+ /, basePath)}/`.startsWith(`${pathname}/`)) ? origin : baseUrl;
}

/** Writes an open loop, or a closed one if only the users are given. @param requests the requests of one iteration */
function writeLoad(workload: string, size: SizeInput, requests = 1): string {
  const { ratePerSecond, vus, durationMs = USUAL_DURATION_MS, timeoutMs = 0, gracefulStopMs = 0 } = size;
  const rate = ratePerSecond ?? chooseFlowRate(requests);
  const maxVUs = vus ?? Math.min(MAX_BACKLOG_VUS, Math.ceil(Math.max(rate, 0.25) * BACKLOG_SECONDS));
  const executor =
    ratePerSecond === undefined && vus !== undefined
      ? { executor: "'constant-vus'", vus }
      : { executor: "'constant-arrival-rate'", rate, preAllocatedVUs: Math.min(maxVUs, Math.ceil(2 * rate)), maxVUs };
  // The default would cut off the last iterations of a long flow, and count them as failed.
  const stopMs = Math.max(requests > 1 ? 30_000 : 0, timeoutMs, gracefulStopMs);
  const stop = stopMs > 0 && { gracefulStop: writeDuration(stopMs) };
  const options = { ...executor, duration: writeDuration(durationMs), ...stop, workload };
  return objectOf(Object.entries(options).map(([name, value]) => [name, String(value)]));
}

function writeDuration(ms: number): string {
  return quote(durationText(ms));
}

function optional<Value>(name: string, value: Value | undefined, write: (value: Value) => string): Field[] {
  return value === undefined ? [] : [[name, write(value)]];
}
