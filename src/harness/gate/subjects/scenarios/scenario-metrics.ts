// The metrics of one scenario. A flow names its requests only while it runs, so the list grows with the rounds.

import { medianOf } from '../../../../runtime/median.ts';
import { formatCount, plural } from '../../../../runtime/numbers.ts';
import { HUGE, type Leap, MIN_CHANGE } from '../../../compare/rounds/gate-rule.ts';
import type { SentRequest } from '../../../observe/calls/call.ts';
import { type PlannedQuestion, nameQuestion } from '../../../result/parts/questions.ts';
import { leastChangeFor, type Threshold } from '../../lists/thresholds.ts';
import { isClearSlowdown, type Metric, type Pair } from '../../../compare/rounds/experiment.ts';
import { FIRST_LOOK } from '../../../compare/rounds/round-needs.ts';
import type { LateRoute } from './counts/late-routes.ts';
import type { Figure } from './figures/figure.ts';
import { expectedMedian } from './figures/request-figures.ts';
import { SamplePool } from './figures/sample-pool.ts';
import { makeId, askRoute } from '../../lists/listed-ids.ts';
import { parsePattern } from '../../lists/list-pattern.ts';

/** Maximum number of metrics of a scenario. A request has up to five. */
export const MAX_METRICS = 1_000;
const MAX_OMITTED = 10_000;

/** A time that rests on few samples scatters more than `HUGE` assumes. */
const LEAP_OF_FEW_SAMPLES: Leap = { ...HUGE, change: Math.log(3) };

/** A request that has only failed in this many rounds is not expected to succeed later. */
const MIN_TRIES = 3;

/** After this many rounds without a sample, a threshold is taken to select nothing. */
const MAX_EMPTY_ROUNDS = 30;

interface Entry {
  readonly metric: Metric;
  /** The figure that the metric was made from. */
  readonly figure: Figure;
  readonly pool: SamplePool;
  /** Samples of all rounds. */
  readonly samples: { base: number; head: number };
  /** Rounds in which both sides had the figure, with or without a value. */
  tried: number;
  /** ln of how much worse HEAD was, in each round that had a pair. */
  readonly worsenings: number[];
  /** The `ignoredShare` of BASE's first rounds. Later ones would move the limit after a verdict. */
  ignoredShares?: readonly number[];
}

