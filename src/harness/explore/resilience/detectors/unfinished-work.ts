// Accepted requests call for background writes that were still not made when the wait after the load ended.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, plural } from '../../../../runtime/numbers.ts';
import { describeCounts, describeHalfDone, nameCauses, selectWorst } from '../../../observe/ledger/ledger-sentences.ts';
import { describeWorkerError, whyLossExcused } from '../background-work.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { describeFailure } from '../evidence.ts';

const STUCK_REMEDY =
  'Give every call of a job a timeout. When a connection ends, reconnect and subscribe again. Then retry the jobs that failed.';
const QUEUE_REMEDY =
  'Accept a request only when the queue has confirmed its job, and let the queue store its jobs on disk. Acknowledge a job only after its writes, so that it is delivered again.';

export const unfinishedWork: WeaknessDetector = {
  kind: 'unfinished-work',
  harm: 'wrong-data',
  remedy:
    'Retry a failed job with a back-off that outlasts the failure, and acknowledge it only after its writes. Give those writes a unique key.',
  detect(evidence) {
    const {
      row,
      fault,
      result: { ledger },
    } = evidence;
    if (ledger === undefined) return [];
    const unexcused = ledger.entries.filter((each) => whyLossExcused(each, evidence) === undefined);
    const found = selectWorst(unexcused, ({ missing }) => missing).map((entry): Detection => {
      const { effect, missing, expected, lastMs = 0 } = entry;
      const halfDone = describeHalfDone(entry, ledger);
      const isStuck = lastMs < fault.endMs;
      const isOfQueue =
        row.to !== '' && !ledger.entries.some((each) => each.effect.from === effect.from && each.effect.to === row.to);
      const remedy = isStuck ? STUCK_REMEDY : isOfQueue ? QUEUE_REMEDY : undefined;
      return {
        service: effect.from,
        key: effect.from,
        label: `${effect.from}: ${formatCount(missing)} of ${plural(expected, 'write')} not done`,
        sentence: `\`${effect.from}\` leaves accepted work of ${nameCauses(effect)} ${halfDone === undefined ? 'undone' : 'half done'} ${describeFailure(row)}.`,
        evidence: [
          describeCounts(entry),
          `${plural(missing, 'write')} had not been made ${formatDuration(ledger.waitedMs)} after the load. If a lease or a retry takes longer, raise --drain-timeout`,
          ...(halfDone === undefined ? [] : [halfDone]),
          ...(isStuck ? [`\`${effect.from}\` never made this write again after the failure`] : []),
          ...describeWorkerError(entry, evidence),
        ],
        quotesLog: true,
        ...(remedy !== undefined && { remedy }),
        certainty: 'certain',
        thresholds: { drain_time: [`max<${Math.max(1, Math.floor(ledger.waitedMs / 1_000))}s`] },
      };
    });
    // A ratio that held in the short healthy run may end by itself, as when values begin to repeat.
    return found.length > 0 && evidence.control === undefined ? [...found, { needs: 'control' }] : found;
  },
};
