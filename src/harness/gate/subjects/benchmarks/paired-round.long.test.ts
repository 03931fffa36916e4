// Rounds in real processes, on benchmarks whose ratio is known, and what goes wrong in them.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { compareBenchmarkCounts } from './benchmark-counts.ts';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { medianOf } from '../../../../runtime/median.ts';
import { Random } from '../../../../runtime/random.ts';
import { logRatio } from '../../../compare/rounds/gate-validation.ts';
import { processesNaming } from '../../../systems/testing/processes.ts';
import { IdleError } from '../../../compare/rounds/experiment.ts';
import { listBenchmarks, prepareBenchmark } from './benchmarks.ts';
import { coresOf, moveToCore, pinnableCores, pinned } from '../cores.ts';
import { BenchmarkProcess } from './benchmark-process.ts';
import { playPairedRound } from './paired-round.ts';
import { GatedRepository } from '../../testing/gated-repository.ts';

const BROKEN = { empty: 'return 1', broken: "throw new Error('out of order')", hung: 'process.exit(3)' };

const benchmark = (name: string, file = 'bench/work.ts') => ({ id: `work/${name}`, files: { base: file, head: file } });

function surroundings() {
  const abort = new AbortController();
  const [core, spareCore] = pinnableCores();
  return { abort, clock: systemClock, signal: abort.signal, random: new Random(1), core, spareCore };
}

test('a round of a benchmark that does three times the work says so, whatever else the machine does', async () => {
  using base = new GatedRepository();
  using head = new GatedRepository();
  base.write({ steps: 200, messages: 40 });
  head.write({ steps: 600, messages: 50 });
  const projects = { base: base.folder, head: head.folder };
  const { pair } = await prepareBenchmark(benchmark('loop'), projects, undefined, surroundings());
  const { counts } = await compareBenchmarkCounts([benchmark('loop')], projects, { ...surroundings(), onStep: () => {} });
  expect(counts).toMatchObject([
    { count: 'messages', base: { operations: 10, counted: 40 }, head: { operations: 10, counted: 50 } },
  ]);
  expect(pair.head.calls).toBeGreaterThan(10);
  const rounds: number[] = [];
  for (let round = 0; round < 3; round++) {
    const { spareCore, ...around } = surroundings();
    // The sides prepare in turn in the first round, and at once in the others.
    const { samples, memory } = await playPairedRound(pair, {
      ...around,
      random: new Random(round),
      ...(round > 0 && { spareCore }),
    });
    expect(Math.min(samples.base.length, samples.head.length)).toBeGreaterThanOrEqual(8);
    expect(memory.base.preparedBytes).toBeGreaterThan(1_000_000);
    rounds.push(logRatio(samples));
  }
  expect(Math.exp(medianOf(rounds))).toBeGreaterThan(1.5);
  expect(Math.exp(medianOf(rounds))).toBeLessThan(6);
  expect(processesNaming(base.folder)).toEqual([]);
  expect(processesNaming(head.folder)).toEqual([]);
});

/**
 * A suite whose benchmark is busy for twice `busyMs`, and then waits for a helper that is busy for
 * `busyMs`. The helper has done less, so the kernel gives it the core as soon as it is asked.
 */
const delegating = (start: string, busyMs: number) => `
  import { spawn } from 'node:child_process';
  import { once } from 'node:events';
  import { Worker } from 'node:worker_threads';
  const work = 'for (const end = process.hrtime.bigint() + ${busyMs * 1e6}n; process.hrtime.bigint() < end; );';
  const busy = new Function(work + work);
  export default { name: 'work', prepare() {
    ${start}
    return { benchmarks: [{ name: 'ask', kind: 'async', operation: () => (busy(), ask(), once(helper, 'message')) }] };
  } };`;

