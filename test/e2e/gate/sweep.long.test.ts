// `windtunnel sweep` from end to end. The commands print figures that follow from their settings, so no test depends on a time.

import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { sweepSchema } from '../../../src/harness/result/documents/sweep.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';

function makeProject(files) {
  const folder = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  write(folder, files);
  return folder;
}

function write(folder, files) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
}

async function sweep(folder, ...args) {
  const { code, out, err } = await windtunnelIn(folder, ['sweep', '--format', 'json', ...args]);
  expect(out, err).toMatch(/^\{/);
  return { code, err, result: sweepSchema.parse(JSON.parse(out)) };
}

const REPORT = 'echo "BenchmarkSort-2 100 $(cat cost) ns/op"';

test('a command is measured for each setting, without git, and leaves no file or secret', async () => {
  const folder = makeProject({ 'bench.sh': `[ "$SIZE" -gt 0 ] || exit 3\necho $((SIZE * 10)) > cost\n${REPORT}\n` });
  const settings = ['--vary', 'SIZE=0,1,4', '--vary', 'API_TOKEN=first-s3cret-Value,other-s3cret-Value'];
  const { code, err, result } = await sweep(folder, '--command', 'sh bench.sh', ...settings);

  expect(code, err).toBe(0);
  expect(result.tables[0].rows.map(({ problem, factor }) => problem?.kind ?? factor)).toEqual(['error', 'error', 1, 1, 4, 4]);
  expect(result.tables[0].ranking).toEqual({ kind: 'tie', variants: [2, 3] });
  expect(result.settings).toMatchObject([
    { isMentioned: true, hasEffect: true },
    { isMentioned: false, hasEffect: false },
  ]);
  expect(readdirSync(folder)).toEqual(['bench.sh', 'results']);
  const saved = join(folder, 'results', result.id);
  expect(readdirSync(saved)).toEqual(['sweep.html', 'sweep.json', 'sweep.md']);
  expect(err + readdirSync(saved).map((name) => readFileSync(join(saved, name), 'utf8'))).not.toContain('s3cret');
});

test('each variant has its own build', { tags: 'nightly' }, async () => {
  const folder = makeProject({ cost: '1' });
  const { code, result } = await sweep(folder, '--command', REPORT, '--prepare', 'echo $LEVEL > cost', '--vary', 'LEVEL=30,10');

  expect(code).toBe(0);
  expect(result.tables[0]).toMatchObject({ rows: [{ value: 30 }, { value: 10 }], ranking: { kind: 'best', variant: 1 } });
  expect(readFileSync(join(folder, 'cost'), 'utf8')).toBe('1');
});

test('commits show their step, and one that does not build is a row', { tags: 'nightly' }, async () => {
  const folder = makeProject({ '.gitignore': 'results\n' });
  const git = (...args) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.test', ...args], { cwd: folder });
  git('init', '-q');
  for (const [at, cost] of ['10', '', '10', '20'].entries()) {
    write(folder, { cost });
    git('add', '-A');
    git('commit', '-qm', `Change ${at}`);
  }
  const { code, result } = await sweep(folder, '--command', REPORT, '--prepare', 'test -s cost', '--commits', 'HEAD~3..HEAD');

  expect(code).toBe(0);
  expect(result.tables[0].rows.map(({ problem, value }) => problem?.kind ?? value)).toEqual([10, 'error', 10, 20]);
  expect(result.tables[0].steps).toMatchObject([{ from: 2, to: 3, factor: 2 }]);
  expect(String(git('worktree', 'list')).trim().split('\n')).toHaveLength(1);
});

test('benchmarks are compared with the first variant that works', { tags: 'nightly' }, async () => {
  const folder = makeProject({
    'package.json': '{ "type": "module" }',
    'bench/sums.js': `const count = Number(process.env.COUNT);
function add() {
  if (count === 0) throw new Error('nothing to add');
  let sum = 0;
  for (let at = 0; at < count; at++) sum += Math.sqrt(at);
  return sum;
}
export default { name: 'sums', prepare: () => ({ benchmarks: [{ name: 'add-' + count, operation: add }] }) };`,
  });
  const { code, result } = await sweep(folder, '--vary', 'COUNT=0,100000,1000');

  expect(code).toBe(0);
  expect(result.tables).toMatchObject([{ name: 'sums/add-$COUNT', reference: 1, ranking: { kind: 'best', variant: 2 } }]);
  expect(result.tables[0].rows[0].problem.reason).toContain('nothing to add');
});

test('a service that refuses its requests is not the best', { tags: 'nightly' }, async () => {
  const folder = makeProject({
    'server.mjs': `import { createServer } from 'node:http';
createServer((_, response) => response.writeHead(Number(process.env.STATUS)).end()).listen(3000, '127.0.0.1');`,
  });
  const load = ['--app', 'node server.mjs', '--port', '3000', '--url', '/', '--rate', '10', '--duration', '2s'];
  const { code, result } = await sweep(folder, ...load, '--vary', 'STATUS=429,200', '--rounds', '1');

  expect(code).toBe(0);
  expect(result.tables[0].rows).toMatchObject([
    { isRanked: false, problem: { kind: 'thresholds' }, load: { failedShare: 1 } },
    { load: { failedShare: 0 } },
  ]);
});
