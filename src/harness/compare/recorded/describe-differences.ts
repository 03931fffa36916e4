// Says how the set-ups of two runs differ. A user of flags has never seen the stored keys or the generated names of loads.

import { formatDuration } from '../../../runtime/duration.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { findUrlRoute, isGeneratedLoad, isUrlLoad, theLoad } from '../../result/shown-names.ts';
import { type ConfigurationDifference, configurationDifferences, loadOf } from './configurations.ts';

const MAX_DIFFERENCES = 3;

/** The settings of a generated load that Windtunnel chooses together with its rate. */
const FOLLOWS_RATE = new Set(['startTimeMs', 'gracefulStopMs', 'preAllocatedVUs', 'maxVUs']);

/** Words for the keys that are unclear even when split at their capitals. */
const SETTING_WORDS = new Map([
  ['expectStatus', 'expected status'],
  ['followRedirects', 'following of redirects'],
  ['maxVUs', 'maximum number of users'],
  ['nodes', 'number of instances'],
  ['operationTimeoutMs', 'request timeout'],
  ['preAllocatedVUs', 'number of users prepared in advance'],
  ['startVUs', 'initial number of users'],
  ['target', 'kind of system'],
  ['url', 'URL'],
  ['vus', 'number of users'],
  ['warmupLimitMs', 'longest warm-up'],
  ['warmupMs', 'warm-up'],
]);

/** Returns undefined if both runs had the same configuration. */
export function describeDifferences(base: ScenarioResult, head: ScenarioResult): string | undefined {
  const all = configurationDifferences(loadOf(base), loadOf(head));
  if (all.length === 0) return undefined;
  if (isSurvey(base) !== isSurvey(head)) {
    const side = isSurvey(base) ? 'BASE' : 'HEAD';
    return `${side} has only a survey, without the timed pass. To compare times, run ${side} again with --passes both`;
  }
  if ((base.maxRate === undefined) !== (head.maxRate === undefined))
    return `only ${base.maxRate === undefined ? 'HEAD' : 'BASE'} ran with --find-max-rate. Record both with it, or both without`;
  const [before, after] = [base, head].map(({ machineFit }) => machineFit?.size);
  if (before !== undefined && after !== undefined && before !== after)
    return `other rates: the load was ${before} in BASE and ${after} in HEAD. Run bench with the same --load-size for both`;
  // The total duration follows from the other settings.
  const own = all.filter(({ path }) => all.length === 1 || path[0] !== 'totalDurationMs');
  const loads = Object.keys(base.configuration['loads'] ?? {});
  const isGenerated = base.script === undefined && loads.length > 0 && loads.every(isGeneratedLoad);
  const hasOtherRate = isGenerated && listNumbers(own, 'rate').length > 0;
  const differences = own.filter(({ path }) => !hasOtherRate || !FOLLOWS_RATE.has(path[2] ?? ''));
  const remedy = isGenerated ? adviseOnSize(own, loads.every(isUrlLoad)) : '';
  const groups = Map.groupBy(differences, ({ path, ...values }) =>
    JSON.stringify([path[0] === 'loads' ? path.toSpliced(1, 1) : path, values]),
  );
  const texts = [...groups.values()].flatMap((same) =>
    same.map((each) => describeDifference(each, base, head, loads.length > 1 && same.length === loads.length)),
  );
  const distinct = [...new Set(texts)];
  const more = distinct.length - MAX_DIFFERENCES;
  return `another configuration: ${distinct.slice(0, MAX_DIFFERENCES).join('; ')}${more > 0 ? `; and ${more} more` : ''}${remedy}`;
}

/** Windtunnel fits a generated load to the speed of the system, so one command may give two sizes. Names the flags that fix one. */
function adviseOnSize(differences: readonly ConfigurationDifference[], hasOnlyUrls: boolean): string {
  const rates = listNumbers(differences, 'rate');
  const timeoutsMs = listNumbers(differences, 'operationTimeoutMs');
  const durationsMs = listNumbers(differences, 'durationMs');
  const flags: string[] = [];
  // For an OpenAPI document with several flows, the stored rate is a multiple of --rate.
  if (rates.length > 0) flags.push(hasOnlyUrls ? `--rate ${Number(Math.min(...rates).toPrecision(3))}` : 'the same --rate');
  // Only a rate that Windtunnel has chosen staggers the URLs.
  else if (hasOnlyUrls && listNumbers(differences, 'startTimeMs').length > 0) flags.push('the same --rate');
  if (timeoutsMs.length > 0) flags.push(`--timeout ${Math.max(...timeoutsMs) / 1_000}s`);
  if (flags.length === 0) return '';
  if (durationsMs.length > 0) flags.push(`--duration ${Math.max(...durationsMs) / 1_000}s`);
  return `. Record both again with ${flags.join(' and ')}`;
}

/** Returns the values of both sides for a setting of the scenario or of its loads. */
function listNumbers(differences: readonly ConfigurationDifference[], setting: string): number[] {
  return differences
    .filter(({ path }) => path[path[0] === 'loads' ? 2 : 0] === setting)
    .flatMap(({ base, head }) => (typeof base === 'number' && typeof head === 'number' ? [base, head] : []));
}

function isSurvey({ configuration }: ScenarioResult): boolean {
  return configuration['passes'] === 'survey';
}

function describeDifference(
  difference: ConfigurationDifference,
  base: ScenarioResult,
  head: ScenarioResult,
  isOfEachLoad: boolean,
): string {
  const [section, load, ...setting] = difference.path;
  if (section !== 'loads' || load === undefined) return `${nameSetting(difference.path)}: ${showValues(difference)}`;
  if (setting.length === 0)
    return difference.base === undefined ? `only HEAD has ${nameLoad(load, head)}` : `only BASE has ${nameLoad(load, base)}`;
  return `${nameSetting(setting)} of ${isOfEachLoad ? 'each load' : nameLoad(load, base)}: ${showValues(difference)}`;
}

function nameLoad(load: string, scenario: ScenarioResult): string {
  const route = findUrlRoute(load, scenario);
  // A route that two loads share begins with the generated name.
  return route === undefined || route.startsWith(load) ? theLoad(load, scenario) : `the load on ${route}`;
}

function nameSetting(path: readonly string[]): string {
  const [first = '', ...rest] = path[0] === 'workload' && path.length > 1 ? path.slice(1) : path;
  const inner = rest.map((key) => (/^\d+$/.test(key) ? `#${Number(key) + 1}` : key.replace(/Ms$/, '')));
  const words = first.replace(/Ms$/, '').replaceAll(/[A-Z](?=[a-z])/g, (capital) => ` ${capital.toLowerCase()}`);
  return [SETTING_WORDS.get(first) ?? words, ...inner].join(' ');
}

function showValues({ path, base, head }: ConfigurationDifference): string {
  const show = (value: unknown): string => {
    if (value === undefined) return 'not set';
    if (typeof value === 'boolean') return value ? 'on' : 'off';
    return typeof value === 'number' && path.at(-1)?.endsWith('Ms') === true ? formatDuration(value) : JSON.stringify(value);
  };
  // Two durations may be rounded to the same text.
  const [before, after] = [base, head].map((value) => (show(base) === show(head) ? `${JSON.stringify(value)}ms` : show(value)));
  return `${before} in BASE, ${after} in HEAD`;
}
