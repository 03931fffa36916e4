// Tries a flow and plans it again, until all of its operations work.

import type { PlayedRound, SingleUser } from '../../../survey/single-user.ts';
import { attempt } from '../../../../runtime/attempt.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { EXIT, ExpectedError, UsageError } from '../../../../runtime/exit-code.ts';
import { plural } from '../../../../runtime/numbers.ts';
import type { OpenApiFlow } from '../openapi-flow.ts';
import type { LeftOutOperation } from '../operations.ts';
import { MAX_SINGLE_FLOW } from '../split.ts';
import type { RequestRepair } from '../steps.ts';
import { findRepairs } from './repairs.ts';
import { type FailingOperation, findFailingOperations, LOGIN_FAILED, type TrialOutcome } from './failing-operations.ts';
import { findTooSlow } from './flow-rate.ts';

/** The system did not start, or has nothing that the load could test. */
export class TrialError extends ExpectedError {
  override readonly name = 'TrialError';

  override get exitCode(): number {
    return EXIT.invalid;
  }
}

export interface SettleOptions {
  readonly connect: (flow: OpenApiFlow) => Promise<SingleUser>;
  readonly keepsServerErrors: boolean;
  /** Operations that are too slow for this many iterations a second are left out. */
  readonly minRate: number;
  readonly mayBeStarting: boolean;
  readonly say: (line: string) => void;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

export interface SettledFlow {
  readonly flow: OpenApiFlow;
  /** The shortest time in which each operation succeeded. */
  readonly fastestMs: ReadonlyMap<string, number>;
}

/** A new plan may take an id from another operation, which may fail too. */
const MAX_PLANS = 16;
/** Many servers name only one missing field at a time. Later plans repair nothing, so that the trial comes to an end. */
const MAX_REPAIRS = 7;

/** @throws TrialError, or the signal's reason */
export async function settleFlow(first: OpenApiFlow, options: SettleOptions): Promise<SettledFlow> {
  const { keepsServerErrors, minRate } = options;
  const fastestMs = new Map<string, number>();
  const leaveOut: LeftOutOperation[] = [];
  /** The reads that take their ids from lists, each with its failure on a new object. */
  const failedOnNew = new Map<string, LeftOutOperation>();
  const repairs = new Map<string, RequestRepair>();
  /** Each operation that has worked, together with the sources of its ids. */
  const proven = new Set<string>();
  let flow = first;
  const keyOf = (name: string): string => JSON.stringify([name, flow.planned.get(name)?.needs]);
  for (let count = 0; count < MAX_PLANS; count++) {
    const isLarge = flow.narrow !== undefined;
    const untried = flow.operations.filter((name) => !isLarge || !proven.has(keyOf(name)));
    const mayBeStarting = options.mayBeStarting && count === 0;
    const { failing, working, failure } = await tryOperations(flow, untried, fastestMs, { ...options, mayBeStarting });
    if (failure?.code === LOGIN_FAILED) throw new TrialError(`nothing was tested: ${failure.message}${flow.loginAdvice}`);
    for (const name of working) proven.add(keyOf(name));
    const found = failing.filter(({ isServerError }) => !keepsServerErrors || !isServerError);
    const slow = found.length > 0 ? [] : await findTooSlow(flow.operations, fastestMs, minRate, listRemaining(flow));
    if (found.length + slow.length === 0) {
      // Each plan splits the operations anew, and one may need another of its flow. So the final flows are tried as they are.
      const final = flow.replan({ isTried: true });
      const wasTriedWhole =
        untried.length === flow.operations.length && JSON.stringify(final.flows) === JSON.stringify(flow.flows);
      if (final.flows.length === 1 || wasTriedWhole) break;
      flow = final;
      proven.clear();
      continue;
    }

    const repaired = findRepairs(flow, count < MAX_REPAIRS ? found : [], repairs);
    for (const [operation, repair] of repaired) repairs.set(operation, repair);
    const rest = found.filter(({ operation }) => !repaired.has(operation));
    // A read that a new object cannot answer gets a second chance on an object from a list.
    const reads = rest.filter((each) => !each.isServerError && flow.planned.get(each.operation)?.readsNewObject === true);
    // If the lists are empty, that failure remains the reason.
    const explain = (each: FailingOperation): LeftOutOperation =>
      each.failure === undefined ? (failedOnNew.get(each.operation) ?? each) : each;
    leaveOut.push(...slow, ...rest.filter((each) => !reads.includes(each)).map(explain));
    for (const each of reads) failedOnNew.set(each.operation, each);
    const readsExisting = new Set(failedOnNew.keys());
    const planned = reads.length === 0 ? [] : attempt(() => first.replan({ leaveOut, readsExisting, repairs }).operations);
    leaveOut.push(...reads.filter(({ operation }) => planned?.includes(operation) !== true));
    try {
      flow = first.replan({ leaveOut, readsExisting, repairs });
    } catch (error) {
      throw error instanceof UsageError ? new TrialError(`nothing was tested: ${error.message}`) : error;
    }
  }
  return { flow: flow.replan({ isTried: true }), fastestMs };
}

function listRemaining(flow: OpenApiFlow): (slow: readonly LeftOutOperation[]) => Promise<readonly string[]> {
  return async (slow) => attempt(() => flow.without(slow).operations) ?? [];
}

async function tryOperations(
  flow: OpenApiFlow,
  operations: readonly string[],
  fastestMs: Map<string, number>,
  options: SettleOptions,
): Promise<TrialOutcome> {
  if (operations.length === 0) return { failing: [], working: [], failure: undefined };
  await using cleanup = new AsyncDisposableStack();
  const users = new Map<string, SingleUser>();
  const iterate = async (open: readonly string[]): Promise<PlayedRound> => {
    if (flow.narrow !== undefined && (users.size === 0 || open.length > MAX_SINGLE_FLOW))
      options.say(
        `trying ${plural(open.length, 'operation')}${fastestMs.size === 0 ? '' : ` again; ${fastestMs.size} work so far`}`,
      );
    const part = { ...flow, ...flow.narrow?.(open) };
    const user = users.get(part.workload) ?? cleanup.use(await options.connect(part));
    users.set(part.workload, user);
    const round = await user.playRound();
    for (const { name, durationMs, failure } of round.requests)
      if (failure === undefined) fastestMs.set(name, Math.min(durationMs, fastestMs.get(name) ?? Infinity));
    return round;
  };
  return await findFailingOperations(operations, iterate, {
    ...options,
    isLarge: flow.narrow !== undefined,
    listNeeds: (name) => flow.planned.get(name)?.needs ?? [],
    mustExist: (name) => flow.planned.get(name)?.mustExist() === true,
  });
}
