// Warns of durations such as `duration: 60`. A bare number means milliseconds here, but users may expect seconds, as in k6's
// `sleep`, Artillery and Locust.

import { secondsAdvice } from '../../runtime/duration.ts';

/** Largest number that was probably meant as seconds, by option. */
const OF_SCENARIO = { operationTimeout: 60, warmup: 120, warmupLimit: 120, recovery: 120 };
const OF_LOAD = { duration: 600, maxDuration: 600, startTime: 120, gracefulStop: 60, gracefulRampDown: 60, timeUnit: 60 };
const OF_WORKLOAD = { timeout: 60, pause: 10 };
const OF_FAULT = { at: 120, duration: 60 };
const OF_NEMESIS = { every: 60, lasts: 60, from: 120, until: 600 };

/** Returns a warning for each duration that was probably meant as seconds. Takes the scenario before validation. */
export function bareNumberWarnings(scenario: unknown): string[] {
  const { loads, faults, nemesis } = fieldsOf(scenario);
  return [
    ...warnings('', scenario, OF_SCENARIO),
    ...Object.entries(fieldsOf(loads)).flatMap(([name, load]) => [
      ...warnings(`loads.${name}.`, load, OF_LOAD),
      ...ofList(`loads.${name}.stages`, fieldsOf(load)['stages'], OF_LOAD),
      ...warnings(`loads.${name}.workload.`, fieldsOf(load)['workload'], OF_WORKLOAD),
    ]),
    ...ofList('faults', faults, OF_FAULT),
    ...warnings('nemesis.', nemesis, OF_NEMESIS),
  ];
}

type Limits = Readonly<Record<string, number>>;

function ofList(path: string, list: unknown, limits: Limits): string[] {
  return Array.isArray(list) ? list.flatMap((each, at) => warnings(`${path}[${at}].`, each, limits)) : [];
}

function warnings(path: string, options: unknown, limits: Limits): string[] {
  return Object.entries(limits).flatMap(([name, most]) => {
    // An option may be a range of two durations, so check both.
    const value = [fieldsOf(options)[name]].flat().find((each) => typeof each === 'number' && each > 0 && each <= most);
    return typeof value === 'number' ? [`${path}${name}: ${secondsAdvice(value)}`] : [];
  });
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}
