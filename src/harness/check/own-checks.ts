// Runs the checks that a scenario or a workload defines.

import { inspect } from 'node:util';
import type { Clock } from '../../runtime/clock.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { withTimeout } from '../../runtime/wait.ts';
import { openHistory } from '../history/open.ts';
import type { Check, CheckAnswer, CheckedOperation, CheckFunction, SequentialModel } from '../workloads/checks.ts';
import type { CheckerResult } from './checkers/checker.ts';
import { checkLinearizability } from './linearizability/linearizability.ts';
import { describeValue } from './models/model.ts';
import { objectModel, roleOfChange } from './models/object-model.ts';
import { type Operation, pairOperations } from './operation.ts';
import { lineOf } from './output/operation-line.ts';
import type { Violation } from './verdict.ts';
import { REMEDIES } from './remedies.ts';
import { conclude, noEvidence } from './conclude.ts';

export interface Limits {
  /** Time limit for one check in milliseconds, above 0. A function that blocks the thread cannot be interrupted. */
  readonly timeLimitMs: number;
  readonly clock: Clock;
}

const MAX_SHOWN = 100;

/** Reads a history in Windtunnel's format. Throws like `openHistory` and `pairOperations`. */
export async function readOperations(path: string, workload: string): Promise<CheckedOperation[]> {
  const { batches } = await openHistory(path);
  const operations = await pairOperations(flat(batches));
  return operations.map((operation) => ({ ...operation, workload }));
}

async function* flat<T>(batches: AsyncIterable<readonly T[]> | Iterable<readonly T[]>): AsyncGenerator<T> {
  for await (const batch of batches) yield* batch;
}

/** Runs one check. Never throws: a broken check results in `unknown`. */
export async function runOwnCheck(
  name: string,
  check: Check,
  operations: readonly CheckedOperation[],
  limits: Limits,
): Promise<CheckerResult> {
  if (operations.length === 0)
    return {
      checker: name,
      counts: {},
      ...conclude(undefined, [noEvidence('there were no operations', REMEDIES.moreOperations)]),
    };
  try {
    if (typeof check !== 'function') return await checkModel(name, check, operations, limits);
    return { checker: name, counts: {}, ...conclude(violationIn(await inTime(check, operations, limits)), []) };
  } catch (error) {
    const { name: kind, message } = error instanceof Error ? error : { name: 'Error', message: inspect(error) };
    if (kind === 'AssertionError') {
      // After the first line, node:assert shows the compared values.
      const [reason = message, ...explanation] = message.split('\n').filter((line) => line.trim() !== '');
      return { checker: name, counts: {}, verdict: 'violated', reason, explanation };
    }
    const reason = `the check itself failed: ${kind}: ${message}`;
    const gap = { unexamined: operations.length, reason, remedy: 'Fix the function of that check' };
    return { checker: name, counts: {}, ...conclude(undefined, [gap]) };
  }
}

async function inTime(check: CheckFunction, operations: readonly CheckedOperation[], { clock, timeLimitMs }: Limits) {
  return withTimeout(clock, timeLimitMs, check(operations), () => {
    throw new Error(`the check took longer than ${formatDuration(timeLimitMs)}: make its function faster, or shorten the load`);
  });
}

function violationIn(answer: CheckAnswer): Violation | undefined {
  if (answer === undefined || answer === true) return undefined;
  if (answer === false) return violated('the check returned false', []);
  if (!answer) return violated(`the check returned ${inspect(answer)}`, []);
  if (typeof answer === 'string') return violated(answer, []);
  if (isList(answer)) {
    const { length } = answer;
    if (length === 0) return undefined;
    return violated(
      `${length === 1 ? 'an operation contradicts' : `${length.toLocaleString('en-US')} operations contradict`} it`,
      answer,
    );
  }
  if (typeof answer === 'object' && typeof answer.reason === 'string') return violated(answer.reason, answer.operations ?? []);
  throw new TypeError(`a check must return true, false, a text, operations or { reason, operations }, not ${inspect(answer)}`);
}

function isList(value: unknown): value is readonly Operation[] {
  return Array.isArray(value);
}

function violated(reason: string, operations: readonly Operation[]): Violation {
  const shown = operations.slice(0, MAX_SHOWN).map((operation) => lineOf(operation, describe(operation)));
  const more = operations.length - shown.length;
  return {
    reason,
    explanation: more > 0 ? [...shown, `... and ${more.toLocaleString('en-US')} more`] : shown,
    culprit: operations[0],
  };
}

function checkModel(
  name: string,
  { init, step }: SequentialModel,
  operations: readonly CheckedOperation[],
  { clock, timeLimitMs }: Limits,
): Promise<CheckerResult> {
  const model = objectModel<unknown>({
    name,
    initial: init,
    role: roleOfChange,
    observes: () => false,
    // Pass a copy, because the user's `step` may mutate the state, and the search still needs the old one.
    step: (state, operation) => step(structuredClone(state), operation),
    describe,
  });
  return checkLinearizability(operations, { model, clock, timeLimitMs });
}

/** Returns texts such as 'reserve 3 -> true' or 'read stock -> 5'. */
function describe({ f, key, input, output, outcome }: Operation): string {
  const object = key === undefined ? '' : ` ${key}`;
  const argument = input === null ? '' : ` ${describeValue(input)}`;
  return `${f}${object}${argument}${outcome === 'ok' ? ` -> ${describeValue(output)}` : ''}`;
}
