import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Project } from '../../../benchmarks/micro/testing/project.ts';
import { makeFrame, makeRequest } from '../../../survey/testing/profiled-request.ts';
import { createChangeTest } from './changed-code.ts';
import { compareRouteCpu } from './route-cpu.ts';

function measure(ms) {
  const stack = ['route', 'view', 'parse'].map((name) => ({ ...makeFrame(name), file: `${name}.py` }));
  const request = makeRequest(ms, {}, { profiles: new Map([['api', { samples: [{ ms, stack }], waits: [] }]]) });
  return { requests: [request, request, request] };
}

test.each([
  [[], ['parse']],
  [
    ['route.py', 'view.py'],
    ['view', 'parse'],
  ],
  [['view.py', 'parse.py'], ['parse']],
])('if %j have changed, the causes are %j', (changed, names) => {
  const [{ causes }] = compareRouteCpu([{ name: 'GET /', base: measure(10), head: measure(40) }], (file) =>
    changed.includes(file),
  );
  expect(causes.map(({ code }) => code.name)).toEqual(names);
});

test('an edited file and a new one have changed', () => {
  using project = new Project({ 'a/same': '1', 'b/same': '1', 'a/edited': '1', 'b/edited': '2', 'b/new': '1' });
  const isChanged = createChangeTest(join(project.folder, 'a'), join(project.folder, 'b'));
  expect(['same', 'edited', 'new'].filter(isChanged)).toEqual(['edited', 'new']);
});
