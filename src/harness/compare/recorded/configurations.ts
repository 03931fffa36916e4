// Checks whether two runs of a scenario had the same load. The same name does not guarantee that.

import type { ScenarioResult } from '../../result/schema.ts';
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

/** An option with its default value equals an option that is left out. */
const DEFAULTS: Readonly<Record<string, string>> = { warmupLimitMs: '15000', importPaths: '[]', isChecked: 'false' };

/** Returns the part of a scenario's configuration that affects its times. */
export function loadOf({ configuration, target, nodes, seed }: ScenarioResult): Record<string, unknown> {
  const { system, ...kept } = Object.fromEntries(Object.entries(configuration).filter(([key]) => !WITHOUT_INFLUENCE.has(key)));
  const reads = isObject(system) ? system['reads'] : undefined;
  // Include the seed if the scenario has a nemesis, because the seed then decides which faults happen.
  const drawn = configuration['nemesis'] === undefined ? {} : { seed };
  return normalise({ ...kept, reads, target, nodes: nodes.length, ...drawn }) as Record<string, unknown>;
}

/** Sorts the keys and drops the defaults, so that equal loads have the same JSON. */
function normalise(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(normalise);
  if (!isObject(value)) return value;
  const isDefault = (key: string) =>
    DEFAULTS[key] === shown(value[key]) || (key === 'target' && value['kind'] === 'partition' && value[key] === 'leader');
  const keys = Object.keys(value).filter((key) => !isDefault(key));
  return Object.fromEntries(keys.sort().map((key) => [key, normalise(value[key])]));
}

/** Returns the only side whose times went through links. Undefined if both did, neither did, or a result does not tell. */
export function findLinkedSide(base: ScenarioResult, head: ScenarioResult): LinkedSide | undefined {
  const before = base.linkUse?.used;
  const after = head.linkUse?.used;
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
