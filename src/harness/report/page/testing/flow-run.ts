// The result of a flow with two requests, for the tests of reports.

import type { RequestFigures } from '../../../result/parts/requests.ts';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';

export function rowOf(name: string | undefined, count: number, failed: number, ms: number): RequestFigures {
  const times = { mean: ms + 1, p50: ms, p95: 2 * ms, p99: 3 * ms, max: 4 * ms };
  const [perSecond, inWarmUp] = [count / 10, count / 50];
  const counts = { count, failed, perSecond, okPerSecond: (count - failed) / 10, timed: count - failed - inWarmUp, inWarmUp };
  return { ...(name !== undefined && { load: 'shop', name }), ...counts, ...times, responseTime: times };
}

/** @param second name of the second request */
export function flowRun(second = 'POST /orders'): Run {
  const scenario = sampleRun().scenarios[0] as ScenarioResult;
  const statistics = scenario.statistics.map((each) => ({ ...each, load: 'shop', operation: 'function' }));
  const seconds = scenario.timeline;
  const flow: ScenarioResult = {
    ...scenario,
    statistics,
    steps: statistics.flatMap((each) => ['GET /', second].map((operation) => ({ ...each, operation, isRequest: true as const }))),
    stepFailures: [
      { load: 'shop', operation: second, code: 'HTTP_503', outcome: 'fail', phase: 'baseline', count: 15, message: 'sold out' },
    ],
    subjects: [{ kind: 'iteration', load: 'shop', name: 'function', longestMs: 1, periods: [] }],
    requests: [rowOf(undefined, 1_500, 15, 20), rowOf('GET /', 750, 0, 9), rowOf(second, 750, 15, 100)],
    flows: [{ ...rowOf('function', 750, 15, 110), kind: 'iteration', name: 'function' }],
    requestTimeline: seconds.map(({ atMs, phase }) => ({ atMs, phase, ok: 150, fail: 0, info: 0, p50: 20, max: 80 })),
    users: [{ load: 'shop', counts: seconds.map((_, at) => at + 1) }],
    network: [
      {
        load: 'shop',
        connections: 12,
        resent: 0,
        bytesSent: 2_048,
        bytesReceived: 3 << 20,
        bytesBySecond: { sent: [2_048], received: [1 << 20, 2 << 20] },
        statuses: [
          { name: 'GET /', status: 200, ok: 700, failed: 0 },
          { name: 'GET /', status: 404, ok: 50, failed: 0 },
          { name: second, status: 200, ok: 735, failed: 0 },
          { name: second, status: 503, ok: 0, failed: 15 },
        ],
        connect: { count: 12, mean: 2, p50: 1, p95: 3, p99: 3, max: 3 },
      },
    ],
  };
  return { ...sampleRun(), microbenchmarks: [], scenarios: [flow] };
}