export class ScenarioMetrics {
  readonly #scenario: string;
  readonly #thresholds: readonly Threshold[];
  readonly #entries = new Map<string, Entry>();
  readonly #omitted = new Set<string>();
  readonly #suspected = new Set<string>();
  /** The number of users of each route that only a user's first iteration sends. */
  readonly #openings = new Map<string, number>();
  /** A rerun may have new users. */
  #sessions = 1;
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
    this.#suspected.add(makeId(this.#scenario, name));
  }

  /** Asks for the time of routes that the load is known to send, so that the gate waits for rare ones. */
  expect(routes: readonly Pick<SentRequest, 'load' | 'name' | 'operation'>[]): void {
    for (const route of routes) this.#register(expectedMedian(`${route.load}: ${route.operation}`, route));
    this.#update();
  }

  /** Records a route that each of so many users sends once, such as a login. No number of rounds could time it. */
  expectOnce({ load, name }: Pick<SentRequest, 'load' | 'name'>, users: number): void {
    this.#openings.set(`${load}: ${name}`, users);
  }

  /** Returns the routes of some loads that rounds have timed. */
  listTimedRoutes(loads: readonly string[]): LateRoute[] {
    const routes = [...this.#entries.values()].filter(
      ({ metric }) => metric.measure === 'time' && metric.question?.topic === 'route',
    );
    const most = Math.max(...routes.map(({ samples }) => samples.head));
    return routes.flatMap((entry) => {
      const { metric, figure, samples, worsenings } = entry;
      const label = figure.about?.name ?? '';
      const isOfLoads = loads.some((load) => load === figure.about?.route?.load);
      const isTimed = worsenings.length > 0 && this.#describeSamples(entry).notRequired === undefined;
      return isOfLoads && isTimed
        ? { name: metric.question?.name ?? label, route: metric.question?.route, share: samples.head / most }
        : [];
    });
  }

  /** Drops the samples that wait for a pair. A rerun must not use those of the rounds that it is to confirm. */
  beginSession(): void {
    this.#sessions++;
    for (const { pool } of this.#entries.values()) pool.clear();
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
      entry.samples.base += countSamples(first);
      entry.samples.head += countSamples(second);
      entry.tried += Number(first !== undefined && second !== undefined);
      if (first?.ignoredShare !== undefined)
        entry.ignoredShares = [...(entry.ignoredShares ?? []), first.ignoredShare].slice(0, HUGE.rounds);
      const pair = entry.pool.add(first, second);
      // A script's own trend may be negative, and then has no ratio.
      if (pair === undefined || Math.min(pair.base, pair.head) < 0) return undefined;
      const [before, after] = [pair.base, pair.head].map((value) => Math.max(value, entry.metric.floor ?? 0)) as [number, number];
      entry.worsenings.push((entry.metric.better === 'lower' ? 1 : -1) * Math.log(after / before));
      return pair;
    });
    this.#update();
    return pairs;
  }

  /** Returns the id of a figure's metric. */
  #register(figure: Figure): string {
    const { name, rule } = figure;
    const id = makeId(this.#scenario, name);
    if (this.#entries.has(id)) return id;
    if (this.#entries.size >= MAX_METRICS) {
      if (this.#omitted.size < MAX_OMITTED) this.#omitted.add(id);
      return id;
    }
    // An entry for the whole scenario loosens its times and costs. It must not hide failures, or tighten a rule for memory.
    const ofScenario = rule.measure === 'failures' ? undefined : leastChangeFor(this.#scenario, this.#thresholds);
    const inherited = rule.measure === 'time' || (ofScenario ?? 0) > (rule.leastChange ?? 0) ? ofScenario : undefined;
    const [question, entries] = [this.#ask(figure), this.#thresholds.filter(isForFigures)];
    // The id of a fixed request's time has only its method, so its route is a second name.
    const names = question.route === undefined ? [id] : id === nameQuestion(question) ? [question] : [id, question];
    const [listed] = names.flatMap((each) => leastChangeFor(each, entries) ?? []);
    const leastChange = listed ?? inherited ?? rule.leastChange;
    const isStricter = rule.minChangeBytes !== undefined && listed !== undefined && listed < (rule.leastChange ?? 0);
    const metric = {
      id,
      label: { experiment: makeId(this.#scenario), ...(figure.label ?? { figure: name, isTotal: true as const }) },
      question,
      ...rule,
      ...(leastChange !== undefined && { leastChange }),
      ...(isStricter && { minChangeBytes: 0 }),
    };
    this.#entries.set(id, { metric, figure, pool: new SamplePool(), samples: { base: 0, head: 0 }, tried: 0, worsenings: [] });
    return id;
  }

  #ask({ name, about }: Figure): PlannedQuestion {
    if (about === undefined) return { topic: 'scenario', name: this.#scenario, figure: makeId(name) };
    const asked = about.route
      ? askRoute(this.#scenario, about.route)
      : { topic: about.topic, name: makeId(this.#scenario, about.name) };
    return { ...asked, ...(about.figure !== undefined && { figure: about.figure }) };
  }

  #update(): void {
    this.#metrics = [...this.#entries.values()].map((entry) => ({
      ...entry.metric,
      ...(entry.ignoredShares && {
        leastChange: Math.max(entry.metric.leastChange ?? MIN_CHANGE, Math.log1p(medianOf(entry.ignoredShares))),
      }),
      ...(entry.metric.measure === 'time' ? this.#describeSamples(entry) : this.#describeReadings(entry)),
    }));
  }

  #describeReadings({ metric, samples, tried }: Entry): Pick<Metric, 'isSteady' | 'doubt'> {
    const isSteady = metric.measure !== 'tail' && tried > 0 && samples.base > Math.max(HUGE.rounds, this.#timedRounds / 2);
    return {
      isSteady,
      doubt: isSteady && samples.head === 0 ? 'it could not be read in HEAD, although BASE has values for it' : undefined,
    };
  }

  #describeSamples(entry: Entry): Pick<Metric, 'fewSamples' | 'leap' | 'doubt' | 'notRequired'> {
    const { metric, figure, samples, tried } = entry;
    const [fewer, more] = [Math.min(samples.base, samples.head), Math.max(samples.base, samples.head)];
    if (figure.mayBeEmpty === true && more === 0 && this.#timedRounds >= FIRST_LOOK)
      return { notRequired: 'no sample has this metric and these tags, and k6 passes such a threshold' };
    if (figure.about?.topic === 'threshold' && more === 0 && this.#timedRounds > 0) {
      const why = 'no sample has this metric and these tags';
      return this.#timedRounds < MAX_EMPTY_ROUNDS ? { fewSamples: why } : { doubt: why };
    }
    const users = this.#openings.get(figure.about?.name ?? '');
    if (users !== undefined && more <= users * this.#sessions)
      return { notRequired: 'only the first iteration of a user sends it' };
    if (fewer === 0 && tried >= MIN_TRIES && figure.about?.topic === 'route')
      return samples.head > 0
        ? { notRequired: 'it works only in HEAD' }
        : { doubt: `it never succeeded in ${more === 0 ? 'either commit' : 'HEAD'}` };
    if (fewer >= (figure.samples?.needed ?? 0) * this.#timedRounds) return { doubt: this.#doubt };
    const leap = this.#suspected.has(metric.id) ? HUGE : (metric.leap ?? LEAP_OF_FEW_SAMPLES);
    return { fewSamples: `${formatCount(fewer)} in ${plural(this.#timedRounds, 'round')}`, leap };
  }
}

function countSamples(figure: Figure | undefined): number {
  return figure?.samples?.count ?? Number(figure?.value !== undefined);
}

/** Whether an entry of thresholds.json names figures of a scenario. A glob such as '*' names whole scenarios instead. */
function isForFigures({ benchmark }: Threshold): boolean {
  return parsePattern(benchmark).isForFigures;
}
