// Sends each route of a running system alone, round by round, and keeps what the links have seen meanwhile.

import { type Clock, every } from '../../runtime/clock.ts';
import { abortable, withTimeout } from '../../runtime/wait.ts';
import { wallOffsetMs } from '../../runtime/wall-offset.ts';
import type { Edge, LinkGap } from '../links/call-report.ts';
import type { RouteNames } from '../links/route-names.ts';
import type { SingleStep, StepOrder } from '../load/generators/single-rounds.ts';
import { attributeCalls, MIN_REQUESTS, type SingleRequest } from '../observe/calls/attribution.ts';
import { Background } from '../observe/calls/background.ts';
import { nameTraffic } from '../observe/calls/call-names.ts';
import type { UnreadLink } from '../observe/calls/call-totals.ts';
import { attributeInOrder } from '../observe/calls/calls-in-order.ts';
import { routeKey, type SentRequest, type Traffic } from '../observe/calls/call.ts';
import type { GoRequestProfiler } from '../observe/profiles/go-requests.ts';
import type { MemberRecording } from '../observe/profiles/member-agents.ts';
import { describeMissing, type SystemProfiler } from '../observe/profiles/system-profiler.ts';
import { linkName } from '../result/parts/calls.ts';
import { Pacer } from './pacer.ts';
import { addressKey, findIncompleteReplays, findRefusedReplays, withoutFailedReplays } from './replays.ts';
import type { IterationAddress } from '../workloads/action.ts';
import { indexSamples } from './request-profiles.ts';
import type { SurveyLinks } from './survey-links.ts';
import { SurveyLog } from './survey-log.ts';
import type { OutsideGuard } from '../systems/outside/outside-guard.ts';
import { learnRoutes, listPossibleKeys, renameRequests, mayHaveSlugs } from '../observe/calls/request-names.ts';
import { LINK_POLL_MS } from './watch-times.ts';

/** Time for the sender to end its round after an interrupt. */
const CANCEL_MS = 1_000;

/** Sends the requests: see `SingleRounds`. */
export interface SurveySender {
  step(order: StepOrder): Promise<SingleStep>;
  cancel(): void;
}

export interface SurveyOptions {
  readonly sender: SurveySender;
  readonly links: SurveyLinks;
  /** Whether flows always pause as long as they say. Default: only if their requests fail otherwise. */
  readonly keepsThinkTime?: boolean;
  /** Returns a function that gives the CPU time of each service since then. Default: it is not measured. */
  readonly startCpuMeter?: () => () => ReadonlyMap<string, number>;
  /** Samples the services from the warm-up until `endProfiles`. Default: nothing is profiled. */
  readonly profiler?: Pick<SystemProfiler, 'start' | 'stop'> | undefined;
  /** Samples Go services during each request. */
  readonly goProfiler?: GoRequestProfiler | undefined;
  /** Present if connections to servers outside the run are blocked. */
  readonly outsideGuard?: Pick<OutsideGuard, 'take' | 'matchClosed' | 'stopIfBlocked' | 'countSuccessfulRound'> | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** All times are wall times. */
export interface SurveyReading extends Pick<SurveyLinks, 'routeTable' | 'sqlite'> {
  /** The rounds of new iterations without a focus. */
  readonly rounds: number;
  /** The iterations that were played again, once for each time. The lists of requests lack the replays that failed. */
  readonly replays?: readonly IterationAddress[];
  /** The `inputKey`s of the requests whose replays the system has refused. */
  readonly refusedReplays?: readonly string[];
  /** The requests that do not count, because they warm the system up. */
  readonly warmUp: readonly SentRequest[];
  /** Those of them whose calls are known. They had no pauses, so their calls are not exact. */
  readonly countedWarmUp?: readonly SingleRequest[];
  /** All later requests, also those that failed. */
  readonly sent: readonly SentRequest[];
  /** The successful requests whose calls are known. */
  readonly single: readonly SingleRequest[];
  /** The requests that a focus has left without pauses. They are in no other list, and their calls are not exact. */
  readonly unpaced?: Pick<SurveyReading, 'sent' | 'single'>;
  /** The `callKey`s of the calls that were made between requests, by timers or jobs. */
  readonly idleCalls?: readonly string[];
  /** Whether some requests are missing from `single` because there were too many calls to keep. */
  readonly isTruncated: boolean;
  /** Whether this reading is the first in which some slugs are one route. */
  readonly hasMergedRoutes?: boolean;
  readonly hasLinks: boolean;
  /** See `SurveyLinks`. */
  readonly hasStatements?: boolean | undefined;
  /** The pairs of services whose links have carried traffic. */
  readonly links: readonly Edge[];
  readonly unread: readonly UnreadLink[];
  readonly gaps: readonly LinkGap[];
}

/** Limits the pauses of a round to the routes that need an exact count. */
export interface RoundFocus extends Pick<StepOrder, 'decoy'> {
  /** Their `routeKey`s. */
  readonly routes: ReadonlySet<string>;
  /** Whether the other routes get a CPU time too. Reading it can take longer than a request. Default false. */
  readonly measuresCpu?: boolean;
  /** Default: as in other rounds. */
  readonly keepsThinkTime?: boolean;
}

interface RoundSummary {
  readonly failures: number;
  readonly hasCutThinkTime: boolean;
}

export class Survey {
  readonly #options: SurveyOptions;
  readonly #pacer: Pacer;
  /** The reading of the clock at the wall time 0. */
  readonly #originMs: number;
  readonly #warmUp: SentRequest[] = [];
  /** The requests that have ended since the last pause. */
  #ended: SentRequest[] = [];
  #warmUpLog: SurveyLog | undefined;
  #log: SurveyLog | undefined;
  #recordings: readonly MemberRecording[] = [];
  #readIdleCores: (() => ReadonlyMap<string, number>) | undefined;
  #rounds = 0;
  #keepsThinkTime: boolean;
  #hasIdled = false;
  /** Whether the latest request had a pause before it. */
  #isPaced = true;
  #hasFocused = false;
  #plainRounds = 0;
  readonly #replays: IterationAddress[] = [];
  /** The load that ran between two rounds. */
  #load: Traffic | undefined;
  /** The first round after the latest `resume`. */
  #resumedRound: number | undefined;

