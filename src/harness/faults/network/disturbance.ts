import { assert, known } from '../../../runtime/assert.ts';
import { plural } from '../../../runtime/numbers.ts';
import { sum } from '../../../runtime/sum.ts';
import {
  type CounterName,
  type DirectedRule,
  type Direction,
  type DirectionCounters,
  directionKey,
  type LinkRule,
} from '../../links/rule.ts';
import { type Evidence, remark } from '../proofs/evidence.ts';
import type { NetworkControl } from '../../systems/parts.ts';

/**
 * Traffic counters of one direction (from one sender to one receiver). They are read three times: before the fault, when the
 * fault's rules have taken effect, and when the fault ends.
 */
export interface DirectionReading {
  readonly direction: Direction;
  readonly before: DirectionCounters;
  readonly inForce: DirectionCounters;
  readonly last: DirectionCounters;
}

export interface Disturbance {
  /** Reads the traffic counters, then removes the fault's network rules. Resolves when the rules have no effect any more. */
  end(): Promise<void>;
  /** Returns the traffic counters of each affected direction. Call it after `end` has finished. */
  readings(): readonly DirectionReading[];
  /** Returns the same for the directions that were only watched. */
  watched(): readonly DirectionReading[];
}

/**
 * Applies rules to the network. Resolves when they take effect.
 * @param watched further directions whose counters are read
 */
export async function disturb(
  network: NetworkControl,
  rules: readonly DirectedRule[],
  watched: readonly Direction[] = [],
): Promise<Disturbance> {
  assert(rules.length > 0, 'a fault of the network affects at least one direction');
  const directions = [...rules, ...watched];
  const read = async () => {
    const all = await network.counters();
    return directions.map((each) => known(countersOf(all, each), `no link carries ${directionKey(each)}`));
  };
  const before = await read();
  const applied = await network.apply(rules);
  const inForce = await read();
  let last = inForce;
  const readAll = (): DirectionReading[] =>
    directions.map(({ from, to }, at) => ({
      direction: { from, to },
      before: known(before[at], 'one for each direction'),
      inForce: known(inForce[at], 'one for each direction'),
      last: known(last[at], 'one for each direction'),
    }));
  return {
    async end() {
      try {
        last = await read();
      } finally {
        await applied.lift();
      }
    },
    readings: () => readAll().slice(0, rules.length),
    watched: () => readAll().slice(rules.length),
  };
}

export const NO_EARLIER_TRAFFIC: Evidence = { holds: false, text: 'nothing had been sent that way before the fault' };

/** Evidence that there was traffic to disturb. */
export function demandBefore(readings: readonly DirectionReading[]): Evidence {
  const bytes = totalBefore(readings, 'bytesForwarded');
  return bytes > 0 ? remark(`${plural(bytes, 'byte')} had been sent that way before the fault`) : NO_EARLIER_TRAFFIC;
}

/** Keeps only one of the directions A to B and B to A, because the same connection carries both. */
export function oneOfEachPair(directions: readonly Direction[]): Direction[] {
  return directions.filter(({ from, to }, at) => !directions.slice(0, at).some((each) => each.from === to && each.to === from));
}

export function withRule(directions: readonly Direction[], rule: LinkRule): DirectedRule[] {
  return directions.map((direction) => ({ ...direction, rule }));
}

/** Sum of a counter over all directions, before the fault. */
export function totalBefore(readings: readonly DirectionReading[], name: CounterName): number {
  return sum(readings, ({ before }) => before[name]);
}

/**
 * Returns how much a counter grew, summed over all directions. With `since` 'before', this includes the time in which the fault's
 * rules were being applied.
 */
export function rise(readings: readonly DirectionReading[], name: CounterName, since: 'before' | 'inForce'): number {
  return sum(readings, (reading) => reading.last[name] - reading[since][name]);
}

function countersOf(all: readonly DirectionCounters[], { from, to }: Direction): DirectionCounters | undefined {
  return all.find((counters) => counters.from === from && counters.to === to);
}
