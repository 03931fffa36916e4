// Chooses the rates of the rows, and says what it chose.

import { formatRate, formatPercent, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { isChecked } from '../../../scenario/valid-scenario.ts';
import type { LoadLevel, Rates } from '../row-plan.ts';
import type { ResilienceSession } from '../session.ts';
import type { Survey, SurveyRun } from '../survey.ts';
import { type CapacitySearch, findCapacity, planSteps, roundRate } from './capacity.ts';
import { type LoadPace, readPaces } from './pace.ts';

/** Requests per second. Every request is recorded, and a surge with retries sends several times the searched rate. */
const MAX_REQUEST_RATE = { own: 1_000, searched: 500 };
/** Limit on the flows that are in progress in a search. */
const MAX_SEARCHED_USERS = 1_000;
/** An open loop needs spare capacity, which a closed one does not. These are multiples of a closed loop's rate. */
const HEADROOM = { tried: 1.25, needed: 1.1 };
/** Shares of the highest load that was carried. If this machine was the limit, it must have room for the retries. */
const SHARE = { ofCapacity: 0.7, ofLowered: 0.5, ofMachine: 0.3 };

export class LoadRates {
  /** Cores that a run needs at its own rates. 0 unless those are higher than the survey's. */
  cores = 0;
  /** See `RowFacts`. */
  whyCapacityUnknown: string | undefined;
  readonly #session: ResilienceSession;
  readonly #survey: Survey;
  readonly #paces: readonly LoadPace[];
  readonly #outside: string | undefined;
  readonly #note: (text: string) => void;
  #own: Rates = {};
  #heavy: Rates | undefined;

  constructor(session: ResilienceSession, survey: Survey, run: SurveyRun, note: (text: string) => void) {
    this.#session = session;
    this.#survey = survey;
    this.#paces = readPaces(session.target, survey, run);
    this.#outside = run.details.outside?.[0];
    this.#note = note;
  }

  of(level: LoadLevel = 'own'): Rates {
    return { light: {}, own: this.#own, heavy: this.#heavy ?? this.#own }[level];
  }

  /** Finds the rates of closed loops. Those above the survey's are first tried in a healthy run. */
  async chooseOwn(): Promise<void> {
    const whyLowered = this.#paces.some(isFaster) ? await this.#tryOwn() : undefined;
    const sentences = this.#paces.flatMap((pace) => describePace(pace, this.#own[pace.load] ?? pace.lightRate, whyLowered));
    for (const [sentence, same] of Map.groupBy(sentences, ({ text }) => text))
      this.#note(`\`${same.map(({ load }) => load).join('`, `')}\`: ${sentence}.`);
  }

  /** Returns why the loads do not keep their rates, or undefined. */
  async #tryOwn(): Promise<string | undefined> {
    const wanted = this.#mapRates((pace) => Math.max(pace.lightRate, pace.closedLoop?.rate ?? 0));
    const recordable = Math.min(1, MAX_REQUEST_RATE.own / this.#requestRate(wanted));
    const firstFactor = Math.min(...this.#paces.map(({ load, lightRate }) => lightRate / (wanted[load] ?? lightRate)));
    this.#session.onProgress(`trying the load's own rate, ${this.#describe(wanted)}`);
    const search = {
      survey: this.#survey,
      paces: this.#paces,
      rates: wanted,
      firstFactor,
      lastFactor: HEADROOM.tried * recordable,
    };
    const { factor, doubt, cores } = await findCapacity(this.#session, search);
    const isCarried = factor >= HEADROOM.needed * recordable;
    const share = isCarried ? recordable : factor * (doubt === undefined ? SHARE.ofLowered : SHARE.ofMachine);
    const scale = (by: number): Rates =>
      Object.fromEntries(
        this.#paces
          .filter(isFaster)
          .map(({ load, lightRate }) => [load, Math.max(lightRate, roundRate(by * (wanted[load] ?? 0)))]),
      );
    this.#own = scale(share);
    this.cores = (cores * share) / (factor || 1);
    if (isCarried) return recordable < 1 ? 'every request is recorded' : undefined;
    if (doubt !== undefined) return (this.whyCapacityUnknown = `this machine did not carry more: ${doubt}`);
    this.#heavy = scale(factor * SHARE.ofCapacity);
    return `the system carries only ${this.#describe(wanted, factor)}, and a fixed rate needs spare capacity`;
  }

  /** Duration of the load of the run that `chooseHeavy` will play. 0 if it plays none. */
  get searchMs(): number {
    return this.#whyNoSearch() === undefined
      ? (planSteps(this.#planSearch(), this.#session.target.warmupMs).at(-1)?.toMs ?? 0)
      : 0;
  }

  /** Searches for the capacity, unless the user has given a rate. Nothing else may run meanwhile. */
  async chooseHeavy(): Promise<void> {
    const origin = this.#whyNoSearch() ?? (await this.#search());
    if (!this.#session.signal.aborted) this.#note(`The overload tests send ${this.#describe(this.of('heavy'))}, ${origin}.`);
  }

  /** Returns the origin of the rates that it has chosen. */
  async #search(): Promise<string> {
    this.#session.onProgress('finding the capacity, for the overload tests');
    const search = this.#planSearch();
    const { factor, doubt } = await findCapacity(this.#session, search);
    const carried = this.#describe(search.rates, factor);
    if (doubt !== undefined) this.whyCapacityUnknown = `this machine was the limit at ${carried}: ${doubt}`;
    else if (factor >= search.lastFactor) this.whyCapacityUnknown = `it carried ${carried}, and only --rate sends more`;
    const isKnown = this.whyCapacityUnknown === undefined;
    const share = isKnown ? SHARE.ofCapacity : SHARE.ofMachine;
    if (factor === 0 || (!isKnown && share * factor <= 1)) return 'because no higher load was carried well';
    this.#heavy = this.#mapRates(({ lightRate }) => roundRate(share * factor * lightRate));
    return `${formatPercent(share)} of ${isKnown ? 'the capacity' : 'the highest load that was carried'}`;
  }

  #planSearch(): CapacitySearch {
    const rates = this.#mapRates(({ lightRate }) => lightRate);
    const users = (sum(Object.values(rates)) * this.#survey.flowMs) / 1_000;
    const lastFactor = Math.max(1, Math.min(MAX_REQUEST_RATE.searched / this.#requestRate(rates), MAX_SEARCHED_USERS / users));
    return { survey: this.#survey, paces: this.#paces, rates, firstFactor: 1, lastFactor };
  }

  #whyNoSearch(): string | undefined {
    const { rate, hasGeneratedLoads, valid } = this.#session.target;
    if (this.#heavy !== undefined) return `${formatPercent(SHARE.ofCapacity)} of the capacity`;
    const hasOwnRate = hasGeneratedLoads !== true && this.#paces.some((pace) => pace.closedLoop === undefined || isFaster(pace));
    if (rate !== undefined || hasOwnRate) return 'as the other tests do. They show most at the rate of your busiest hour';
    if (this.#outside !== undefined) return `and only --rate sends more, because ${this.#outside}`;
    if (Object.values(valid.loads).some(({ workload, rows }) => isChecked(workload) || rows !== undefined))
      return 'and only --rate sends more, because a load is checked or uses up its rows of data';
    return undefined;
  }

  #mapRates(rate: (pace: LoadPace) => number): Rates {
    return Object.fromEntries(this.#paces.map((pace) => [pace.load, rate(pace)]));
  }

  #requestRate(rates: Rates): number {
    return sum(this.#paces, ({ load, lightRate, requestsPerIteration }) => (rates[load] ?? lightRate) * requestsPerIteration);
  }

  #describe(rates: Rates, factor = 1): string {
    return `${formatRate(roundRate(factor * this.#requestRate(rates)))} requests a second`;
  }
}

function isFaster({ closedLoop, lightRate }: LoadPace): boolean {
  return (closedLoop?.rate ?? 0) > lightRate;
}

function describePace(pace: LoadPace, usedRate: number, whyLowered: string | undefined): { load: string; text: string }[] {
  const { load, closedLoop } = pace;
  if (closedLoop === undefined) return [];
  const [users, used] = [plural(closedLoop.users, 'user'), formatRate(usedRate)];
  if (closedLoop.rate === undefined)
    return [
      {
        load,
        text: `${users} without pauses would send as fast as this machine allows. The failure tests start ${used} iterations a second, unless you give --rate`,
      },
    ];
  const own = `${users} would start ${formatRate(roundRate(closedLoop.rate))} iterations a second`;
  const reason = isFaster(pace) ? whyLowered : 'a short failure must meet enough requests';
  return [
    {
      load,
      text:
        reason === undefined
          ? `${own}, and the failure tests keep that rate`
          : `${own}. The failure tests start ${used}, because ${reason}`,
    },
  ];
}
