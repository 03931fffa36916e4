// Makes up the run of a traced service `api` from a description of each request, and diagnoses it.

import { OWN_SCOPE } from '../../../../telemetry/readable-span.ts';
import type { MemberFigure, MemberResources } from '../../../result/parts/members.ts';
import type { KeptTrace, Phase, ScenarioResult, Statistic } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import type { CallAnalysis } from '../../calls/call-analysis.ts';
import type { ReceivedSpan } from '../../traces/received-span.ts';
import { diagnose } from '../diagnose.ts';
import { SpanLog } from '../span-log.ts';
import { sum } from '../../../../runtime/sum.ts';

const SAMPLE = sampleRun().scenarios[0] as ScenarioResult;
const ORIGIN_MS = Date.parse(SAMPLE.startedAt);

/** The load `calls` goes to `api`, which is the last service. */
export const CONFIGURATION = {
  system: { services: [{ name: 'worker' }, { name: 'api' }] },
  loads: { calls: { workload: { kind: 'http', url: '/cart' } } },
};

type Extra = Partial<Pick<ReceivedSpan, 'kind' | 'attributes' | 'error' | 'events' | 'service' | 'parentSpanId'>>;

/** One request. Each method lets time pass. */
export class MadeRequest {
  readonly spans: ReceivedSpan[] = [];
  readonly traceId: string;
  readonly number: number;
  readonly sentMs: number;
  nowMs: number;
  thrown: Extra | undefined;
  #beganMs: number;
  readonly #language: string;

  constructor(number: number, sentMs: number, language: string) {
    this.number = number;
    this.traceId = (number + 1).toString(16).padStart(32, '0');
    this.sentMs = sentMs;
    this.nowMs = this.#beganMs = sentMs + 0.2;
    this.#language = language;
  }

  /** Before the server's span begins. */
  waitInFront(ms: number): this {
    this.#beganMs = this.nowMs += ms;
    return this;
  }

  own(ms: number): this {
    this.nowMs += ms;
    return this;
  }

  span(name: string, ms: number, extra: Extra = {}): this {
    this.#add(name, this.nowMs, (this.nowMs += ms), { parentSpanId: idOf(3), ...extra });
    return this.own(0.05);
  }

  sql(text: string, ms: number): this {
    return this.span('query', ms, { kind: 'client', attributes: { 'db.system': 'mysql', 'db.statement': text } });
  }

  /** With `service`, the other side sends a span too. */
  call(url: string, ms: number, { status = 200, service }: { status?: number; service?: string } = {}): this {
    const fromMs = this.nowMs;
    const attributes = { 'http.method': 'GET', 'http.url': url, 'http.status_code': status };
    this.span('GET', ms, { kind: 'client', attributes, ...(status >= 400 && { error: 'error' }) });
    const parentSpanId = this.spans.at(-1)?.spanId;
    if (service !== undefined)
      this.#add('GET', fromMs + 0.1, fromMs + ms - 0.1, { kind: 'server', service, parentSpanId, attributes });
    return this;
  }

  /** One span of the client, below which `service` fails so often before it answers. */
  retriedCall(url: string, service: string, failures: number): this {
    const fromMs = this.nowMs;
    const { attributes, spanId: parentSpanId } = this.call(url, 3 * (failures + 1)).spans.at(-1) as ReceivedSpan;
    for (let attempt = 0; attempt <= failures; attempt++) {
      const extra = { kind: 'server', service, parentSpanId, attributes, ...(attempt < failures && { error: 'error' }) } as const;
      this.#add('GET', fromMs + 3 * attempt + 0.5, fromMs + 3 * attempt + 2.5, extra);
    }
    return this;
  }

  /** Answers with 500. Without a message, no exception is recorded. */
  fail(type?: string, message?: string): this {
    const attributes = { 'exception.type': type ?? '', 'exception.message': message ?? '' };
    this.thrown = { error: 'error', ...(message !== undefined && { events: [{ name: 'exception', timeMs: 0, attributes }] }) };
    return this;
  }

  end(route = '/cart'): void {
    const [http, endMs] = [{ 'http.request.method': 'GET' }, this.nowMs + 0.2];
    const server = {
      kind: 'server',
      parentSpanId: idOf(2),
      attributes: { ...http, 'http.route': route },
      ...this.thrown,
    } as const;
    this.#add('GET /cart', this.#beganMs, this.nowMs, server, 3);
    this.#add('GET', this.sentMs, endMs, { kind: 'client', service: 'windtunnel', parentSpanId: idOf(1), attributes: http }, 2);
    this.#add('GET /cart', this.sentMs, endMs, { service: 'windtunnel', attributes: { 'windtunnel.load': 'calls' } }, 1);
    this.nowMs = endMs;
  }

  #add(name: string, fromMs: number, toMs: number, extra: Extra, id = 10 + this.spans.length): void {
    const { service = 'api' } = extra;
    this.spans.push({
      traceId: this.traceId,
      spanId: idOf(id),
      name,
      kind: 'internal',
      startMs: ORIGIN_MS + fromMs,
      endMs: ORIGIN_MS + toMs,
      attributes: {},
      service,
      instance: '',
      resource: { 'telemetry.sdk.language': this.#language },
      scope: service === 'windtunnel' ? OWN_SCOPE : 'library',
      ...extra,
    });
  }
}

