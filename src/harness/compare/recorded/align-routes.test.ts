import { expect, test } from 'vitest';
import { latencyOf } from '../../result/parts/latency.ts';
import { makeRoute } from '../../result/routes/identify-route.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import { sampleRun } from '../../result/testing/sample-run.ts';
import { alignRoutes } from './align-routes.ts';
import { compareScenario } from './scenarios.ts';

const load = 'users';

/** Returns a result with one request of each route. The first took 1 ms, the second 2 ms, and so on. */
function resultOf(...sent: (readonly [path: string, operation?: string])[]): ScenarioResult {
  const routes = sent.map(([path, operation]) => ({ ...makeRoute('POST', path, operation), load }));
  const steps = routes.map(({ name }, at) => {
    const times = new LatencyHistogram();
    times.record(1_000 * (at + 1));
    const cell = { load, operation: name, outcome: 'ok', phase: 'baseline', count: 1, isRequest: true } as const;
    return { ...cell, responseTime: latencyOf(times), serviceTime: latencyOf(times) };
  });
  const requests = routes.map(({ name }) => ({
    load,
    name,
    count: 1,
    failed: 0,
    perSecond: 1,
    okPerSecond: 1,
    timed: 1,
    inWarmUp: 0,
  }));
  return { ...(sampleRun().scenarios[0] as ScenarioResult), routes, steps, requests };
}

const unlearned = resultOf(['/items/red-mug'], ['/items/tea-pot'], ['/items/big-cup']);
const learned = resultOf(['/items/:slug']);

test('the rows of slugs are joined if the other result has one row for them', () => {
  expect(compareScenario(unlearned, learned, undefined, undefined)).toMatchObject({ onlyInBase: [], onlyInHead: [] });
  expect(alignRoutes(unlearned, learned).requests?.[0]).toMatchObject({
    name: 'POST /items/:slug',
    count: 3,
    responseTime: { p50: 2 },
  });
});

test('a new operation is a new row', () => {
  const head = resultOf(['/graphql'], ['/graphql', 'Cart']);
  expect(alignRoutes(head, resultOf(['/graphql']))).toBe(head);
});
