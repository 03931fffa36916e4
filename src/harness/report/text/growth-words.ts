// Says which parts of a request's time grew.

import { formatDuration } from '../../../runtime/duration.ts';
import type { Growth } from '../../result/growth.ts';
import { formatRate } from '../../../runtime/numbers.ts';

/**
 * Such as '`shop` p99 +95ms: 92ms in `pricing: own time in GET /prices`'.
 * @param quote marks a name from the result, and escapes it where that is needed
 */
export function growthText(growth: Growth, quote: (name: string) => string = (name) => `\`${name}\``): string {
  const { scenario, load, phase, bucket, baseMs, headMs, parts } = growth;
  const where = [scenario, ...(load === undefined ? [] : [load]), ...(phase === 'baseline' ? [] : [phase])].join(' ');
  const texts = parts.map(({ part, calls, ...own }) => {
    const place = part === 'other' ? 'that no span accounts for' : `in ${quote(part)}`;
    const more = calls === undefined ? '' : ` (${formatRate(calls[1])} calls, ${formatRate(calls[0])} before)`;
    return `${formatDuration(own.headMs - own.baseMs)} ${place}${more}`;
  });
  return `${quote(where)} ${bucket} +${formatDuration(headMs - baseMs)}: ${texts.join(', ')}`;
}
