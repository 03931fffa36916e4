// Finds out which functions a user's client has, and which it lacks.

import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { ScenarioError } from '../../result/options/options.ts';
import { type CheckedParts, functionsOf } from './client-operation.ts';

const OF_ALL = ['setup', 'close'];

/** Names of the functions of an object, including those of its class. */
function functionsIn(client: object): string[] {
  const names: string[] = [];
  for (
    let level: object | null = client;
    level !== null && level !== Object.prototype;
    level = Object.getPrototypeOf(level) as object | null
  )
    names.push(...Object.getOwnPropertyNames(level));
  return names.filter((name) => name !== 'constructor' && typeof (client as Record<string, unknown>)[name] === 'function');
}

/**
 * Returns the functions of the workload that the client lacks.
 * @param path names the client in messages
 * @throws ScenarioError if a required function is missing, or a function has an unknown name
 */
export function missingIn(client: object, { operations, preparations }: CheckedParts<never>, path: string): string[] {
  const has = functionsIn(client);
  const all = Object.values(operations);
  const known = [...new Set(all.flatMap(functionsOf)), ...Object.keys(preparations), ...OF_ALL];
  const needed = all.find(
    (operation) => operation.isOptional !== true && !functionsOf(operation).some((name) => has.includes(name)),
  );
  const there = has.length === 0 ? 'it has none' : `it has ${has.join(', ')}`;
  // Report unknown function names only for plain objects, because class instances may have extra helper methods.
  const isPlain = Object.getPrototypeOf(client) === Object.prototype;
  const strange = isPlain ? has.find((name) => !known.includes(name)) : undefined;
  if (strange !== undefined)
    throw new ScenarioError([
      `${path} has a function '${strange}', but the operations are ${known.join(', ')}${didYouMean(strange, known)}`,
    ]);
  if (needed !== undefined)
    throw new ScenarioError([`${path} must return an object with the function ${needed.usage}; ${there}`]);
  return known.filter((name) => !has.includes(name));
}
