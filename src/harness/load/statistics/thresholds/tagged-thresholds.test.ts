// From the tags of two generators to thresholds and to the defaults that they replace.

import { deserialize, serialize } from 'node:v8';
import { expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { findLimits, limitsOn } from '../../../verdict/limits.ts';
import { ownMetrics } from '../../../workloads/function/own-metrics.ts';
import { withTags } from '../../../workloads/measures.ts';
import { type EventBatch, EventBatchReader, EventBatchWriter } from '../../generators/event-batch.ts';
import { closedLoop, scenarioOf } from '../../users/testing/fake-server.ts';
import { LoadTimes } from '../load-times.ts';
import { Recorder } from '../recorder.ts';
import { TagFilters } from '../tags/tag-filters.ts';
import { evaluateThresholds } from './threshold-verdicts.ts';

const workload = { kind: 'function', run: () => Promise.resolve() } as const;
const LOADS = {
  shop: closedLoop(1, '10s', { workload, tags: { type: 'page', team: 'web' } }),
  jobs: closedLoop(1, '10s', { workload, startTime: '10s' }),
};

function writerFor(thresholds: Record<string, string[]>) {
  const scenario = scenarioOf(LOADS, { thresholds });
  const writer = new EventBatchWriter(new TagFilters(scenario));
  writer.measureFrom(new VirtualClock(), 0);
  return { scenario, writer };
}

function judge(thresholds: Record<string, string[]>) {
  const { scenario } = writerFor(thresholds);
  const times = new LoadTimes(scenario);
  const recorder = new Recorder(() => 'baseline', 0, [], times, undefined, new TagFilters(scenario));
  for (const generator of [0, 1]) {
    const { writer } = writerFor(thresholds);
    const { check, count, rate, trend } = ownMetrics('shop', writer);
    for (let id = generator; id < 100; id += 2) {
      const api = { type: 'api', id, isEven: id % 2 === 0 };
      writer.request('shop', 'home', 0, 1, { outcome: 'ok' });
      withTags(writer, api)?.request('shop', 'cart', 0, 2, id < 10 ? { outcome: 'fail', code: 'HTTP_500' } : { outcome: 'ok' });
      withTags(writer, api)?.sample('shop', 'first_event', 'cart', 7);
      writer.request('jobs', 'poll', 10_000, 10_500, { outcome: 'ok' });
      check('is fresh', id >= 30, api);
      check('is whole', id >= 5, id === 0 ? undefined : api);
      count('items', 3, api);
      count('items');
      rate('cached', id < 25, api);
      trend('size', id, id < 50 ? api : { type: 'asset' });
    }
    new EventBatchReader(recorder).read(deserialize(serialize(writer.take())) as EventBatch);
  }
  const iteration = {
    operation: 'function',
    isRead: false,
    outcome: 'ok',
    code: undefined,
    scheduledMs: 0,
    sentMs: 0,
    atMs: 9,
  } as const;
  for (const load of ['shop', 'jobs', 'jobs']) recorder.ended({ ...iteration, load });
  return evaluateThresholds(scenario.thresholds, recorder, times.during([{ phase: 'baseline', startMs: 0, endMs: 20_000 }]));
}

test.each([
  ['http_req_duration{type:api}', 'max', 2],
  ['http_req_duration{type:page}', 'max', 1],
  ['http_reqs{type:page}', 'count', 100],
  ['http_reqs{team:web}', 'count', 200],
  ['http_reqs{team:web}', 'rate', 20],
  ['http_reqs{team:web,type:api,isEven:true}', 'count', 50],
  ['http_reqs{id:99,name:cart}', 'count', 1],
  ['http_req_failed{type:api}', 'rate', 0.1],
  ['errors{operation:cart,code:500,isEven:false}', 'count', 5],
  ['first_event{type:api}', 'max', 7],
  ['checks{type:api,check:is fresh}', 'rate', 0.7],
  ['counter{name:items,type:api}', 'count', 300],
  ['counter{name:items,type:page}', 'rate', 10],
  ['rate{name:cached,type:api}', 'rate', 0.25],
  ['trend{name:size,type:asset}', 'min', 50],
  ['iterations{team:web}', 'count', 1],
])('%s %s is %d', (metric, aggregation, observed) => {
  expect(judge({ 'http_reqs{type:other}': ['count>0'], [metric]: [`${aggregation}>=0`] })[1]).toMatchObject({
    observed,
    passed: true,
  });
});

test.each([
  ['type:video', { passed: true, unsampled: true }],
  ['type:apis', { passed: false, undecided: true }],
  ['tpye:api', { passed: false, undecided: true }],
])('a counter without samples for %s is %j', (tag, expected) => {
  expect(judge({ [`counter{name:items,${tag}}`]: ['count==0'] })[0]).toMatchObject(expected);
});

test.each([
  ['http_reqs{typ:api}', "no sample of this metric had the tag typ:api; did you mean 'type'?"],
  ['http_reqs{nmae:cart}', "no sample of this metric had the tag nmae:cart; did you mean 'name'?"],
  ['http_reqs{region:eu}', 'no sample of this metric had the tag region:eu; the tags were type, team, id, isEven'],
  ['http_req_failed{type:apo}', "no sample of this metric had the tag type:apo; did you mean 'api'?"],
  ['checks{type:search}', 'no sample of this metric had the tag type:search; type was page, api, asset'],
  ['http_reqs{type:asset}', 'no sample of this metric had the tag type:asset'],
])('%s fails, and says which tags there were', (metric, note) => {
  expect(judge({ [metric]: ['count==0'] })[0]).toMatchObject({ passed: false, note });
});

test('a threshold with tags replaces the defaults only for what had no failure outside these tags', () => {
  const limits = findLimits(
    judge({
      'checks{type:api}': ['rate>0.5'],
      'http_req_failed{type:api}': ['rate<0.5'],
      'operations_failed{team:web}': ['rate<0.5'],
    }),
  );
  const covered = (kind: 'check' | 'request' | 'iteration', load: string, name: string) =>
    limitsOn({ kind, load, name }, limits).map(({ selector }) => selector.name);
  expect(covered('check', 'shop', 'is fresh')).toEqual(['checks']);
  expect(covered('check', 'shop', 'is whole')).toEqual([]);
  expect(covered('request', 'shop', 'cart')).toEqual(['requests_failed', 'operations_failed']);
  expect(covered('request', 'shop', 'home')).toEqual(['operations_failed']);
  expect(covered('iteration', 'jobs', 'function')).toEqual([]);
});

test('a batch carries no tags that no threshold selects, and only a few of many values', () => {
  const send = (thresholds: Record<string, string[]>) => {
    const { writer } = writerFor(thresholds);
    for (let id = 0; id < 1_000; id++) writer.sample('shop', 'check', 'a', 1, { id, token: `secret-${id}`, [`key${id}`]: 1 });
    return writer.take();
  };
  expect(send({})).toMatchObject({ values: { length: 4_000 }, labels: { length: 1 } });
  expect(send({})).not.toHaveProperty('seenTags');
  const { seenTags, labels } = send({ 'checks{id:7}': ['rate>0'] });
  expect([seenTags?.length, labels.length]).toEqual([20, 1]);
  expect(JSON.stringify(seenTags)).not.toContain('secret');
});

test('tags that are no object of simple values are refused', () => {
  const { check, trend } = ownMetrics('shop', undefined);
  expect(() => check('a', true, 'api' as never)).toThrow("the check 'a': tags must be an object such as { type: 'api' }");
  expect(() => trend('a', 1, { user: {} } as never)).toThrow("the tag 'user' must be text, a number or a boolean");
});
