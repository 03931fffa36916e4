// Repeats the jobs whose results are in releases/. Each must still write every field and record every metric series, and its old
// result must be comparable with its new one. The schemas cannot show such a loss: a field stays in its schema, as an optional
// one, after the last job has stopped writing it.

import { cpSync, globSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { installed, windtunnelIn } from '../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../src/harness/gate/testing/gated-repository.ts';
import { readGate } from '../../src/harness/gate/gate-files.ts';
import type { Gate } from '../../src/harness/result/documents/gate.ts';
import { type Hunt, huntSchema } from '../../src/harness/result/documents/hunt.ts';
import { type Run, runSchema } from '../../src/harness/result/schema.ts';
import { httpServer } from '../../src/harness/workloads/testing/servers.ts';
import { known } from '../../src/runtime/assert.ts';
import { nightly } from '../../src/runtime/testing/nightly.ts';
import { findLostFields, SMALL } from './testing/stored-results.ts';
import { findEndedSeries, findLostMetrics, findUncompared, readStoredText } from './testing/upgrades.ts';

const RELEASES = resolve(import.meta.dirname, '../../releases');

/** These releases ran the small scenario with a threshold. */
const FIRST_RELEASES = 'b721629|36c25bba';
const LIMITED = { ...SMALL, thresholds: { operations_failed: ['rate<0.5'] } };

interface Job {
  /** The release whose scenarios the job uses. */
  readonly release: string;
  readonly command: string;
  readonly env?: Record<string, string>;
  /** An uncommitted file that makes the scenario's service worse. */
  readonly flawFile?: string;
  /** The name of a scenario in scenarios/ that the job runs. */
  readonly shipped?: string;
  /** Lists for the gate that the job takes from its release's results. */
  readonly lists?: readonly string[];
  /** Fields, figures and metrics of the stored results that this job alone may lack. */
  readonly mayLack?: readonly RegExp[];
  readonly exitCode: number;
  /** For each file below results/, the files below releases/ that the same job wrote. Both are globs. */
  readonly files: Readonly<Record<string, string>>;
  /** The same for commands that print JSON about the job's results. */
  readonly printed?: Readonly<Record<string, string>>;
}

function runJob(release: string, args: string, stored: string): Job {
  return { release, command: `run ${args}`, exitCode: 0, files: { '*/run.json': `${release}/${stored}` } };
}

/** Runs a scenario of today's package as a variant without its thresholds on times, which depend on the machine. */
function shippedJob(name: string, flags: string, release: string): Job {
  const mayLack = [
    // Only the thresholds on times have these fields.
    /\.configuration\.thresholds\[\]\..*\.(phase|percentile)$/,
    // A run has these figures only if it had enough requests in a phase, or was steady enough after its fault.
    / p9[59]$/,
    / recovered$/,
    /\.faults\[\]\.recoveredMs$/,
  ];
  return { ...runJob(release, `./${name}.variant.ts${flags}`, `shipped/${name}.json.gz`), shipped: name, mayLack };
}

const JOBS: readonly Job[] = [
  {
    release: '2b7adcc8',
    command: 'run ./small.scenario.ts',
    exitCode: 0,
    files: { '*/run.json': `!(${FIRST_RELEASES})/results/*/run.json` },
    printed: { 'compare latest latest': '*/printed/compare.json', history: '*/printed/history.json' },
  },
  runJob('f7d9c935', './catalogue.ts --count-calls', 'links/counted-calls.json'),
  ...nightly<Job>(
    {
      release: 'b721629',
      command: 'run ./limited.scenario.ts',
      exitCode: 0,
      files: { '*/run.json': `@(${FIRST_RELEASES})/results/*/run.json` },
    },
    runJob('f7d9c935', './catalogue.ts --links off', 'links/links-off.json'),
    {
      // That release kept its links despite the flag. The next job is the remedy that `compare` prints.
      ...runJob('f7d9c935', './catalogue.ts --read-calls off', 'links/read-calls-off.json'),
      mayLack: [/record HEAD again with run --read-calls on,/, / p50$/, /^distributed_link_/],
    },
    runJob('f7d9c935', './catalogue.ts --read-calls on', 'links/read-calls-off.json'),
    runJob('2b7adcc8', './drained.ts', 'passes/drained.json'),
    { ...runJob('2b7adcc8', './orders.ts --grow --grow-for 10s', 'passes/grown.json'), flawFile: 'unlimited' },
    runJob('cbbcb1d5c', './articles.ts', 'routes/articles.json'),
    runJob('c125532ff', './notes.ts', 'sqlite/notes.json'),
    runJob('c125532ff', './replicas.ts', 'costs/replicas.json'),
    {
      release: 'c125532ff',
      command: 'gate ./notes.ts --base HEAD --counts-only',
      flawFile: 'unindexed',
      lists: ['accepted.json', 'renamed.json', 'thresholds.json'],
      exitCode: 94,
      files: { '*/gate.json': 'c125532ff/results/*-dirty-gate/gate.json' },
    },
    {
      release: 'c125532ff',
      command: 'gate ./replicas.ts --base HEAD --counts-only',
      flawFile: 'padded',
      lists: ['thresholds.json'],
      exitCode: 94,
      files: { '*/gate.json': 'c125532ff/costs/gate.json' },
    },
    ...['steady', 'leader-crash'].flatMap((name) => [
      shippedJob(name, '', 'cbbcb1d5c'),
      // The remedy that `compare` and `history` print for the results of this release.
      shippedJob(name, ' --read-calls on', '2b7adcc8'),
    ]),
    {
      release: 'cbbcb1d5c',
      command: 'gate ./catalogue.ts --base HEAD --counts-only',
      flawFile: 'n-plus-one',
      lists: ['accepted.json', 'renamed.json', 'thresholds.json'],
      exitCode: 94,
      files: { '*/gate.json': 'cbbcb1d5c/results/*-dirty-gate/gate.json' },
    },
    {
      release: 'f7d9c935',
      command: 'gate ./catalogue.ts --base HEAD --budget 70s',
      flawFile: 'n-plus-one',
      exitCode: 94,
      files: { '*/gate.json': 'f7d9c935/results/*-dirty-gate/gate.json' },
    },
    {
      release: '2b7adcc8',
      command: 'gate ./orders.ts --base HEAD --grow --grow-for 10s --counts-only',
      flawFile: 'unlimited',
      exitCode: 94,
      files: { '*/gate.json': '2b7adcc8/results/*-dirty-gate/gate.json' },
    },
    {
      release: '2b7adcc8',
      command: 'resilience ./catalogue.ts --only api:prices:restart',
      env: { FLAW: 'dies' },
      exitCode: 99,
      files: Object.fromEntries(
        ['resilience.json', '*/run-1/run.json', '*/run-1/*/details.json'].map((file) => [
          `resilience/2*/${file}`,
          `{f7d9c935,2b7adcc8,cbbcb1d5c,c125532ff}/results/resilience/*/${file}`,
        ]),
      ),
    },
    {
      release: '2b7adcc8',
      command: 'hunt ./catalogue.ts --faults crash --seed 7 --budget 20s',
      exitCode: 0,
      files: { '*/hunt.json': '{f7d9c935,2b7adcc8,cbbcb1d5c,c125532ff}/results/*/hunt.json' },
    },
  ),
];

/** Fields that a job writes only if its times call for them, so that two runs of one commit differ in them. */
const TIMING_DEPENDENT: readonly RegExp[] = [
  /\.diagnosis\.(findings\[\]|notKnown\[\]|summary)/,
  /\.shares\[\]\.(service|name|peer|calls|callMs)$/,
  /\.figures\.(computing|gcPauseMs)/,
  /\.faults\[\]\.recoveryUnknown$/,
  /\.dataGrowth\..*(causes\[\]|missedSize|problem|remedy|open|withBackground)/,
  // The gate measures as many rounds as its budget allows.
  /^\[\]\.subjects\[\]\.(reason|rerun|first\.(interval|confidence))/,
];

/** Metrics that have a series only if a garbage collection ran, or if a scrape met a pending request. */
const TIMING_DEPENDENT_METRICS: readonly RegExp[] = [/^nodejs_gc_duration_seconds/, /^nodejs_active_requests\{/];

/** Metrics of the first release that cannot come back. */
const REPLACED_METRICS: readonly RegExp[] = [
  // All later releases record these times without the labels `outcome` and `phase`, which would end their series.
  /^distributed_load_(response|service)_time_seconds\w+\{.*phase=/,
  // The harness reads these metrics without a collector that could fail.
  /^distributed_collect_errors_total\{metric="distributed_(link|load)_/,
];

/** These matrices were stored without the metrics of their row. */
const WITHOUT_METRICS = /(f7d9c935|2b7adcc8)\/results\/resilience\//;

function omit(names: readonly string[], patterns: readonly RegExp[]): string[] {
  return names.filter((name) => !patterns.some((pattern) => pattern.test(name)));
}

function readAll(folder: string, glob: string): unknown[] {
  const files = globSync(glob, { cwd: folder });
  expect(files, glob).not.toEqual([]);
  return files.map((file): unknown => JSON.parse(readStoredText(join(folder, file))));
}

function expectStoredFields(glob: string, today: readonly unknown[], { mayLack = [] }: Job): void {
  const lost = findLostFields(readAll(RELEASES, glob), today);
  expect.soft(omit(lost, [...TIMING_DEPENDENT, ...mayLack]), glob).toEqual([]);
}

function readStoredRun(path: string): Run {
  return runSchema.parse(JSON.parse(readStoredText(path)));
}

function findMetricsFile(runPath: string): string {
  return join(dirname(runPath), known(readStoredRun(runPath).scenarios[0]?.metricsFile, 'the scenario has metrics'));
}

/** A stored run that is a single file has its metrics beside it, as NAME.metrics.jsonl.gz. */
function findStoredMetricsFile(runPath: string): string {
  if (runPath.endsWith('/run.json')) return `${findMetricsFile(runPath)}.gz`;
  return runPath.replace(/json(\.gz)?$/, 'metrics.jsonl.gz');
}

function expectSameMetrics(storedPath: string, todayPath: string, { mayLack = [] }: Job): void {
  if (WITHOUT_METRICS.test(storedPath)) return;
  const stored = findStoredMetricsFile(storedPath);
  const replaced = storedPath.includes('/b721629/') ? REPLACED_METRICS : [];
  const lost = findLostMetrics(stored, findMetricsFile(todayPath));
  expect.soft(omit(lost, [...TIMING_DEPENDENT_METRICS, ...replaced, ...mayLack]), stored).toEqual([]);
}

function expectComparableRuns(storedPath: string, todayPath: string, { mayLack = [] }: Pick<Job, 'mayLack'>): void {
  const stored = readStoredRun(storedPath);
  const today = readStoredRun(todayPath);
  expect.soft(omit(findUncompared(stored, today), mayLack), storedPath).toEqual([]);
  expect.soft(omit(findEndedSeries(stored, today), mayLack), storedPath).toEqual([]);
}

/** Counts do not depend on the machine, so the same ones must fail, under the names that accepted.json may list. */
async function expectSameFailingCounts(storedPath: string, todayPath: string): Promise<void> {
  const listFailing = ({ subjects }: Gate): string[] =>
    subjects
      .filter(({ measure, verdict }) => measure !== 'time' && measure !== 'cpu' && verdict === 'slower')
      .map(({ id }) => id);
  const stored = listFailing(await readGate(storedPath));
  expect.soft(stored, storedPath).not.toEqual([]);
  expect.soft(listFailing(await readGate(todayPath)), storedPath).toEqual(expect.arrayContaining(stored));
}

function readFirstTry(path: string): Hunt['tries'][number] {
  return known(huntSchema.parse(JSON.parse(readStoredText(path))).tries[0], 'the hunt made a try');
}

/** A seed must still draw the same faults. The hunt of f7d9c935 had shorter tries, so it has only the first of them. */
function expectSameFirstTry(storedPath: string, todayPath: string): void {
  const stored = readFirstTry(storedPath);
  const today = readFirstTry(todayPath);
  const planned = storedPath.includes('/f7d9c935/') ? today.planned.slice(0, stored.planned.length) : today.planned;
  expect.soft(planned, storedPath).toEqual(stored.planned);
}

/** Compares a stored result of a job with the one of today, in the way that fits its kind. */
async function expectComparable(storedPath: string, todayPath: string, job: Job): Promise<void> {
  switch (basename(todayPath)) {
    case 'run.json':
      expectSameMetrics(storedPath, todayPath, job);
      // The API dies in the row of a matrix, so that run has no times to compare. Its matrix is compared instead.
      if (!job.command.startsWith('resilience')) expectComparableRuns(storedPath, todayPath, job);
      return;
    case 'gate.json':
      return expectSameFailingCounts(storedPath, todayPath);
    case 'hunt.json':
      return expectSameFirstTry(storedPath, todayPath);
    case 'resilience.json':
      return expectComparableMatrices(storedPath, todayPath);
    default:
      expect(basename(todayPath), 'no command compares this file').toBe('details.json');
  }
}

/** Today's API dies. That is new beside a sound matrix, and no regression beside one that has the same weakness. */
async function expectComparableMatrices(storedPath: string, todayPath: string): Promise<void> {
  const { exitCode } = JSON.parse(readStoredText(storedPath)) as { exitCode: number };
  const { code, out, err } = await windtunnelIn(dirname(todayPath), ['compare', storedPath, todayPath]);
  expect.soft(code, out + err).toBe(exitCode === 0 ? 99 : 0);
}

function writeProject(folder: string, { release, shipped, lists = [] }: Job): void {
  const writeScenario = (file: string, scenario: object): void =>
    writeFileSync(join(folder, file), `export default ${JSON.stringify(scenario)};`);
  cpSync(join(RELEASES, release, 'scenarios'), folder, { recursive: true });
  for (const list of lists) cpSync(join(RELEASES, release, 'results', list), join(folder, 'results', list));
  writeScenario('small.scenario.ts', SMALL);
  writeScenario('limited.scenario.ts', LIMITED);
  if (shipped === undefined) return;
  const basedOn = join(installed().root, 'dist', 'scenarios', `${shipped}.js`);
  writeScenario(`${shipped}.variant.ts`, { basedOn, name: shipped, thresholds: LIMITED.thresholds });
}

test('a run of c125532ff with a token in its name is paired with a new run, which has the token nowhere', async () => {
  using repository = new GatedRepository();
  const { folder } = repository;
  const server = await httpServer(({ url }, response) => response.end(url));
  onTestFinished(() => server.close());
  const stored = readStoredText(join(RELEASES, 'c125532ff', 'urls', 'webhook.json'));
  const storedPath = join(folder, 'stored.json');
  // Only the port of the server differs. It is a part of the name.
  writeFileSync(storedPath, stored.replaceAll(/(?<=1[:-])38917/g, server.address.replace(/.*:/, '')));
  const { code, out, err } = await windtunnelIn(folder, readStoredRun(storedPath).command);
  expect(code, out + err).toBe(0);

  const files = globSync(join(folder, 'other', 'hook', '**', '*.*'));
  const [todayPath = 'no run'] = files.filter((file) => basename(file) === 'run.json');
  const compared = await windtunnelIn(folder, ['compare', storedPath, todayPath, '--format', 'json']);
  const history = await windtunnelIn(folder, ['history', storedPath, todayPath, '--format', 'json']);
  const texts = [out, err, compared.out, history.out, ...files, ...files.map(readStoredText)];
  expect(texts.filter((text) => /xq7mt2vl/i.test(text))).toEqual([]);
  expectComparableRuns(storedPath, todayPath, {});
});

test.each(JOBS)('$command keeps its fields, figures and metrics', { timeout: 300_000 }, async (job) => {
  using repository = new GatedRepository();
  const { folder } = repository;
  writeProject(folder, job);
  repository.commit({ steps: 1, messages: 1 });
  if (job.flawFile !== undefined) writeFileSync(join(folder, job.flawFile), '');

  // The stored results count disk bytes, which a temporary folder in memory does not have.
  const { code, out, err } = await windtunnelIn(folder, job.command.split(' '), { TMPDIR: '/var/tmp', ...job.env });
  expect(code, out + err).toBe(job.exitCode);
  for (const [file, stored] of Object.entries(job.files)) {
    expectStoredFields(stored, readAll(join(folder, 'results'), file), job);
    for (const todayPath of globSync(join(folder, 'results', file))) {
      for (const storedFile of globSync(stored, { cwd: RELEASES }))
        await expectComparable(join(RELEASES, storedFile), todayPath, job);
    }
  }
  for (const [command, stored] of Object.entries(job.printed ?? {})) {
    const printed = await windtunnelIn(folder, [...command.split(' '), '--format', 'json']);
    expect(printed.code, printed.err).toBe(0);
    expectStoredFields(stored, [JSON.parse(printed.out)], job);
  }
});
