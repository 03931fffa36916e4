// Compares the statements and calls that the services' own spans show for each request of the timed rounds.

import { largestOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { describeRisen, type LimitRule, MIN_MISSED_REQUESTS, type Samples } from '../../../../compare/figures/compare-samples.ts';
import { MIN_COUNT } from '../../../../compare/figures/count-rule.ts';
import type { JudgedRow, RowName } from '../../../../result/documents/rows.ts';
import { packSamples, unpackSamples } from '../../../../result/parts/samples.ts';
import { findLimit } from '../../../lists/count-limits.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import type { Threshold } from '../../../lists/thresholds.ts';
import type { Side } from '../../benchmarks/paired-round.ts';
import type { TracedRequest } from '../figures/call-counter.ts';
import { COUNT_MEASURE, nameScenarioRow } from '../scenario-rows.ts';
import { compareCount, judgeCountChange, toCountSamples } from '../../../../compare/figures/compare-counts.ts';

const QUANTITIES = ['statements', 'calls'] as const;
type Quantity = (typeof QUANTITIES)[number];

/** A service that puts ids into the names of its spans has no end of routes. */
const MAX_ROUTES = 2_000;
/** The samples of each count and side. Later rounds replace earlier ones. */
const MAX_SAMPLES = 2_000;

export class SpanCounts {
  readonly #routes = new Map<string, Record<Quantity, Record<Side, number[]>>>();

  get isEmpty(): boolean {
    return this.#routes.size === 0;
  }

  add(side: Side, requests: readonly TracedRequest[]): void {
    for (const [name, own] of Map.groupBy(requests, ({ service, route }) => `${service}: ${route}`)) {
      const counts = this.#routes.get(name) ?? { statements: { base: [], head: [] }, calls: { base: [], head: [] } };
      if (this.#routes.size < MAX_ROUTES) this.#routes.set(name, counts);
      for (const quantity of QUANTITIES) {
        const values = unpackSamples(packSamples(own.map((request) => request[quantity])));
        counts[quantity][side] = [...counts[quantity][side], ...values].slice(-MAX_SAMPLES);
      }
    }
  }

  /** Returns a row for each count that has changed. */
  judge(scenario: string, thresholds: readonly Threshold[]): JudgedRow[] {
    return [...this.#routes].flatMap(([name, counts]) =>
      QUANTITIES.flatMap((quantity) => {
        const limitFor = findLimit({ topic: 'scenario', name: makeId(scenario, name) }, { quantity }, { scenario, thresholds });
        const question = { topic: 'scenario', name: scenario, figure: makeId(name, quantity) };
        const [part, ...route] = name.split(': ');
        const label = { experiment: makeId(scenario), part, figure: makeId(route.join(': '), quantity) };
        return (
          judgeSamples(
            nameScenarioRow(question, label),
            { before: counts[quantity].base, after: counts[quantity].head },
            limitFor,
          ) ?? []
        );
      }),
    );
  }
}

function judgeSamples(name: RowName, samples: Samples, limitFor: LimitRule): JudgedRow | undefined {
  const { before, after } = samples;
  if (after.length === 0 && before.length >= MIN_MISSED_REQUESTS)
    return {
      type: 'unmeasured',
      ...name,
      verdict: 'undecided',
      reason: 'it could not be read in HEAD, although BASE has values for it',
      remedy: 'Make sure that HEAD sends the same spans as BASE.',
    };
  const { change } = compareCount(toCountSamples(samples), limitFor);
  if (change === undefined) return undefined;
  const { base, head, isCertain, risen } = change;
  // Under load, the slower side has more misses of a cache that expires. Such a branch of both commits must raise the mean.
  const isOfBoth = risen !== undefined && head <= limitFor(largestOf(before));
  if (isOfBoth && sum(after) / after.length <= limitFor(sum(before) / before.length)) return undefined;
  return {
    type: 'requests',
    ...name,
    ...COUNT_MEASURE,
    verdict: judgeCountChange(change, limitFor),
    ...(!isCertain && { fewSamples: true, suspected: true, remedy: 'Let the load send more of these requests.' }),
    ...(risen && { reason: describeRisen(risen, after.length) }),
    base,
    head,
    ratio: Math.max(MIN_COUNT, head) / Math.max(MIN_COUNT, base),
    singleRequests: Math.min(before.length, after.length),
  };
}
