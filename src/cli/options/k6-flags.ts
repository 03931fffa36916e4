// The flags with which CI jobs call k6. Most stand for a variable of the same name, such as K6_RPS for --rps.

import { appendFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { TerminalOptions } from '../../harness/run/display/terminal-display.ts';
import { optionVariables, SCRIPT_FLAGS, type ScriptFlags, scriptFlagsOf } from '../../harness/k6/given-variables.ts';
import { readJobSettings } from '../../harness/k6/job-settings.ts';
import { parseSwitch } from '../../harness/k6/parse-switch.ts';
import { attempt } from '../../runtime/attempt.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { discardFolder } from '../../runtime/clean-up.ts';
import { firstGiven, flag, grouped, type Invocation, optionNames, type OptionSpecs, readNamedFile } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';

/** A switch of k6 may have a value, as in --no-setup=false. */
const SWITCH = { placeholder: 'true|false', valueIfMatches: /^(true|false)$/ } as const;
const AS_OPTION = "overrides the script's option";
const IGNORED = 'ignored';

const WITH_VARIABLE = {
  out: {
    short: 'o',
    multiple: true,
    placeholder: 'NAME[=FILE]',
    description: 'write every sample as json or csv, or send the metrics by opentelemetry or experimental-prometheus-rw',
  },
  'summary-export': { placeholder: 'FILE', description: "write k6's summary as JSON" },
  'summary-mode': { placeholder: 'NAME', description: 'compact, full or disabled' },
  'no-summary': { ...SWITCH, description: 'disable the summary' },
  'no-thresholds': { ...SWITCH, description: "skip the script's thresholds" },
  'include-system-env-vars': { ...SWITCH, description: 'with false, __ENV has only the variables given with -e' },
  'log-output': { placeholder: 'WHERE', description: 'stderr, stdout, none or file=PATH' },
  'log-format': { placeholder: 'FORMAT', aliases: ['logformat'], description: 'text, raw or json' },
  'console-output': { placeholder: 'FILE', description: 'log to this file' },
  'summary-trend-stats': { placeholder: 'LIST', description: AS_OPTION },
  'summary-time-unit': { placeholder: 'NAME', description: AS_OPTION },
  'insecure-skip-tls-verify': { ...SWITCH, description: AS_OPTION },
  'discard-response-bodies': { ...SWITCH, description: AS_OPTION },
  'no-connection-reuse': { ...SWITCH, description: AS_OPTION },
  'no-vu-connection-reuse': { ...SWITCH, description: AS_OPTION },
  'no-setup': { ...SWITCH, description: AS_OPTION },
  'no-teardown': { ...SWITCH, description: AS_OPTION },
  throw: { short: 'w', description: AS_OPTION },
  rps: { placeholder: 'N', description: AS_OPTION },
  batch: { placeholder: 'N', description: AS_OPTION },
  'batch-per-host': { placeholder: 'N', description: AS_OPTION },
  'max-redirects': { placeholder: 'N', description: AS_OPTION },
  'min-iteration-duration': { placeholder: 'D', description: AS_OPTION },
  'user-agent': { placeholder: 'TEXT', description: AS_OPTION },
  'system-tags': { placeholder: 'LIST', description: IGNORED },
} satisfies OptionSpecs;

export const K6_FLAGS = grouped('k6 scripts', {
  quiet: { short: 'q', description: 'print no progress' },
  'no-color': { ...SWITCH, description: 'print no colours' },
  tag: { multiple: true, placeholder: 'NAME=VALUE', description: 'tag every sample' },
  config: { short: 'c', placeholder: 'FILE', description: "a JSON file of k6 options; the script's own options take precedence" },
  ...WITH_VARIABLE,
  address: { short: 'a', placeholder: 'HOST:PORT', description: "ignored with a note, because k6's REST API is not served" },
  'no-usage-report': { ...SWITCH, description: IGNORED },
  'compatibility-mode': { placeholder: 'NAME', description: IGNORED },
});

/** Alternatives to the flags of k6 that `run` lacks. */
export const OTHER_FLAGS_OF_K6: Readonly<Record<string, string>> = {
  '--http-debug': '--once',
  '--execution-segment': '--agents',
  '--local-ips': '--agents',
  '--traces-output': '--traces',
  '--secret-source': '--env-file, and read the values from __ENV',
  '--linger': '--ui',
};

/** Keys of a configuration file that are settings of the job, with their variables. */
const SETTINGS_IN_CONFIG: Readonly<Record<string, string>> = { out: 'K6_OUT', summaryExport: 'K6_SUMMARY_EXPORT' };

/** Saves a script that comes from standard input, because every thread reads it. Returns the arguments with its path for '-'. */
export async function saveStandardInput(args: readonly string[], cleanup: AsyncDisposableStack): Promise<readonly string[]> {
  if (!args.includes('-')) return args;
  const source = process.stdin.isTTY ? '' : await buffer(process.stdin);
  if (source.length === 0)
    throw new UsageError("'-' reads a k6 script from standard input, which is empty: write run - < script.js");
  const folder = makeTemporaryFolder('script');
  cleanup.defer(() => discardFolder(folder));
  const stdinPath = join(folder, 'stdin.js');
  await writeFile(stdinPath, source);
  process.env[SCRIPT_FLAGS] = JSON.stringify({ stdinPath } satisfies ScriptFlags);
  return args.map((arg) => (arg === '-' ? stdinPath : arg));
}

/** Passes the flags to the scripts that are loaded from now on. @throws UsageError */
export async function passFlagsToScripts(invocation: Invocation<typeof K6_FLAGS>): Promise<void> {
  const { options } = invocation;
  const environment = optionVariables(process.env);
  const path = options.config ?? environment['K6_CONFIG'];
  // `collectors` has the token for k6's cloud.
  const { collectors: _collectors, ...config } = path ? await readConfig(path) : {};
  const variables: Record<string, string> = {};
  for (const [key, name] of Object.entries(SETTINGS_IN_CONFIG)) {
    if (config[key] && !environment[name]) variables[name] = [config[key]].flat().map(String).join();
    delete config[key];
  }
  for (const name of optionNames(WITH_VARIABLE)) {
    const [value, isSwitch] = [options[name], 'valueIfMatches' in WITH_VARIABLE[name]];
    if (value !== undefined)
      variables[`K6_${name.toUpperCase().replaceAll('-', '_')}`] = isSwitch && value === '' ? 'true' : String(value);
  }
  if (options.address) variables['K6_ADDRESS'] = options.address;
  const tags = options.tag?.map((tag) => {
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(tag) ?? [];
    if (name === undefined) throw new UsageError('--tag takes NAME=VALUE');
    return [name, value] as const;
  });
  if (options['no-color'] === '' || parseSwitch(options['no-color'] ?? environment['K6_NO_COLOR']) === true)
    process.env['NO_COLOR'] = '1';
  const flags: ScriptFlags = {
    ...scriptFlagsOf(process.env),
    variables,
    config,
    ...(tags && { tags: Object.fromEntries(tags) }),
  };
  if (path || tags || Object.keys(variables).length > 0) process.env[SCRIPT_FLAGS] = JSON.stringify(flags);
}

/** Returns what the flags mean for the terminal, and creates the log. @throws UsageError if they have no script to apply to */
export async function prepareScriptOutput(invocation: Invocation<typeof K6_FLAGS>, hasScript: boolean): Promise<TerminalOptions> {
  const isQuiet = flag(invocation, 'quiet');
  if (!hasScript) {
    const given = firstGiven(invocation, ['tag', 'config', ...optionNames(WITH_VARIABLE)]);
    const advice = given === 'out' || given === 'summary-export' ? '; write --reporter NAME=FILE, or --requests FILE' : '';
    if (given !== undefined) throw new UsageError(`--${given} requires a k6 script${advice}`);
    return { isQuiet };
  }
  const variables = optionVariables(process.env);
  const { summaryMode, logOutput } = readJobSettings(variables);
  if (typeof logOutput === 'object')
    await appendFile(logOutput.path, '').catch((error: unknown) => {
      throw new UsageError(
        `cannot write the log ${logOutput.path}: ${errorMessage(error)}. Give --log-output a file in a folder that you may write to`,
      );
    });
  return { isQuiet: isQuiet || parseSwitch(variables['K6_QUIET']), summaryMode };
}

async function readConfig(path: string): Promise<Record<string, unknown>> {
  const source = await readNamedFile(path);
  const config = attempt(() => JSON.parse(source) as unknown);
  if (typeof config !== 'object' || config === null || Array.isArray(config))
    throw new UsageError(`--config ${path} must be JSON with an object of options, such as {"vus": 10, "duration": "30s"}`);
  return config as Record<string, unknown>;
}
