// Builds the input of one detector directly, with round numbers. The phase lasts ten seconds, and the service is `api`.

import { lengthOf, totalMs } from '../../../../runtime/intervals.ts';
import type { MemberResources } from '../../../result/parts/members.ts';
import type { Call, SentRequest } from '../../calls/call.ts';
import { between, repeat, ticks } from '../../calls/testing/builders.ts';
import { Activity } from '../activity.ts';
import type { Detection, Evidence, Unexplained } from '../detector.ts';
import { LinkLog } from '../link-log.ts';
import type { Step } from '../samples.ts';

export const PHASE = between(0, 10_000);
/** The figures of a member whose thread is always running or waiting for a core. */
export const STRAINED = { busiestThread: 0.85 };
/** With this part of a result, 100 ms are within the machine's noise. */
export const NOISY = { instrument: { cpu: 0, eventLoopDelay: { p99: 1_000 } } };
const NAMES = { statement: 'SELECT a', call: 'GET /rates', own: 'GET /a' };

/** Makes a step, which can also stand for a span in the log. The kind 'other' is time without any span. */
export function stepAt(kind: string, fromMs: number, toMs: number, { language = 'go', ...more } = {}): Step {
  const { service = 'api', name = NAMES[kind] ?? kind } = more;
  const label = kind === 'other' ? { part: 'other' } : { kind, service, name, part: `${service}: ${name}` };
  return {
    ...label,
    process: 'api',
    traceId: 't',
    span: { resource: { 'telemetry.sdk.language': language } },
    fromMs,
    toMs,
    ...more,
  };
}

/** Returns a step of each length, one in each second. */
export function stepsOf(kind: string, lengthsMs: readonly number[], more = {}): Step[] {
  return lengthsMs.map((ms, at) => stepAt(kind, 1_000 * at, 1_000 * at + ms, more));
}

/** A figure is a constant, or a list with a value for each second. */
export function makeMember(service: string, { limits, seconds = 10, ...figures } = {}): MemberResources {
  const lists = Object.entries(figures).map(([name, value]) => [
    name,
    Array.isArray(value) ? value : repeat(seconds, () => value),
  ]);
  return { member: `${service}-1`, service, limits, at: ticks(seconds, 1_000, 1_000), figures: Object.fromEntries(lists) };
}

export function useMachine(busyCores: number, cores = 1) {
  return { machineUse: { cores, at: [5_000], busyCores: [busyCores] } };
}

export function countRequests(count: number, meanMs = 100) {
  const counted = {
    load: 'web',
    phase: 'baseline',
    outcome: 'ok',
    count,
    serviceTime: { mean: meanMs },
    responseTime: { min: 1 },
  };
  return { statistics: [counted, { ...counted, load: 'other', phase: 'warmup', count: 9_000, serviceTime: { mean: 1 } }] };
}

export function profileWith(name: string, selfShare: number, more = {}) {
  return {
    profiles: [{ service: 'api', member: 'api-2', busyMs: 5_000, durationMs: 10_000, hottest: [{ name, selfShare }], ...more }],
  };
}

/** The sample has one request with these steps. The log has `spans`, and the member `api-1` has the figures `api`. */
export function makeEvidence({
  steps = [],
  spans = steps,
  meanMs = 100,
  api,
  members = [],
  language,
  wholeSinceMs = -Infinity,
  sample,
  result,
  ...more
} = {}): Unexplained {
  const executions = spans
    .filter(({ service }) => service !== undefined)
    .map(({ service, process, kind, name, ...span }, trace) => {
      const fastestMs = Math.min(...spans.filter((each) => each.name === name).map((each) => lengthOf(each)));
      return { trace, hasFailed: false, ...span, work: { service, process, kind, name, fastestMs } };
    });
  const byService = Map.groupBy(executions, ({ work }) => work.service);
  const log = { wholeSinceMs, services: [...byService.keys()], executionsOf: (service: string) => byService.get(service) ?? [] };
  const trace = { spans: [spanAt(0, 0, { resource: { 'telemetry.sdk.language': language } })] };
  return {
    result: {
      startedAt: new Date(0).toISOString(),
      configuration: {},
      faults: [],
      checks: [],
      loads: [],
      requests: [],
      failures: [],
      statistics: [],
      timeline: [],
      totals: { started: 1 },
      instrument: { cpu: 0, eventLoopDelay: {} },
      memberResources: [...members, ...(api === undefined ? [] : [makeMember('api', api)])],
      ...result,
    },
    activity: new Activity(log, 0),
    sample: {
      group: 'tail',
      words: 'p99',
      noun: 'request',
      load: 'web',
      phase: 'baseline',
      during: PHASE,
      meanMs,
      cold: [],
      requests: [{ ...PHASE, steps, trace, kept: { traceId: 't' } }],
      ...sample,
    },
    reached: 'all',
    maxOpen: new Map(),
    steps,
    areFailuresExplained: false,
    ...more,
  };
}

/** The sample has these requests, and nobody knows which made which call. No request has waited for the `background` calls. */
export function makeLinkEvidence(
  sent: readonly SentRequest[],
  calls: readonly Call[],
  { background = [], links, ...more } = {},
): Evidence {
  return makeEvidence({
    steps: calls.map((call) =>
      stepAt(call.kind, call.fromMs, call.toMs, { service: call.from, name: call.name, peer: call.to, call }),
    ),
    spans: [],
    activity: new Activity(new LinkLog([...calls, ...background]), 0),
    meanMs: totalMs(sent) / sent.length,
    sample: { load: '', requests: [], links: { minMs: 0, sent, calls, aloneMs: () => 0, areRoutesKnown: false, ...links } },
    ...more,
  });
}

/** Returns the sentence and then the evidence of each detection. */
export function readAloud(detections: readonly Detection[]): string[] {
  return detections.flatMap(({ sentence, evidence }) => [sentence, ...evidence]);
}

/** Makes a span of `api` in the trace 't'. */
export function spanAt(startMs: number, endMs: number, more = {}) {
  return {
    traceId: 't',
    spanId: `at ${startMs}`,
    name: 'work',
    kind: 'internal',
    service: 'api',
    instance: '',
    scope: 'library',
    attributes: {},
    resource: {},
    startMs,
    endMs,
    ...more,
  };
}

export function asQuery(text = 'SELECT a') {
  return { kind: 'client', attributes: { 'db.system': 'mysql', 'db.statement': text } };
}
