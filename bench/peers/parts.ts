// Builds a flow up from a bare loop, one part at a time. Each part includes all parts before it, so the difference between two
// neighbours is the cost of one part.

import { AsyncLocalStorage } from 'node:async_hooks';
import { connect } from 'node:net';
import { EventBatchReader, EventBatchWriter } from '../../src/harness/load/generators/event-batch.ts';
import { SubjectRecorder } from '../../src/harness/load/statistics/failures/subject-recorder.ts';
import { NOTHING_JUDGED } from '../../src/harness/load/statistics/name-limit.ts';
import { Recorder } from '../../src/harness/load/statistics/recorder.ts';
import { NetworkRecorder } from '../../src/harness/load/statistics/requests/network-recorder.ts';
import { RequestTimeline } from '../../src/harness/load/statistics/timelines/request-timeline.ts';
import { OperationIds } from '../../src/harness/load/users/operation-ids.ts';
import { type LoadRecorder, runLoads } from '../../src/harness/load/users/run-loads.ts';
import { closedLoop, scenarioOf } from '../../src/harness/load/users/testing/fake-server.ts';
import { PhaseTracker } from '../../src/harness/scenario/phases.ts';
import { connectClients } from '../../src/harness/workloads/clients/clients.ts';
import { SharedHttp } from '../../src/harness/workloads/clients/shared-http.ts';
import type { Driver } from '../../src/harness/workloads/driver.ts';
import type { FunctionWorkload } from '../../src/harness/workloads/function/inputs.ts';
import { connectorOf } from '../../src/harness/workloads/http/connector.ts';
import { HttpExchange } from '../../src/harness/workloads/http/exchange.ts';
import { Http1Client, type RequestHandler } from '../../src/harness/workloads/http/http1/client.ts';
import type { Outgoing } from '../../src/harness/workloads/http/outgoing.ts';
import type { Answer } from '../../src/harness/workloads/operation.ts';
import { contextOf, driverOf } from '../../src/harness/workloads/testing/driver-of.ts';
import { assert } from '../../src/runtime/assert.ts';
import { every, systemClock as clock } from '../../src/runtime/clock.ts';
import { Random } from '../../src/runtime/random.ts';
import { sendContext } from '../../src/telemetry/sent-context.ts';
import { SpanRecorder } from '../../src/telemetry/span-recorder.ts';
import { Tracer } from '../../src/telemetry/tracer.ts';

export interface PartLoad {
  readonly url: URL;
  readonly users: number;
  readonly onResponse: () => void;
}

/** Runs a closed loop until the process exits. */
type Part = (load: PartLoad) => Promise<unknown>;
type Send = () => Promise<unknown>;

const FLOW_FEATURES = ['iterations', 'trace context', 'reporting', 'counting', 'cookies', 'changing headers'] as const;
type FlowFeature = (typeof FLOW_FEATURES)[number];

export const BARE_LOOP = 'bare loop';

export const PARTS: Readonly<Record<string, Part>> = {
  [BARE_LOOP]: (load) => {
    const text = `GET / HTTP/1.1\r\nhost: ${load.url.host}\r\n\r\n`;
    return loop(load, () => bareSocket(load.url, () => text));
  },
  'building a request': (load) => {
    const shared = sharedOf(load);
    const build = (): string => buildRequest(shared).text.whole;
    return loop(load, () => bareSocket(load.url, build));
  },
  parsing: (load) => {
    const shared = sharedOf(load);
    return loop(load, () => parsingClient(load.url, shared));
  },
  'deadlines and timings': (load) => {
    const shared = sharedOf(load);
    return loop(load, () => timedClient(load.url, shared));
  },
  "a user's client": async (load) => {
    const createClients = await connectClients(contextOf({ httpEndpoints: [load.url.host] }));
    return loop(load, () => {
      const { http } = createClients({ load: 'a', timeoutMs: TIMEOUT_MS, isFlow: true });
      return () => http.get('/');
    });
  },
  ...Object.fromEntries(
    FLOW_FEATURES.map((name, at): [string, Part] => [name, (load) => runFlow(load, new Set(FLOW_FEATURES.slice(0, at + 1)))]),
  ),
};

const TIMEOUT_MS = 30_000;
/** A generator reports its events at this interval. */
const REPORT_EVERY_MS = 20;
const ignore = (): void => {};
const sharedOf = ({ url }: PartLoad): SharedHttp => new SharedHttp(contextOf({ httpEndpoints: [url.host] }));
const buildRequest = (shared: SharedHttp): Outgoing => shared.plainRequest(shared, 'GET', shared.urlOf('/'), {});

