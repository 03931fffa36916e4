// The module `k6`.

import type { Exports } from '../loading/instances.ts';
import { after, chain, mustWait, type Pending, settle } from '../rewriting/waiting.ts';
import type { Tags } from '../series.ts';
import type { ScriptUser } from '../user.ts';

/** Limit on the groups that become steps of the flow, which allows no more. Further groups still give their tag. */
const MAX_STEPS = 100;

export function core(user: ScriptUser): Exports {
  return {
    check: (value: unknown, conditions: unknown, tags?: Tags) =>
      runChecks(user, value, conditions, (name, result) => {
        if (result instanceof Promise)
          throw new TypeError(`the check '${name}' is async; await its value first, or use the check of k6-utils`);
        return user.recordCheck(name, Boolean(result), tags);
      }),
    fail: (message?: string) => {
      throw new Error(message);
    },
    group: (name: unknown, body: unknown) => runGroup(user, String(name), body),
    randomSeed: (seed: unknown) => user.seedRandom(Number(seed)),
    sleep: (seconds: unknown) => user.sleep(Math.max(0, Number(seconds) || 0) * 1_000),
  };
}

/** Evaluates the conditions of `check` in turn, and returns whether `record` was true for all. A condition that throws has failed. */
export function runChecks(
  user: ScriptUser,
  value: unknown,
  conditions: unknown,
  record: (name: string, result: unknown) => boolean,
): unknown {
  user.requireRunning('check');
  user.statuses.beginCheck();
  if (typeof conditions !== 'object' || conditions === null)
    throw new TypeError("the second argument of check must be an object such as { 'is 200': (r) => r.status === 200 }");
  return checkFrom(0, true, { value, record, conditions: conditions as Checking['conditions'], names: Object.keys(conditions) });
}

interface Checking {
  readonly value: unknown;
  readonly conditions: Readonly<Record<string, unknown>>;
  readonly names: readonly string[];
  readonly record: (name: string, result: unknown) => boolean;
}

/** A plain loop, because almost no condition waits, and `inTurn` would take longer than the conditions. */
function checkFrom(first: number, heldSoFar: boolean, checking: Checking): unknown {
  const { value, conditions, names, record } = checking;
  let holds = heldSoFar;
  for (let at = first; at < names.length; at++) {
    const name = names[at] as string;
    let result = conditions[name];
    try {
      if (typeof result === 'function') result = (result as (value: unknown) => unknown)(value);
      if (mustWait(result)) return checkAfter(result, at, holds, checking);
    } catch (error) {
      record(name, false);
      throw error;
    }
    holds = record(name, result) && holds;
  }
  return holds;
}

function checkAfter(pending: Pending, at: number, holds: boolean, checking: Checking): Pending {
  const record = (result: unknown): boolean => checking.record(checking.names[at] as string, result);
  return after(
    pending,
    (result) => checkFrom(at + 1, record(result) && holds, checking),
    (error) => {
      record(false);
      throw error;
    },
  );
}

export function runGroup(user: ScriptUser, name: string, body: unknown): unknown {
  const { flow, clock } = user.requireRunning('group');
  if (typeof body !== 'function') throw new TypeError('the second argument of group must be a function');
  const outer = user.group;
  const path = `${outer}::${name}`;
  const { stepNames } = user.script;
  const step = path.slice('::'.length).replaceAll('::', ' / ');
  const isStep = flow !== undefined && step.trim() !== '' && (stepNames.has(step) || stepNames.size < MAX_STEPS);
  if (isStep) stepNames.add(step);
  let result: unknown;
  const run = async (): Promise<void> => {
    const startMs = clock.now();
    user.group = path;
    try {
      // The result is kept outside the promise, which would await a result that is a promise itself.
      await settle(() => chain(body as () => unknown, (value) => void (result = value)));
    } catch (error) {
      user.script.files.mapStack(error);
      throw error;
    } finally {
      user.record('group_duration', clock.now() - startMs);
      user.group = outer;
    }
  };
  return chain(
    () => user.waitFor(() => (isStep ? flow.step(step, run) : run())),
    () => result,
  );
}
