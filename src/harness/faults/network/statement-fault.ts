// Reads the counts that prove a fault on the statements of a database.

import { sum } from '../../../runtime/sum.ts';
import type { DirectionCounters } from '../../links/rule.ts';
import type { StatementCounters } from '../../links/recorder/records.ts';
import type { DirectionReading } from './disturbance.ts';

type StatementCounter = Exclude<keyof StatementCounters, 'name' | 'tables'>;

/** Returns how much a counter grew during the fault, for each statement where it did. */
export function riseByStatement(readings: readonly DirectionReading[], counter: StatementCounter): Map<string, number> {
  const rises = new Map<string, number>();
  const add = ({ calls }: DirectionCounters, sign: number): void => {
    for (const each of calls?.statements ?? []) rises.set(each.name, (rises.get(each.name) ?? 0) + sign * each[counter]);
  };
  for (const { before, last } of readings) {
    add(last, 1);
    add(before, -1);
  }
  return new Map([...rises].filter(([, rise]) => rise > 0));
}

export function countStatements(readings: readonly DirectionReading[], counter: StatementCounter): number {
  return sum(riseByStatement(readings, counter).values(), (rise) => rise);
}

/** Returns why the links saw no statement during the fault, or undefined if they saw some. */
export function whyNoStatements(readings: readonly DirectionReading[]): string | undefined {
  if (countStatements(readings, 'calls') > 0) return undefined;
  const encrypted = readings.find(({ last }) => last.calls?.protocols.includes('tls'))?.direction;
  return encrypted === undefined
    ? 'no query of PostgreSQL, MySQL or Redis began during it. The fault acts on those to its target, or from the first side of `between` to the second'
    : `the traffic from ${encrypted.from} to ${encrypted.to} is encrypted, so its queries are not seen: connect without TLS in the test`;
}
