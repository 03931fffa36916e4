// Names loads and operations in sentences, without the internal names that a user never wrote.

import type { ScenarioResult } from './schema.ts';

/** The name of the only load of a k6 script without `scenarios`. */
const UNNAMED_LOAD = 'default';

/** Returns 'the load buyers', or 'the load' if it has no name. */
export function theLoad(load: string): string {
  return load === UNNAMED_LOAD ? 'the load' : `the load ${load}`;
}

/** Returns 'buyers', or 'the load' if it has no name. */
export function showLoad(load: string): string {
  return load === UNNAMED_LOAD ? 'the load' : load;
}

export function showOperation(operation: string): string {
  return operation === 'function' ? 'the flow' : operation;
}

/** Names a row in a table of requests. An iteration is a flow, a choice of a mix, or an operation of a checked client. */
export function showRow(
  kind: 'request' | 'iteration' | 'step',
  name: string,
  { subjects = [] }: Pick<ScenarioResult, 'subjects'>,
): string {
  if (kind === 'step') return `step ${name}`;
  if (name === 'function') return kind === 'request' ? 'iterations without requests' : 'iterations';
  if (kind === 'request') return name;
  return subjects.some((each) => each.kind === 'iteration' && each.name === name) ? `iterations of ${name}` : `operation ${name}`;
}
