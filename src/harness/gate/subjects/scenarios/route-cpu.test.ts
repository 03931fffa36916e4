import { expect, test } from 'vitest';
import type { SingleRequest } from '../../../observe/calls/attribution.ts';
import { makeRequests, mapOf } from '../../../observe/calls/testing/builders.ts';
import { renderAnnotations } from '../../../report/formats/gate-annotations.ts';
import { sampleServiceGate } from '../../../report/text/testing/sample-gate.ts';
import type { GateRow } from '../../../result/documents/rows.ts';
import { makeFrame, makeRequest } from '../../../survey/testing/profiled-request.ts';
import { compareRouteCpu, recordRouteCpu } from './route-cpu.ts';
import { pairOf, withCpuMs } from './testing/counted.ts';

function compare(base: SingleRequest, head: SingleRequest) {
  const side = (request: SingleRequest) => ({
    sent: 3,
    failed: 0,
    failedStatus: undefined,
    requests: [request, request, request],
  });
  return compareRouteCpu([{ ...head, base: side(base), head: side(head) }])[0];
}

const BASE = makeRequest(63, { render: 60, merge: 3 });
const HEAD = makeRequest(90, { render: 60, merge: 30 });

test('the function that gained the time is named, and not the hottest', () => {
  const { record, causes } = compare(BASE, HEAD) ?? {};
  expect(causes).toMatchObject([{ base: 3, head: 30, code: { name: 'merge', file: 'api/shop.py', line: 7 } }]);
  expect(record?.profile?.stacks.map(String)).toEqual(['-1,0,90,63', '0,1,60,60', '0,2,30,3']);
});

test("a gain that the profiler's own work hides is still explained", () => {
  const { route } = compare(makeRequest(90, { render: 60, merge: 3 }), HEAD);
  expect(compareRouteCpu([route])[0].causes).toEqual([]);
  expect(compareRouteCpu([{ ...route, unprofiled: compare(BASE, HEAD).route }])[0].causes).toMatchObject([{ base: 3, head: 30 }]);
});

test('no function is named after a mere renaming, or if BASE has no profile', () => {
  expect(compare(BASE, makeRequest(63, { draw: 60, merge: 3 }))?.causes).toEqual([]);
  expect(compare({ ...BASE, profiles: undefined }, HEAD)).toMatchObject({ record: { grew: true }, causes: [] });
});

test('only a line of the repository that fails the gate is annotated, and names stay text', () => {
  const annotate = (verdict: GateRow['verdict'], inRepository?: true): string => {
    const code = { name: '5%\n::stop', file: 'a,b:\n.py', line: 7, inRepository };
    const causes = compare(BASE, HEAD)?.causes.map((cause) => ({ ...cause, code }));
    const gate = sampleServiceGate();
    return renderAnnotations({ ...gate, subjects: gate.subjects.map((each) => ({ ...each, verdict, causes })) });
  };
  expect(annotate('slower', true)).toMatch(/^::error file=a%2Cb%3A%0A\.py,line=7,title=[\w ]+::.*5%25.*\n$/);
  expect([annotate('accepted', true), annotate('slower')]).toEqual(['', '']);
});

const timed = (times) => times.flatMap((ms) => (ms === undefined ? makeRequests(1) : withCpuMs(1, ms)));
test.for([
  [[10, 10, 10], [12, 12, 12], [true]],
  [[10, 10, 10], [11, 11, 12], [undefined]],
  [[0, 0, 0], [0.5, 0.5, 0.5], [true]],
  [[1, 1, 1], [1.4, 1.4, 1.4], [undefined]],
  [[10, 10, 20], [20, 20, 20], [undefined]],
  [[0, 0, 0], [0.4, 0.4, 0.4], []],
  [[1, 1, undefined], [9, 9, 9], []],
])('the CPU times %j have grown to %j: %j', ([base, head, expected]) => {
  expect(recordRouteCpu([pairOf(timed(base), timed(head))]).map(({ grew }) => grew)).toEqual(expected);
});

test('only the five largest gains with profiles keep them', () => {
  const routes = [10, 20, 30, 40, 50, 60].map(
    (gain) => compare(makeRequest(100 - gain, { merge: 1 }), makeRequest(100 + gain / 2 + 10, { merge: 9 })).route,
  );
  const records = recordRouteCpu([...routes, compare(makeRequest(1, {}), makeRequest(120, {})).route]);
  expect(records.map(({ base, profile }) => [base, profile !== undefined])).toEqual([
    [1, false],
    ...[40, 50, 60, 70, 80].map((ms) => [ms, true]),
    [90, false],
  ]);
});

test.for([
  [70, 15, 1],
  [70, 14, 0],
  [16, 3.6, 1],
  [16, 3, 0],
])('of a rise from 10 to %i ms, a new function with %d ms is named %i times', ([ms, merge, count]) => {
  expect(compare(makeRequest(10, {}), makeRequest(ms, { merge })).causes).toHaveLength(count);
});

test.for([
  [[], ['merge lib.py']],
  [['app.py'], ['handle app.py', 'merge lib.py']],
  [['app.py', 'lib.py'], ['merge lib.py']],
])('after a change of %j, the causes are %j', ([changed, names]) => {
  const stack = [
    { ...makeFrame('handle'), file: 'app.py' },
    { ...makeFrame('merge'), file: 'lib.py' },
  ];
  const [base, head] = [3, 30].map((ms) => makeRequest(ms, {}, { profiles: mapOf({ api: { samples: [{ ms, stack }] } }) }));
  expect(
    compareRouteCpu([compare(base, head).route], (file) => changed.includes(file))[0].causes.map(({ name }) => name),
  ).toEqual(names);
});