test.each(
  Object.entries({
    process: `const code = 'process.on("message", () => {' + work + 'process.send(1) })';
    const helper = spawn(process.execPath, ['-e', code], { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
    const ask = () => helper.send(1);`,
    thread: `const code = 'const port = process.getBuiltinModule("worker_threads").parentPort; port.on("message", () => {' + work + 'port.postMessage(1) })';
    const helper = new Worker(code, { eval: true });
    const ask = () => helper.postMessage(1);`,
  }),
)('a sample includes the work of a %s that the benchmark waits for', async (_, start) => {
  using both = new GatedRepository();
  both.write({ steps: 1, messages: 1 });
  const busyMs = 0.25;
  writeFileSync(join(both.folder, 'bench/work.ts'), delegating(start, busyMs));
  const { pair } = await prepareBenchmark(benchmark('ask'), { base: both.folder, head: both.folder }, undefined, surroundings());
  const { samples } = await playPairedRound(pair, surroundings());
  // No machine can be faster, because both watch the clock.
  expect(medianOf([...samples.base, ...samples.head]) / 1e6).toBeGreaterThanOrEqual(3 * busyMs);
});

test('what few calls allocate is measured, although it is less than V8 counts at a time', async () => {
  using both = new GatedRepository();
  both.write({ steps: 1, messages: 1 });
  const benchmarks = "[{ name: 'fill', operation: () => new Array(4_000).fill(0.5) }]";
  writeFileSync(
    join(both.folder, 'bench/work.ts'),
    `export default { name: 'work', prepare: () => ({ benchmarks: ${benchmarks} }) };`,
  );
  const side = { file: 'bench/work.ts', calls: 1, sampleMs: 3 };
  const projects = { base: both.folder, head: both.folder };
  const { memory } = await playPairedRound({ projects, name: 'fill', base: side, head: side }, surroundings());
  // Eight bytes for each number, and as many again if V8 converts the array.
  const bytes = Math.min(memory.base.allocatedBytes, memory.head.allocatedBytes);
  expect(bytes).toBeGreaterThan(30_000);
  expect(bytes).toBeLessThan(90_000);
});

test('both sides are sampled equally often, although a calibration found one of them slow', async () => {
  using both = new GatedRepository();
  both.write({ steps: 300, messages: 1 });
  const { pair } = await prepareBenchmark(benchmark('loop'), { base: both.folder, head: both.folder }, undefined, surroundings());
  const disturbed = { ...pair, base: { ...pair.base, sampleMs: 3 }, head: { ...pair.head, sampleMs: 60 } };
  const { samples } = await playPairedRound(disturbed, surroundings());
  // Four of 60 ms fit into the limit. On a busy machine there may be three times as many.
  expect(Math.min(samples.base.length, samples.head.length)).toBeGreaterThan(0);
  expect(Math.max(samples.base.length, samples.head.length)).toBeLessThanOrEqual(12);
});

test('what is injected into HEAD is in its samples, and not in those of BASE', async () => {
  using both = new GatedRepository();
  both.write({ steps: 300, messages: 1 });
  const projects = { base: both.folder, head: both.folder };
  for (const kind of ['work', 'allocation'] as const) {
    const { pair } = await prepareBenchmark(benchmark('loop'), projects, { kind, share: 1 }, surroundings());
    const rounds: number[] = [];
    for (let round = 0; round < 3; round++) rounds.push(logRatio((await playPairedRound(pair, surroundings())).samples));
    // Twice as slow, as far as a busy machine allows.
    expect(Math.exp(medianOf(rounds))).toBeGreaterThan(1.1);
    expect(Math.exp(medianOf(rounds))).toBeLessThan(4);
  }
});

test('what only one side has is listed apart', async () => {
  using base = new GatedRepository();
  using head = new GatedRepository();
  base.write({ steps: 1, messages: 1, more: { old: 'return 1' } });
  head.write({ steps: 1, messages: 1, more: { fresh: 'return 1' } });
  const projects = { base: base.folder, head: head.folder };
  expect(await listBenchmarks(projects, {}, surroundings())).toEqual({
    both: [{ ...benchmark('loop'), names: { base: 'loop', head: 'loop' }, edited: true, hasCounts: true }],
    inBase: 2,
    unselected: [],
    skipped: [],
    added: ['work/fresh'],
    removed: ['work/old'],
    broken: [],
  });
  expect(await listBenchmarks(projects, { filter: 'work/fr' }, surroundings())).toMatchObject({
    both: [],
    inBase: 2,
    unselected: ['work/loop'],
  });
  expect((await listBenchmarks(projects, { filter: 'other/' }, surroundings())).added).toEqual([]);
});

