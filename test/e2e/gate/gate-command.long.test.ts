// `gate --command`, in repositories without a package.json.

import { spawnSync } from 'node:child_process';
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { makeProject, PROJECTS } from '../../../bench/foreign/projects.ts';
import { GatedRepository } from '../../../src/harness/gate/testing/gated-repository.ts';
import type { Gate } from '../../../src/harness/result/documents/gate.ts';
import { listProcessesWith } from '../systems/testing/marked-processes.ts';
import { start, windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';

async function gateIn(cwd: string, args: readonly string[], env: Record<string, string> = {}) {
  const { code, out, err } = await windtunnelIn(cwd, ['gate', '--base', 'HEAD', '--format', 'json', ...args], env);
  expect(out, err).not.toBe('');
  const gate = JSON.parse(out) as Gate;
  expect(code).toBe(gate.exit.code);
  return { ...gate, verdicts: Object.fromEntries(gate.subjects.map(({ id, verdict }) => [id, verdict])) };
}

function repositoryOf(base: string, head: string): GatedRepository {
  const repository = new GatedRepository();
  writeFileSync(join(repository.folder, 'run.sh'), base);
  repository.git('add', '--all');
  repository.git('-c', 'user.name=t', '-c', 'user.email=t@t', 'commit', '--quiet', '--no-gpg-sign', '-m', 'x');
  writeFileSync(join(repository.folder, 'run.sh'), head);
  return repository;
}

async function gateOf(base: string, head: string, ...args: string[]) {
  using repository = repositoryOf(base, head);
  return await gateIn(repository.folder, args.includes('--command') ? args : ['--command', 'sh run.sh', ...args]);
}

const printing = (...lines: string[]) => lines.map((line) => `echo 'Benchmark${line}'`).join('\n');
const FINE = printing('A 1 100 ns/op');

test('judges each figure in its own direction, and lists what only one side has', async () => {
  const gate = await gateOf(
    printing(
      'Slow-2 1 100 ns/op 60 MB/s',
      'Fast-2 1 100 ns/op 50 MB/s',
      'Heap-2 1 9 ns/op 0 B/op 0 allocs/op',
      'Stray-2 1 9 ns/op 0 B/op 0 allocs/op',
      'Old-2 1 9 ns/op 0 B/op',
    ),
    printing(
      'New-2 1 9 ns/op',
      'Slow-2 1 120 ns/op 50 MB/s',
      'Fast-2 1 50 ns/op 100 MB/s',
      'Heap-2 1 9 ns/op 16 B/op 1 allocs/op',
      'Stray-2 1 9 ns/op 2 B/op 0 allocs/op',
    ),
  );
  expect(gate.verdicts).toEqual({
    Slow: 'slower',
    'Slow B/s': 'slower',
    Fast: 'faster',
    'Fast B/s': 'faster',
    Heap: 'same',
    'Heap B/op': 'slower',
    'Heap allocs/op': 'slower',
    Stray: 'same',
  });
  expect(gate.subjects.find(({ id }) => id === 'Heap allocs/op')).toMatchObject({ base: 0, head: 1 });
  expect(gate).toMatchObject({ added: ['New'], removed: ['Old'], exit: { code: 94 } });
});

test('reads {output}, pairs names that hold the folder, and judges only what the filter selects', async () => {
  const writing = (ms: number) =>
    `echo noise; echo '[{"name":"a '$PWD'","unit":"ms","value":1},{"name":"zz","unit":"ms","value":${ms}}]' > "$1"`;
  const gate = await gateOf(writing(1), writing(3), '--command', "sh run.sh '{output}'", '--benchmarks', 'off', '--filter', 'a ');
  expect([gate.verdicts, gate.exit.code]).toEqual([{ 'a .': 'same' }, 0]);
});

test.each([
  ['fails in HEAD', FINE, `${FINE}; echo boom >&2; exit 3`, 1, /in head: the command ended with exit code 3: [^]*boom/],
  ['fails in BASE', 'exit 3', FINE, 96, /BASE cannot run it/],
  ['prints nothing', FINE, '', 1, /the command printed nothing/],
  ['prints a table', FINE, "echo '---- benchmark: 1 tests ----'", 1, /add --benchmark-json \{output\}/],
  [
    'loses a benchmark',
    FINE,
    `if [ -e ran ]; then ${printing('B 1 1 ns/op')}; else touch ran; ${FINE}; fi`,
    1,
    /reported the benchmark 'A' in an earlier round/,
  ],
  ['has no benchmark in both', FINE, printing('B 1 300 ns/op'), 96, /^nothing was compared/],
  ['has its first benchmark in HEAD', 'echo PASS', FINE, 0, /^$/],
])('a command that %s', async (_, base, head, code, reason) => {
  const { exit } = await gateOf(base, head);
  expect([exit.code, exit.reasons.join()]).toEqual([code, expect.stringMatching(reason)]);
});

test('a Go project without --command hears of that flag', async () => {
  using repository = repositoryOf(FINE, FINE);
  writeFileSync(join(repository.folder, 'go.mod'), 'module example.com/shop');
  const { code, err } = await windtunnelIn(repository.folder, ['gate', '--base', 'HEAD']);
  expect([code, err]).toEqual([1, expect.stringMatching(/has go\.mod: .* --command/)]);
});

test('a filter that selects only the new name of a benchmark does not pass', async () => {
  const { exit } = await gateOf(
    FINE,
    printing('B 1 300 ns/op'),
    '--command',
    'sh run.sh',
    '--benchmarks',
    'off',
    '--filter',
    'B',
  );
  expect([exit.code, exit.reasons.join()]).toEqual([96, expect.stringContaining('renamed.json')]);
});

test('a name that ends in a number is paired when it gets a neighbour, and the lists may use its old id', async () => {
  const head = printing('A/size-1024 1 300 ns/op', 'A/size-8 1 5 ns/op', 'New 1 200 ns/op');
  using repository = repositoryOf(printing('A/size-1024 1 100 ns/op', 'Old-1024 1 100 ns/op'), head);
  const gate = () => gateIn(repository.folder, ['--command', 'sh run.sh']);
  const list = (name: string, entry: object) => writeFileSync(join(repository.folder, 'results', name), JSON.stringify([entry]));
  mkdirSync(join(repository.folder, 'results'));
  expect((await gate()).verdicts).toEqual({ 'A/size-1024': 'slower' });
  list('thresholds.json', { benchmark: 'A/size', change: '400%' });
  list('renamed.json', { from: 'Old', to: 'New' });
  expect((await gate()).verdicts).toEqual({ 'A/size-1024': 'same', New: 'slower' });
});

test('the targets that cargo names on standard error tell equal names apart', async () => {
  const target = (name: string, ns: number) =>
    `echo '  Running benches/${name}.rs (target/release/deps/${name}-0123456789abcdef)' >&2; echo 'test parse ... bench: ${ns} ns/iter'\n`;
  const xml = target('xml', 900);
  const gate = await gateOf(target('json', 10) + xml, target('json', 20) + xml, '--command', 'sh run.sh cargo bench');
  expect(gate.verdicts).toEqual({ 'json/parse': 'slower', 'xml/parse': 'same' });
});

test('a target of cargo may print JSON', async () => {
  const json = (value: number) => `echo Finished >&2; echo '[{"name":"a","unit":"ms","value":${value}}]'`;
  expect((await gateOf(json(1), json(3), '--command', 'sh run.sh cargo bench')).verdicts).toEqual({ a: 'slower' });
});

test('an edit counts that kept the size and the time of its file, as in the second of the commit', async () => {
  using repository = repositoryOf(FINE, FINE);
  const [file, index] = [join(repository.folder, 'run.sh'), join(repository.folder, '.git', 'index')];
  repository.git('config', 'core.trustctime', 'false');
  utimesSync(file, 1e9, 1e9);
  repository.git('add', '--all');
  writeFileSync(file, FINE.replace('100', '300'));
  for (const path of [file, index]) utimesSync(path, 1e9, 1e9);
  expect((await gateIn(repository.folder, ['--command', 'sh run.sh'])).verdicts).toEqual({ A: 'slower' });
});

test('a command that hangs ends with the budget', async () => {
  const { exit } = await gateOf(FINE, 'sleep 600', '--budget', '1s');
  expect(exit).toEqual({ code: 1, reasons: [expect.stringContaining('did not end within')] });
});

test.each(['SIGINT', 'SIGKILL'] as const)('%s to the gate leaves no process of the command', async (signal) => {
  using repository = repositoryOf(FINE, 'sleep 600 & wait');
  const env = { TMPDIR: join(repository.folder, '.git'), STARTED_IN: repository.folder };
  const running = start(['gate', '--base', 'HEAD', '--command', 'sh run.sh'], { cwd: repository.folder, env });
  const listLeft = () => listProcessesWith(`STARTED_IN=${repository.folder}`);
  await vi.waitUntil(() => listLeft().includes('sleep 600'), { timeout: 100_000 });
  running.child.kill(signal);
  await running.ended;
  await expect.poll(listLeft, { timeout: 60_000 }).toEqual([]);
});

describe.each([
  ['go', 'go version', 'example.com/shop/pricing/Total'],
  ['python', 'pytest --help | grep -q benchmark-json', 'tests/test_total.py::test_total'],
] as const)('the real runner of %s', (name, probe, id) => {
  // `test.skipIf(false)` would override the tag, and run the test by day.
  test(
    'shows much more work as slower, though its process takes a fixed time',
    { tags: name === 'go' ? ['nightly'] : [], timeout: 300_000 },
    async ({ skip }) => {
      skip(spawnSync('sh', ['-c', probe]).status !== 0, `'${probe}' fails`);
      using project = makeProject(name, 20);
      // As after `pip install -e .`.
      const gate = await gateIn(project.folder, ['--command', PROJECTS[name].command], {
        PYTHONPATH: join(project.folder, 'src'),
      });
      expect([gate.verdicts, gate.exit.code]).toEqual([{ [id]: 'slower' }, 94]);
    },
  );
});
