// Reads steps in the notation of Jepsen and Elle: [f key value], with f append, r or w. Other
// operations count as transactions of one or two steps.

import { describeValue } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';

type StepName = 'append' | 'r' | 'w';
export type Step = readonly [f: StepName, key: unknown, value: unknown];

const NAMES = new Map<unknown, StepName>([
  ['append', 'append'],
  [':append', 'append'],
  ['r', 'r'],
  [':r', 'r'],
  ['read', 'r'],
  [':read', 'r'],
  ['w', 'w'],
  [':w', 'w'],
  ['write', 'w'],
  [':write', 'w'],
]);

/**
 * Returns the steps in order, with results if known.
 * @throws HistoryStructureError for other operations, or if the result does not fit the request
 */
export function stepsOf(operation: Operation): readonly Step[] {
  const { f, index, key, input, output, outcome } = operation;
  const isKnown = outcome === 'ok';
  switch (f) {
    case 'txn':
      break;
    case 'append':
      return [['append', key ?? '', input]];
    case 'write':
      return [['w', key ?? '', input]];
    case 'read':
      return isKnown ? [['r', key ?? '', output]] : [];
    case 'cas': {
      const [from, to] =
        Array.isArray(input) && input.length === 2
          ? (input as [unknown, unknown])
          : refuse(index, `cas needs [from, to], not ${describeValue(input)}`);
      return [
        ['r', key ?? '', from],
        ['w', key ?? '', to],
      ];
    }
    default:
      return refuse(index, `an operation in a history of transactions must be txn, append, read, write or cas, not ${f}`);
  }
  const asked = namedSteps(input, index);
  if (!isKnown) return asked;
  const answered = namedSteps(output, index);
  // A read of all keys is invoked without steps. Only its result lists them.
  const isSame =
    asked.length === 0
      ? answered.every(([name]) => name === 'r')
      : asked.length === answered.length && asked.every((step, at) => isAnswerTo(step, answered[at] as Step));
  return isSame
    ? answered
    : refuse(index, `the result ${describeValue(output)} does not match the request: ${describeValue(input)}`);
}

function isAnswerTo([f, key, value]: Step, [name, itsKey, itsValue]: Step): boolean {
  if (f !== name) return false;
  const isSameKey = key === itsKey || (typeof key === 'object' && JSON.stringify(key) === JSON.stringify(itsKey));
  return (
    isSameKey &&
    (f === 'r' || value === itsValue || (typeof value === 'object' && JSON.stringify(value) === JSON.stringify(itsValue)))
  );
}

function namedSteps(value: unknown, index: number): Step[] {
  if (!Array.isArray(value)) return refuse(index, `the value of a txn must be a list of steps, not ${describeValue(value)}`);
  return value.map((step: unknown) => {
    const name = Array.isArray(step) && (step.length === 3 || step.length === 2) ? NAMES.get(step[0]) : undefined;
    if (name === undefined || (name !== 'r' && (step as unknown[]).length < 3)) {
      refuse(
        index,
        `a step of a txn must be [append, key, element], [w, key, value] or [r, key, result], not ${describeValue(step)}`,
      );
    }
    const [, key, result] = step as unknown[];
    return [name, key, result ?? null];
  });
}

function refuse(index: number, reason: string): never {
  throw new HistoryStructureError(index, reason);
}
