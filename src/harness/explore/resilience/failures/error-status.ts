import type { Failure } from '../failure.ts';
import { areRegular } from '../call-lists.ts';
import { whyNoCalls } from './obstacles.ts';

/**
 * The turn of each status, and the Retry-After of 429. A caller that obeys it repeats no call within that turn, so the calls can be
 * judged by their number even if they are all alike.
 */
export const RETRY_AFTER_MS = 2_000;
const STATUSES = [429, 503, 500];

export const errorStatus: Failure = {
  name: 'error-status',
  summary:
    'calls get 429 with `Retry-After: 2`, then 503, then 500, each for 2 s, or their counterparts in gRPC. Only for plain HTTP and gRPC',
  actsOn: 'link',
  isOutage: true,
  whyLeftOut: (dependency, survey) =>
    areRegular(survey.callsOf(dependency))
      ? undefined
      : whyNoCalls(dependency, survey, 'no regular HTTP or gRPC calls were seen'),
  plan: ({ from, to }) => ({
    faults: [
      {
        // One fault has all statuses, because a circuit breaker could leave a second fault without any call to prove it.
        fault: { kind: 'error-status', between: [from, to], status: STATUSES, turn: '2s', retryAfter: '2s' },
        // The fault must be over before the first status would have another turn.
        durationMs: STATUSES.length * RETRY_AFTER_MS - 300,
      },
    ],
  }),
  // A request that obeys Retry-After may rightly last as long as the failure.
  skipsDetector: (kind, { timeoutMs, failureMs }) => kind === 'hangs' && timeoutMs <= failureMs,
  imitates: () => 'a dependency that is overloaded or broken',
  describe: ({ to }) => `when \`${to}\` responds with errors`,
  describePast: ({ to }) => `the error responses of \`${to}\``,
};
