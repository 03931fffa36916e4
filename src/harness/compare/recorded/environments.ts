// Checks whether two results come from the same kind of machine, and rates how much each difference matters.

import type { Difference } from '../../result/documents/comparison.ts';
import type { Environment } from '../../result/schema.ts';

const GIB = 2 ** 30;

/**
 * Returns the machine properties that affect times. The host name is omitted, because each container has a new one. Memory is
 * rounded, because the kernel reserves a slightly different amount on otherwise identical machines.
 */
export function fingerprintOf(environment: Environment): Readonly<Record<string, string>> {
  return {
    CPU: environment.cpuModel,
    cores: String(environment.cores),
    architecture: environment.architecture,
    platform: environment.platform,
    kernel: environment.kernel,
    Node: environment.nodeVersion,
    governor: environment.governor ?? 'unknown',
    memory: `${(environment.memoryBytes / GIB).toFixed(1)} GiB`,
    container: environment.containerised ? 'yes' : 'no',
  };
}

/** Returns the recorded properties that instruction counts depend on. */
export function countingFingerprintOf({ architecture, nodeVersion }: Environment): Readonly<Record<string, string>> {
  return { architecture, Node: nodeVersion };
}

const MATTERS: Readonly<Record<string, Difference['matters']>> = {
  CPU: 'much',
  architecture: 'much',
  platform: 'much',
  cores: 'some',
  governor: 'some',
  container: 'little',
  memory: 'little',
};

/**
 * Rates how much a difference matters. Another patch release of the kernel or of Node hardly changes times; another release
 * series may change them.
 */
function weigh(what: string, base: string, head: string): Difference['matters'] {
  const seriesOf = (version: string) => version.split('.', what === 'Node' ? 1 : 2).join('.');
  return MATTERS[what] ?? (seriesOf(base) === seriesOf(head) ? 'little' : 'some');
}

/** Whether two fingerprints differ only in what hardly changes times. */
export function isSameMachine(one: Readonly<Record<string, string>>, other: Readonly<Record<string, string>>): boolean {
  return Object.keys({ ...one, ...other }).every((what) => {
    const [before, after] = [one[what], other[what]];
    return before === after || (before !== undefined && after !== undefined && weigh(what, before, after) === 'little');
  });
}

export function environmentDifferences(base: Environment, head: Environment): Difference[] {
  const other = fingerprintOf(head);
  return Object.entries(fingerprintOf(base))
    .map(([what, value]) => ({ what, base: value, head: other[what] as string }))
    .filter((each) => each.base !== each.head)
    .map((each) => ({ ...each, matters: weigh(each.what, each.base, each.head) }));
}
