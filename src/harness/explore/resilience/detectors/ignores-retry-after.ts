import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount } from '../../../../runtime/numbers.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { errorStatus, RETRY_AFTER_MS } from '../failures/error-status.ts';
import { listErrorTurns } from '../link-calls.ts';

const MIN_RETRIES = 5;
/** One retry after half of the time to wait makes a third of the calls. */
const MIN_SHARE = 0.25;

export const ignoresRetryAfter: WeaknessDetector = {
  kind: 'ignores-retry-after',
  harm: 'waste',
  remedy: 'After a 429, wait at least as long as its header Retry-After says, or give up if the request cannot wait so long.',
  detect(evidence): Detection[] {
    const { from, to, failure } = evidence.row;
    const turn = failure === errorStatus ? listErrorTurns(evidence).find(({ status }) => status === 429) : undefined;
    // In gRPC, only the library's own retries ever see the time to wait.
    if (turn === undefined || turn.calls.some(({ protocol }) => protocol === 'grpc')) return [];
    const { calls, retries } = turn;
    if (retries < Math.max(MIN_RETRIES, MIN_SHARE * calls.length)) return [];
    return [
      {
        service: from,
        label: 'ignores Retry-After',
        sentence: `\`${from}\` ignores Retry-After: it calls \`${to}\` again before the time is over.`,
        evidence: [
          `${turn.isEstimate ? 'about ' : ''}${formatCount(retries)} of ${formatCount(calls.length)} calls were retries, although each got 429 and was asked to wait ${formatDuration(RETRY_AFTER_MS)}`,
        ],
        certainty: turn.areDistinct ? 'likely' : 'possible',
      },
    ];
  },
};
