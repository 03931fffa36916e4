// The metrics of one scenario. A flow names its requests only while it runs, so the list grows with the rounds.

import { hideSecrets } from '../../../../runtime/secrets.ts';
import { HUGE, type Leap } from '../../../benchmarks/compare/gate-rule.ts';
import { leastChangeFor, type Threshold } from '../../lists/thresholds.ts';
import { isClearSlowdown, type Metric, type Pair } from '../../rounds/experiment.ts';
import type { Figure } from './figure.ts';

/** Maximum number of metrics of a scenario. A request has up to five. */
export const MAX_METRICS = 1_000;
const MAX_OMITTED = 10_000;

/** A time that rests on few samples scatters more than `HUGE` assumes. */
const LEAP_OF_FEW_SAMPLES: Leap = { ...HUGE, change: Math.log(3) };

interface Entry {
  readonly metric: Metric;
  readonly needed: number;
  /** Samples of all rounds, each counted on the side that had fewer. */
  samples: number;
  /** ln of how much worse HEAD was, in each round that had a pair. */
  readonly worsenings: number[];
}

export class ScenarioMetrics {
  readonly #scenario: string;
  readonly #thresholds: readonly Threshold[];
  readonly #entries = new Map<string, Entry>();
  readonly #omitted = new Set<string>();
  readonly #suspected = new Set<string>();
  #timedRounds = 0;
  #doubt: string | undefined;
  #metrics: readonly Metric[] = [];

  /** @param first the figures that are known before any round */
  constructor(scenario: string, first: readonly Figure[], thresholds: readonly Threshold[]) {
    this.#scenario = scenario;
    this.#thresholds = thresholds;
    for (const figure of first) this.#register(figure);
    this.#update();
  }

  get metrics(): readonly Metric[] {
    return this.#metrics;
  }

  /** The measures that have at least one pair. */
  get measures(): Metric['measure'][] {
    return [
      ...new Set([...this.#entries.values()].flatMap(({ metric, worsenings }) => (worsenings.length > 0 ? metric.measure : []))),
    ];
  }

  /** @param minChange ln of the smallest ratio that fails the gate */
  hasClearSlowdown(minChange: number): boolean {
    return this.#metrics.some((metric) => {
      const leastChange = Math.max(minChange, metric.leastChange ?? 0);
      return isClearSlowdown({ ...metric, leastChange }, this.#entries.get(metric.id)?.worsenings ?? []);
    });
  }

  /** Number of figures beyond `MAX_METRICS`. */
  get omitted(): number {
    return this.#omitted.size;
  }

  /** Records independent evidence that a time is much slower. Few samples in a round then suffice for the usual rule, `HUGE`. */
  suspect(name: string): void {
    this.#suspected.add(hideSecrets(`${this.#scenario} ${name}`));
  }

  /**
   * Records a round, and returns a pair for each metric that both sides have.
   * @param doubt why the round has no times, if it has none
   */
  pair(base: readonly Figure[], head: readonly Figure[], doubt?: string): (Pair | undefined)[] {
    const [ofBase, ofHead] = [base, head].map((figures) => new Map(figures.map((figure) => [this.#register(figure), figure])));
    if (doubt === undefined) this.#timedRounds++;
    this.#doubt = doubt ?? this.#doubt;
    const pairs = [...this.#entries].map(([id, entry]) => {
      const [first, second] = [ofBase?.get(id), ofHead?.get(id)];
      entry.samples += Math.min(first?.samples?.count ?? 0, second?.samples?.count ?? 0);
      if (first?.value === undefined || second?.value === undefined) return undefined;
      entry.worsenings.push((entry.metric.better === 'lower' ? 1 : -1) * Math.log(second.value / first.value));
      return { base: first.value, head: second.value };
    });
    this.#update();
    return pairs;
  }

  /** Returns the id of a figure's metric. */
  #register({ name, rule, samples }: Figure): string {
    const id = hideSecrets(`${this.#scenario} ${name}`);
    if (this.#entries.has(id)) return id;
    if (this.#entries.size >= MAX_METRICS) {
      if (this.#omitted.size < MAX_OMITTED) this.#omitted.add(id);
      return id;
    }
    // An entry for the whole scenario loosens its times and costs. It must not hide failures, or tighten a rule for memory.
    const ofScenario = rule.measure === 'failures' ? undefined : leastChangeFor(this.#scenario, this.#thresholds);
    const inherited = rule.measure === 'time' || (ofScenario ?? 0) > (rule.leastChange ?? 0) ? ofScenario : undefined;
    const leastChange = leastChangeFor(id, this.#thresholds.filter(isForFigures)) ?? inherited ?? rule.leastChange;
    const metric = { id, ...rule, ...(leastChange !== undefined && { leastChange }) };
    this.#entries.set(id, { metric, needed: samples?.needed ?? 0, samples: 0, worsenings: [] });
    return id;
  }

  #update(): void {
    this.#metrics = [...this.#entries.values()].map(({ metric, needed, samples }) => {
      const perRound = samples / this.#timedRounds;
      const isFew = perRound < needed;
      const fewSamples = `${Math.floor(10 * perRound) / 10} in a round, and it needs ${needed}`;
      return {
        ...metric,
        ...(isFew && { fewSamples, leap: this.#suspected.has(metric.id) ? HUGE : LEAP_OF_FEW_SAMPLES }),
        ...(metric.measure === 'time' && !isFew && { doubt: this.#doubt }),
      };
    });
  }
}

/** Whether an entry of thresholds.json names figures of a scenario. A glob such as '*' names whole scenarios instead. */
function isForFigures({ benchmark }: Threshold): boolean {
  return benchmark.includes(' ');
}
