// A script that one thread has loaded: its options, loads and thresholds, and the source of its users.

import { errorMessage } from '../../runtime/error-message.ts';
import { shortPath } from '../../runtime/folders.ts';
import { secretsOfEnvironment } from '../../runtime/hidden-values.ts';
import { rememberSecrets } from '../../runtime/secrets.ts';
import { ScenarioError } from '../options/options.ts';
import { stackOf } from '../workloads/function-errors.ts';
import { ScriptAddresses } from './addresses.ts';
import { givenNames, optionVariables, scriptFlagsOf } from './given-variables.ts';
import { readJobSettings } from './job-settings.ts';
import type { K6ScriptOptions } from './script-options.ts';
import { ScriptFiles } from './loading/files.ts';
import { ScriptError } from './loading/parse.ts';
import { deriveScenarios, readLoads, type ScriptLoad, overrideOptions } from './loads.ts';
import { loadCssSelect } from './modules/html/css-selector.ts';
import { BUILT_INS, loadProtocols } from './modules/registry.ts';
import { describeIgnoredVariables, optionsOfEnvironment, readOptions, type WrittenOptions } from './options.ts';
import { SeriesIndex } from './series.ts';
import { SharedState } from './shared-state.ts';
import { parseSeries, readThresholds } from './thresholds.ts';
import { UserPool } from './user-pool.ts';
import { ScriptUser } from './user.ts';
import { OUTSIDE_LOADS, type ValidScript } from './valid-script.ts';

export class LoadedScript extends SharedState {
  readonly loads: readonly ScriptLoad[];
  readonly valid: Omit<ValidScript, 'isAlone'>;
  readonly users: UserPool;
  readonly hasSetup: boolean;
  readonly hasTeardown: boolean;

  /** Reads the script, and runs its modules once to get its options. @throws ScenarioError */
  static async load(path: string, options: K6ScriptOptions, isQuiet: boolean): Promise<LoadedScript> {
    // The script's top level may log a key before there is a scenario whose secrets a run would remember.
    rememberSecrets(secretsOfEnvironment({ ...process.env, ...options.env }));
    const files = loading(
      path,
      undefined,
      () => new ScriptFiles(path, BUILT_INS, path === scriptFlagsOf(process.env).stdinPath ? process.cwd() : undefined),
    );
    // A file that is loaded with `require` is not known yet, and may need any protocol.
    await loadProtocols((specifier) => files.includes(specifier) || files.requiresFiles);
    return new LoadedScript(path, files, options, isQuiet);
  }

  private constructor(path: string, files: ScriptFiles, { env, addresses = {} }: K6ScriptOptions, isQuiet: boolean) {
    const variables = { ...optionVariables(process.env), ...env };
    const settings = readJobSettings(variables);
    const flags = scriptFlagsOf(process.env);
    const given = Object.fromEntries(givenNames(process.env).map((name) => [name, process.env[name]]));
    super(files, { ...(settings.includesSystemVariables ? process.env : given), ...env }, settings);
    this.isQuiet = isQuiet;
    const { exports } = loading(path, this.files, () => this.createHookUser());
    this.isQuiet = false;
    // Loading a package in an iteration would delay the requests of all users.
    if (['html', 'parseHTML', 'submitForm', 'clickLink'].some((name) => this.files.mentions(name))) loadCssSelect();
    const problems: string[] = [];
    const notes = [...this.loadingNotes, ...describeIgnoredVariables(variables)];
    const written = overrideOptions(flags.config ?? {}, (exports['options'] ?? {}) as WrittenOptions);
    const overrides = { ...optionsOfEnvironment(variables) };
    if (flags.tags !== undefined) overrides['tags'] = { ...((overrides['tags'] ?? written['tags']) as object), ...flags.tags };
    const scenarios = deriveScenarios(written, overrides, problems, notes);
    const isExported = (name: string): boolean => typeof exports[name] === 'function';
    this.options = readOptions({ ...written, ...overrides }, problems, notes);
    this.consolidatedOptions = { ...overrideOptions(written, overrides), scenarios };
    this.loads = readLoads(scenarios, problems);
    problems.push(...this.loads.filter(({ exec }) => !isExported(exec)).map(describeMissingFunction));
    const { series, thresholds } = readThresholds(settings.noThresholds ? {} : written['thresholds'], this.metrics, problems);
    if (problems.length > 0) throw new ScenarioError(problems.map((problem) => `${shortPath(path)}: ${problem}`));

    this.hasSetup = isExported('setup') && !this.options.noSetup;
    this.hasTeardown = isExported('teardown') && !this.options.noTeardown;
    this.hasSummary =
      settings.summaryMode !== 'disabled' && (isExported('handleSummary') || settings.summaryExport !== undefined);
    const summarised = this.hasSummary ? [...this.metrics.keys(), 'http_req_duration{expected_response:true}'] : [];
    const further = summarised.filter((name) => !series.some((each) => each.name === name));
    const all = [...series, ...further.map((name) => parseSeries(name, this.metrics))];
    this.series = new SeriesIndex(all, settings.outputs.length > 0);
    this.addresses = new ScriptAddresses(addresses, this.options);
    this.maxUsers = Math.max(...this.loads.map(({ firstUser, users }) => firstUser + users));
    const summaryStats = this.hasSummary ? this.options.summaryTrendStats : undefined;
    this.users = new UserPool(this, this.loads);
    const { tags } = this.options;
    this.valid = {
      loads: this.loads.map(({ name }) => name),
      tags: {
        [OUTSIDE_LOADS]: tags,
        ...Object.fromEntries(this.loads.map((load) => [load.name, { ...tags, scenario: load.scenario, ...load.tags }])),
      },
      series: all,
      thresholds,
      summaryStats,
      columns: this.consolidatedOptions['summaryTrendStats'] === undefined ? undefined : this.options.summaryTrendStats,
      metrics: Object.fromEntries(this.metrics),
      outputs: settings.outputs,
      maxUsers: this.maxUsers,
      drawsNumbers: ['random', 'randomIntBetween', 'randomItem', 'randomString'].some((name) => this.files.mentions(name)),
      notes,
    };
  }

  /** Makes the user with the number 0, which reads the options, or runs `setup`, `teardown` or `handleSummary`. */
  createHookUser(): ScriptUser {
    return new ScriptUser(this, BUILT_INS, 0);
  }
}

function describeMissingFunction({ exec, scenario }: ScriptLoad): string {
  return exec === 'default'
    ? `it must export a default function, for the scenario '${scenario}'`
    : `options.scenarios.${scenario}.exec names '${exec}', which is not an exported function`;
}

/** Turns the errors of reading or running a script's modules into a ScenarioError with their places. */
function loading<T>(path: string, files: ScriptFiles | undefined, load: () => T): T {
  try {
    return load();
  } catch (thrown) {
    const errors = thrown instanceof AggregateError ? (thrown.errors as unknown[]) : [thrown];
    const problems = errors.map((error) => {
      if (error instanceof ScriptError) return error.message;
      files?.mapStack(error);
      const place = error instanceof Error ? /[^\s(]+:\d+:\d+/.exec(stackOf(error) ?? '')?.[0] : undefined;
      return `${place ?? shortPath(path)}: ${errorMessage(error)}`;
    });
    throw new ScenarioError(problems, { cause: thrown });
  }
}
