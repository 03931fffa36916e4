// Charges each sample to the innermost function of the application. That is the code which its team can change, whereas the
// innermost function of all is mostly a library's.

import { known } from '../../../runtime/assert.ts';
import { sum } from '../../../runtime/sum.ts';
import type { CodePlace, OwnFunction } from '../../result/parts/members.ts';
import { showFunction } from './call-tree.ts';
import type { StackFrame, WeightedStack } from './samples.ts';

export interface ChargedFunction {
  readonly place: CodePlace;
  readonly ms: number;
}

interface Charge {
  readonly frame: StackFrame;
  /** The library that the frame has called. */
  readonly library: string | undefined;
  readonly ms: number;
}

/** Functions that start a server, and so lie below all its work. */
const ENTRY_POINT = /^(<module>|(.+\.)?main)$/;

/** A package says more than the part of the runtime that it calls. */
const RUNTIME = /^(node(:|$)|python$|(java|jdk|sun)\.)/;
/** A result lists this many functions of a profile. */
export const MAX_LISTED = 10;

/** Lists the hottest functions for a result. @param cpuMs the time that shares are of, if that is more than the samples have */
export function listOwnFunctions(samples: readonly WeightedStack[], cpuMs = 0): OwnFunction[] {
  const allMs = Math.max(
    cpuMs,
    sum(samples, ({ ms }) => ms),
  );
  return chargeFunctions(samples)
    .filter(({ ms }) => ms > 0)
    .slice(0, MAX_LISTED)
    .map(({ place, ms }) => ({ ...place, share: Number((ms / allMs).toFixed(4)) }));
}

/** Returns the functions with their time, the largest first. Samples without a function of the application go to their library. */
export function chargeFunctions(samples: readonly WeightedStack[]): ChargedFunction[] {
  const charges = [...Map.groupBy(samples, ({ stack }) => stack)].flatMap(([stack, own]) =>
    charge(
      stack,
      sum(own, ({ ms }) => ms),
    ),
  );
  return rank(charges, ({ frame }) => `${frame.name}\n${frame.file}\n${frame.line}`).map(({ own, ms }) => {
    const { frame } = known(rank(own, (each) => each.frame.runningLine)[0]?.own[0], 'a group is not empty');
    const library = rank(own, (each) => each.library).find((group) => group.ms > ms / 2)?.key;
    return { place: toPlace(frame, library), ms };
  });
}

export function toPlace({ name, file, line, runningLine = line, isInRepository }: StackFrame, library?: string): CodePlace {
  return {
    ...showFunction({ name, file, line: runningLine, library }),
    ...(isInRepository === true && { inRepository: true }),
  };
}

function charge(stack: readonly StackFrame[], ms: number): Charge[] {
  const at = stack.findLastIndex(({ library }) => library === undefined);
  const [frame, below] = [stack[at], stack.slice(at + 1)];
  // A builtin of Node has no module, so its name says more.
  const nameLibrary = (each?: StackFrame): string | undefined => (each?.library === 'node' ? each.name : each?.library);
  if (frame !== undefined && !(below.length > 0 && ENTRY_POINT.test(frame.name)))
    return [{ frame, library: nameLibrary(below[0]), ms }];
  const name = nameLibrary(below.findLast(({ library = '' }) => !RUNTIME.test(library)) ?? below[0]);
  return name === undefined || name === '(program)' ? [] : [{ frame: { name }, library: undefined, ms }];
}

function rank<Key>(charges: readonly Charge[], keyOf: (charge: Charge) => Key): { key: Key; own: Charge[]; ms: number }[] {
  return [...Map.groupBy(charges, keyOf)]
    .map(([key, own]) => ({ key, own, ms: sum(own, ({ ms }) => ms) }))
    .sort((a, b) => b.ms - a.ms);
}
