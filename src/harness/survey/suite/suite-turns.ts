// Decides how long each request of a test suite keeps its turn.
//
// A survey pauses after every request, because calls may follow the response. That would make a suite many times slower. So the
// first requests of a route, and ever fewer later ones, get the pause. The others get it only if such calls were seen.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import { largestOf, lengthOf } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import type { EndRequest, SuiteRequest, SuiteResponse, SuiteTraffic } from '../../links/suite/suite-traffic.ts';
import { TRAILING_MS } from '../../observe/calls/background.ts';
import { MIN_REQUESTS } from '../../observe/calls/own-share.ts';
import type { Route } from '../../result/parts/routes.ts';
import { SUITE_LOAD } from '../../result/parts/suite.ts';
import type { SurveyOptions } from '../survey.ts';
import { MAX_USUAL_REQUESTS } from './kept-samples.ts';
import type { RecentCall, RecentCalls } from './recent-calls.ts';
import { findFileGroup, StaticFiles } from './static-files.ts';
import type { SuiteLog, Visit } from './suite-log.ts';
import { MAX_WAIT_MS, type ReleaseTurn, TurnQueue } from './turn-queue.ts';
import { CLOCK_SLACK_MS } from '../../observe/calls/call.ts';
import { identifySuiteRoute, isSessionPoll } from './suite-routes.ts';
import type { SuiteWaits } from './suite-timeouts.ts';

export interface SuiteTurnsOptions extends Pick<SurveyOptions, 'startCpuMeter'> {
  readonly maxWaitMs?: number | undefined;
  readonly log: SuiteLog;
  readonly recent: RecentCalls;
  /** Brings `recent` up to date. Never rejects. */
  readonly readLinks: () => Promise<void>;
  /** Returns the service of a member, unless its calls may pass no link. */
  readonly findService: (member: string) => string | undefined;
  /** Called at the end of a turn with a pause, which lasts until the result resolves. */
  readonly onPause: (visit: Visit, calls: readonly RecentCall[]) => Promise<void> | undefined;
  readonly clock: Clock;
}

interface RouteHabits {
  begun: number;
  lastMs: number;
  /** How many requests in a row have given up their turn. */
  parked: number;
  readonly endedByStatus: Map<number, number>;
  readonly trailingCalls: Set<string>;
}

/** A request that causes no work for this share of the longest wait is taken to wait for an event, such as a queued request. */
const DORMANT_SHARE = 0.2;
const MAX_DORMANT_CORES = 0.05;
const MAX_TRAILING_MS = 500;
/** Beside a request of this length, reading the CPU clocks costs little, and so does a pause beside one of the second. */
const LONG_REQUEST_MS = { forCpu: 30, forPause: 200 };
const MAX_HABITS = 5_000;

export class SuiteTurns implements SuiteTraffic {
  readonly waits: SuiteWaits = { longestMs: 0 };
  readonly #options: SuiteTurnsOptions;
  readonly #queue: TurnQueue;
  readonly #files: StaticFiles;
  readonly #habits = new Map<string, RouteHabits>();

  constructor(options: SuiteTurnsOptions) {
    this.#options = options;
    this.#queue = new TurnQueue(options.clock, options.maxWaitMs);
    this.#files = new StaticFiles(options.recent.isBackground);
  }

