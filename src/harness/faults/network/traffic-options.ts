import { z } from 'zod';
import { text } from '../../options/options.ts';
import { selectorProblems } from '../members/selector.ts';
import type { Member } from '../../systems/running-system.ts';
import { LOAD } from './traffic.ts';

const WHOM = "'leader', 'follower', 'random', 'all', 'majority', 'minority' or the name of a member or service such as 'n1'";
const SIDES = "must be the two sides of the traffic, such as ['load', 'n1'] or ['api-1', 'postgres']";

/** Returns the schema of an option that selects members. `T` is the type that editors show for the option. */
export function memberSelector<T extends string>() {
  return text(WHOM) as unknown as z.ZodType<T, T>;
}

export function bothSides<T>() {
  const side = text(`${WHOM}, or 'load'`);
  return z.tuple([side, side], SIDES) as unknown as z.ZodType<T, T>;
}

export function sideProblems(path: string, between: readonly [string, string], everybody: readonly Member[]): string[] {
  const problems = between.flatMap((side, at) =>
    side === LOAD ? [] : selectorProblems(`${path}[${at}]`, side, everybody, { also: [LOAD] }),
  );
  if (problems.length > 0 || between[0] !== between[1]) return problems;
  return [`${path} must be two sides, not '${between[0]}' twice`];
}
