// Decides which results of a history come from one machine.

import { isDeepStrictEqual } from 'node:util';
import { isSameMachine } from '../recorded/environments.ts';

export type MachineFacts = Readonly<Record<string, string>>;

export class MachineList {
  /** The latest facts of each machine. */
  readonly all: MachineFacts[] = [];

  /** Returns the index of the machine for times. The fact `name` decides alone, if it is there. */
  addTiming(facts: MachineFacts): number {
    const { name } = facts;
    return this.#add(facts, (each) => each['name'] === name && (name !== undefined || isSameMachine(each, facts)));
  }

  /** Returns the index of the machine for instruction counts, which any other version of Node may change. */
  addCounting(facts: MachineFacts): number {
    return this.#add(facts, (each) => isDeepStrictEqual(each, facts));
  }

  #add(facts: MachineFacts, matches: (each: MachineFacts) => boolean): number {
    const found = this.all.findIndex(matches);
    const index = found >= 0 ? found : this.all.length;
    this.all[index] = facts;
    return index;
  }
}

/** Returns texts such as 'Node v24.1.0 to v24.2.0'. */
export function describeMachineChanges(before: MachineFacts, after: MachineFacts): string[] {
  return Object.entries(after).flatMap(([what, value]) =>
    (before[what] ?? value) === value ? [] : [`${what} ${before[what]} to ${value}`],
  );
}
