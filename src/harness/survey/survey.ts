// Sends each route of a running system alone, round by round, and keeps what the links have seen meanwhile.

import { type Clock, sleep } from '../../runtime/clock.ts';
import { abortable } from '../../runtime/wait.ts';
import type { RouteNames } from '../links/route-names.ts';
import type { CallReport, Edge, LinkGap } from '../links/call-report.ts';
import type { EndedRequest } from '../load/generators/single-requests.ts';
import type { SingleStep, StepOrder } from '../load/generators/single-rounds.ts';
import { attributeCalls } from '../observe/calls/attribution.ts';
import { nameTraffic } from '../observe/calls/call-names.ts';
import type { UnreadLink } from '../observe/calls/call-totals.ts';
import { liesWithin, type SentRequest, type Traffic } from '../observe/calls/call.ts';
import { attributeUnreadTraffic, type RequestWithTraffic } from '../observe/calls/round-trips.ts';
import { TrafficLog } from '../observe/calls/traffic-log.ts';
import { linkName } from '../result/parts/calls.ts';

const PAUSE_MS = 50;
const IDLE_MS = 300;

/** The links of the surveyed system, and the names of its services and routes. */
export interface SurveyLinks {
  readonly routeNames: RouteNames;
  readonly serviceOf: (member: string) => string;
  /** False if no link reads calls. */
  readonly hasLinks: boolean;
  readonly unreadLinks: readonly UnreadLink[];
  /** The calls that pass no link, or that links have stopped to report. */
  readonly gaps: readonly LinkGap[];
  /** Takes the links' report. Undefined if they have failed. Never rejects. */
  read(): Promise<CallReport | undefined>;
  describeRequest(request: EndedRequest): SentRequest;
}

export interface SurveyOptions {
  /** Carries out one step of `SingleRounds`. */
  readonly step: (order: StepOrder) => Promise<SingleStep>;
  readonly links: SurveyLinks;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** All times are wall times. */
export interface SurveyReading {
  readonly rounds: number;
  /** The requests of the round that does not count. */
  readonly warmUp: readonly SentRequest[];
  /** All later requests, also those that failed. */
  readonly sent: readonly SentRequest[];
  /** The successful requests whose calls are known. */
  readonly single: readonly RequestWithTraffic[];
  /** Whether some requests are missing from `single` because there were too many calls to keep. */
  readonly isTruncated: boolean;
  readonly hasLinks: boolean;
  /** The pairs of services whose links have carried traffic. */
  readonly links: readonly Edge[];
  readonly unread: readonly UnreadLink[];
  readonly gaps: readonly LinkGap[];
}

export class Survey {
  readonly #options: SurveyOptions;
  /** The reading of the clock at the wall time 0. */
  readonly #originMs: number;
  readonly #warmUp: SentRequest[] = [];
  #log: TrafficLog | undefined;
  #rounds = 0;

  constructor(options: SurveyOptions) {
    const { clock } = options;
    this.#options = options;
    // A delay between the two readings would shift every request against its calls, so use the pair with the smallest delay.
    this.#originMs = -Math.max(...Array.from({ length: 100 }, () => clock.wallTime() - clock.now()));
  }

  get routeNames(): RouteNames {
    return this.#options.links.routeNames;
  }

  /** Plays one round that does not count, because first requests open connections and fill caches. Rejects like `playRound`. */
  async warmUp(): Promise<void> {
    const { links, clock } = this.#options;
    for (let isRoundOver = false; !isRoundOver;) isRoundOver = await this.#step((request) => this.#warmUp.push(request));
    await links.read();
    this.#log = new TrafficLog({ serviceOf: links.serviceOf, originWallMs: 0, fromMs: clock.wallTime(), keepsUnread: true });
  }

  /** Runs each load once. @throws GeneratorError, or the signal's reason */
  async playRound(): Promise<void> {
    const { clock, signal } = this.#options;
    this.#rounds++;
    while (!(await this.#step((request) => this.#log?.addRequest(request)))) {
      await sleep(clock, PAUSE_MS, signal);
      await this.#readLinks();
    }
  }

  /** Watches the idle system for a moment, and evaluates all rounds so far. */
  async read(): Promise<SurveyReading> {
    const { clock, signal } = this.#options;
    await sleep(clock, IDLE_MS, signal).catch(() => {});
    await this.#readLinks();
    const { hasLinks, unreadLinks, gaps } = this.#options.links;
    const traffic = this.traffic();
    const { requests, calls, unread = [], complete } = traffic;
    return {
      rounds: this.#rounds,
      warmUp: this.#warmUp,
      sent: requests,
      single: attributeUnreadTraffic(attributeCalls(traffic, 1).flat(), traffic, unread),
      isTruncated: complete.length > 1 || requests.some((each) => !complete.some((time) => liesWithin(each, time))),
      hasLinks,
      links: [...new Map([...calls, ...unread].map(({ from, to }) => [linkName({ from, to }), { from, to }])).values()],
      unread: unreadLinks,
      gaps,
    };
  }

  /** Returns the requests and calls after the warm-up, with wall times. */
  traffic(): Traffic {
    return nameTraffic(this.#log?.traffic() ?? { requests: [], calls: [], complete: [] }, this.routeNames);
  }

  /** Resolves with whether the round is over. */
  async #step(onRequest: (request: SentRequest) => unknown): Promise<boolean> {
    const { step, links, signal } = this.#options;
    const { requests, isRoundOver } = await abortable(step({ originMs: this.#originMs, keepsThinkTime: false }), signal);
    for (const request of requests) onRequest(links.describeRequest(request));
    return isRoundOver;
  }

  async #readLinks(): Promise<void> {
    const report = await this.#options.links.read();
    if (report !== undefined) this.#log?.addReport(report, this.#options.clock.wallTime());
  }
}
