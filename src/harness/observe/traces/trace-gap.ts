// Says why a run's traces cannot explain it.

import type { KeptTrace, ScenarioTraces } from '../../result/schema.ts';
import { formatCount } from '../../../runtime/numbers.ts';

/** Describes what the traces lack, or returns undefined. Each load and phase needs a complete trace of a slowest request. */
export function gapOf(
  traces: Pick<ScenarioTraces, 'list' | 'spansLost' | 'spansDropped' | 'lostBecause'> | undefined,
): string | undefined {
  const lost = traces === undefined ? 0 : traces.spansLost + traces.spansDropped;
  if (lost > 0)
    return `${formatCount(lost)} spans were lost: ${traces?.lostBecause ?? 'more spans arrived than the run can keep'}`;
  const slowest = traces?.list.filter(({ keptFor, phase }) => keptFor.includes('slowest') && phase !== 'warmup') ?? [];
  if (slowest.length === 0) return 'timeline and fault windows; no traces of the slowest requests';
  const key = ({ load, phase }: KeptTrace): string => JSON.stringify([load, phase]);
  const broken = [...Map.groupBy(slowest, key).values()].find((own) => own.every(({ missing }) => missing !== undefined));
  const missing = broken?.at(-1)?.missing?.at(-1);
  return missing && `timeline and fault windows; the traces of the slowest requests are incomplete: ${missing}`;
}
