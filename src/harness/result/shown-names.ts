// Names loads and operations in sentences, without the internal names that a user never wrote.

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
