// Collects the calls that the links read during one scenario, and the requests that may have caused them.

import { type Cancel, type Clock, every, sleep } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { formatPercent } from '../../../../runtime/numbers.ts';
import type { EndedRequest } from '../../../load/generators/single-requests.ts';
import type { Ended } from '../../../load/statistics/ended.ts';
import type { Listener } from '../../../load/statistics/recorder.ts';
import { RequestFilter } from '../../../load/statistics/timelines/request-filter.ts';
import { type CallAnalysis, analyseCalls } from '../../../observe/calls/call-analysis.ts';
import { CallSums, type UnreadLink } from '../../../observe/calls/call-totals.ts';
import { routeKey, type SentRequest } from '../../../observe/calls/call.ts';
import { TrafficLog } from '../../../observe/calls/traffic-log.ts';
import { isRareRoute, LiveRoutes, nameTraffic } from '../../../observe/calls/call-names.ts';
import { RouteNames } from '../../../links/route-names.ts';
import type { CallFigures } from '../../../result/parts/calls.ts';
import { requestLine } from '../../../scenario/request-line.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { CallReport, CallSource, LinkGap, UnreadTraffic } from '../../../links/call-report.ts';
import type { SystemFacts } from '../../../systems/system-kind.ts';

const POLL_INTERVAL_MS = 1_000;
/** Time without requests in which the calls of timers and workers show. */
const IDLE_MS = 300;
/** Links that use this share of a core delay the traffic. */
const MAX_BUSY_SHARE = 0.8;
const MIN_BUSY_REPORTS = 2;

export class RunCalls implements Listener {
  readonly routeNames: RouteNames;
  readonly #liveRoutes: LiveRoutes;
  readonly #source: CallSource;
  readonly #gaps: readonly LinkGap[];
  readonly #clock: Clock;
  readonly #serviceOf: (member: string) => string;
  readonly #requestLines: ReadonlyMap<string, string | undefined>;
  readonly #sums: CallSums;
  readonly #filter = new RequestFilter();
  readonly #routes = new Map<string, SentRequest>();
  readonly #unreadInPass: UnreadTraffic[] = [];
  #startedWallMs: number;
  #load: TrafficLog | undefined;
  #pass: TrafficLog | undefined;
  /** The log that receives calls and requests now. */
  #active: TrafficLog | undefined;
  #isLoading = false;
  #expectsPass = false;
  #busyReports = 0;
  #problem: string | undefined;
  #lastRead: Promise<void> = Promise.resolve();
  #cancel: Cancel = () => {};

  constructor(
    members: SystemFacts['members'],
    loads: ValidScenario['loads'],
    source: CallSource,
    clock: Clock,
    gaps: readonly LinkGap[] = [],
  ) {
    const services = new Map(members.map(({ id, service }) => [id, service || id]));
    this.#requestLines = new Map(Object.keys(loads).map((load) => [load, requestLine(load, loads)]));
    this.#source = source;
    this.#gaps = gaps;
    this.#clock = clock;
    this.#serviceOf = (member) => services.get(member) ?? member;
    this.routeNames = new RouteNames(this.#serviceOf);
    this.#liveRoutes = new LiveRoutes(this.routeNames);
    this.#sums = new CallSums(this.#serviceOf, this.routeNames);
    this.#startedWallMs = clock.wallTime();
  }

  /** Takes the links' report. Calls outside the load and the pass are discarded. Never rejects. */
  read(): Promise<void> {
    return (this.#lastRead = this.#lastRead.then(async () => {
      const report = await this.#source.take().catch((error: unknown) => void (this.#problem ??= errorMessage(error)));
      if (report !== undefined && this.#problem === undefined) this.#add(report);
    }));
  }

  /** Call `read` first, so that the calls of the set-up are not counted. */
  beginLoad(startedWallMs: number): void {
    this.#startedWallMs = startedWallMs;
    this.#isLoading = true;
    this.#load = this.#startLog();
  }

  /** @param expectsPass whether a pass of single requests follows, which may reveal more values in paths */
  async endLoad(expectsPass = false): Promise<void> {
    this.#expectsPass = expectsPass;
    this.#cancel();
    await this.read();
    this.#isLoading = false;
  }

  /** Watches the system for a moment without requests, and ends the log of the load or the pass. */
  async watchIdle(signal: AbortSignal): Promise<void> {
    this.#cancel();
    await this.readAfterIdle(signal);
    this.#active = undefined;
  }

