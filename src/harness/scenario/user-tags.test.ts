import { expect, test } from 'vitest';
import { closedLoop, scenarioOf } from '../load/users/testing/fake-server.ts';
import { withOverrides } from './validate.ts';

const flow = { kind: 'function', run: () => Promise.resolve() } as const;

function validate(metric: string, more: object = { tags: { type: 'api', version: 2 } }) {
  return scenarioOf(
    { shop: closedLoop(1, '10s', more) },
    { thresholds: { [metric]: [metric.includes('_time') ? 'max<1' : 'count>0'] } },
  );
}

test.each([
  ['response_time{phse:baseline}', "cannot be filtered by 'phse'; did you mean 'phase'?"],
  ['errors{cod:x}', "cannot be filtered by 'cod'; did you mean 'code'?"],
  [
    'response_time{constructor:x}',
    "cannot be filtered by 'constructor'; it has phase, fault, operation, load, outcome, type, version",
  ],
  ['http_reqs{typ:api}', "cannot be filtered by 'typ'; did you mean 'type'?"],
  ['http_reqs{type:apo}', "names the type 'apo', but the loads have api; did you mean 'api'?"],
])('%s is refused before the run, if only loads can have tags', (metric, message) => {
  expect(() => validate(metric)).toThrow(message);
});

test('the tags of a flow are left to the run, unless a built-in tag was meant', () => {
  expect(() => validate('http_reqs{page:home}', { workload: flow })).not.toThrow();
  expect(() => validate('http_reqs{phse:baseline}', { workload: flow })).toThrow("did you mean 'phase'?");
  expect(() => validate('checks{senario:shop}', { workload: flow })).toThrow("did you mean 'scenario'?");
  expect(() => validate('iterations{type:api}', { workload: flow })).toThrow('The tags of requests select only their metrics');
});

test("a load's tags are text, and stay when its size is changed", () => {
  const scenario = validate('operations{version:2,type:api}');
  expect(withOverrides(scenario, { ratePerSecond: 5 }).loads['shop']?.userTags).toEqual({ type: 'api', version: '2' });
});

test.each([
  [['api'], "loads.shop.tags must be an object such as { type: 'api' }"],
  [{ type: {} }, 'loads.shop.tags.type must be text, a number or a boolean'],
  [{ phase: 'one' }, "loads.shop.tags.phase needs another name, because 'phase' is a built-in tag"],
])('a load refuses the tags %j', (tags, message) => {
  expect(() => validate('operations', { tags })).toThrow(message);
});
