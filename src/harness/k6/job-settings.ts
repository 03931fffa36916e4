// The settings of k6 that only flags and variables have, and no script: its outputs, its logs and its summary.

import { ScenarioError } from '../options/options.ts';
import { parseSwitch } from './parse-switch.ts';
import { readOpenTelemetrySettings, readRemoteWriteSettings } from './push-settings.ts';

type Variables = Readonly<Record<string, string | undefined>>;

const TIME_FORMATS = ['unix', 'unix_milli', 'unix_micro', 'unix_nano', 'rfc3339', 'rfc3339_nano'] as const;

export type SampleOutput = FileOutput | { readonly format: 'opentelemetry' | 'prometheus-rw' };

export interface FileOutput {
  readonly format: 'json' | 'csv';
  /** '-' for standard output. */
  readonly path: string;
  readonly timeFormat: (typeof TIME_FORMATS)[number];
}

export interface JobSettings {
  readonly outputs: readonly SampleOutput[];
  readonly summaryMode: 'compact' | 'full' | 'legacy' | 'disabled';
  readonly summaryExport: string | undefined;
  readonly noThresholds: boolean;
  readonly includesSystemVariables: boolean;
  readonly logOutput: 'stderr' | 'stdout' | 'none' | { readonly path: string };
  readonly logFormat: 'text' | 'raw' | 'json';
}

const PUSHED_OUTPUTS = [
  { name: /^(experimental-)?opentelemetry$/, format: 'opentelemetry', readSettings: readOpenTelemetrySettings },
  { name: /^(experimental-|xk6-)?prometheus-rw$/, format: 'prometheus-rw', readSettings: readRemoteWriteSettings },
] as const;

/** The alternatives to the other outputs of k6, by a pattern of their name. */
const OTHER_OUTPUTS: readonly (readonly [RegExp, string])[] = [
  [/dashboard/, 'use --ui for a live page'],
  [/cloud/, 'every run writes a page with its results, and --agents sends the load from other machines'],
];

/** @throws ScenarioError */
export function readJobSettings(variables: Variables): JobSettings {
  const choose = <Choice extends string>(name: string, choices: readonly Choice[]): Choice =>
    chooseFrom(nameSetting(name), variables[name], choices);
  const isOn = (name: string, byDefault = false): boolean =>
    parseSwitch(variables[name]) ?? choose(name, [String(byDefault), String(!byDefault)]) === 'true';
  const logPath = variables['K6_CONSOLE_OUTPUT'] || /^file=([^,]+)$/.exec(variables['K6_LOG_OUTPUT'] ?? '')?.[1];
  // A comma separates outputs, and also the settings of the output csv.
  const outputs = variables['K6_OUT']?.split(/,(?!(?:fileName|timeFormat|saveInterval)=)/).filter(Boolean) ?? [];
  return {
    outputs: outputs.map((output) => readOutput(output, variables)),
    summaryMode: isOn('K6_NO_SUMMARY') ? 'disabled' : choose('K6_SUMMARY_MODE', ['compact', 'full', 'legacy', 'disabled']),
    summaryExport: variables['K6_SUMMARY_EXPORT'] || undefined,
    noThresholds: isOn('K6_NO_THRESHOLDS'),
    includesSystemVariables: isOn('K6_INCLUDE_SYSTEM_ENV_VARS', true),
    logOutput:
      logPath === undefined
        ? chooseFrom(`${nameSetting('K6_LOG_OUTPUT')}, if it is not file=PATH,`, variables['K6_LOG_OUTPUT'], [
            'stderr',
            'stdout',
            'none',
          ])
        : { path: logPath },
    logFormat: choose('K6_LOG_FORMAT', ['text', 'raw', 'json']),
  };
}

function nameSetting(variable: string): string {
  return `--${variable.slice('K6_'.length).toLowerCase().replaceAll('_', '-')} (${variable})`;
}

/** The first choice is the default. The error omits the value, which may be a URL with a password. */
function chooseFrom<const Choice extends string>(what: string, given: string | undefined, choices: readonly Choice[]): Choice {
  const found = given ? choices.find((each) => each === given) : choices[0];
  if (found === undefined) throw new ScenarioError([`${what} takes one of ${choices.join(', ')}`]);
  return found;
}

function readOutput(text: string, variables: Variables): SampleOutput {
  const [format = '', rest = ''] = text.split(/=(.*)/s);
  if (format === 'json') return { format, path: rest || '-', timeFormat: 'rfc3339_nano' };
  const pushed = PUSHED_OUTPUTS.find(({ name }) => name.test(format));
  if (pushed !== undefined) {
    // This refuses wrong settings before anything starts.
    pushed.readSettings(variables);
    return { format: pushed.format };
  }
  if (format !== 'csv') {
    const [, advice = 'use --out json=FILE, csv=FILE, opentelemetry or experimental-prometheus-rw'] =
      OTHER_OUTPUTS.find(([pattern]) => pattern.test(format)) ?? [];
    throw new ScenarioError([`${nameSetting('K6_OUT')}: the output '${format}' is not available; ${advice}`]);
  }
  const setting = (name: string): string | undefined => new RegExp(`(?:^|,)${name}=([^,]*)`).exec(rest)?.[1];
  const path = /^(fileName|timeFormat|saveInterval)=/.test(rest) ? setting('fileName') : rest;
  const timeFormat = chooseFrom(
    'timeFormat of the output csv',
    setting('timeFormat') ?? variables['K6_CSV_TIME_FORMAT'],
    TIME_FORMATS,
  );
  return { format, path: path || variables['K6_CSV_FILENAME'] || 'file.csv', timeFormat };
}
