// Says which parts of a request's time grew.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatRate } from '../../../../runtime/numbers.ts';
import type { Growth } from '../../../result/documents/growth.ts';
import { type Phrase, phrase, quoteName, series } from '../layout/phrase.ts';
import { showUrlNumber } from '../../../result/shown-names.ts';

/** Describes one growth, such as '`shop` p99 +95ms: 92ms in `pricing: own time in GET /prices`'. */
export function growthPhrase({ scenario, load, phase, bucket, baseMs, headMs, parts }: Growth): Phrase {
  const where = [scenario, ...(load === undefined ? [] : [showUrlNumber(load)]), ...(phase === 'baseline' ? [] : [phase])].join(
    ' ',
  );
  const grown = parts.map(({ part, calls, ...own }) => {
    const place = part === 'other' ? 'that no span accounts for' : phrase`in ${quoteName(part)}`;
    const more = calls === undefined ? '' : ` (${formatRate(calls[1])} calls, ${formatRate(calls[0])} before)`;
    return phrase`${formatDuration(own.headMs - own.baseMs)} ${place}${more}`;
  });
  return phrase`${quoteName(where)} ${bucket} +${formatDuration(headMs - baseMs)}: ${series(grown)}`;
}
