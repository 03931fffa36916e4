// A job ran again, and added the same thing a second time.

import { formatCount, plural } from '../../../../runtime/numbers.ts';
import { describeCounts, nameCauses, selectWorst } from '../../../observe/ledger/ledger-sentences.ts';
import { describeWorkerError, whyRepeatExcused } from '../background-work.ts';
import type { Detection, WeaknessDetector } from '../detector.ts';
import { describeFailure } from '../evidence.ts';

export const repeatedWork: WeaknessDetector = {
  kind: 'repeated-work',
  harm: 'wrong-data',
  remedy:
    'A queue may deliver a job twice. Give each job a key, and store it with the result under a unique index, or send it as the Idempotency-Key. If the repeat is harmless, accept it.',
  detect(evidence) {
    const { row, result, survey } = evidence;
    const unexcused = result.ledger?.entries.filter((each) => whyRepeatExcused(each, evidence) === undefined);
    return selectWorst(unexcused ?? [], ({ twice }) => twice).map((entry): Detection => {
      const { effect, twice, expected } = entry;
      const isAlways = survey.ledger?.entries.some((each) => each.effect.id === effect.id && each.twice > 0) === true;
      return {
        service: effect.from,
        key: effect.from,
        label: `${effect.from}: ${formatCount(twice)} of ${plural(expected, 'write')} done twice`,
        sentence: `\`${effect.from}\` does accepted work of ${nameCauses(effect)} twice${isAlways ? ', even without any fault' : ` ${describeFailure(row)}`}.`,
        evidence: [describeCounts(entry), ...describeWorkerError(entry, evidence)],
        quotesLog: true,
        certainty: 'certain',
      };
    });
  },
};
