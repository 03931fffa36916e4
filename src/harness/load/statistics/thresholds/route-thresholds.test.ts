import { expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { findLimits, limitsOn } from '../../../verdict/limits.ts';
import type { RequestOptions } from '../../../workloads/clients/inputs.ts';
import { RequestRoutes } from '../../../workloads/clients/request-routes.ts';
import { EventBatchReader, EventBatchWriter } from '../../generators/event-batch.ts';
import { closedLoop, scenarioOf } from '../../users/testing/fake-server.ts';
import { Recorder } from '../recorder.ts';
import { TagFilters } from '../tags/tag-filters.ts';
import { evaluateThresholds } from './threshold-verdicts.ts';

const REQUESTS: readonly RequestOptions[] = [
  { json: { query: '{ cart }' }, tags: { type: 'api' } },
  { json: { query: '{ catalog }' } },
  { json: { query: '{ declared }' }, graphql: true },
  { name: 'POST /graphql named' },
];

/** Each request comes from a generator of its own, and fails. */
function judge(metric: string) {
  const workload = { kind: 'function', run: () => Promise.resolve() } as const;
  const scenario = scenarioOf({ shop: closedLoop(1, '10s', { workload }) }, { thresholds: { [metric]: ['count<9'] } });
  const recorder = new Recorder(() => 'baseline', 0, [], undefined, undefined, new TagFilters(scenario));
  for (const options of REQUESTS) {
    const writer = new EventBatchWriter(new TagFilters(scenario));
    const route = new RequestRoutes().identifyInFlow('POST', new URL('http://shop/graphql'), options);
    writer.measureFrom(new VirtualClock(), 0);
    writer.request('shop', route?.name ?? options.name ?? '', 0, 1, { outcome: 'fail', code: 'HTTP_500' }, options.tags, route);
    new EventBatchReader(recorder).read(structuredClone(writer.take()));
  }
  const results = evaluateThresholds(scenario.thresholds, recorder, () => 10_000);
  const isExcused = (name: string) => limitsOn({ kind: 'request', load: 'shop', name }, findLimits(results)).length > 0;
  return {
    ...results[0],
    excused: recorder
      .steps()
      .map(({ operation }) => operation)
      .filter(isExcused),
  };
}

test.each([
  ['operation:POST /graphql cart', ['cart']],
  ['operation:POST /graphql declared', ['declared']],
])('a threshold on {%s} judges and excuses %j, and nothing else', (tags, operations) => {
  const excused = operations.map((each) => `POST /graphql ${each}`);
  expect(judge(`requests_failed{${tags}}`)).toMatchObject({ observed: operations.length, excused });
});

test.each(['POST /graphql', 'POST /graphql Cart'])('a threshold on %s, which no route is called, is undecided', (name) => {
  expect(judge(`requests_failed{operation:${name}}`)).toMatchObject({
    passed: false,
    undecided: true,
    note: expect.stringContaining("did you mean 'POST /graphql cart'?"),
    excused: [],
  });
});
