import { existsSync, statSync } from 'node:fs';
import { readdir, realpath } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { known } from '../../runtime/assert.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { importInTime } from '../../runtime/import-in-time.ts';
import type { Random } from '../../runtime/random.ts';
import type { Share } from '../workloads/executors/share.ts';
import { executors } from '../workloads/executors/registry.ts';
import { faultKinds } from '../faults/kinds/registry.ts';
import { reference } from '../systems/kinds/reference/reference.ts';
import { resolved, systemKinds, systemSchema } from '../systems/registry.ts';
import type { SystemData } from '../systems/system-kind.ts';
import type { Check } from '../workloads/checks.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { InterruptedError } from '../../runtime/exit-code.ts';
import { problemsOf, ScenarioError } from '../options/options.ts';
import { bareNumberWarnings } from './bare-numbers.ts';
import type { PreparedUsers } from '../k6/valid-script.ts';
import { percentileWarning } from './thresholds.ts';
import { checkLoadFiles } from './data-consistency.ts';
import type { Scenario } from './scenario.ts';
import { workloadKind, workloadKinds } from '../workloads/registry.ts';
import { peek } from '../../runtime/peek.ts';
import type { System } from '../systems/registry.ts';
import { validateScenario } from './validate.ts';
import type { ValidScenario } from './valid-scenario.ts';
import { isVariant, varied } from './variant.ts';
import type { SummaryInput } from './script/handle-summary.ts';
import { isScriptReference } from './script/k6-script.ts';
import { isK6Script } from '../k6/recognise.ts';
import type { ScriptScenario } from './script/to-scenario.ts';
import { USE_SCENARIO_FILE } from './remedies.ts';

/** Matches scenario modules: TypeScript in a checkout, JavaScript in the built package. Excludes declarations and tests. */
const MODULE = /^(?!.*\.(?:d|test)\.[cm]?[jt]s$)(.+)\.[jt]s$/;

/** Returns the sorted names of the scenarios in a folder. Throws ScenarioError if the folder cannot be read. */
export async function listScenarios(folder: string): Promise<string[]> {
  const files = await filesByName(folder);
  return [...files.keys()].sort();
}

/**
 * Loads and validates scenarios, in the given order. A name stands for a module in `folder`.
 * Anything with a '/' or an ending such as .ts or .js is a path relative to the working directory.
 * @param system for the files that name no system. Default: the reference cluster
 * @throws ScenarioError for unknown names, modules that fail or have no default export, invalid
 * scenarios, wrong gRPC methods or requests, and two scenarios with the same name
 */
export async function loadScenarios(names: readonly string[], folder: string, system?: System): Promise<ValidScenario[]> {
  const scenarios: ValidScenario[] = [];
  for (const name of names) {
    const scenario = await (isPath(name) ? loadScenarioFile(resolve(name), name, system) : loadNamed(name, folder));
    if (scenarios.some((other) => other.name === scenario.name))
      throw new ScenarioError([
        `two scenarios are called '${scenario.name}'; rename one, so that their results can be told apart`,
      ]);
    scenarios.push(scenario);
  }
  return scenarios;
}

async function loadNamed(name: string, folder: string): Promise<ValidScenario> {
  const files = await filesByName(folder);
  const file = files.get(name);
  if (file === undefined) {
    const known = [...files.keys()].sort();
    const there = known.length === 0 ? `there are none in ${folder}` : `there are ${known.join(', ')}`;
    throw new ScenarioError([`no scenario is called '${name}'; ${there}${didYouMean(name, known)}`]);
  }
  const scenario = await loadScenarioFile(join(resolve(folder), file), name);
  if (scenario.name !== name)
    throw new ScenarioError([
      `${join(folder, file)}: the scenario's name must be that of its file ('${name}'), not '${scenario.name}'`,
    ]);
  return scenario;
}