test("a page's script is skipped, unless only HEAD needs a browser", async () => {
  using base = new GatedRepository();
  using head = new GatedRepository();
  for (const side of [base, head]) {
    side.write({ steps: 1, messages: 1 });
    writeFileSync(join(side.bench, 'page.ts'), 'document.title;');
  }
  writeFileSync(join(head.bench, 'new.ts'), 'document.title;');
  const { broken, skipped } = await listBenchmarks({ base: base.folder, head: head.folder }, {}, surroundings());
  expect(broken).toMatchObject([{ side: 'head', file: 'bench/new.ts' }]);
  expect(skipped).toEqual([{ file: 'bench/page.ts', reason: 'it needs a browser in both commits' }]);
});

test('a file that cannot be loaded, one that ends the process, and a helper cost only themselves', async () => {
  using both = new GatedRepository();
  both.write({ steps: 1, messages: 1 });
  const put = (name: string, text: string) => writeFileSync(join(both.bench, name), text);
  put('a.ts', "import '../gone.js';");
  put('b.ts', 'process.exit(3);');
  put('c.ts', "process.kill(process.pid, 'SIGKILL');");
  put('helper.ts', 'export const sizes = [1];');
  put('x.ts', "export default { name: 'x', prepare() { throw new Error('no database'); } };");
  const { both: common, broken } = await listBenchmarks({ base: both.folder, head: both.folder }, {}, surroundings());
  expect(common.map(({ id }) => id)).toEqual(['work/loop']);
  expect(broken.filter(({ side }) => side === 'head').map(({ error }) => error)).toEqual([
    expect.stringContaining('bench/a.ts cannot be loaded: Cannot find module'),
    'bench/b.ts cannot be loaded: the file called process.exit(3), which reports a failure. Run the file by itself to see why',
    'bench/c.ts: the process of head ended (SIGKILL)',
    'bench/x.ts: no database',
  ]);
});

test('a benchmark that throws, one that does nothing, and a process that ends, are errors that name the side', async () => {
  using both = new GatedRepository();
  both.write({ steps: 1, messages: 1, more: BROKEN });
  const projects = { base: both.folder, head: both.folder };
  const prepare = (name: string) => prepareBenchmark(benchmark(name), projects, undefined, surroundings());
  await expect(prepare('broken')).rejects.toThrow('in base: out of order');
  await expect(prepare('empty')).rejects.toThrow(IdleError);
  using working = new GatedRepository();
  working.write({ steps: 1, messages: 1, more: { empty: 'return Array.from({ length: 1_000 }, Math.random).sort().length' } });
  const improved = prepareBenchmark(benchmark('empty'), { ...projects, base: working.folder }, undefined, surroundings());
  await expect(improved).rejects.toThrow(/in head: .*: the compiler may have optimised it away/);
  await expect(prepare('hung')).rejects.toThrow('the process of base ended (exit code 3)');
  await expect(prepare('nothing')).rejects.toThrow("the process of base replied 'missing' to 'prepare'");
  expect(processesNaming(both.folder)).toEqual([]);
});

test('an abort ends a round under way, and leaves no process', async () => {
  using both = new GatedRepository();
  both.write({ steps: 300, messages: 1 });
  const { abort, ...around } = surroundings();
  const projects = { base: both.folder, head: both.folder };
  const side = { file: 'bench/work.ts', calls: 1_000_000_000, sampleMs: 3 };
  const round = playPairedRound({ projects, name: 'loop', base: side, head: side }, around);
  while (processesNaming(both.folder).length === 0) await new Promise((turn) => setImmediate(turn));
  abort.abort(new Error('enough'));
  await expect(round).rejects.toThrow('enough');
  expect(processesNaming(both.folder)).toEqual([]);
});

