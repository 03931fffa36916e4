// The functions with which a flow records checks and metrics of its own.

import { cut } from '../../result/text-limits.ts';
import type { Measures, OwnKind } from '../measures.ts';
import { isThenable } from '../http/check.ts';
import type { FlowContext } from './inputs.ts';

/** Each name gets a row in the result. Names with an id in them would make thousands. */
const MOST_NAMES = 100;

export type OwnMetrics = Pick<FlowContext, 'check' | 'count' | 'rate' | 'trend'>;

export function ownMetrics(load: string, measures: Measures | undefined): OwnMetrics {
  const names: Record<OwnKind, Set<string>> = { check: new Set(), rate: new Set(), counter: new Set(), trend: new Set() };
  const record = (kind: OwnKind, name: string, value: number) => {
    if (!names[kind].has(name)) admit(kind, name, names[kind]);
    if (!Number.isFinite(value) || (kind === 'counter' && value < 0))
      throw new TypeError(
        `the ${kind} '${name}' takes a number${kind === 'counter' ? ' >= 0' : ''}, not the ${typeof value} ${String(value)}`,
      );
    measures?.sample(load, kind, cut(name, 'name'), value);
  };
  const share = (kind: OwnKind, name: string, value: unknown) => {
    // These would always pass.
    if (typeof value === 'function' || isThenable(value))
      throw new TypeError(
        `the ${kind} '${name}' takes true or false, not a ${typeof value === 'function' ? 'function: call it' : 'promise: await it'}`,
      );
    record(kind, name, value ? 1 : 0);
    return Boolean(value);
  };
  return {
    check: (name, holds) => share('check', name, holds),
    rate: (name, isTrue) => void share('rate', name, isTrue),
    count: (name, by = 1) => record('counter', name, by),
    trend: (name, value) => record('trend', name, value),
  };
}

function admit(kind: OwnKind, name: unknown, names: Set<string>): void {
  if (typeof name !== 'string' || name.trim() === '')
    throw new TypeError(
      `the first argument of a ${kind} is its name, such as 'orders', not ${name === '' ? "''" : `a value of the type ${typeof name}`}`,
    );
  if (names.size >= MOST_NAMES)
    throw new RangeError(`${kind} '${name}': there are ${MOST_NAMES} names already; a name must not hold an id`);
  names.add(name);
}
