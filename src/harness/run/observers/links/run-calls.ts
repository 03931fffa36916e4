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
import { routeKey, type SentRequest, shiftTraffic, type Traffic } from '../../../observe/calls/call.ts';
import { TrafficLog } from '../../../observe/calls/traffic-log.ts';
import { isRareRoute, LiveRoutes, nameTraffic } from '../../../observe/calls/call-names.ts';
import { RouteNames } from '../../../links/route-names.ts';
import { finishPlans } from '../../../links/plans/finish-plans.ts';
import { readSqlShape } from '../../../links/protocols/sql-shape.ts';
import { NEGLIGIBLE_MS } from '../../../observe/findings/thresholds.ts';
import { addPlans, type PlannedStatement } from '../../../result/plans/statement-plan.ts';
import type { CallFigures } from '../../../result/parts/calls.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { CallReport, CallSource, LinkGap, ReportOrder } from '../../../links/call-report.ts';
import type { SurveyLinks } from '../../../survey/survey-links.ts';
import type { SystemFacts } from '../../../systems/system-kind.ts';
import type { WorkWatch } from '../../../survey/effects/work-watch.ts';
import type { Route } from '../../../result/parts/routes.ts';
import type { RouteTable } from '../../../result/routes/route-table.ts';
import { listFixedRoutes } from '../../../result/routes/identify-route.ts';
import { renameRequests } from '../../../observe/calls/request-names.ts';
import { mergeReports } from '../../../links/recorder/tap/call-source.ts';
import type { SqliteUse } from '../../../observe/sqlite/sqlite-use.ts';
import type { RunSqlite } from './run-sqlite.ts';

const POLL_INTERVAL_MS = 1_000;
/** Time without requests in which the calls of timers and workers show. */
const IDLE_MS = 300;
/** Links that use this share of a core delay the traffic. */
const MAX_BUSY_SHARE = 0.8;
const MIN_BUSY_REPORTS = 2;
/** A faster statement cannot become a finding. The list of the slow ones goes to the links with every poll, so it is short. */
const SLOW = { ms: NEGLIGIBLE_MS, maxStatements: 100 };
const NO_CALLS: CallReport = { totals: [], edges: [], calls: [], connections: [], busyShare: 0 };

/** The statements whose plans the links read. For `cutShortAfter`, see `ReportOrder.cutsShort`. */
export type WantedPlans = 'all' | 'slow' | 'none' | { readonly cutShortAfter: readonly string[] };

export class RunCalls implements Listener, SurveyLinks {
  readonly routeNames: RouteNames;
  readonly routeTable: RouteTable | undefined;
  readonly serviceOf: (member: string) => string;
  /** Gets every report and every request, of the load and of a survey. */
  listener: Pick<WorkWatch, 'addReport' | 'addRequest'> | undefined;
  hasStatements = false;
  /** Applies from the next `read` on. It must be 'none' while times are measured. */
  wantedPlans: WantedPlans = 'none';
  /** The plans so far. `to` names a service. */
  readonly plans: Map<string, PlannedStatement> = new Map();
  /** Whether the latest report had statements whose plans need `finishPlans`. */
  hasWaitingPlans = false;
  readonly #slowStatements = new Set<string>();
  readonly #liveRoutes: LiveRoutes;
  readonly #source: CallSource | undefined;
  readonly #sqlite: RunSqlite | undefined;
  readonly #gaps: readonly LinkGap[];
  readonly #memberAt: (url: string) => string | undefined;
  readonly #clock: Clock;
  readonly #fixedRoutes: ReadonlyMap<string, Route>;
  readonly #sums: CallSums;
  readonly #filter = new RequestFilter();
  readonly #routes = new Map<string, SentRequest>();
  #startedWallMs: number;
  #load: TrafficLog | undefined;
  /** The log that receives calls and requests now. */
  #active: TrafficLog | undefined;
  #isLoading = false;
  #expectsPass = false;
  #busyReports = 0;
  #problem: string | undefined;
  #lastRead: Promise<CallReport | undefined> = Promise.resolve(undefined);
  #cancel: Cancel = () => {};

  constructor(
    members: SystemFacts['members'],
    loads: ValidScenario['loads'],
    source: CallSource | undefined,
    clock: Clock,
    gaps: readonly LinkGap[] = [],
    memberAt: (url: string) => string | undefined = () => undefined,
    routeTable?: RouteTable,
    sqlite?: RunSqlite,
  ) {
    this.#sqlite = sqlite;
    const services = new Map(members.map(({ id, service }) => [id, service || id]));
    this.#fixedRoutes = new Map(listFixedRoutes(loads).map((route) => [route.load, route]));
    this.routeTable = routeTable;
    this.#source = source;
    this.#gaps = gaps;
    this.#memberAt = memberAt;
    this.#clock = clock;
    this.serviceOf = (member) => services.get(member) ?? member;
    this.routeNames = new RouteNames(this.serviceOf);
    this.#liveRoutes = new LiveRoutes(this.routeNames);
    this.#sums = new CallSums(this.serviceOf, this.routeNames);
    this.#startedWallMs = clock.wallTime();
  }

