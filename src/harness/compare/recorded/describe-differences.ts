// Says how the set-ups of two runs differ. A user of flags has never seen the stored keys or the generated names of loads.

import { formatDuration } from '../../../runtime/duration.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { findUrlRoute, theLoad } from '../../result/shown-names.ts';
import { type ConfigurationDifference, configurationDifferences, loadOf } from './configurations.ts';

const MAX_DIFFERENCES = 3;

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
  const [before, after] = [base, head].map(({ machineFit }) => machineFit?.size);
  if (before !== undefined && after !== undefined && before !== after)
    return `other rates: the load was ${before} in BASE and ${after} in HEAD. Run bench with the same --load-size for both`;
  // The total duration follows from the other settings.
  const differences = all.filter(({ path }) => all.length === 1 || path[0] !== 'totalDurationMs');
  const loadCount = Object.keys(base.configuration['loads'] ?? {}).length;
  const groups = Map.groupBy(differences, ({ path, ...values }) =>
    JSON.stringify([path[0] === 'loads' ? path.toSpliced(1, 1) : path, values]),
  );
  const texts = [...groups.values()].flatMap((same) =>
    same.map((each) => describeDifference(each, base, head, loadCount > 1 && same.length === loadCount)),
  );
  const distinct = [...new Set(texts)];
  const more = distinct.length - MAX_DIFFERENCES;
  return `another configuration: ${distinct.slice(0, MAX_DIFFERENCES).join('; ')}${more > 0 ? `; and ${more} more` : ''}`;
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