  constructor(options: SurveyOptions) {
    const { links, clock, signal, keepsThinkTime = false } = options;
    this.#options = options;
    this.#pacer = new Pacer(links, clock, signal);
    this.#originMs = -wallOffsetMs(clock);
    this.#keepsThinkTime = keepsThinkTime;
  }

  get routeNames(): RouteNames {
    return this.#options.links.routeNames;
  }

  get sentInRound(): number {
    return this.#pacer.sentInRound;
  }

  /** The services that have a profile, once `endProfiles` has resolved. */
  get profiled(): string[] {
    return [...new Set(this.#recordings.flatMap(({ service, processes }) => (processes.length > 0 ? service : [])))];
  }

  /** The number of routes in the warm-up. */
  get routeCount(): number {
    return new Set(this.#warmUp.map(routeKey)).size;
  }

  /** Plays a round that does not count, because first requests open connections and fill caches. Rejects like `playRound`. */
  async warmUp(): Promise<void> {
    const { links, clock, profiler, signal, outsideGuard } = this.#options;
    // Starting a profiler can discard compiled code, so it comes before the warm-up.
    await profiler?.start('requests', signal);
    this.#warmUpLog = new SurveyLog(links.serviceOf, clock.wallTime());
    const hurried = await this.#play();
    if (this.#warmUp.length > 0 && this.#warmUp.every(({ outcome }) => outcome !== 'ok'))
      await outsideGuard?.stopIfBlocked('every route');
    if (hurried.failures > 0 && hurried.hasCutThinkTime) {
      // The flow may need its think time, as when it waits for a job or keeps to a rate limit.
      this.#keepsThinkTime = true;
      this.#keepsThinkTime = (await this.#play()).failures < hurried.failures;
    }
    const { requests, reports } = await this.#pacer.pause(this.#ended.splice(0), 0);
    this.#warmUpLog.addUnpaced(requests, reports, clock.wallTime());
    this.#log = new SurveyLog(links.serviceOf, clock.wallTime());
  }

  /**
   * Runs each load once, and resolves with the number of failures.
   * @param replay an earlier iteration to run in place of that
   * @throws GeneratorError, or the signal's reason
   */
  async playRound(focus?: RoundFocus, replay?: IterationAddress): Promise<number> {
    this.#rounds++;
    this.#hasFocused ||= focus !== undefined;
    if (replay !== undefined) this.#replays.push(replay);
    else if (focus === undefined) this.#plainRounds++;
    const { failures } = await this.#play(focus, replay);
    if (this.#isPaced) return failures;
    // The last request stays, so that the next pause waits for its calls.
    const reports = await this.#pacer.takeReports();
    this.#log?.addUnpaced(this.#ended.splice(0, this.#ended.length - 1), reports, this.#options.clock.wallTime());
    return failures;
  }

  /** Call this before further rounds, if the system has had a load since the last `read`. @param load its traffic, if known */
  async resume(load?: Traffic): Promise<void> {
    this.#load = load;
    this.#resumedRound = this.#rounds + 1;
    await this.#pacer.takeReports();
    this.#log?.skip(this.#options.clock.wallTime());
    this.#readIdleCores = this.#startIdleMeter();
  }

  /** Stops the profilers, after which `read` gives each request its samples. Resolves with notes on missing ones. Never rejects. */
  async endProfiles(): Promise<string[]> {
    this.#recordings = (await this.#options.profiler?.stop(this.#options.signal)) ?? [];
    return [...describeMissing(this.#recordings), ...(this.#options.goProfiler?.notes ?? [])];
  }

  /** Waits for the calls of the last request, and evaluates all rounds so far. Never rejects. */
  async read(): Promise<SurveyReading> {
    const idleMs = this.#hasIdled ? 0 : this.#pacer.planFinalIdleMs();
    this.#hasIdled = true;
    await this.#pause(idleMs).catch(() => {});
    const reading = this.evaluate();
    // Calls are attributed route by route, so they must be attributed again if routes were merged.
    return this.mayHaveSlugs && this.#learnRoutes(reading) ? { ...this.evaluate(), hasMergedRoutes: true } : reading;
  }

  /**
   * A flow that goes through a list of slugs is at another position after a load, and may repeat those of the earlier rounds.
   * That would make them look like fixed pages, so the later rounds are also examined by themselves.
   */
  #learnRoutes(reading: SurveyReading): boolean {
    return learnRoutes(reading) || (this.#resumedRound !== undefined && learnRoutes(reading, this.#resumedRound));
  }

  /** Whether further rounds may show that several routes are one. */
  get mayHaveSlugs(): boolean {
    return mayHaveSlugs(this.#options.links.routeTable, this.#warmUp);
  }

  /** Evaluates the rounds up to the latest pause. */
  evaluate(): SurveyReading {
    const { hasLinks, hasStatements, sqlite, unreadLinks, gaps, routeTable } = this.#options.links;
    const traffic = this.traffic();
    const { requests, calls, unread = [] } = traffic;
    const unpaced = this.#hasFocused ? this.#name(this.#log?.unpacedTraffic()) : undefined;
    const samplesOf = indexSamples(this.#recordings);
    const reading: SurveyReading = {
      rounds: this.#plainRounds,
      routeTable,
      warmUp: renameRequests(this.#warmUp, routeTable),
      countedWarmUp: attributeInOrder(this.#name(this.#warmUpLog?.unpacedTraffic())),
      sent: requests,
      single: attributeCalls(traffic, 1)
        .flat()
        .map((request) => ({ ...request, profiles: new Map([...samplesOf(request), ...(request.profiles ?? [])]) })),
      ...(unpaced && { unpaced: { sent: unpaced.requests, single: attributeInOrder(unpaced) } }),
      idleCalls: new Background(traffic).keys,
      isTruncated: this.#log?.isTruncated === true,
      hasLinks,
      hasStatements,
      sqlite,
      links: [...new Map([...calls, ...unread].map(({ from, to }) => [linkName({ from, to }), { from, to }])).values()],
      unread: unreadLinks,
      gaps,
    };
    if (this.#replays.length === 0) return reading;
    return this.#withoutFailedReplays(reading, unpaced === undefined ? [traffic] : [traffic, unpaced]);
  }

  #withoutFailedReplays(reading: SurveyReading, surveyed: readonly Traffic[]): SurveyReading {
    const addresses = new Set(this.#replays.map(addressKey));
    const isReplayed = ({ address }: SentRequest): boolean => address !== undefined && addresses.has(addressKey(address));
    const ofLoad = renameRequests(this.#load?.requests.filter(isReplayed) ?? [], reading.routeTable);
    const refusedReplays = findRefusedReplays([...ofLoad, ...surveyed.flatMap(({ requests }) => requests.filter(isReplayed))]);
    const incomplete = this.#load === undefined ? [] : findIncompleteReplays(ofLoad, this.#load, surveyed);
    const failed = new Set([...incomplete, ...refusedReplays]);
    return withoutFailedReplays({ ...reading, replays: [...this.#replays], refusedReplays }, failed);
  }

  /** Returns the requests and calls after the warm-up, with wall times. */
  traffic(): Traffic {
    return this.#name(this.#log?.traffic());
  }

  #name(traffic: Traffic = { requests: [], calls: [], complete: [] }): Traffic {
    return {
      ...nameTraffic(traffic, this.routeNames),
      requests: renameRequests(traffic.requests, this.#options.links.routeTable),
    };
  }

  async #play(focus?: RoundFocus, replay?: IterationAddress): Promise<RoundSummary> {
    const { sender, clock, signal } = this.#options;
    let summary: RoundSummary = { failures: 0, hasCutThinkTime: false };
    let pending: Promise<SingleStep> | undefined;
    this.#pacer.learn([]);
    const stopPolling = this.#log && every(clock, LINK_POLL_MS, () => void this.#pacer.readLinks());
    try {
      // The first step only brings the first request to its turn. So does the step that begins a flow, which needs no second pause.
      for (let needsPause = true, isFirst = true; ; isFirst = false) {
        signal.throwIfAborted();
        if (!isFirst && needsPause) await this.#pace(focus);
        const step = await abortable((pending = this.#step(focus, replay)), signal);
        // The pause was meant for another route, and this one keeps the samples that it has.
        if (
          focus !== undefined &&
          this.#ended.length > 0 &&
          !this.#ended.flatMap(listPossibleKeys).some((key) => focus.routes.has(key))
        )
          this.#isPaced = false;
        needsPause = isFirst || step.requests.length > 0;
        summary = {
          failures: summary.failures + step.failures.length + step.requests.filter(({ outcome }) => outcome !== 'ok').length,
          hasCutThinkTime: summary.hasCutThinkTime || step.hasCutThinkTime,
        };
        if (!step.isRoundOver) continue;
        if (summary.failures === 0) this.#options.outsideGuard?.countSuccessfulRound();
        return summary;
      }
    } catch (error) {
      sender.cancel();
      if (pending !== undefined) await withTimeout(clock, CANCEL_MS, pending, () => {}).catch(() => {});
      throw error;
    } finally {
      stopPolling?.();
    }
  }

  async #pace(focus: RoundFocus | undefined): Promise<void> {
    if (focus === undefined || this.#pacer.mayFollow(focus.routes)) return this.#pause(this.#pacer.planIdleMs(this.#rounds));
    // The system may still work on a request that got no response.
    if (this.#isPaced || this.#ended.at(-1)?.outcome === 'abandoned') await this.#pause(0);
    this.#isPaced = false;
  }

  async #step(focus: RoundFocus | undefined, replay: IterationAddress | undefined): Promise<SingleStep> {
    const keepsThinkTime = focus?.keepsThinkTime ?? this.#keepsThinkTime;
    const { sender, links, startCpuMeter, goProfiler, outsideGuard } = this.#options;
    // Reading all sockets of the machine is slow, and the first rounds are enough.
    const matching = this.#rounds <= MIN_REQUESTS ? outsideGuard : undefined;
    if (matching !== undefined) await matching.matchClosed();
    const idleCores = this.#isPaced ? this.#readIdleCores?.() : undefined;
    const endGoProfiles = goProfiler && (await goProfiler.begin());
    const readCpu = this.#log !== undefined && (this.#isPaced || focus?.measuresCpu === true) ? startCpuMeter?.() : undefined;
    const step = await sender.step({ originMs: this.#originMs, keepsThinkTime, decoy: focus?.decoy, replay });
    const cpuMs = step.requests.length === 1 ? readCpu?.() : undefined;
    const profiles = endGoProfiles && (await endGoProfiles());
    const outside = outsideGuard && (await outsideGuard.take());
    const requests = step.requests.map((each): SentRequest => {
      const described = links.describeRequest(each);
      return {
        ...described,
        ...(focus?.decoy !== undefined && focus.routes.has(routeKey(described)) && { isDecoy: true }),
        ...(replay !== undefined && { isReplay: true }),
        round: this.#rounds,
        cpuMs,
        idleCores,
        profiles,
        outside: each.outside ?? outside,
      };
    });
    if (requests.length > 0 && this.#isPaced) this.#readIdleCores = this.#startIdleMeter();
    if (requests.length > 0) this.#pacer.learn(requests);
    if (this.#log === undefined) this.#warmUp.push(...requests);
    this.#ended.push(...requests);
    if (matching !== undefined) await matching.matchClosed(requests.map(routeKey).join());
    return step;
  }

  #startIdleMeter(): () => ReadonlyMap<string, number> {
    const { startCpuMeter, clock } = this.#options;
    const [fromMs, readCpu] = [clock.now(), startCpuMeter?.()];
    return () => new Map([...(readCpu?.() ?? [])].map(([service, ms]) => [service, ms / (clock.now() - fromMs || 1)]));
  }

  /** The warm-up has no pauses. */
  async #pause(idleMs: number): Promise<void> {
    if (this.#log === undefined) return;
    if (!this.#isPaced) {
      const last = await this.#pacer.pause(this.#ended.splice(0), 0);
      this.#log.addUnpaced(last.requests, last.reports, this.#options.clock.wallTime());
      this.#readIdleCores = this.#startIdleMeter();
      this.#isPaced = true;
    }
    // A connection during the pause belongs to a job or a timer.
    const { requests, reports } = await this.#pacer.pause(this.#ended, idleMs, async () => this.#options.outsideGuard?.take());
    this.#ended = [];
    this.#log.add(requests, reports, this.#options.clock.wallTime());
  }
}
