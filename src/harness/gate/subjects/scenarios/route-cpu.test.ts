import { expect, test } from 'vitest';
import type { SingleRequest } from '../../../observe/calls/attribution.ts';
import { renderAnnotations } from '../../../report/formats/gate-annotations.ts';
import { sampleServiceGate } from '../../../report/text/testing/sample-gate.ts';
import type { GateSubject } from '../../../result/documents/gate.ts';
import { makeRequest } from '../../../survey/testing/profiled-request.ts';
import { compareRouteCpu } from './route-cpu.ts';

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
  const annotate = (verdict: GateSubject['verdict'], inRepository?: true): string => {
    const code = { name: '5%\n::stop', file: 'a,b:\n.py', line: 7, inRepository };
    const causes = compare(BASE, HEAD)?.causes.map((cause) => ({ ...cause, code }));
    const gate = sampleServiceGate();
    return renderAnnotations({ ...gate, subjects: gate.subjects.map((each) => ({ ...each, verdict, causes })) });
  };
  expect(annotate('slower', true)).toMatch(/^::error file=a%2Cb%3A%0A\.py,line=7,title=[\w ]+::.*5%25.*\n$/);
  expect([annotate('accepted', true), annotate('slower')]).toEqual(['', '']);
});
