// The parts that the overload rows share. A short trigger meets a load that the system has just carried well, and callers give up
// and repeat. Errors and waits are allowed, if the successes come back.

import { formatDuration } from '../../../runtime/duration.ts';
import type { Call } from '../../result/documents/details.ts';
import { isWorse } from '../../verdict/recovery-evidence.ts';
import { DEADLINE_EXCEEDED } from '../../workloads/http/answer.ts';
import { type Period, within } from './call-lists.ts';
import type { Failure, FailureContext } from './failure.ts';
import { countCalls, tookMs, failuresAmong } from './operations.ts';
import type { ObservedOperation, RunEvidence } from './run-evidence.ts';
import { whyGeneratorLimits, whyMachineLimits } from './machine-limit.ts';
import type { Dependency } from './row-plan.ts';
import { membersOf, readingAt, trafficBetween } from './traffic.ts';

/** Callers wait for this multiple of a slow healthy request, and at least `minMs`. */
const PATIENCE = { factor: 5, minMs: 2_000 };
/** The last part of a run, in which the successes must be back. */
const TAIL_MS = { usual: 3_000, longest: 8_000 };
/** A service that sheds load may refuse a smaller share of the requests in ordinary bursts. */
const MIN_FAILED_SHARE = 0.25;
/** A request that fails less than this much later than a healthy one succeeds has met no queue. */
const MIN_WAIT_MS = 100;
/** Smaller growth of a link's traffic is not mentioned. */
const MIN_GROWTH = 1.5;

export const OVERLOAD_REMEDY =
  'Shed load: limit each queue to what can be served before callers give up, and refuse the rest at once. Drop work whose caller has gone, and limit retries with a budget.';

export const OVERLOAD: Required<
  Pick<Failure, 'isOutage' | 'failsByChance' | 'loadLevel' | 'recovery' | 'whyLeftOut' | 'whyUntested' | 'skipsDetector'>
> = {
  isOutage: true,
  failsByChance: true,
  loadLevel: 'heavy',
  // A queue may take this long to drain, and a circuit breaker to close.
  recovery: { maxBackoffMs: 60_000, watchMs: TAIL_MS.usual, startSlackMs: 1_000 },
  whyLeftOut: (_, { whyRateFixed }) => whyRateFixed,
  whyUntested: (run) => whyNotCarried(run) ?? whyOursLimits(run),
  skipsDetector: (kind) => !['wrong-results', 'dies', 'stays-overloaded', 'unfinished-work'].includes(kind),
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

/** Whether the failures among these calls of an operation look like waits in a queue. */
export function hasWaited({ before }: ObservedOperation, calls: readonly Call[]): boolean {
  return tookMs(failuresAmong(calls), 0.9) >= tookMs(before, 0.5) + MIN_WAIT_MS;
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
  const { result, fault, giveUpMs = 0 } = run;
  const [fromMs, toMs] = tailOf(run);
  // A trigger still works if its requests come a little late.
  const limit =
    whyGeneratorLimits(result, { fromMs: fault.startMs, toMs: fault.endMs }, giveUpMs / 2) ??
    (findCollapsed(run).length > 0 ? whyMachineLimits(result, { fromMs, toMs }) : undefined);
  return limit && `this machine was the limit, because ${limit}: give a lower --rate`;
}

/** Names the link whose traffic has grown most, which usually leads to the overloaded service. */
export function describeGrowth(run: RunEvidence): string[] {
  const { survey, traffic, members, warmupMs, fault } = run;
  const rateIn = ([startMs, endMs]: Period, { from, to }: Dependency): number => {
    const [first, last] = [readingAt(traffic, startMs), readingAt(traffic, endMs)];
    return (
      trafficBetween([first, last], membersOf(from, members), membersOf(to, members)).bytes /
      ((last?.atMs ?? 0) - (first?.atMs ?? 0))
    );
  };
  return survey.dependencies
    .map((link) => ({ ...link, factor: rateIn(tailOf(run), link) / rateIn([warmupMs, fault.startMs], link) }))
    .filter(({ factor }) => factor >= MIN_GROWTH)
    .toSorted((a, b) => b.factor - a.factor)
    .slice(0, 1)
    .map(({ from, to, factor }) =>
      Number.isFinite(factor)
        ? `\`${from}\` still sent ${factor.toFixed(1)} times as much to \`${to}\` as before`
        : `\`${from}\` still called \`${to}\`, which it had not needed before`,
    );
}
