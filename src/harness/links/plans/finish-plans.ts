// Reads the plans that still wait when an application has no more work.

import type { Clock } from '../../../runtime/clock.ts';
import { poll } from '../../../runtime/wait.ts';
import type { PlannedStatement } from '../../result/plans/statement-plan.ts';
import type { CallSource } from '../call-report.ts';

export const PLAN_POLL_MS = 10;
/** Each question has its own limit. This one ends the wait for an application whose new connections all hang. */
const TIMEOUT_MS = 120_000;

/** The application loses connections for good, so its system must be stopped next. Rejects like `source.take`, or with the signal's reason. */
export async function finishPlans(
  source: CallSource,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  onPlans: (plans: readonly PlannedStatement[]) => void,
): Promise<void> {
  let finishedServer: string | undefined;
  await poll(clock, { intervalMs: PLAN_POLL_MS, timeoutMs: TIMEOUT_MS, signal }, async () => {
    const { plans = [], waitingPlans = [] } = await source.take({ plans: [], finishedServer });
    onPlans(plans);
    // A connection pooler needs its own connections until its callers have their plans.
    const isPooled = ({ from }: { readonly from: string }): boolean => waitingPlans.some(({ to }) => to === from);
    finishedServer = (waitingPlans.find((edge) => !isPooled(edge)) ?? waitingPlans[0])?.to;
    return finishedServer === undefined;
  });
}