  /** Like `watchIdle`, but the log goes on. */
  async readAfterIdle(signal: AbortSignal): Promise<void> {
    if (this.#pass !== undefined || this.#sums.byName().length > 0) await sleep(this.#clock, IDLE_MS, signal).catch(() => {});
    await this.read();
  }

  /** Begins a pass of single requests. Returns the reading of the clock to which their times must be relative. */
  async beginPass(): Promise<number> {
    await this.read();
    this.#pass = this.#startLog();
    return this.#startedWallMs - (this.#clock.wallTime() - this.#clock.now());
  }

  ended(event: Ended): void {
    if (this.#filter.isRequest(event)) this.addRequest(event);
  }

  requestEnded(request: Ended): void {
    this.#filter.requestEnded(request);
    this.addRequest(request);
  }

  addRequest({ load, operation, outcome, sentMs, atMs, exchange, pausedMs = 0 }: EndedRequest): void {
    const offsetMs = this.#startedWallMs - this.#originWallMs;
    const isAbandoned = outcome === 'info' && exchange?.status === undefined;
    const request: SentRequest = {
      load,
      operation,
      name: this.nameRequest(load, operation),
      // Think time shifts the start of an iteration, whose own clients may have sent requests before it.
      fromMs: offsetMs + sentMs - (exchange === undefined ? pausedMs : 0),
      toMs: offsetMs + atMs,
      outcome: outcome === 'ok' ? 'ok' : isAbandoned ? 'abandoned' : 'failed',
      status: exchange?.status,
      responseBytes: exchange?.bytesReceived,
    };
    this.routeNames.document(request.name);
    this.#active?.addRequest(request);
    if (outcome === 'ok') this.#routes.set(routeKey(request), request);
  }

  nameRequest(load: string, operation: string): string {
    return this.#requestLines.get(load) ?? operation;
  }

  /** The links that cannot be read, and their traffic during the pass. */
  get unread(): { readonly links: readonly UnreadLink[]; readonly traffic: readonly UnreadTraffic[] } {
    return { links: this.#sums.unreadLinks(), traffic: this.#unreadInPass };
  }

  /** Why the links have stopped reporting, if they have. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Returns the totals of the load so far, for metrics. The last scrape precedes the pass, and its labels cannot be taken back. */
  totals(): CallFigures[] {
    return this.#sums
      .byName()
      .filter((each) => (this.#isLoading ? this.#liveRoutes.isShown(each) : !(this.#expectsPass && isRareRoute(each))));
  }

  /** @param minRequests the number of single requests from which a route is reported */
  analyse(minRequests?: number): CallAnalysis {
    // The pass comes first, so that the names of the load reflect what both have shown.
    const [pass, load] = [this.#pass, this.#load].map((log) => log && nameTraffic(log.traffic(), this.routeNames));
    return analyseCalls({
      sums: this.#sums,
      load,
      pass,
      routes: [...this.#routes.values()],
      originWallMs: this.#originWallMs,
      gaps: this.#gaps,
      minRequests,
    });
  }

  get notes(): string[] {
    return [
      ...(this.#busyReports < MIN_BUSY_REPORTS
        ? []
        : [
            `the links between the services were the limit: they used over ${formatPercent(MAX_BUSY_SHARE)} of a core for ${this.#busyReports} s; --read-calls off measures without them`,
          ]),
      ...(this.#problem === undefined ? [] : [`the counts of calls are incomplete: ${this.#problem}`]),
      ...this.#sums.notes(),
    ];
  }

  [Symbol.dispose](): void {
    this.#cancel();
  }

  /** The start as run.json has it, in whole milliseconds. */
  get #originWallMs(): number {
    return Math.floor(this.#startedWallMs);
  }

  #startLog(): TrafficLog {
    const originWallMs = this.#originWallMs;
    this.#active = new TrafficLog({ serviceOf: this.#serviceOf, originWallMs, fromMs: this.#clock.wallTime() - originWallMs });
    this.#cancel = every(this.#clock, POLL_INTERVAL_MS, () => void this.read());
    return this.#active;
  }

  #add(report: CallReport): void {
    this.#active?.addReport(report, this.#clock.wallTime());
    if (this.#pass !== undefined)
      for (const { from, to, atMs, ...amounts } of report.unreadTraffic ?? [])
        this.#unreadInPass.push({
          ...amounts,
          from: this.#serviceOf(from),
          to: this.#serviceOf(to),
          atMs: atMs - this.#originWallMs,
        });
    if (!this.#isLoading) return this.#sums.addUnread(report.edges);
    this.#sums.add(report);
    if (report.busyShare >= MAX_BUSY_SHARE) this.#busyReports++;
    this.#liveRoutes.update(this.#sums.byName());
  }
}