/** Any flow needs at least this much: two async functions, and a context for each iteration. */
function loop({ users, onResponse }: PartLoad, createUser: () => Send): Promise<unknown> {
  const storage = new AsyncLocalStorage<object>();
  const runUser = async (): Promise<never> => {
    const send = createUser();
    const get = async (): Promise<unknown> => await send();
    const iterate = async (): Promise<void> => void (await get());
    for (;;) {
      await storage.run({}, iterate);
      onResponse();
    }
  };
  return Promise.all(Array.from({ length: users }, runUser));
}

/** Takes each read for a whole response, which holds for small responses on loopback. */
function bareSocket({ hostname: host, port }: URL, build: () => string): Send {
  let onRead = ignore;
  const callback = (): boolean => {
    onRead();
    return true;
  };
  const socket = connect({ host, port: Number(port), noDelay: true, onread: { buffer: Buffer.alloc(4_096), callback } });
  return () =>
    new Promise<void>((resolve) => {
      onRead = resolve;
      socket.write(build(), 'latin1');
    });
}

function parsingClient({ origin }: URL, shared: SharedHttp): Send {
  const options = { origin, http2: false, tls: undefined, socketPath: undefined, clock };
  const client = new Http1Client({ origin, clock, connector: (onread) => connectorOf(options, onread), onMade: ignore });
  let onEnd = ignore;
  const handler: RequestHandler = {
    onRequestStart: ignore,
    onResponseStarted: ignore,
    onResponseStart: ignore,
    onResponseData: ignore,
    onResponseEnd: () => onEnd(),
    onResponseError(_, error) {
      throw error;
    },
  };
  return () =>
    new Promise<void>((resolve) => {
      onEnd = resolve;
      client.send(buildRequest(shared).text, undefined, handler);
    });
}

function timedClient({ origin }: URL, shared: SharedHttp): Send {
  const context = { clock, check: undefined, maxAnswerBytes: 0 };
  const connections = shared.connectionsTo(origin).fork();
  let onEnd = ignore;
  const answered = ({ outcome }: Answer): void => {
    assert(outcome === 'ok', 'the server responds');
    onEnd();
  };
  const caller = { signal: new AbortController().signal, traceparent: undefined, answered };
  return () =>
    new Promise<void>((resolve) => {
      onEnd = resolve;
      new HttpExchange(context, shared.transport.deadlinesFor(TIMEOUT_MS), connections, buildRequest(shared), caller).start();
    });
}

/** Runs the generator's own executor and driver in place of `loop`. */
async function runFlow({ url, users, onResponse }: PartLoad, features: ReadonlySet<FlowFeature>): Promise<unknown> {
  const path = features.has('changing headers') ? '/request-id' : '/';
  const needsCookie = Array.from({ length: users }, () => features.has('cookies'));
  const workload: FunctionWorkload = {
    kind: 'function',
    async run({ http, user }) {
      if (needsCookie[user] === true) http.cookies.set('theme', `theme-${user}`);
      needsCookie[user] = false;
      await http.get(path);
      onResponse();
    },
  };
  const scenario = scenarioOf({ a: closedLoop(users, '1h', { workload }) });
  const spans = new SpanRecorder();
  const tracer = features.has('trace context')
    ? new Tracer({ wallTime: () => clock.wallTime(), onWork: (work) => spans.add(work) })
    : undefined;
  sendContext('none');
  const writer = features.has('reporting') ? new EventBatchWriter() : undefined;
  const driver = (await driverOf(workload, { httpEndpoints: [url.host], tracer, measures: writer })) as Driver;

  const tracker = new PhaseTracker(scenario);
  const phaseAt = tracker.phaseAt.bind(tracker);
  const listeners = [
    new NetworkRecorder(phaseAt),
    new SubjectRecorder(tracker, {}, NOTHING_JUDGED),
    new RequestTimeline(phaseAt),
  ];
  const reader = features.has('counting') ? new EventBatchReader(new Recorder(phaseAt, 0, listeners)) : undefined;
  const originMs = clock.now();
  writer?.measureFrom(clock, originMs);
  every(clock, REPORT_EVERY_MS, () => {
    const batch = writer?.take();
    if (batch !== undefined) reader?.read(batch);
  });
  const recorder: LoadRecorder = writer ?? { record: ignore, scheduled: ignore, dropped: ignore };
  const ids = tracer && new OperationIds('1'.repeat(32), 0);
  const drivers = new Map([['a', driver]]);
  return runLoads({ scenario, originMs, random: new Random(1), invoke: driver.invoke, drivers, ids, recorder });
}