  get hasLinks(): boolean {
    return this.#source !== undefined;
  }

  get sqlite(): SqliteUse | undefined {
    return this.#sqlite?.use;
  }

  /** Takes the links' report. Only calls of the load are kept here. Never rejects. */
  read(): Promise<CallReport | undefined> {
    return (this.#lastRead = this.#lastRead.then(async () => {
      const report = await this.#take().catch((error: unknown) => void (this.#problem ??= errorMessage(error)));
      if (report === undefined || this.#problem !== undefined) return undefined;
      this.#add(report);
      return report;
    }));
  }

  async #take(): Promise<CallReport> {
    const order = this.#orderPlans();
    const ofLinks = (await this.#source?.take(order)) ?? NO_CALLS;
    const ofSqlite = await this.#sqlite?.take(order, this.wantedPlans === 'none');
    return ofSqlite === undefined || ofSqlite.edges.length === 0 ? ofLinks : mergeReports([ofLinks, ofSqlite]);
  }

  /** Reads the plans that still wait. The application loses connections, so call this only just before its system stops. Never rejects. */
  async finishPlans(signal: AbortSignal): Promise<void> {
    await this.#lastRead;
    if (this.#source === undefined || !this.hasWaitingPlans) return;
    // The plans that are missing after an error have their reason already.
    await finishPlans(this.#source, { clock: this.#clock, signal }, (plans) => this.#addPlans(plans)).catch(() => {});
  }

  /** Call `read` first, so that the calls of the set-up are not counted. */
  beginTotals(startedWallMs: number): void {
    this.#startedWallMs = startedWallMs;
    this.#isLoading = true;
  }

  /** Like `beginTotals`, but also keeps the single calls. */
  beginLoad(startedWallMs: number): void {
    this.beginTotals(startedWallMs);
    const originWallMs = this.#originWallMs;
    this.#load = new TrafficLog({ serviceOf: this.serviceOf, originWallMs, fromMs: this.#clock.wallTime() - originWallMs });
    this.#active = this.#load;
    this.#cancel = every(this.#clock, POLL_INTERVAL_MS, () => void this.read());
  }

  /** @param expectsPass whether a pass of single requests follows, which may reveal more values in paths */
  async endLoad(expectsPass = false): Promise<void> {
    this.#expectsPass = expectsPass;
    this.#cancel();
    await this.read();
    this.#isLoading = false;
  }

  /** Watches the system for a moment without requests, and ends the log of the load. */
  async watchIdle(signal: AbortSignal): Promise<void> {
    this.#cancel();
    if (this.#sums.byName().length > 0) await sleep(this.#clock, IDLE_MS, signal).catch(() => {});
    await this.read();
    this.#active = undefined;
  }

  ended(event: Ended): void {
    if (this.#filter.isRequest(event)) this.#addRequest(event);
  }

  requestEnded(request: Ended): void {
    this.#filter.requestEnded(request);
    this.#addRequest(request);
  }

  describeRequest(ended: EndedRequest): SentRequest {
    const request = { ...this.#toRequest(ended, 0), isEmptyList: ended.isEmptyList, service: this.#findService(ended) };
    const { line } = ended.exchange ?? {};
    if (line !== undefined) this.#sqlite?.noteRequestTo(this.#memberAt(line.url));
    this.listener?.addRequest(request, 0, () => request.service);
    return request;
  }

  #findService({ exchange }: EndedRequest): string | undefined {
    const { line, redirected } = exchange ?? {};
    // A redirect may lead to another service. A call that passes no link may reach any.
    const isTraceable =
      line !== undefined && redirected?.place?.startsWith('/') !== false && (this.#gaps.length === 0 || !this.hasLinks);
    const member = isTraceable ? this.#memberAt(line.url) : undefined;
    return member && this.serviceOf(member);
  }

  /** @param offsetMs is added to the request's times */
  #toRequest(
    { load, operation, route: seen, outcome, code, sentMs, atMs, exchange, pausedMs = 0, address }: EndedRequest,
    offsetMs: number,
  ): SentRequest {
    const isAbandoned = outcome === 'info' && exchange?.status === undefined;
    const route = seen && (this.routeTable?.resolve(load, seen) ?? seen);
    const named = this.#fixedRoutes.get(load) ?? route;
    const request: SentRequest = {
      load,
      operation: route?.name ?? operation,
      name: named?.name ?? operation,
      route,
      // Think time shifts the start of an iteration, whose own clients may have sent requests before it.
      fromMs: offsetMs + sentMs - (exchange === undefined ? pausedMs : 0),
      toMs: offsetMs + atMs,
      outcome: outcome === 'ok' ? 'ok' : isAbandoned ? 'abandoned' : 'failed',
      status: exchange?.status,
      code,
      responseBytes: exchange?.bytesReceived,
      address,
    };
    this.routeNames.document(route === undefined ? request.name : `${route.method} ${route.path}`);
    if (outcome === 'ok') this.#routes.set(routeKey(request), request);
    return request;
  }

  /** One request of each route that has had a success. */
  get routes(): SentRequest[] {
    const renamed = renameRequests([...this.#routes.values()], this.routeTable);
    return [...new Map(renamed.map((request) => [routeKey(request), request])).values()];
  }

  get unreadLinks(): UnreadLink[] {
    return this.#sums.unreadLinks();
  }

  get gaps(): readonly LinkGap[] {
    return this.#problem === undefined
      ? [...this.#gaps, ...(this.#sqlite?.gaps ?? [])]
      : [{ reason: `the links stopped reporting (${this.#problem})`, isFailure: true }];
  }

  byName(): CallFigures[] {
    return this.#sums.byName();
  }

  /** Returns the totals of the load so far, for metrics. The last scrape precedes the pass, and its labels cannot be taken back. */
  totals(): CallFigures[] {
    return this.#sums
      .byName()
      .filter((each) => (this.#isLoading ? this.#liveRoutes.isShown(each) : !(this.#expectsPass && isRareRoute(each))));
  }

  /** Returns the requests and calls of the load. Paths still have their values. */
  readLoad(): Traffic | undefined {
    return this.#load?.traffic();
  }

  /** @param surveyed the survey's traffic, with wall times. Its names are settled first, so those of the load reflect both */
  analyse(surveyed?: Traffic): CallAnalysis {
    const load = this.#load && nameTraffic(this.#load.traffic(), this.routeNames);
    const pass = surveyed && shiftTraffic(surveyed, this.#originWallMs);
    const analysis = analyseCalls({
      sums: this.#sums,
      load,
      pass,
      routes: this.routes,
      originWallMs: this.#originWallMs,
      gaps: [...this.#gaps, ...(this.#sqlite?.gaps ?? [])],
    });
    return { ...analysis, plans: this.plans };
  }

  get notes(): string[] {
    return [
      ...(this.#busyReports < MIN_BUSY_REPORTS
        ? []
        : [
            `Windtunnel's proxies between the services limited the throughput: they used over ${formatPercent(MAX_BUSY_SHARE)} of a core for ${this.#busyReports} s; --read-calls off measures without them, but checks no background work`,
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

  #addRequest(ended: EndedRequest): void {
    const request = this.#toRequest(ended, this.#startedWallMs - this.#originWallMs);
    this.#active?.addRequest(request);
    this.listener?.addRequest(request, this.#originWallMs, () => this.#findService(ended));
  }

  #orderPlans(): ReportOrder {
    const wanted = this.wantedPlans;
    if (wanted === 'all') return { plans: 'all' };
    if (wanted === 'none') return {};
    if (wanted !== 'slow') return { plans: wanted.cutShortAfter, cutsShort: true };
    const planned = new Set([...this.plans.values()].filter(({ reading }) => reading.kind === 'read').map(({ name }) => name));
    const open = [...this.#slowStatements].filter((name) => !planned.has(name));
    return open.length === 0 ? {} : { plans: open };
  }

  #addPlans(plans: readonly PlannedStatement[]): void {
    addPlans(
      this.plans,
      plans.map((each) => ({ ...each, to: this.serviceOf(each.to) })),
    );
  }

  #keepPlans({ plans = [], waitingPlans = [], totals }: CallReport): void {
    this.#addPlans(plans);
    this.hasWaitingPlans = waitingPlans.length > 0;
    for (const { kind, role, name, calls, totalMs } of totals) {
      const isSlow = kind === 'statement' && role === undefined && totalMs / calls >= SLOW.ms;
      if (isSlow && this.#slowStatements.size < SLOW.maxStatements && readSqlShape(name).findsRows)
        this.#slowStatements.add(name);
    }
  }

  #add(report: CallReport): void {
    this.#keepPlans(report);
    this.hasStatements ||= report.totals.some(({ kind }) => kind === 'statement');
    this.listener?.addReport(report);
    this.#active?.addReport(report, this.#clock.wallTime());
    if (!this.#isLoading) return this.#sums.addUnread(report.edges);
    this.#sums.add(report);
    if (report.busyShare >= MAX_BUSY_SHARE) this.#busyReports++;
    this.#liveRoutes.update(this.#sums.byName());
  }
}
