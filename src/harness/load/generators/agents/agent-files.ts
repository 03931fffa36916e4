// Collects the scenario files that remote generators need: its module with all imports, and the files that its loads name. For
// installed packages it collects only the names and versions.

import { readFileSync, realpathSync, statSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { attempt } from '../../../../runtime/attempt.ts';
import { IS_CHECKOUT, packageFolder, SOURCE_FOLDER } from '../../../../runtime/package-files.ts';
import { usedAliases } from '../../../../runtime/user-modules.ts';
import { sum } from '../../../../runtime/sum.ts';
import { executors } from '../../../workloads/executors/registry.ts';
import { publishedFiles } from '../../../systems/packaging/installed-packages.ts';
import { type ImportedPackage, userImports } from '../../../systems/packaging/user-imports.ts';
import { type ValidWorkload, workloadKind, workloadKinds } from '../../../workloads/registry.ts';
import { folderOf, hasFunctions, type ValidScenario } from '../../../scenario/valid-scenario.ts';
import { clientFiles } from '../../../workloads/clients/options.ts';
import { loadFilesAt, pathsOfLoad } from '../../../workloads/users/options.ts';
import { GeneratorError } from '../generator.ts';
import { MAX_MESSAGE_BYTES, type ShippedFile, type ShippedPackage } from './agent-protocol.ts';
import { filesOfScript } from '../../../scenario/discover.ts';
import { variablesForAgents } from '../../../k6/given-variables.ts';

/** Prefix that marks a path as relative to the run's folder on the agent. Only the agent knows where that folder is. */
const RUN_FOLDER = 'run-folder:';
/** Prefix of the name of a scenario in the bundle. It cannot be sent without the bundle, so the agent loads its own copy. */
const BUNDLED_SCENARIO = 'bundled-scenario:';

/** Size limit for all files together. They go in one message, which also needs room for their paths. */
const MAX_BYTES = MAX_MESSAGE_BYTES - 2 ** 20;

export interface Shipment {
  readonly files: readonly ShippedFile[];
  readonly packages: readonly ShippedPackage[];
  /** The scenario, with its paths rewritten for the agent. */
  readonly scenario: ValidScenario;
}

/**
 * Collects the files and packages to send to agents.
 * @throws GeneratorError if the files are too large; PackagingError
 */
export async function shipmentOf(scenario: ValidScenario): Promise<Shipment> {
  const entries = [scenario.module, scenario.basedOn].filter((path) => path !== undefined).map(asLoaded);
  const ofScript = await filesOfScript(scenario);
  const ofNode = entries.filter((path) => !ofScript.includes(path));
  const { modules, packages } =
    isModuleNeeded(scenario) && ofNode.length > 0 ? userImports(ofNode) : { modules: [], packages: [] };
  const ofLinked = packages
    .filter(({ isLinked }) => isLinked)
    .flatMap((found) => ['package.json', ...publishedFiles(found)].map((path) => join(found.folder, path)));
  // Include the package.json files, because they tell ES modules from CommonJS, and define imports that begin with '#'.
  const manifests = modules.flatMap((path) => findPackageJSON(pathToFileURL(path)) ?? []);
  const beside = (path: string) => resolve(folderOf(scenario.basedOn ?? scenario.module), path);
  const ofLoads = await listLoadFiles(scenario);
  const paths = [...new Set([...modules, ...ofScript, ...manifests, ...ofLinked, ...ofLoads].map((path) => resolve(path)))];
  checkSize(paths);
  const root = commonFolder([...entries, ...paths]);
  const below = (path: string) => relative(root, resolve(path)).split(sep).join('/');
  const there = (path: string) => RUN_FOLDER + below(path);
  const moved = (workload: ValidWorkload): unknown => workloadKind(workload.kind).files?.moved(workload, there) ?? workload;
  const loads = Object.entries(scenario.loads).map(([name, load]) => [
    name,
    {
      ...load,
      workload: moved(load.workload),
      ...(load.inputs && { inputs: loadFilesAt(load.inputs, (path) => there(beside(path))) }),
    },
  ]);
  const files = [
    ...paths.map((path) => ({ path, content: readFileSync(path) })),
    ...(modules.length === 0 ? [] : [...aliasFiles(), ...linkToUs(root, paths)]),
  ];
  return {
    files: files.map(({ path, content }) => ({ path: below(path), content })),
    packages: packages.map((found) => shipped(found, below)),
    scenario: {
      ...scenario,
      ...(scenario.module !== undefined && { module: bundledName(scenario.module) ?? there(asLoaded(scenario.module)) }),
      ...(scenario.script && { script: { ...scenario.script, variables: variablesForAgents(process.env) } }),
      ...(scenario.clients && { clients: clientFiles.moved(scenario.clients, there) }),
      loads: Object.fromEntries(loads) as ValidScenario['loads'],
    },
  };
}

/** Returns the paths that a scenario's workloads, data and clients name. */
export async function listLoadFiles({ loads, clients = {}, module, basedOn = module }: ValidScenario): Promise<string[]> {
  const all = Object.values(loads);
  const ofWorkloads = await Promise.all(
    all.map(async ({ workload }) => workloadKind(workload.kind).files?.paths(workload) ?? []),
  );
  const ofData = all.flatMap(({ inputs }) => pathsOfLoad(inputs).map((path) => resolve(folderOf(basedOn), path)));
  return [...ofWorkloads.flat(), ...ofData, ...(await clientFiles.paths(clients))];
}

function bundledName(module: string): string | undefined {
  const isBundled = !IS_CHECKOUT && dirname(module) === packageFolder('scenarios');
  return isBundled ? BUNDLED_SCENARIO + basename(module, '.js') : undefined;
}

/** Resolves symbolic links, because Node identifies a module by its real path. */
function asLoaded(module: string): string {
  return attempt(() => realpathSync(module)) ?? module;
}

function checkSize(paths: readonly string[]): void {
  const files = paths.map((path) => ({ path, bytes: statSync(path).size })).toSorted((a, b) => b.bytes - a.bytes);
  const bytes = sum(files, (file) => file.bytes);
  if (bytes <= MAX_BYTES) return;
  const size = `${(bytes / 2 ** 20).toFixed(1)} MiB, but the limit for agents is ${MAX_BYTES / 2 ** 20} MiB`;
  throw new GeneratorError(
    `the scenario's files total ${size}; the largest is ${files[0]?.path}. Make it smaller, or run without agents`,
  );
}

/**
 * Whether generators must load the scenario's module. They need the module only for its code, because everything else is sent as
 * data.
 */
function isModuleNeeded({ loads, hooks }: ValidScenario): boolean {
  const hasCode = ({ executor, workload }: ValidScenario['loads'][string]) =>
    hasFunctions(workload) || !executors.isBuiltIn(executor) || !workloadKinds.isBuiltIn(workload.kind);
  return hooks !== undefined || Object.values(loads).some(hasCode);
}

function shipped(found: ImportedPackage, below: (path: string) => string): ShippedPackage {
  const { name, version, isEager, foundAt, folder, isLinked } = found;
  const path = below(foundAt).startsWith('../') ? `node_modules/${name}` : below(foundAt);
  return { name, version, path, isEager, shippedTo: isLinked ? below(folder) : undefined };
}

/**
 * Generates a tsconfig.json for each folder that uses aliases. The user's own tsconfig.json is not sent, because it may extend
 * other files.
 */
function aliasFiles(): ShippedFile[] {
  return [...usedAliases()].map(([folder, found]) => {
    const paths = Object.entries(found).map(([specifier, path]) => [specifier, [`./${relative(folder, path)}`]] as const);
    const content = Buffer.from(JSON.stringify({ compilerOptions: { paths: Object.fromEntries(paths) } }));
    return { path: join(folder, 'tsconfig.json'), content };
  });
}

/**
 * Returns a link to the agent's Windtunnel folder, because scenarios in a checkout of Windtunnel import Windtunnel's modules by
 * path.
 */
function linkToUs(root: string, paths: readonly string[]): ShippedFile[] {
  const way = relative(root, SOURCE_FOLDER).split(sep);
  // Make no link if Windtunnel is outside the root. Make no link if Windtunnel is an installed package, because the agent links
  // packages already. Make no link if a file to send lies inside Windtunnel's folder, because no file may be written through a
  // link.
  if (way.includes('..') || way.includes('node_modules') || paths.some((path) => path.startsWith(SOURCE_FOLDER))) return [];
  return [{ path: SOURCE_FOLDER, content: 'windtunnel' }];
}

/** Returns `data` with each marked path replaced by the real one. @param folder the run's folder on the agent */
export function located<T>(data: T, folder: string): T {
  if (typeof data === 'string') return locatePath(data, folder) as T;
  if (Array.isArray(data)) return data.map((each: unknown) => located(each, folder)) as T;
  if (typeof data !== 'object' || data === null || Object.getPrototypeOf(data) !== Object.prototype) return data;
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, located(value, folder)])) as T;
}

function locatePath(text: string, folder: string): string {
  if (text.startsWith(RUN_FOLDER)) return join(folder, text.slice(RUN_FOLDER.length));
  if (!text.startsWith(BUNDLED_SCENARIO)) return text;
  return join(packageFolder('scenarios'), basename(text.slice(BUNDLED_SCENARIO.length)) + (IS_CHECKOUT ? '.ts' : '.js'));
}

function commonFolder(paths: readonly string[]): string {
  const [first = process.cwd(), ...others] = paths.map((path) => dirname(path));
  return others.reduce((common, folder) => {
    let shared = common;
    while (relative(shared, folder).startsWith('..')) shared = dirname(shared);
    return shared;
  }, first);
}
