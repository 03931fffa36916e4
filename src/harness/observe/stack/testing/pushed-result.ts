// The result of a scenario that has passed, as a run pushes it.

import type { CostValue } from '../../../result/parts/costs.ts';
import type { PushedResult } from '../result-metrics.ts';

const cost = (value: number): CostValue => ({ value, samples: [value] });

export function pushedResult(): PushedResult {
  return {
    name: 'shop',
    requests: [],
    startedAt: new Date(1_000).toISOString(),
    shown: {
      exitCode: 0,
      verdict: { verdict: 'passed', commit: 'eb14d2c' },
      reasons: [{ kind: 'warning', reason: 'the times are of few requests' }],
      judgements: [{ result: 'held', name: 'request_time', limit: 'p(99)<500', observed: '20ms' }],
      findings: [{ finding: 'an N+1 query', remedy: 'Fetch all rows with one query.' }],
      faults: [{ startMs: 2_000, fault: 'crash of api', during: '2.0s to 3.0s', effect: '0 failed' }],
      page: 'results/r1/report.html',
    },
    costs: {
      isCluster: true,
      notSeen: [],
      accounts: [
        { kind: 'operation', name: 'each write', figures: { diskBytes: cost(12_288), cpuMs: cost(2), messages: cost(4) } },
        { kind: 'fault', name: 'crash of leader', figures: { unavailableMs: cost(1_200), elections: cost(0) } },
      ],
    },
    traces: {
      kept: 1,
      incomplete: 0,
      spansReceived: 0,
      spansDropped: 0,
      spansLost: 0,
      criticalPaths: [],
      list: [
        {
          traceId: 'cd'.repeat(16),
          keptFor: ['slowest'],
          load: 'buyers',
          operation: 'GET /items',
          phase: 'baseline',
          outcome: 'ok',
          startMs: 0,
          responseMs: 30,
          serviceMs: 30,
        },
      ],
    },
  };
}
