// Writes the scenario for `windtunnel resilience compose.yaml`, and the notes on it.

import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { attempt } from '../../runtime/attempt.ts';
import { readSavedTextSync } from '../../runtime/saved-text.ts';
import { USUAL_RATE } from '../../harness/explore/resilience/variant.ts';
import type { HttpWorkload } from '../../harness/scenario/scenario.ts';
import { asArgument, asScenarioName, PACKAGE } from '../init/scenario-file.ts';
import { property, quote } from '../init/scenario-source.ts';
import type { OpenApiFlow } from '../init/openapi/openapi-flow.ts';
import { RequestVariables } from './request-variables.ts';

/** The source of the requests to a compose project. */
export type Traffic =
  /** One request for each load. Its `url` is a path. */
  | { readonly requests: readonly HttpWorkload[] }
  /** The path of a k6 script. */
  | { readonly script: string }
  | { readonly openApi: OpenApiFlow };

export interface ComposeLoad {
  /** Compose files, or one folder. */
  readonly files: readonly string[];
  readonly traffic: Traffic;
  readonly service: string | undefined;
  /** The port inside the container of `service`. */
  readonly port: number | undefined;
}

/** The names that Compose looks for in a folder, in its order. */
const USUAL_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];

const MAX_LEFT_OUT = 10;

export function isFolder(path: string): boolean {
  return attempt(() => statSync(path).isDirectory()) === true;
}

/** Whether Compose would find a file in this folder. */
export function hasComposeFile(folder: string): boolean {
  return USUAL_FILES.some((name) => existsSync(join(folder, name)));
}

/** Returns a message if a file with one of the usual names is missing, and its folder has one with another. */
export function describeMisnamedFile(file: string): string | undefined {
  if (!USUAL_FILES.includes(basename(file)) || existsSync(file)) return undefined;
  const usual = USUAL_FILES.map((name) => join(dirname(file), name)).find(existsSync);
  return usual && `there is no file ${file}; did you mean '${usual}'?`;
}

interface LoadSource {
  readonly imports: readonly string[];
  readonly declarations: string;
  /** Options of the scenario, with its loads. */
  readonly options: string;
  readonly variables: RequestVariables['values'];
}

const EXECUTOR = `executor: 'constant-arrival-rate', rate: ${USUAL_RATE}, duration: '10s', preAllocatedVUs: 20`;

/**
 * Returns the source of a module at `file`. The module lies among the results, so it reads values that may be secret from the
 * environment. `variables` has their values.
 */
export function composeScenarioSource(
  { files, traffic, service, port }: ComposeLoad,
  file: string,
): { readonly source: string; readonly variables: RequestVariables['values'] } {
  const pathSource = (path: string): string => quote(relative(dirname(file), resolve(path)));
  const { imports, declarations, options, variables } = loadSource(traffic, pathSource);
  const [first = '.'] = files;
  const paths = files.map(pathSource);
  // With a port alone, the other services would not count as under test.
  const services = service === undefined || port === undefined ? '{}' : `{ ${property(service)}: { port: ${port}, job: false } }`;
  const more = `, ${services}, { ${service === undefined ? '' : `requestsTo: ${quote(service)}, `}ports: 'free' }`;
  const source = `import { ${['compose', 'defineScenario', ...imports].join(', ')} } from ${quote(PACKAGE)};
${declarations}
export default defineScenario({
  name: ${quote(asScenarioName(basename(resolve(isFolder(first) ? first : dirname(first)))) || 'compose')},
  description: 'Requests to a compose project.',
  system: compose(${paths.length === 1 ? paths.join() : `[${paths.join(', ')}]`}${more}),
  ${options},
});
`;
  return { source, variables };
}

function loadSource(traffic: Traffic, pathSource: (path: string) => string): LoadSource {
  if ('requests' in traffic) return requestsSource(traffic.requests);
  if ('script' in traffic) {
    // Each row sets the timeout. The 60 s of a script would be its least value.
    const options = `operationTimeout: '10s',\n  loads: k6Script(${pathSource(traffic.script)})`;
    return { imports: ['k6Script'], declarations: '', options, variables: {} };
  }
  const { imports, declarations, workload } = traffic.openApi;
  const options = `clients: { http: { redirectOrigins: [] } },\n  loads: { users: { ${EXECUTOR}, workload: ${workload.replaceAll('\n', '\n  ')} } }`;
  return { imports, declarations: `${declarations}\n`, options, variables: {} };
}

/** Each URL is a load of its own, so that the survey can run it alone. */
function requestsSource(requests: readonly HttpWorkload[]): LoadSource {
  const variables = new RequestVariables();
  const loads = requests.map((request, at) => {
    const name = `url${at + 1}`;
    const workload = request.followRedirects === true ? { ...request, redirectOrigins: [] } : request;
    return `    ${name}: { ${EXECUTOR}, workload: ${variables.writeWorkload(workload, name)} },`;
  });
  const options = `loads: {\n${loads.join('\n')}\n  }`;
  return { imports: [], declarations: variables.writeDeclarations(), options, variables: variables.values };
}

/** Says which files Compose reads. */
export function describeFiles({ files }: Pick<ComposeLoad, 'files'>): string {
  const [folder = '.'] = files;
  if (!isFolder(folder)) return `Compose reads ${files.join(', ')}.`;
  const saved = attempt(() => readSavedTextSync(join(folder, '.env'))) ?? '';
  if (process.env['COMPOSE_FILE'] !== undefined || /^\s*(export\s+)?COMPOSE_FILE\s*=/m.test(saved))
    return 'Compose reads the files in COMPOSE_FILE.';
  const overrides = USUAL_FILES.map((name) => name.replace('.', '.override.'));
  const found = [USUAL_FILES, overrides].flatMap((names) => names.map((name) => join(folder, name)).find(existsSync) ?? []);
  return hasComposeFile(folder) ? `Compose reads ${found.join(', ')}.` : `Compose reads the file that it finds above ${folder}.`;
}

/** Says which operations of an OpenAPI document have no column, and why. */
export function describeTraffic({ traffic }: ComposeLoad): string[] {
  if (!('openApi' in traffic)) return [];
  const { leftOut, warnings } = traffic.openApi;
  const others = leftOut.length - MAX_LEFT_OUT;
  return [
    ...leftOut.slice(0, MAX_LEFT_OUT).map(({ operation, reason }) => `${operation} is left out: ${reason}.`),
    ...(others > 0 ? [`${others} more are left out. windtunnel init --openapi lists them.`] : []),
    ...warnings.map((warning) => `OpenAPI: ${warning}.`),
  ];
}

/** Names the way on if the flags cannot describe the project or its load. */
export function adviseScenario(files: readonly string[]): string {
  const flags = files.map((file) => `--compose ${asArgument(file)}`).join(' ');
  return `For readiness checks, jobs, logins and other options, write a scenario, and pass that: npx --no-install windtunnel init ${flags}`;
}