function idOf(number: number): string {
  return number.toString(16).padStart(16, '0');
}

/** A queue in front of so many places. The function takes one, and returns the wait for it. */
export function places(count: number): (atMs: number, holdMs: number) => number {
  const freeMs = Array.from({ length: count }, () => 0);
  return (atMs, holdMs) => {
    const first = freeMs.indexOf(Math.min(...freeMs));
    const fromMs = Math.max(atMs, freeMs[first] ?? 0);
    freeMs[first] = fromMs + holdMs + 0.1;
    return fromMs - atMs;
  };
}

const SECONDS = 10;

export interface MadeOptions {
  /** Requests a second, for ten seconds. Default 20. */
  readonly rate?: number;
  readonly language?: string;
  readonly phase?: Phase;
  /** Of the member `api`, constant or by the second. Default: it is nearly idle. */
  readonly figures?: Partial<Record<MemberFigure, number | ((second: number) => number)>>;
  readonly more?: Partial<ScenarioResult>;
  readonly log?: SpanLog;
  /** Whether the services send their spans. Default true. */
  readonly isTraced?: boolean;
  readonly calls?: CallAnalysis;
  /** The result of the system on which `calls` were read, if it is another one. */
  readonly surveyed?: ScenarioResult;
  /** The members besides `api`, with their figures. */
  readonly others?: Readonly<Record<string, MadeOptions['figures']>>;
}

export function diagnosed(describe: (request: MadeRequest) => unknown, options: MadeOptions = {}): ScenarioResult {
  const { rate = 20, language = 'go', phase = 'baseline', log = new SpanLog(5_000) } = options;
  const requests = Array.from({ length: rate * SECONDS }, (_, number) => {
    const request = new MadeRequest(number, (number * 1_000) / rate, language);
    describe(request);
    request.end();
    if (options.isTraced === false) request.spans.splice(0, request.spans.length - 2);
    log.add(request.spans);
    return request;
  });
  const lengthOf = ({ nowMs, sentMs }: MadeRequest): number => nowMs - sentMs;
  const failed = requests.filter(({ thrown }) => thrown !== undefined);
  const ok = requests.filter(({ thrown }) => thrown === undefined).toSorted((a, b) => lengthOf(a) - lengthOf(b));
  const keep = (some: readonly MadeRequest[], reason: KeptTrace['keptFor'][number]): KeptTrace[] =>
    some.map((each) => ({
      traceId: each.traceId,
      keptFor: [reason],
      load: 'calls',
      operation: 'GET /cart',
      phase,
      ...(reason === 'fail' ? { outcome: 'fail', code: 'HTTP_500' } : { outcome: 'ok' }),
      startMs: each.sentMs,
      responseMs: lengthOf(each),
      serviceMs: lengthOf(each),
    }));
  const list = [
    ...keep(ok.slice(-10), 'slowest'),
    ...keep(ok.slice(ok.length >> 1).slice(0, 5), 'p50'),
    ...keep(failed.slice(-5), 'fail'),
  ];
  const statistic = SAMPLE.statistics[0] as Statistic;
  const responseTime = { ...statistic.responseTime, min: Math.min(...ok.map(lengthOf)) };
  const serviceTime = { ...statistic.serviceTime, mean: sum(requests, lengthOf) / requests.length };
  const seconds = Array.from({ length: SECONDS }, (_, second) => second);
  const members = Object.entries({ ...options.others, api: options.figures }).map(([service, given]): MemberResources => {
    const figures = Object.entries({ cpu: 0.05, busiestThread: 0.05, cpuWait: 0, ...given }).map(([figure, value]) => [
      figure,
      seconds.map((second) => (typeof value === 'number' ? value : value(second))),
    ]);
    const at = seconds.map((second) => (second + 1) * 1_000);
    return { member: service, service, source: 'proc', at, figures: Object.fromEntries(figures) };
  });
  const result: ScenarioResult = {
    ...SAMPLE,
    phases: [{ phase, startMs: 0, endMs: SECONDS * 1_000 }],
    statistics: [{ ...statistic, load: 'calls', phase, count: requests.length, responseTime, serviceTime }],
    timeline: seconds.map((second) => ({
      atMs: second * 1_000,
      phase,
      scheduled: rate,
      started: rate,
      ok: rate,
      fail: 0,
      info: 0,
      dropped: 0,
    })),
    loads: [],
    checks: [],
    failures:
      failed.length === 0
        ? []
        : [{ load: 'calls', operation: 'GET /cart', code: 'HTTP_500', outcome: 'fail', phase, count: failed.length }],
    instrument: { ...SAMPLE.instrument, eventLoopDelay: { p99: 1, max: 2 } },
    memberResources: members,
    configuration: CONFIGURATION,
    traces: { kept: list.length, incomplete: 0, spansReceived: 0, spansDropped: 0, spansLost: 0, list, criticalPaths: [] },
    ...options.more,
  };
  return diagnose(result, new Map(requests.map(({ traceId, spans }) => [traceId, spans])), log, options.calls, options.surveyed);
}
