// Keeps a rise in the gate's table that is large as a share, but too few bytes to be a regression.

import { formatBytes } from '../../../runtime/numbers.ts';
import type { TimedRow } from '../../result/documents/rows.ts';
import type { Metric } from './experiment.ts';

/** Returns the row for such a rise, if there is one. The row has no interval, because its rounds count as no change. */
export function listSmallRise(subject: TimedRow, { label, minChangeBytes = 0, leastChange = 0 }: Metric): TimedRow[] {
  const { type, kind, id, measure, unit, better, question, seconds, verdict, base = 0, head = 0 } = subject;
  if (verdict === 'failed' || head <= base * Math.exp(leastChange) || head - base >= minChangeBytes) return [];
  const { rounds, judged, pSlower, pFaster } = subject.first;
  const first = { rounds, judged, pSlower, pFaster };
  const reason = `a rise of less than ${formatBytes(minChangeBytes)} does not fail the gate`;
  return [
    {
      type,
      kind,
      id,
      ...label,
      measure,
      unit,
      better,
      verdict: 'same',
      reason,
      ...(question && { question }),
      base,
      head,
      first,
      seconds,
    },
  ];
}
