// Pools the samples of one figure over rounds, until both sides have enough for a value. Each sample is used once, so the pairs
// stay independent.

import { sum } from '../../../../../runtime/sum.ts';
import { aggregate } from '../../../../load/statistics/distributions/aggregate.ts';
import type { Pair } from '../../../../compare/rounds/experiment.ts';
import type { Figure } from './figure.ts';

export class SamplePool {
  #base: Figure[] = [];
  #head: Figure[] = [];

  /** Adds a round. Returns a pair and empties the pool, once both sides have enough samples. */
  add(ofBase: Figure | undefined, ofHead: Figure | undefined): Pair | undefined {
    if (ofBase?.value !== undefined) this.#base = withRound(this.#base, ofBase);
    if (ofHead?.value !== undefined) this.#head = withRound(this.#head, ofHead);
    const minCount = (this.#base[0] ?? this.#head[0])?.samples?.pooling?.minCount;
    if (minCount !== undefined && Math.min(countSamples(this.#base), countSamples(this.#head)) < minCount) return undefined;
    const [base, head] = [pooledValue(this.#base), pooledValue(this.#head)];
    this.clear();
    return base === undefined || head === undefined ? undefined : { base, head };
  }

  clear(): void {
    this.#base = [];
    this.#head = [];
  }
}

/** Limit on the rounds that wait for the other side. */
const MAX_POOLED_ROUNDS = 120;

function withRound(rounds: readonly Figure[], round: Figure): Figure[] {
  return [...rounds, round].slice(-MAX_POOLED_ROUNDS);
}

function countSamples(rounds: readonly Figure[]): number {
  return sum(rounds, ({ samples }) => samples?.count ?? 0);
}

function pooledValue(rounds: readonly Figure[]): number | undefined {
  const [first, ...others] = rounds.flatMap(({ samples }) => samples?.pooling ?? []);
  if (first === undefined || others.length === 0) return rounds[0]?.value;
  const { values, per } = first.read();
  for (const other of others) values.merge(other.read().values);
  return aggregate(values, first.aggregation, per)?.observed;
}
