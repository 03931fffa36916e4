// Judges thresholds on what members use, such as 'memory{member:api}': ['max<500MB'].

import { medianOf } from '../../../runtime/median.ts';
import type { MemberResources } from '../../result/parts/members.ts';
import type { PhaseInterval } from '../../scenario/phases.ts';
import { RESOURCE_METRICS } from '../../scenario/resource-metrics.ts';
import { type Aggregation, holds } from '../../options/threshold-expression.ts';
import type { ResourceFigures } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import { meanOf } from '../../../runtime/sum.ts';

interface Sample {
  readonly atMs: number;
  readonly value: number;
}

/** Judges each member separately, and returns the figure of the worst one. */
export function resourceFiguresOf(all: readonly MemberResources[], phases: readonly PhaseInterval[]): ResourceFigures {
  return (metric, tags, expression) => {
    const meant = all.filter(({ member, service }) => tags.member === undefined || [member, service].includes(tags.member));
    const { figure, from } = RESOURCE_METRICS[metric];
    const having = meant.filter(({ figures }) => figures[figure] !== undefined);
    if (meant.length === 0 && all.length > 0)
      return {
        note: `there are no resource figures for '${tags.member}'; they exist for ${all.map(({ member }) => member).join(', ')}. Name one of those in the threshold's tag \`member\``,
      };
    if (having.length === 0)
      return {
        note: `${metric} of ${tags.member ?? 'the members'} is not known: it comes from ${from}. Remove the threshold, or set it on a service that has this figure`,
      };

    const isMemory = metric === 'memory' || metric === 'heap';
    const periods = phases.filter(({ phase }) => (tags.phase === undefined ? phase !== 'warmup' : phase === tags.phase));
    const figures = having.flatMap(({ member, profiled, at, figures: { [figure]: values = [] } }) => {
      const samples = at.flatMap((atMs, place) => {
        const [value, middleMs] = [values[place] ?? null, (atMs + (at[place - 1] ?? 0)) / 2];
        return value !== null && periods.some(({ startMs, endMs }) => middleMs >= startMs && middleMs < endMs)
          ? [{ atMs, value }]
          : [];
      });
      const observed = aggregate(samples, expression.aggregation);
      return observed === undefined
        ? []
        : [{ member, hasSamples: profiled === true && isMemory, observed: Number(observed.toPrecision(12)) }];
    });
    const sign = expression.operator.startsWith('>') ? 1 : -1;
    const worstFirst = figures.toSorted((a, b) => sign * (a.observed - b.observed));
    const missed = worstFirst.filter(({ observed }) => !holds(observed, expression));
    const worst = missed.find(({ hasSamples }) => !hasSamples) ?? missed[0] ?? worstFirst[0];
    if (worst === undefined)
      return { note: 'that period is too short, because resources are read only once a second; make it last several seconds' };
    // A limit that holds with a profiler's samples also holds without them.
    if (worst.hasSamples && missed.length > 0)
      return {
        note: `the ${metric} of ${worst.member} is beyond the limit, but includes a profiler's samples. Run without --cpu-profile`,
      };
    return { observed: worst.observed, ...(meant.length > 1 && { note: `of ${worst.member}` }) };
  };
}

function aggregate(samples: readonly Sample[], { kind }: Aggregation): number | undefined {
  if (kind === 'rate') return slopeOf(samples);
  const values = samples.map(({ value }) => value);
  if (values.length === 0) return undefined;
  if (kind === 'med') return medianOf(values);
  return kind === 'avg' ? meanOf(values) : values.reduce((a, b) => (kind === 'min' ? Math.min(a, b) : Math.max(a, b)));
}

/** Returns the growth per second by least squares, so that one garbage collection at the end cannot hide a leak. */
function slopeOf(samples: readonly Sample[]): number | undefined {
  if (samples.length < 2) return undefined;
  const [middleMs, mean] = [meanOf(samples.map(({ atMs }) => atMs)), meanOf(samples.map(({ value }) => value))];
  const together = meanOf(samples.map(({ atMs, value }) => (atMs - middleMs) * (value - mean)));
  return (1_000 * together) / meanOf(samples.map(({ atMs }) => (atMs - middleMs) ** 2));
}
