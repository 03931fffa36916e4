// Makes up ten seconds of requests to a service `api`, and the calls that links would report for them.

import { OWN_SCOPE } from '../../../../telemetry/readable-span.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import type { EdgeTotals, ObservedCall, ObservedConnection } from '../../../links/call-report.ts';
import { analyseCalls, type CallAnalysis } from '../../calls/call-analysis.ts';
import { CallSums } from '../../calls/call-totals.ts';
import type { SentRequest } from '../../calls/call.ts';
import { TrafficLog } from '../../calls/traffic-log.ts';
import { diagnose } from '../diagnose.ts';
import { SpanLog } from '../span-log.ts';
import { CONFIGURATION } from './made-run.ts';

const SAMPLE = sampleRun().scenarios[0] as ScenarioResult;
const ORIGIN_MS = Date.parse(SAMPLE.startedAt);
const DURATION_MS = 10_000;
const QUERY = { from: 'api', to: 'db', protocol: 'postgresql', kind: 'statement', requestBytes: 50, responseBytes: 100 } as const;

/** The work of one request or timer, on a connection of its own. Each method lets time pass. */
class MadeWork {
  readonly calls: ObservedCall[] = [];
  readonly connections: ObservedConnection[] = [];
  readonly number: number;
  /** The connection of the following calls. */
  connection: number;
  nowMs: number;
  #transaction: number | undefined;

  constructor(number: number, fromMs: number) {
    this.number = this.connection = number;
    this.nowMs = fromMs + 0.1;
  }

  own(ms: number): this {
    this.nowMs += ms;
    return this;
  }

  call(name: string, ms: number, extra: Partial<ObservedCall> = {}): this {
    const startMs = ORIGIN_MS + this.nowMs;
    this.calls.push({
      ...QUERY,
      name,
      startMs,
      endMs: startMs + ms,
      connection: this.connection,
      transaction: this.#transaction,
      ...extra,
    });
    return this.own(ms + 0.05);
  }

  /** Uses this connection of a pool. */
  on(connection: number): this {
    this.connection = -1 - connection;
    return this;
  }

  connect(ms: number, { to = 'db' } = {}): this {
    const openedMs = ORIGIN_MS + this.nowMs;
    this.connections.push({ from: 'api', to, connection: this.number, openedMs, readyMs: openedMs + ms });
    return this.own(ms);
  }

  transaction(work: () => unknown, from = 'api'): this {
    this.#transaction = this.number;
    this.call('BEGIN', 0.2, { role: 'control', from });
    work();
    this.call('COMMIT', 0.5, { role: 'control', from });
    this.#transaction = undefined;
    return this;
  }
}

export class MadeTraffic {
  readonly #works: MadeWork[] = [];
  readonly #requests: SentRequest[] = [];
  readonly #durationMs: number;
  readonly #edges: EdgeTotals[] = [];
  #pass: MadeTraffic | undefined;
  #passFromMs = 0;

  constructor(durationMs = DURATION_MS) {
    this.#durationMs = durationMs;
  }

  /** Sends five single requests before the load, as a survey does. */
  alone(name: string, handle: (work: MadeWork) => unknown): this {
    const pass = (this.#pass ??= new MadeTraffic(0));
    for (let round = 0; round < 5; round++) pass.requests(name, Infinity, handle, (this.#passFromMs -= 2_000));
    return this;
  }

  /** Sets the number of connections that `api` has open to `db`. */
  open(connectionsOpen: number): this {
    this.#edges.push({ from: 'api', to: 'db', connectionsOpen, connectionsOpened: 0, unread: [] });
    return this;
  }

  requests(name: string, intervalMs: number, handle: (work: MadeWork) => unknown, firstMs = 0): this {
    for (let fromMs = firstMs; fromMs < this.#durationMs; fromMs += intervalMs)
      this.#requests.push({ load: 'calls', name, operation: name, outcome: 'ok', fromMs, toMs: this.#work(fromMs, handle) });
    return this;
  }

  timer(intervalMs: number, handle: (work: MadeWork) => unknown, firstMs = 0): this {
    for (let fromMs = firstMs; fromMs < this.#durationMs; fromMs += intervalMs) this.#work(fromMs, handle);
    return this;
  }

  /** Returns the span that the load would have for a request. */
  requestSpan(number: number, traceId: string): object {
    const { fromMs, toMs } = this.#requests[number] as SentRequest;
    return {
      traceId,
      spanId: '1',
      kind: 'client',
      scope: OWN_SCOPE,
      attributes: {},
      startMs: ORIGIN_MS + fromMs,
      endMs: ORIGIN_MS + toMs,
    };
  }

  analyse({ truncatedFromMs = Infinity, maxEntries = Infinity, fromMs = 0 } = {}): CallAnalysis {
    const all = this.#works.flatMap(({ calls }) => calls);
    const report = {
      calls: all.filter(({ endMs }) => endMs < ORIGIN_MS + truncatedFromMs),
      connections: this.#works.flatMap(({ connections }) => connections),
      totals: all.map((call) => ({ ...call, calls: 1, errors: 0, totalMs: call.endMs - call.startMs, minMs: 0, maxMs: 0 })),
      edges: this.#edges,
      busyShare: 0,
      ...(truncatedFromMs < Infinity && { truncatedFromMs: ORIGIN_MS + truncatedFromMs }),
    };
    const log = new TrafficLog({ serviceOf: String, originWallMs: ORIGIN_MS, fromMs, maxEntries });
    for (const request of this.#requests) log.addRequest(request);
    log.addReport(report, ORIGIN_MS + this.#durationMs);
    const sums = new CallSums(String);
    sums.add(report);
    const pass = this.#pass?.analyse({ fromMs: this.#passFromMs - 1 }).load;
    return analyseCalls({ sums, load: log.traffic(), pass, routes: this.#requests, originWallMs: ORIGIN_MS });
  }

  diagnose(more: Partial<ScenarioResult> = {}): ScenarioResult {
    const analysis = this.analyse();
    const phases = [{ phase: 'baseline', startMs: 0, endMs: this.#durationMs } as const];
    const result = {
      ...SAMPLE,
      phases,
      statistics: [],
      loads: [],
      configuration: CONFIGURATION,
      calls: analysis.result,
      ...more,
    };
    return diagnose(result, new Map(), new SpanLog(1), analysis);
  }

  #work(fromMs: number, handle: (work: MadeWork) => unknown): number {
    const work = new MadeWork(this.#works.length, fromMs);
    this.#works.push(work);
    handle(work);
    return work.nowMs;
  }
}
