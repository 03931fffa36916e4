// Finds the parts of a request's time that account for a slowdown, from the breakdowns of two runs.

import { sum } from '../../../runtime/sum.ts';
import type { Growth } from '../../result/documents/growth.ts';
import { restsOnFewSamples } from '../../result/parts/latency.ts';
import type { CriticalPath, PathShare, ScenarioResult } from '../../result/schema.ts';
import { matchStatements } from './match-statements.ts';

const MAX_PARTS = 3;
const MIN_OF_GROWTH = 0.1;

/**
 * Returns the growth of p50 and of the highest percentile that both runs have, for each load and phase after the warm-up.
 * @param leastRatio HEAD / BASE below which a percentile is left out
 */
export function growthOf(base: ScenarioResult, head: ScenarioResult, leastRatio: number): Growth[] {
  const after = (head.traces?.criticalPaths ?? []).filter(({ phase }) => phase !== 'warmup');
  return [...Map.groupBy(after, ({ load, phase }) => `${load}\n${phase}`).values()].flatMap((paths) => {
    const all = (['p50', 'p90', 'p99'] as const).flatMap((bucket) => {
      const path = paths.find((each) => each.bucket === bucket);
      const before = base.traces?.criticalPaths.find(
        (each) => each.bucket === bucket && each.load === path?.load && each.phase === path.phase,
      );
      return path === undefined || before === undefined ? [] : [between(bucket, timed(base, before), timed(head, path), head)];
    });
    return all
      .filter(({ bucket }, at) => bucket === 'p50' || at === all.length - 1)
      .filter(({ baseMs, headMs, parts }) => headMs > leastRatio * baseMs && parts.length > 0);
  });
}

/** Replaces a critical path's response time with the run's exact p50 or p99, because the sampled traces only approximate it. */
function timed({ headline, loads }: ScenarioResult, path: CriticalPath): CriticalPath {
  const entry = headline.find(({ phase, load }) => phase === path.phase && load === (loads.length > 1 ? path.load : undefined));
  const { bucket } = path;
  const isExact = (bucket === 'p50' || bucket === 'p99') && !restsOnFewSamples(entry?.timed ?? 0, bucket);
  const exactMs = isExact ? entry?.[bucket] : undefined;
  return { ...path, responseMs: exactMs ?? path.responseMs };
}

function between(bucket: Growth['bucket'], base: CriticalPath, head: CriticalPath, { name, loads }: ScenarioResult): Growth {
  const match = matchStatements([...base.shares, ...head.shares].flatMap((each) => each.name ?? []));
  const matchPart = ({ part, kind, service, name: own }: PathShare): PathShare['part'] =>
    kind === 'statement' && own !== undefined && match(own) !== own ? `${service}: ${match(own)}` : part;
  const inBase = Map.groupBy(base.shares, matchPart);
  const parts = [...Map.groupBy(head.shares, matchPart)].map(([part, after]): Growth['parts'][number] => {
    const before = inBase.get(part) ?? [];
    const [callsBefore, calls] = [sum(before, (each) => each.calls ?? 0), sum(after, (each) => each.calls ?? 0)];
    return {
      part,
      baseMs: sum(before, ({ share }) => share) * base.responseMs,
      headMs: sum(after, ({ share }) => share) * head.responseMs,
      ...(calls >= 2 && calls >= 1.5 * callsBefore && { calls: [callsBefore, calls] }),
    };
  });
  const grewMs = ({ baseMs, headMs }: Growth['parts'][number]): number => headMs - baseMs;
  return {
    scenario: name,
    ...(loads.length > 1 && { load: head.load }),
    phase: head.phase,
    bucket,
    baseMs: base.responseMs,
    headMs: head.responseMs,
    parts: parts
      .filter((each) => grewMs(each) >= MIN_OF_GROWTH * (head.responseMs - base.responseMs))
      .toSorted((a, b) => grewMs(b) - grewMs(a))
      .slice(0, MAX_PARTS),
  };
}
