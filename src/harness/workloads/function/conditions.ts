// Recognizes arguments of `check` and `rate` that cannot fail, or that are ambiguous.

import { peek } from '../../../runtime/peek.ts';
import { isThenable } from '../http/check.ts';
import { isResponse } from './fetched-answer.ts';

type Kind = 'check' | 'rate';

/** Returns why a value is not a valid condition, and what to write instead. Undefined if its truthiness can be used. */
export function findConditionProblem(kind: Kind, name: unknown, value: unknown): string | undefined {
  // Detect k6's form, check(response, { name: condition }), and explain the form that is used here.
  if (typeof name !== 'string' && isObject(value) && Object.values(value).some(isUnevaluated))
    return `a ${kind} takes a name and true or false, not a value and an object of conditions: write ${kind}('status is 200', response.status === 200) for each`;
  const problem = describeProblem(kind, value);
  return problem === undefined || typeof name !== 'string'
    ? undefined
    : `the ${kind} '${name}' takes true or false, not ${problem}`;
}

function describeProblem(kind: Kind, value: unknown): string | undefined {
  if (typeof value === 'function') return 'a function: call it';
  if (!isObject(value)) return undefined;
  if (isThenable(value)) return 'a promise: await it';
  if (isResponse(value) || isReply(value)) return 'a response: write a condition, such as response.status === 200';
  const isArray = Array.isArray(value);
  // Inspect only arrays and plain objects. The fields of a Date or a Buffer, for example, say nothing about what the user meant.
  if (!isArray && !isPlain(value)) return undefined;
  const values: readonly unknown[] = isArray ? value : Object.keys(value).map((key) => peek(value, key));
  if (values.length === 0)
    return isArray
      ? 'an empty array, which counts as true: write list.length > 0'
      : 'an empty object, which counts as true: test one of its fields';
  if (!values.some(isUnevaluated) && !values.every((each) => typeof each === 'boolean')) return undefined;
  return isArray
    ? `an array of conditions: call ${kind} for each, or join them with &&`
    : `an object of conditions: call ${kind}(name, condition) for each`;
}

/** Whether a truthy value may have been passed by mistake: any object except the match of a regular expression. */
export function isDoubtful(value: unknown): boolean {
  return isObject(value) && !(Array.isArray(value) && 'index' in value && 'input' in value);
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

function isUnevaluated(value: unknown): boolean {
  return typeof value === 'function' || isThenable(value);
}

/** Whether the value is the result of a request or a stream of `http`. */
function isReply(value: object): boolean {
  return 'status' in value && 'headers' in value && 'url' in value && ('json' in value || 'events' in value);
}