test('what a neighbour takes from the core is in no sample', { tags: 'nightly' }, async () => {
  using both = new GatedRepository();
  both.write({ steps: 300, messages: 1 });
  const { abort: _abort, random: _random, spareCore: _spareCore, ...around } = surroundings();
  await using cleanup = new AsyncDisposableStack();
  const process = new BenchmarkProcess({ ...around, side: 'base', folder: both.folder });
  cleanup.defer(() => process.close());
  await process.ask({ do: 'prepare', file: 'bench/work.ts', name: 'loop' }, 'prepared');
  const { calls } = await process.ask({ do: 'calibrate' }, 'calibrated');
  const meanOfSamples = async () => {
    let sum = 0;
    for (let sample = 0; sample < 60; sample++) sum += (await process.ask({ do: 'sample', calls }, 'sampled')).sample.nanoseconds;
    return sum / 60;
  };
  const alone = await meanOfSamples();
  const [command = '', ...args] = pinned(around.core, ['sh', '-c', 'while :; do :; done']);
  const neighbour = spawn(command, args, { stdio: 'ignore' });
  try {
    // The neighbour has half of the core, so by the clock samples would take twice as long.
    expect((await meanOfSamples()) / alone).toBeLessThan(1.5);
  } finally {
    neighbour.kill('SIGKILL');
  }
});

const HAS_TWO_CORES = pinnableCores().length > 1;
if (!HAS_TWO_CORES)
  process.stderr.write(
    '\n!!! SKIPPED: moving a process to another core was NOT tested: fewer than two cores to pin to, or no taskset\n\n',
  );

test.skipIf(!HAS_TWO_CORES)('a process is moved to another core with its threads and with what it has started', async () => {
  const [from = 0, to = 0] = pinnableCores();
  const text = `
    new (require('node:worker_threads').Worker)('require("node:worker_threads").parentPort.on("message", () => {})', { eval: true }).on('online', () => {
      const child = require('node:child_process').spawn(process.execPath, ['-e', 'console.log(1); process.stdin.resume()']);
      child.stdout.once('data', () => console.log(child.pid));
    });`;
  const child = spawn('taskset', ['-c', String(from), process.execPath, '-e', text], { stdio: ['pipe', 'pipe', 'inherit'] });
  try {
    const [line] = (await once(child.stdout, 'data')) as [Buffer];
    const pids = [known(child.pid, 'it was started'), Number(line.toString())];
    const allowed = () => [
      ...new Set(
        pids.flatMap((pid) =>
          readdirSync(`/proc/${pid}/task`).map(
            (thread) => /Cpus_allowed_list:\s*(\S+)/.exec(readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8'))?.[1],
          ),
        ),
      ),
    ];
    expect(allowed()).toEqual([String(from)]);
    expect(await moveToCore(known(pids[0], 'the first'), to)).toBeUndefined();
    expect(allowed()).toEqual([String(to)]);
    expect(await moveToCore(known(pids[0], 'the first'), 9_999)).toMatch(/taskset/);
  } finally {
    child.kill('SIGKILL');
  }
});

test('cores are read as Linux writes them', () => {
  expect(coresOf('0-3,8')).toEqual([0, 1, 2, 3, 8]);
  expect(coresOf('5')).toEqual([5]);
  expect(coresOf('')).toEqual([]);
  expect(pinned(undefined, ['node', 'x'])).toEqual(['node', 'x']);
  expect(pinned(2, ['node', 'x'])).toEqual(['taskset', '-c', '2', 'node', 'x']);
});

test('an interrupted listing ends only when the processes of both commits are gone', async () => {
  using base = new GatedRepository();
  using head = new GatedRepository();
  for (const { bench } of [base, head]) writeFileSync(join(bench, 'work.ts'), 'for (;;); export default { prepare() {} };');
  const running = () => [base, head].flatMap(({ folder }) => processesNaming(folder));
  const { abort, ...around } = surroundings();
  // After the interruption, the second process is killed much later than the first.
  let kills = 0;
  const schedule: typeof systemClock.schedule = (ms, act) => systemClock.schedule(abort.signal.aborted ? 500 * kills++ : ms, act);
  const listed = listBenchmarks({ base: base.folder, head: head.folder }, {}, { ...around, clock: { ...systemClock, schedule } });
  await expect.poll(running, { timeout: 60_000 }).toHaveLength(2);
  abort.abort(new Error('interrupted'));
  await expect(listed).rejects.toThrow('interrupted');
  expect(running()).toEqual([]);
});