  /** Whether requests wait so long already that no time may be spent between them. */
  get isCrowded(): boolean {
    return (this.#queue.waitedMs ?? 0) > this.#queue.maxWaitMs / 2;
  }

  get rushed(): number {
    return this.#queue.rushed;
  }

  async admit(request: SuiteRequest): Promise<EndRequest> {
    if (isSessionPoll(request)) {
      this.disturb();
      return () => {};
    }
    const group = findFileGroup(request);
    const release = this.#files.isStatic(group) ? undefined : await this.#waitForTurn();
    // The requests before it in the queue may have shown that it needs no turn.
    if (release !== undefined && !this.#files.isStatic(group)) return this.#begin(request, group, release);
    release?.();
    this.#options.log.totals.staticFiles++;
    return () => {};
  }

  disturb(): void {
    this.#options.log.disturb();
  }

  /** Takes a turn in which no request is sent. */
  async hold(work: () => Promise<unknown>): Promise<void> {
    const release = await this.#queue.take();
    await work().finally(release);
  }

  async #waitForTurn(): Promise<ReleaseTurn> {
    const { clock } = this.#options;
    const askedMs = clock.now();
    const release = await this.#queue.take();
    this.waits.longestMs = Math.max(this.waits.longestMs, clock.now() - askedMs);
    return release;
  }

  #begin(request: SuiteRequest, group: string | undefined, release: ReleaseTurn): EndRequest {
    const { log, startCpuMeter, findService, clock } = this.#options;
    const habits = this.#findHabits(identifySuiteRoute(request));
    const isMetered = ++habits.begun <= MAX_USUAL_REQUESTS || isSampled(habits.begun) || habits.lastMs >= LONG_REQUEST_MS.forCpu;
    request.onTurn?.();
    const readCpu = isMetered ? startCpuMeter?.() : undefined;
    const visit = log.begin({
      service: findService(request.member),
      mayBeFile: group !== undefined,
      sharesProcess: request.findHost?.() !== undefined,
    });
    const dormantMs = habits.parked > 1 ? TRAILING_MS : DORMANT_SHARE * this.#queue.maxWaitMs;
    const cancel = clock.scheduleBackground(dormantMs, () => void this.#parkIfDormant(visit, dormantMs, release));
    return (response) => {
      cancel();
      const abandonedMs = request.readAbandonedMs?.();
      if (abandonedMs !== undefined) this.waits.abandonedAfterMs = Math.max(abandonedMs, this.waits.abandonedAfterMs ?? 0);
      const route = identifySuiteRoute(request);
      const times = { fromMs: visit.fromMs, toMs: clock.wallTime() };
      habits.lastMs = lengthOf(times);
      habits.parked = visit.parkedMs === undefined ? 0 : habits.parked + 1;
      if (response?.isStream === true) log.totals.streams++;
      const hostPid = request.findHost?.();
      // A process that has joined the application during the request would bring all its earlier CPU time.
      const cpuMs = visit.sharesProcess || hostPid === undefined ? readCpu?.() : undefined;
      visit.sharesProcess = hostPid !== undefined;
      const names = { load: SUITE_LOAD, name: route.name, operation: route.name, route, hostPid };
      log.end(visit, { ...names, ...times, ...describeOutcome(response), service: visit.service, cpuMs });
      const ofRoute = this.#findHabits(route);
      if (!this.#needsPause(ofRoute, response?.status ?? 0) && group === undefined) return release();
      void this.#pause(visit, ofRoute, group).finally(release);
    };
  }

  #needsPause({ endedByStatus, trailingCalls, lastMs }: RouteHabits, status: number): boolean {
    const ended = (endedByStatus.get(status) ?? 0) + 1;
    endedByStatus.set(status, ended);
    if (status === 0 || ![...trailingCalls].every(this.#options.recent.isBackground)) return true;
    return ended === 1 || (!this.isCrowded && (isSampled(ended) || lastMs >= LONG_REQUEST_MS.forPause));
  }

  async #pause(visit: Visit, habits: RouteHabits, group: string | undefined): Promise<void> {
    const { clock, readLinks, recent, log, onPause } = this.#options;
    const endedMs = clock.wallTime();
    const listCalls = () => recent.listSince(visit.fromMs, visit.service);
    // The turn ends at once if later calls would be those of the tests, or if a file has needed none so far.
    if (visit.sharesProcess || group !== undefined) await readLinks();
    let isBusy = !visit.sharesProcess && (group === undefined || listCalls().length > 0);
    while (isBusy && clock.wallTime() < endedMs + MAX_TRAILING_MS) {
      await sleep(clock, TRAILING_MS);
      await readLinks();
      isBusy = listCalls().some(({ toMs }) => toMs > clock.wallTime() - TRAILING_MS / 2);
      if (log.isAlone(visit)) log.extend(visit, largestOf(listCalls().map(({ fromMs }) => fromMs)) + CLOCK_SLACK_MS);
    }
    if (!log.isAlone(visit)) return;
    const calls = listCalls();
    if (!visit.sharesProcess) for (const { key, fromMs } of calls) if (fromMs > endedMs) habits.trailingCalls.add(key);
    if (group !== undefined)
      this.#files.learn(
        group,
        calls.map(({ key }) => key),
      );
    if (!this.isCrowded) await withTimeout(clock, MAX_WAIT_MS / 2, onPause(visit, calls), () => {});
  }

  async #parkIfDormant(visit: Visit, dormantMs: number, release: ReleaseTurn): Promise<void> {
    const { clock, startCpuMeter, readLinks, recent, log } = this.#options;
    while (log.isOpen(visit)) {
      const sinceMs = clock.wallTime();
      const isAwaited = this.#queue.waitedMs !== undefined;
      const readCpu = isAwaited ? startCpuMeter?.() : undefined;
      await sleep(clock, isAwaited ? dormantMs : TRAILING_MS);
      if (!isAwaited) continue;
      await readLinks();
      const computes = sum(readCpu?.().values() ?? []) > MAX_DORMANT_CORES * dormantMs;
      if (!log.isOpen(visit) || computes || recent.listSince(visit.fromMs, visit.service).some(({ toMs }) => toMs > sinceMs))
        continue;
      visit.parkedMs = clock.wallTime();
      return release();
    }
  }

  #findHabits({ name }: Route): RouteHabits {
    const key = this.#habits.has(name) || this.#habits.size < MAX_HABITS ? name : '';
    const habits = this.#habits.getOrInsertComputed(key, () => ({
      begun: 0,
      lastMs: 0,
      parked: 0,
      endedByStatus: new Map(),
      trailingCalls: new Set(),
    }));
    return habits;
  }
}

/** Chooses the first requests, and then the 16th, the 128th, the 1,024th and so on. */
function isSampled(number: number): boolean {
  return number <= MIN_REQUESTS || Math.log2(number) % 3 === 1;
}

/** Only the suite knows which status it expects, so every response is a sample. */
function describeOutcome(response: SuiteResponse | undefined) {
  if (response === undefined) return { outcome: 'failed' } as const;
  return { outcome: 'ok', status: response.status, responseBytes: response.bytes } as const;
}
