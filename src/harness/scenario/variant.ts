// A variant is a scenario module that names a base scenario, and lists the options that differ from it.

import type { Fault, FaultTemplate } from '../faults/kinds/registry.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { ScenarioError } from '../options/options.ts';
import type { Scenario, Variant } from './scenario.ts';

type Options = Readonly<Record<string, unknown>>;

const TOGETHER = [
  ['faults', 'nemesis'],
  ['thresholds', 'saturation'],
];

export function isVariant(exported: unknown): exported is Variant<string> {
  return isObject(exported) && 'basedOn' in exported;
}

/**
 * Returns the scenario that a variant stands for. It is not validated yet.
 * @throws ScenarioError if the variant names what `base` does not have
 */
export function varied(base: Scenario<string, string>, variant: Variant<string>, origin: string): Scenario {
  const { basedOn, loads, faults, ...own } = variant;
  const refuse = (problem: string): never => {
    throw new ScenarioError([`${origin}: ${problem}`]);
  };
  if (!isObject(base) || !isObject(base.loads)) refuse(`basedOn must name a scenario with loads, but ${basedOn} has no loads`);
  const system = ['system', 'target', 'cluster'].find((option) => option in own);
  if (system !== undefined)
    refuse(
      `${system} cannot be combined with basedOn: the system is that of ${basedOn}. Remove ${system} here, or change it in that file`,
    );
  if (loads !== undefined && !isObject(loads)) refuse('loads must be an object with a name for each load');

  const changed = ([name, changes]: [string, unknown]): [string, Options] => {
    const names = Object.keys(base.loads);
    if (!names.includes(name)) refuse(`loads.${name} is not in ${basedOn}: it has ${names.join(', ')}${didYouMean(name, names)}`);
    if (!isObject(changes)) return refuse(`loads.${name} must be the options that change, such as { duration: '10s' }, or {}`);
    return [
      name,
      Object.fromEntries(Object.entries({ ...base.loads[name], ...changes }).filter(([, value]) => value !== undefined)),
    ];
  };
  const whole = (fault: unknown, at: number): unknown => {
    if (!isObject(fault) || !('like' in fault)) return fault;
    const { like, ...times } = fault;
    const model = faultsIn(base).get(String(like));
    if (model !== undefined) return { ...model, ...times };
    return refuse(`faults[${at}].like must name a fault of ${basedOn}, such as 'faults[0]', not '${String(like)}'`);
  };

  const replaced = TOGETHER.filter((options) => options.some((option) => option in variant)).flat();
  return {
    ...Object.fromEntries(Object.entries(base).filter(([option]) => !replaced.includes(option))),
    ...own,
    ...(loads !== undefined && { loads: Object.fromEntries(Object.entries(loads).map(changed)) }),
    ...(faults !== undefined && { faults: Array.isArray(faults) ? faults.map(whole) : faults }),
  } as unknown as Scenario;
}

/** Returns a scenario's faults by option path, as the user wrote them but without times and weights. */
export function faultsIn({ faults = [], nemesis, resilience }: Scenario<string, string>): Map<string, Options> {
  const bare = (fault: Fault<string> | FaultTemplate<string>): Options =>
    Object.fromEntries(Object.entries(fault).filter(([option]) => !['at', 'duration', 'optional', 'weight'].includes(option)));
  return new Map([
    ...faults.map((fault, at) => [`faults[${at}]`, bare(fault)] as const),
    ...(nemesis?.mix ?? []).map((fault, at) => [`nemesis.mix[${at}]`, bare(fault)] as const),
    ...Object.entries(resilience?.rows ?? {}).flatMap(([name, all]) =>
      all.map((fault, at) => [`resilience.rows.${name}[${at}]`, bare(fault)] as const),
    ),
  ]);
}

function isObject(value: unknown): value is Options {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
