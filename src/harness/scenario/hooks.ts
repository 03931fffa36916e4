// Runs the scenario's `setup`, `verify` and `teardown`.

import { setMaxListeners } from 'node:events';
import { deserialize, serialize } from 'node:v8';
import { formatDuration } from '../../runtime/duration.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { raisedTimeoutMs, STOP_GRACE_MS } from '../../runtime/step-timeout.ts';
import { addressBook, servicesOf } from '../workloads/addresses.ts';
import type { Closable, DriverContext, SharedContext } from '../workloads/driver.ts';
import { failureOf, stackOf } from '../workloads/function-errors.ts';
import { Abandoned, catchStrayErrors, disown } from '../workloads/stray-errors.ts';
import { UnhandledError, UserCall } from '../workloads/user-call.ts';
import { OutOfTime, within } from '../workloads/within.ts';
import { writtenScenario } from './written-parts.ts';
import type { SetupContext } from './hook-inputs.ts';
import type { ValidScenario } from './valid-scenario.ts';
import type { KeptSample } from '../workloads/clients/client-use.ts';
import { brokenRule, isFailedAssertion, type LoadEvidence, type RuleOutcome, Verification } from './verify.ts';

/** Size limit for the result of `setup`, because every generator gets a copy in one message. */
const MAX_RESULT_BYTES = 16 * 2 ** 20;

export type HookName = 'setup' | 'verify' | 'teardown';

/** `teardown` cleans up what would otherwise stay in the user's system, so it gets more time than other steps. */
const TEARDOWN_GRACE_MS = 20_000;

/** Returns how long a hook may still run after an interruption. */
export function chooseHookGraceMs(name: HookName): number {
  return name === 'teardown' ? raisedTimeoutMs(TEARDOWN_GRACE_MS) : STOP_GRACE_MS;
}

/** Outcome of a hook. `value` is a copy of what `setup` returned. `problem` is a sentence that says why the hook failed. */
export interface HookOutcome {
  readonly value?: unknown;
  readonly problem?: string;
  /** The checks of `verify`, and a failed assertion of `verify` or `teardown`. */
  readonly rules?: readonly RuleOutcome[];
  /** The samples that a k6 script has made in the hook. */
  readonly samples?: readonly KeptSample[];
}

/**
 * Runs a hook, without measuring its requests. Never rejects.
 * @param setup the result of `setup`, for the other hooks
 * @param evidence for `verify`
 * @param signal ends the hook at once. It stands for an interruption whose grace period is over
 */
export async function runHook(
  name: HookName,
  scenario: ValidScenario,
  context: SharedContext & Pick<DriverContext, 'shared'>,
  setup: unknown,
  evidence?: LoadEvidence,
  signal?: AbortSignal,
): Promise<HookOutcome> {
  const { hooks } = scenario;
  if (hooks?.[name] !== true) return {};
  const { timeoutMs } = hooks;
  const { clock, endpoints, httpEndpoints } = context;
  const abort = new AbortController();
  setMaxListeners(0, abort.signal);
  const call = new UserCall(disown);
  const giveUp = () => abort.abort(new Abandoned(`${name} has ended`));
  const verification = evidence && new Verification(evidence);
  const withRules = (outcome: HookOutcome, ...more: RuleOutcome[]): HookOutcome => {
    const rules = [...(verification?.rules ?? []), ...more];
    return rules.length === 0 ? outcome : { ...outcome, rules };
  };
  try {
    await context.shared(catchErrorsOfHooks);
    const hook = (await writtenScenario(scenario))[name] as ((context: object) => unknown) | undefined;
    const { connectClients } = await import('../workloads/clients/clients.ts');
    const { http, grpc, use } = (await connectClients(context))({ load: undefined, timeoutMs, isFlow: true });
    abort.signal.addEventListener('abort', () => use.cancel());
    const given: SetupContext = {
      http,
      grpc,
      address: addressBook(servicesOf(context)),
      endpoints,
      httpEndpoints,
      signal: abort.signal,
    };
    const value = await within({ clock, timeoutMs, giveUp, ...(signal && { signal }) }, async () =>
      call.run(() => hook?.({ ...given, setup, ...verification?.functions })),
    );
    if (use.mistake !== undefined) throw use.mistake;
    if (use.underWay.size > 0) return { problem: `${name} returned before one of its requests had ended: await each request` };
    // The hook may have started an async function without awaiting it, and that function may have just thrown.
    call.rejecting();
    await call.verify();
    call.end('succeeded');
    if (name === 'verify') return withRules({}, ...(value === false ? [brokenRule(name, 'it returned false')] : []));
    return { ...(name === 'setup' && copyOf(value)), ...(use.samples.length > 0 && { samples: use.samples }) };
  } catch (thrown) {
    if (signal?.aborted === true) return { problem: `${name} was stopped, because the run was interrupted` };
    // If the hook timed out after an uncaught exception, report the exception, because it is the likely cause.
    const error = thrown instanceof OutOfTime ? (call.error ?? thrown) : thrown;
    if (error instanceof OutOfTime)
      return { problem: `${name} took longer than ${formatDuration(timeoutMs)} (setupTimeout raises the limit)` };
    if (name !== 'setup' && isFailedAssertion(error)) return withRules({}, brokenRule(name, error.message));
    const place = error instanceof Error && !(error instanceof UnhandledError) ? stackOf(error)?.split('\n')[0] : undefined;
    return withRules({
      problem: hideSecrets(`${name} failed: ${failureOf(error).message}${place === undefined ? '' : `, ${place}`}`),
    });
  } finally {
    call.end('closed');
    giveUp();
  }
}

/**
 * Catches unhandled errors from `setup` and `teardown` until the drivers close. If such an error occurs after its hook has ended,
 * a load that runs user functions counts the error as a failure. If there is no such load, the error ends the run.
 */
function catchErrorsOfHooks(): Closable {
  const rethrow = (error: unknown) => {
    throw error;
  };
  return { close: catchStrayErrors(rethrow, 'last') };
}

function copyOf(value: unknown): HookOutcome {
  let bytes: Buffer;
  try {
    bytes = serialize(value);
  } catch (error) {
    const reason = errorMessage(error).includes('could not be cloned')
      ? 'functions and connections cannot be copied'
      : errorMessage(error);
    return { problem: `setup must return plain data, because every generator gets a copy: ${reason}` };
  }
  if (bytes.length <= MAX_RESULT_BYTES) return { value: deserialize(bytes) };
  return {
    problem: `setup returned more than ${MAX_RESULT_BYTES >> 20} MiB: put the rows into a file, and name it in the load's data`,
  };
}
