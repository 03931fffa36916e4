import { expect, test } from 'vitest';
import { Project } from '../../../../benchmarks/micro/testing/project.ts';
import { listOwnFunctions } from '../../own-functions.ts';
import { Repository } from '../../repository.ts';
import { node } from './node.ts';

const frame = (functionName) => ({ functionName, url: '/srv/app.js', lineNumber: 0, columnNumber: 0 });

test.each([
  ['  const rows = await this.merge(order.items, 2);', 'merge 0.75, handle 0.25'],
  ['  return merge()', 'merge 0.75, handle 0.25'],
  ["  if (url === '/orders') return response.end(merge());", 'merge 0.75, handle 0.25'],
  ['  res.json(await merge(rows));', 'merge 0.75, handle 0.25'],
  ['  if (ids.includes(id)) return merge(rows);', 'handle 1'],
  ['  res.end(JSON.stringify(merge(rows)));', 'handle 1'],
  ['  return JSON.stringify(merge(rows));', 'handle 1'],
  ['  return merge(...rows);', 'handle 1'],
  ['  rows.sort();', 'handle 1'],
])("the samples of the line '%s' count as: %s", (line, expected) => {
  using project = new Project({ 'app.js': `function handle() {\n${line}\n}` });
  const positionTicks = [
    { line: 1, ticks: 1 },
    { line: 2, ticks: 3 },
  ];
  const nodes = [
    { id: 1, children: [2] },
    { id: 2, children: [3], callFrame: frame('handle'), positionTicks },
    { id: 3, callFrame: frame('merge') },
  ];
  const profile = { nodes, samples: [2], timeDeltas: [8_000], startTime: 0 };
  const written = {
    profile,
    offsetMs: 0,
    calls: { frames: [], stacks: [], waits: [] },
    scripts: [],
    folder: '/srv',
    agent: 'agent',
  };
  const { samples } = node.read(written, { repository: new Repository(project.folder), service: 'api' });
  expect(
    listOwnFunctions(samples)
      .map(({ name, share }) => `${name} ${share}`)
      .join(', '),
  ).toBe(expected);
  expect(listOwnFunctions(samples).at(-1)).toMatchObject({ name: 'handle', line: 2 });
});
