// Whether two runs of a scenario had the same load, which its name does not guarantee.

import type { ScenarioResult } from '../result/schema.ts';
import { withoutSecrets } from '../result/secrets.ts';

/** Configuration keys that do not affect the measurements. */
const WITHOUT_INFLUENCE = new Set(['name', 'description', 'thresholds']);

/** The part of a scenario's configuration that its times depend on. Older results have secrets. */
export function loadOf({ configuration, target, nodes, seed }: ScenarioResult): Record<string, unknown> {
  const {
    system,
    cluster = system,
    target: _,
    ...kept
  } = Object.fromEntries(Object.entries(withoutSecrets(configuration)).filter(([key]) => !WITHOUT_INFLUENCE.has(key)));
  // A nemesis draws its faults from the seed.
  const drawn = configuration['nemesis'] === undefined ? {} : { seed };
  return { ...kept, ...howReached(cluster), target, nodes: nodes.length, ...drawn };
}

/** Older results have `reads` and `links` in `cluster`, not in `system`. */
function howReached(cluster: unknown): Record<string, unknown> {
  const { reads, links } = (cluster ?? {}) as Record<string, unknown>;
  return { reads, links };
}

/** A text for each difference, such as 'loads.registers.rate: 200, and 400'. */
export function configurationDifferences(base: unknown, head: unknown, path = ''): string[] {
  if (isObject(base) && isObject(head)) {
    const keys = [...new Set([...Object.keys(base), ...Object.keys(head)])].sort();
    return keys.flatMap((key) => configurationDifferences(base[key], head[key], path === '' ? key : `${path}.${key}`));
  }
  const [one, other] = [shown(base), shown(head)];
  return one === other ? [] : [`${path}: ${one}, and ${other}`];
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

function shown(value: unknown): string {
  return value === undefined ? 'nothing' : JSON.stringify(value);
}
