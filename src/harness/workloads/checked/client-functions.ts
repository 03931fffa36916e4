// Finds out which functions a user's client has, and which it lacks.

import { didYouMean } from '../../../runtime/did-you-mean.ts';
import { ScenarioError } from '../../options/options.ts';
import { type CheckedParts, functionsOf } from './client-operation.ts';

const OF_ALL = ['setup', 'close'];

export interface ClientShape {
  /** Names of the properties that may be functions. */
  readonly has: readonly string[];
  /** Names of the functions that are meant as operations, and not as helpers. */
  readonly declared: readonly string[];
}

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
export function missingIn(client: object, parts: CheckedParts<never>, path: string): string[] {
  const has = functionsIn(client);
  // Report unknown function names only for plain objects, because class instances may have extra helper methods.
  const isPlain = Object.getPrototypeOf(client) === Object.prototype;
  const problem = problemOfShape({ has, declared: isPlain ? has : [] }, parts, path);
  if (problem !== undefined) throw new ScenarioError([problem]);
  return knownFunctions(parts).filter((name) => !has.includes(name));
}

/** Says which required function a client lacks, or which of its functions has an unknown name. */
export function problemOfShape({ has, declared }: ClientShape, parts: CheckedParts<never>, path: string): string | undefined {
  const known = knownFunctions(parts);
  const strange = declared.find((name) => !known.includes(name));
  if (strange !== undefined)
    return `${path} has a function '${strange}', but the operations are ${known.join(', ')}${didYouMean(strange, known)}`;
  const needed = Object.values(parts.operations).find(
    (operation) => operation.isOptional !== true && !functionsOf(operation).some((name) => has.includes(name)),
  );
  const there = has.length === 0 ? 'it has none' : `it has ${has.join(', ')}`;
  return needed && `${path} must return an object with the function ${needed.usage}; ${there}`;
}

function knownFunctions({ operations, preparations }: CheckedParts<never>): string[] {
  return [...new Set(Object.values(operations).flatMap(functionsOf)), ...Object.keys(preparations), ...OF_ALL];
}
