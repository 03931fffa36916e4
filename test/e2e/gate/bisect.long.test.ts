// Bisects small histories whose figures are exact, so that no outcome depends on the machine's speed.

import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { start, windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { FileRepository, type RepositoryFiles } from '../../../src/harness/gate/bisect/testing/file-repository.ts';
import { type Bisect, bisectSchema } from '../../../src/harness/result/documents/bisect.ts';
import { NIGHTLY } from './testing/gate-change.ts';

const COMMAND = ['--benchmarks=off', '--command', 'sh bench.sh'];
const BENCH = { 'bench.sh': `. ./price.sh; echo '[{"name":"pricing/total","unit":"ms","value":'$MS'}]'` };
const taking = (ms: number): RepositoryFiles => ({ 'price.sh': `MS=${ms}` });
const BROKEN = { 'price.sh': 'exit 1' };

async function bisect(repository: FileRepository, good: string, args: readonly string[], exitCode: number): Promise<Bisect> {
  const before = describeCheckout(repository);
  const { code, out, err } = await windtunnelIn(repository.folder, ['bisect', `${good}..main`, '--json', ...args]);
  expect(code, out + err).toBe(exitCode);
  expect(describeCheckout(repository)).toBe(before);
  return bisectSchema.parse(JSON.parse(out));
}

function describeCheckout(repository: FileRepository): string {
  return repository.git('status', '--porcelain', '--branch', '--ignored') + repository.git('worktree', 'list');
}

test('an untracked benchmark finds a commit of a merged branch', { timeout: 180_000 }, async () => {
  using repository = new FileRepository();
  const good = repository.commitFiles(taking(10));
  repository.git('checkout', '--quiet', '-b', 'feature');
  const culprit = repository.commitFiles(taking(30), 'Round each price');
  repository.commitFiles({ 'README.md': 'More' });
  repository.git('checkout', '--quiet', 'main');
  repository.merge('feature');
  repository.writeFiles(BENCH);
  expect(await bisect(repository, good, COMMAND, 0)).toMatchObject({
    commit: culprit,
    figure: 'pricing/total',
    steps: [{ parent: good, subject: 'Round each price', factor: expect.closeTo(3) }],
  });
});

test('two steps are reported, and broken commits and a reverted one are passed over', NIGHTLY, async () => {
  using repository = new FileRepository();
  const good = repository.commitFiles({ ...BENCH, ...taking(10) });
  const history = [
    taking(11),
    taking(90),
    taking(91),
    taking(11),
    BROKEN,
    taking(10),
    taking(20),
    BROKEN,
    taking(21),
    taking(63),
  ];
  const commits = history.map((files) => repository.commitFiles(files));
  const { commit, steps, comparisons } = await bisect(repository, good, COMMAND, 0);
  expect(commit).toBe(commits[9]);
  expect(steps.map((step) => step.commit)).toEqual([commits[6], commits[9]]);
  expect(comparisons.map(({ outcome }) => outcome)).toContain('broken');
});

test('a commit that does not build leaves a range, and equal ends leave nothing', NIGHTLY, async () => {
  using repository = new FileRepository();
  const good = repository.commitFiles({ ...BENCH, ...taking(10), 'build.sh': '' });
  const broken = repository.commitFiles({ 'build.sh': 'exit 1' });
  const slow = repository.commitFiles({ ...taking(30), 'build.sh': '' });
  const args = [...COMMAND, '--prepare', 'sh build.sh'];
  repository.commitFiles({ 'other.sh': '' });
  const result = await bisect(repository, good, args, 96);
  expect(result.commit).toBeUndefined();
  expect(result.ranges).toMatchObject([{ from: good, to: slow, why: 'broken', commits: [{ commit: broken }, { commit: slow }] }]);
  expect(await bisect(repository, slow, args, 96)).toMatchObject({ outcome: 'not worse', comparisons: [] });
  expect(await bisect(repository, broken, args, 96)).toMatchObject({
    outcome: 'not compared',
    reasons: [expect.stringContaining('--prepare failed')],
  });
});

test("a benchmark's count is followed, although a development dependency cannot be installed", NIGHTLY, async () => {
  using repository = new FileRepository();
  repository.writeFiles({ 'package.json': JSON.stringify({ type: 'module', devDependencies: { gone: 'file:gone.tgz' } }) });
  const commits = [4, 4, 4, 5, 5].map((messages) => repository.commit({ steps: 100, messages }));
  expect(await bisect(repository, 'HEAD~4', ['--figure=messages'], 0)).toMatchObject({
    commit: commits[3],
    figure: 'work/loop messages',
  });
});

test('a route with more queries is followed, and its query is named', NIGHTLY, async () => {
  using repository = new FileRepository();
  const api = (times: number): RepositoryFiles => ({
    'api.cjs': `const { read, serve } = require('./library.cjs'); serve(async () => read('items', ${times}));`,
  });
  const good = repository.commitFiles({
    ...api(1),
    'library.cjs': readFileSync(new URL('testing/shop-library.cjs', import.meta.url), 'utf8'),
    'shop.scenario.ts': `import { defineScenario, k6Script, processes } from '@windtunnel/harness/scenario';
      export default defineScenario({ name: 'shop', description: 'A shop', warmup: '0s', operationTimeout: '10m',
        loads: k6Script('./load.js'), system: processes({
          db: { command: ({ data, port }) => ['redis-server', '--bind', '127.0.0.1', '--port', String(port), '--dir', data] },
          api: { command: ['node', 'api.cjs'], env: ({ address }) => ({ DB: address('db') }) } }) });`,
    'load.js': `import http from 'k6/http';
      export const options = { vus: 1, duration: '30s' };
      export default function () { http.get('http://localhost:3000/items', { headers: { cookie: 'user=1' } }); }`,
  });
  const commits = [{ 'a.cjs': '' }, api(9), { 'b.cjs': '' }].map((files) => repository.commitFiles(files));
  expect(await bisect(repository, good, ['./shop.scenario.ts', '--counts-only'], 0)).toMatchObject({
    commit: commits[1],
    steps: [{ change: { row: { type: 'count', base: 1, head: 9, causes: [{ name: expect.stringContaining('items') }] } } }],
  });
});

test('Ctrl-C names no commit, and leaves no worktree', NIGHTLY, async () => {
  using repository = new FileRepository();
  const good = repository.commitFiles({ ...BENCH, ...taking(10) });
  repository.commitFiles({ 'price.sh': 'sleep 600' });
  repository.commitFiles(taking(30));
  const before = describeCheckout(repository);
  const running = start(['bisect', `${good}..`, ...COMMAND], { cwd: repository.folder });
  await running.printed(/Searching 2 commits[^]*in head/);
  running.child.kill('SIGINT');
  expect((await running.ended).code).toBe(105);
  expect(running.out()).toContain('remains, with 2 commits');
  expect(describeCheckout(repository)).toBe(before);
});