/** @param origin what messages call the file @throws ScenarioError */
export async function loadScenarioFile(path: string, origin: string, system?: System): Promise<ValidScenario> {
  const { exported, basedOn, script } = await importScenario(path, origin);
  const lacksSystem =
    system !== undefined && ['system', 'target', 'cluster'].every((option) => peek(exported, option) === undefined);
  const scenario = await acceptScenario(lacksSystem ? { ...(exported as object), system } : exported, origin, path, basedOn);
  return script === undefined ? scenario : { ...scenario, script };
}

/**
 * Validates a scenario and the files that it names, and prints advice on it. Throws ScenarioError.
 * @param module its file, if it has one
 * @param basedOn the file that has the system, if `module` is a variant
 */
export async function acceptScenario(
  exported: unknown,
  origin: string,
  module?: string,
  basedOn?: string,
): Promise<ValidScenario> {
  // Warnings come before validation, because they explain errors such as a fault that begins within the warm-up.
  for (const warning of bareNumberWarnings(exported)) process.stderr.write(`windtunnel: ${origin}: ${warning}\n`);
  const scenario = validateScenario(exported, origin, module, basedOn);
  for (const { metric, expression } of scenario.thresholds) {
    const warning = percentileWarning(expression);
    if (warning !== undefined) process.stderr.write(`windtunnel: ${origin}: thresholds['${metric}']: ${warning}\n`);
  }
  await checkFiles(scenario, origin);
  return scenario;
}

/** Checks workloads against the files that they name. Throws ScenarioError. */
export async function checkFiles(scenario: ValidScenario, origin: string): Promise<void> {
  const problems: string[] = [];
  const collect = (error: unknown) => {
    if (!(error instanceof ScenarioError)) throw error;
    problems.push(...error.problems.map((problem) => `${origin}: ${problem}`));
  };
  for (const [name, load] of Object.entries(scenario.loads)) {
    await workloadKind(load.workload.kind).checkFiles?.(name, load.workload).catch(collect);
    await checkLoadFiles(name, load, scenario.basedOn ?? scenario.module).catch(collect);
  }
  if (problems.length > 0) throw new ScenarioError(problems);
}

/** Reads the system from another version of a scenario's module. Throws ScenarioError. */
export async function systemIn(path: string): Promise<SystemData> {
  const scenario = (await importInTime(path)).default as Scenario | undefined;
  const parsed = systemSchema.safeParse(scenario?.system ?? reference(), { reportInput: true });
  if (!parsed.success) throw new ScenarioError(problemsOf(parsed.error, `${path}: system`));
  return resolved(parsed.data, path, { folder: dirname(path) });
}

/** Returns the scenario's own checks from its module. Throws ScenarioError. */
export async function checksOf({ name, module, checks }: ValidScenario): Promise<Readonly<Record<string, Check>>> {
  if (Object.keys(checks).length === 0) return {};
  if (module === undefined)
    throw new ScenarioError([`${name}: checks require a scenario that is loaded from a file. ${USE_SCENARIO_FILE}`]);
  return (await scenarioIn(module)).checks ?? {};
}

/** Returns a module's scenario as it is written, before validation. Throws ScenarioError. */
export async function scenarioIn(module: string): Promise<Scenario> {
  return (await importScenario(module, module)).exported as Scenario;
}

/** Calls the `handleSummary` of the scenario's k6 script, and returns notes for the run. */
export async function handleScriptSummary({ module = '' }: ValidScenario, input: SummaryInput): Promise<string[]> {
  const { loaded } = await importScenario(module, module);
  return loaded === undefined ? [] : (await import('./script/handle-summary.ts')).handleSummary(loaded, input);
}

/** Returns the steps that load one generator's users of the scenario's k6 script. @param setup the result of `setup` */
export async function prepareScriptUsers(
  { module = '', loads }: ValidScenario,
  share: Share,
  setup: unknown,
  random: Random,
): Promise<Iterator<PreparedUsers, PreparedUsers>> {
  const { loaded } = await importScenario(module, module);
  return known(loaded, 'the scenario has a script').users.prepare(loads, share, setup, random);
}

