// Repeats the jobs whose results are in releases/, and looks for every field that they wrote then. The schemas cannot show this
// loss: a field stays in its schema, as an optional one, after the last job has stopped writing it.

import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { windtunnelIn } from '../../src/cli/testing/windtunnel.ts';
import { GatedRepository } from '../../src/harness/gate/testing/gated-repository.ts';
import { nightly } from '../../src/runtime/testing/nightly.ts';
import { findLostFields, SMALL } from './testing/stored-results.ts';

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
  readonly exitCode: number;
  /** For each file below results/, the files below releases/ that the same job wrote. Both are globs. */
  readonly files: Readonly<Record<string, string>>;
  /** The same for commands that print JSON about the job's results. */
  readonly printed?: Readonly<Record<string, string>>;
}

function runJob(release: string, args: string, stored: string): Job {
  return { release, command: `run ${args}`, exitCode: 0, files: { '*/run.json': `${release}/${stored}` } };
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
    runJob('f7d9c935', './catalogue.ts --read-calls off', 'links/read-calls-off.json'),
    runJob('2b7adcc8', './drained.ts', 'passes/drained.json'),
    { ...runJob('2b7adcc8', './orders.ts --grow --grow-for 10s', 'passes/grown.json'), flawFile: 'unlimited' },
    runJob('cbbcb1d5c', './articles.ts', 'routes/articles.json'),
    {
      release: 'cbbcb1d5c',
      command: 'gate ./catalogue.ts --base HEAD --counts-only',
      flawFile: 'n-plus-one',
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
          `{f7d9c935,2b7adcc8,cbbcb1d5c}/results/resilience/*/${file}`,
        ]),
      ),
    },
    {
      release: '2b7adcc8',
      command: 'hunt ./catalogue.ts --faults crash --seed 7 --budget 20s',
      exitCode: 0,
      files: { '*/hunt.json': '{f7d9c935,2b7adcc8,cbbcb1d5c}/results/*/hunt.json' },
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

function readAll(folder: string, glob: string): unknown[] {
  const files = globSync(glob, { cwd: folder });
  expect(files, glob).not.toEqual([]);
  return files.map((file): unknown => JSON.parse(readFileSync(join(folder, file), 'utf8')));
}

function expectStoredFields(glob: string, today: readonly unknown[]): void {
  const lost = findLostFields(readAll(RELEASES, glob), today);
  expect
    .soft(
      lost.filter((field) => !TIMING_DEPENDENT.some((pattern) => pattern.test(field))),
      glob,
    )
    .toEqual([]);
}

test.each(JOBS)('$command writes every field that it wrote in the releases', { timeout: 300_000 }, async (job) => {
  using repository = new GatedRepository();
  const { folder } = repository;
  cpSync(join(RELEASES, job.release, 'scenarios'), folder, { recursive: true });
  writeFileSync(join(folder, 'small.scenario.ts'), `export default ${JSON.stringify(SMALL)};`);
  writeFileSync(join(folder, 'limited.scenario.ts'), `export default ${JSON.stringify(LIMITED)};`);
  repository.commit({ steps: 1, messages: 1 });
  if (job.flawFile !== undefined) writeFileSync(join(folder, job.flawFile), '');

  const { code, out, err } = await windtunnelIn(folder, job.command.split(' '), job.env);
  expect(code, out + err).toBe(job.exitCode);
  for (const [file, stored] of Object.entries(job.files)) expectStoredFields(stored, readAll(join(folder, 'results'), file));
  for (const [command, stored] of Object.entries(job.printed ?? {})) {
    const printed = await windtunnelIn(folder, [...command.split(' '), '--format', 'json']);
    expect(printed.code, printed.err).toBe(0);
    expectStoredFields(stored, [JSON.parse(printed.out)]);
  }
});
