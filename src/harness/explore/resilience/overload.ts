// The parts that the overload rows share. A short trigger meets a load that the system has just carried well, and callers give up
// and repeat. Errors and waits are allowed, if the successes come back.

import { formatDuration } from '../../../runtime/duration.ts';
import type { Call } from '../../result/documents/details.ts';
import { isWorse } from '../../verdict/recovery-evidence.ts';
import { DEADLINE_EXCEEDED } from '../../workloads/http/answer.ts';
import { type Period, within } from './call-lists.ts';
import type { Failure, FailureContext } from './failure.ts';
import { countCalls, tookMs } from './operations.ts';
import type { ObservedOperation, RunEvidence } from './run-evidence.ts';
import { whyGeneratorLimits, whyMachineLimits } from './machine-limit.ts';

/** Callers wait for this multiple of a slow healthy request, and at least `minMs`. */
const PATIENCE = { factor: 5, minMs: 2_000 };
/** The last part of a run, in which the successes must be back. */
const TAIL_MS = { usual: 3_000, longest: 8_000 };
/** A service that sheds load may refuse a smaller share of the requests in ordinary bursts. */
const MIN_FAILED_SHARE = 0.25;

export const OVERLOAD: Required<
  Pick<Failure, 'isOutage' | 'failsByChance' | 'loadLevel' | 'recovery' | 'whyLeftOut' | 'whyUntested' | 'skipsDetector'>
> = {
  isOutage: true,
  failsByChance: true,
  loadLevel: 'heavy',
  // A queue may take this long to drain, and a circuit breaker to close.
  recovery: { maxBackoffMs: 60_000, watchMs: TAIL_MS.usual },
  whyLeftOut: (_, { whyRateFixed }) => whyRateFixed,
  whyUntested: (run) => whyNotCarried(run) ?? whyOursLimits(run),
  skipsDetector: (kind) => !['wrong-results', 'dies', 'stays-overloaded'].includes(kind),
};

/** Returns the time after which callers give up, and the duration of a trigger that makes them do so. */
export function planPatience({ survey, timeoutMs }: FailureContext): { readonly giveUpMs: number; readonly triggerMs: number } {
  const slowMs = Math.max(0, ...survey.operations.map(({ calls }) => tookMs(calls, 0.75)));
  const giveUpMs = Math.min(timeoutMs, Math.max(PATIENCE.minMs, Math.ceil((PATIENCE.factor * slowMs) / 1_000) * 1_000));
  return { giveUpMs, triggerMs: 2 * giveUpMs };
}

export function tailOf({ loadEndMs, isWatchedLongest, fault }: RunEvidence): Period {
  return [Math.max(fault.endMs, loadEndMs - (isWatchedLongest ? TAIL_MS.longest : TAIL_MS.usual)), loadEndMs];
}

/** Returns the operations whose successes were not back at the end of the run, with their last calls. */
export function findCollapsed(run: RunEvidence): { readonly operation: ObservedOperation; readonly last: readonly Call[] }[] {
  const { giveUpMs = Infinity } = run;
  return run.operations.flatMap((operation) => {
    // A request with a timeout of its own may get its response too late.
    const last = within(operation.calls, tailOf(run)).map((call) =>
      call.tookMs > giveUpMs ? { ...call, error: call.error ?? DEADLINE_EXCEEDED } : call,
    );
    const counts = countCalls(last);
    return counts.failed >= MIN_FAILED_SHARE * counts.tried && isWorse(operation.calm, counts) ? [{ operation, last }] : [];
  });
}

function whyNotCarried(run: RunEvidence): string | undefined {
  const { operations, giveUpMs = Infinity, endures } = run;
  const slow = operations.find(({ before }) => tookMs(before, 0.5) > giveUpMs / 2);
  if (slow !== undefined)
    return `\`${slow.name}\` took ${formatDuration(tookMs(slow.before, 0.5))} even before the failure: give a lower --rate`;
  if (endures !== false || findCollapsed(run).length === 0) return undefined;
  return 'the system did not last under this load even without the failure: give a lower --rate';
}

function whyOursLimits(run: RunEvidence): string | undefined {
  const { result, fault } = run;
  const [fromMs, toMs] = tailOf(run);
  const limit =
    whyGeneratorLimits(result, { fromMs: fault.startMs, toMs: fault.endMs }) ??
    (findCollapsed(run).length > 0 ? whyMachineLimits(result, { fromMs, toMs }) : undefined);
  return limit && `this machine was the limit, because ${limit}: give a lower --rate`;
}