/** Returns the paths of the modules and data files of the scenario's k6 script. */
export async function filesOfScript({ module, script }: ValidScenario): Promise<string[]> {
  const { loaded } = script === undefined || module === undefined ? {} : await importScenario(module, module);
  return loaded === undefined ? [] : [...loaded.files.paths, ...loaded.dataFiles.paths];
}

interface ImportedScenario extends Partial<Omit<ScriptScenario, 'exported'>> {
  readonly exported: unknown;
  readonly basedOn?: string;
}

/** Imports a scenario module. A variant is applied to its base scenario. @param variants the variant files that led here */
async function importScenario(path: string, origin: string, variants: readonly string[] = []): Promise<ImportedScenario> {
  if (isK6Script(path)) return (await import('./script/to-scenario.ts')).scenarioOfScript(path);
  const exported = await importDefault(path, origin);
  if (!isVariant(exported)) {
    const hasScript = Object.values((exported as Partial<Scenario> | null)?.loads ?? {}).some(isScriptReference);
    return hasScript
      ? (await import('./script/to-scenario.ts')).expandScript(exported as Scenario, await realpath(path), origin)
      : { exported };
  }
  if (typeof exported.basedOn !== 'string')
    throw new ScenarioError([`${origin}: basedOn must be the path of a scenario's module, such as './my.scenario.ts'`]);
  const own = await realpath(path);
  if (variants.includes(own))
    throw new ScenarioError([
      `${origin}: basedOn is circular: the scenario is based on itself, directly or through others. Let basedOn name a scenario that defines its own system and loads`,
    ]);
  const file = resolve(dirname(own), exported.basedOn);
  const base = await importScenario(file, `${origin}: basedOn ${exported.basedOn}`, [...variants, own]);
  // A variant is one of many runs, or has rules of its own, so it does not write the script's summary over that of another run.
  const script = base.script && {
    ...base.script,
    isAlone: false,
    summaryStats: undefined,
    outputs: [],
    ...('thresholds' in exported && { thresholds: [] }),
  };
  return {
    ...base,
    ...(script && { script }),
    exported: varied(base.exported as Scenario, exported, origin),
    basedOn: base.basedOn ?? file,
  };
}

async function importDefault(path: string, origin: string): Promise<unknown> {
  let module: { readonly default?: unknown };
  try {
    module = await importInTime(path);
  } catch (error) {
    if (error instanceof InterruptedError) throw error;
    throw new ScenarioError([`${origin}: cannot be loaded: ${explainFailedImport(path, error)}`], { cause: error });
  }
  for (const kinds of [systemKinds, faultKinds, executors, workloadKinds]) kinds.register(module, origin);
  if (module.default === undefined)
    throw new ScenarioError([`${origin}: ${basename(path)} must have a default export, made with defineScenario`]);
  return module.default;
}

function explainFailedImport(path: string, error: unknown): string {
  if (!existsSync(path)) return 'there is no such file';
  if (statSync(path).isDirectory()) return 'it is a folder. Name the scenario files in it, or a compose file';
  if (!(error instanceof Error)) return String(error);
  // Node reports the file and line of a syntax error only in the first line of the stack trace.
  const line = error instanceof SyntaxError ? /^.*:(\d+)\n/.exec(error.stack ?? '')?.[1] : undefined;
  return line === undefined ? error.message : `${error.message}, in line ${line}`;
}

async function filesByName(folder: string): Promise<Map<string, string>> {
  let files: string[];
  try {
    files = await readdir(folder);
  } catch (error) {
    throw new ScenarioError(
      [
        `cannot read the folder of scenarios ${folder}: ${errorMessage(error)}. Check that the folder exists, or give the path of a scenario file`,
      ],
      { cause: error },
    );
  }
  return new Map(
    files.flatMap((file) => {
      const name = MODULE.exec(file)?.[1];
      return name === undefined ? [] : [[name, file] as const];
    }),
  );
}

function isPath(name: string): boolean {
  return isAbsolute(name) || name.includes('/') || /\.[cm]?[jt]s$/.test(name);
}
