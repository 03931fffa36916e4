// Checks whether two runs of a scenario had the same load. The same name does not guarantee that.

import { wentThroughLinks } from '../../result/link-use.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { withoutSecrets } from '../../result/storage/secrets.ts';
import type { LinkedSide } from './across-links.ts';

/** Configuration keys that do not affect the measurements. `readCalls` and `passes` matter only if they add links. */
const WITHOUT_INFLUENCE = new Set([
  'name',
  'description',
  'thresholds',
  'checks',
  'countCalls',
  'readCalls',
  'passes',
  'backgroundWork',
]);

/** Default values that only some releases wrote into a result's configuration. */
const DEFAULTS: Readonly<Record<string, string>> = { warmupLimitMs: '15000', importPaths: '[]', isChecked: 'false' };

/** Matches fault options whose names ended in 'Ms' in the first release. */
const OLD_DURATION = /^(delay|every|jitter|offset|retransmit)Ms$/;

/** Returns the part of a scenario's configuration that affects its times. Removes secrets, which older results contain. */
export function loadOf({ configuration, target, nodes, seed }: ScenarioResult): Record<string, unknown> {
  const {
    system,
    cluster = system,
    target: _,
    ...kept
  } = Object.fromEntries(Object.entries(withoutSecrets(configuration)).filter(([key]) => !WITHOUT_INFLUENCE.has(key)));
  // Include the seed if the scenario has a nemesis, because the seed then decides which faults happen.
  const drawn = configuration['nemesis'] === undefined ? {} : { seed };
  return alike({ ...kept, ...howReached(cluster), target, nodes: nodes.length, ...drawn }) as Record<string, unknown>;
}

/** Normalises the names and order of a configuration's keys, so that results of different releases compare equal. */
function alike(value: unknown, isFault = false): unknown {
  if (Array.isArray(value)) return value.map((each) => alike(each, isFault));
  if (!isObject(value)) return value;
  const isDefault = (key: string) =>
    DEFAULTS[key] === shown(value[key]) || (key === 'target' && value['kind'] === 'partition' && value[key] === 'leader');
  const entries = Object.entries(value)
    .filter(([key]) => !isDefault(key))
    .map(
      ([key, each]) => [isFault ? key.replace(OLD_DURATION, '$1') : key, alike(each, key === 'faults' || key === 'mix')] as const,
    );
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Older results have `reads` in `cluster`, not in `system`. */
function howReached(cluster: unknown): Record<string, unknown> {
  const { reads } = (cluster ?? {}) as Record<string, unknown>;
  return { reads };
}

/** Returns the only side whose times went through links. Undefined if both did, neither did, or an older result does not tell. */
export function findLinkedSide(base: ScenarioResult, head: ScenarioResult): LinkedSide | undefined {
  const [before, after] = [base, head].map(wentThroughLinks);
  if (before === undefined || after === undefined || before === after) return undefined;
  return before ? 'BASE' : 'HEAD';
}

export function ranOnReference({ configuration: { system } }: ScenarioResult): boolean {
  return isObject(system) && system['kind'] === 'reference';
}

export interface ConfigurationDifference {
  /** The keys that lead to the value, such as ['loads', 'registers', 'rate']. */
  readonly path: readonly string[];
  readonly base: unknown;
  readonly head: unknown;
}

export function configurationDifferences(base: unknown, head: unknown, path: readonly string[] = []): ConfigurationDifference[] {
  if (isObject(base) && isObject(head)) {
    const keys = [...new Set([...Object.keys(base), ...Object.keys(head)])].sort();
    return keys.flatMap((key) => configurationDifferences(base[key], head[key], [...path, key]));
  }
  return shown(base) === shown(head) ? [] : [{ path, base, head }];
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

function shown(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(value);
}
