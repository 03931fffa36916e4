// Measures what the sandbox adds to the start of an application on the host, and to an install of a gate.

import { copyFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInSandbox } from '../../src/harness/gate/trees/run-in-sandbox.ts';
import { AppSandbox } from '../../src/harness/systems/kinds/compose/app/app-sandbox.ts';
import type { HostApp } from '../../src/harness/systems/kinds/compose/app/options.ts';
import { Guard } from '../../src/harness/systems/members/guard.ts';
import { TreeSandbox } from '../../src/harness/systems/sandbox/tree-sandbox.ts';
import { assert } from '../../src/runtime/assert.ts';
import { systemClock as clock } from '../../src/runtime/clock.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { PACKAGE_ROOT } from '../../src/runtime/package-files.ts';
import { runProgram } from '../../src/runtime/program.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

/** The times of one way to do the work, one for each round. The first of a list is the peer of the others. */
interface Variant {
  readonly name: string;
  readonly timesMs: number[];
}

/** A service with Express, PostgreSQL's driver and tracing, until it listens. */
const SERVICE = `new (require('@opentelemetry/sdk-node').NodeSDK)({ spanProcessors: [], metricReaders: [], logRecordProcessors: [] }).start();
  require('pg');
  require('express')().listen(0, '127.0.0.1', () => process.exit());`;
const INSTALL = ['npm', 'ci', '--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts'];
const PACKAGES = 2_000;
const FILES_OF_PACKAGE = 25;
const FILE_BYTES = 20_000;
const START = `for (let at = 0; at < ${PACKAGES}; at++) require('package-' + at + '/0.js')`;

function writeProject(root: string): void {
  for (let at = 0; at < PACKAGES; at++) {
    const folder = join(root, 'node_modules', `package-${at}`);
    mkdirSync(folder, { recursive: true });
    for (let file = 0; file < FILES_OF_PACKAGE; file++) writeFileSync(join(folder, `${file}.js`), '/'.repeat(FILE_BYTES));
  }
}

/** Resolves with the time until a script has ended. With 'shared', it gets no namespace at all. */
async function timeStart(script: string, root: string, files: HostApp['files'], guard: Guard): Promise<number> {
  await runProgram(['sync']);
  const startMs = clock.now();
  await using app = await AppSandbox.open({ root, files, command: script, sharesNetwork: files === 'shared' }, { clock });
  const options = { folder: root, environment: process.env, guard };
  const handle = await app.sandbox.start('application', [process.execPath, '-e', script], options);
  assert((await handle.ended).code === 0, 'the script has succeeded');
  return clock.now() - startMs;
}

/** Each round leaves a copy in the temporary folder until the process exits. */
async function measureStarts(folder: string, rounds: number, guard: Guard): Promise<Variant[]> {
  const createVariant = (name: string, files: HostApp['files']) => ({ name, files, timesMs: [] as number[] });
  const variants = [
    createVariant('2,000 empty packages, without a sandbox', 'shared'),
    createVariant('2,000 empty packages, in the sandbox', 'overlay'),
    createVariant('the same with `--app-files copy`, first start', 'copy'),
    createVariant('the same with `--app-files copy`, later start', 'copy'),
  ];
  writeProject(join(folder, '0'));
  for (let round = 1; round <= rounds; round++) {
    // Under a new name, the project has no copy yet.
    const root = join(folder, String(round));
    renameSync(join(folder, String(round - 1)), root);
    for (const { files, timesMs } of variants) timesMs.push(await timeStart(START, root, files, guard));
  }
  return variants;
}

/** Resolves with the time to install this package's dependencies, with that to open the sandbox and to save its caches. */
async function timeInstall(folder: string, isSandboxed: boolean): Promise<number> {
  const tree = join(folder, 'tree');
  rmSync(tree, { recursive: true, force: true });
  mkdirSync(tree);
  for (const file of ['package.json', 'package-lock.json']) copyFileSync(join(PACKAGE_ROOT, file), join(tree, file));
  await runProgram(['sync']);
  const startMs = clock.now();
  await using sandbox = isSandboxed ? new TreeSandbox({ folder, tree, checkout: PACKAGE_ROOT, clock }) : undefined;
  await (isSandboxed ? runInSandbox('install', INSTALL, { cwd: tree }) : runProgram(INSTALL, { cwd: tree }));
  await sandbox?.endBuild();
  return clock.now() - startMs;
}

/** The two variants take turns to go first. An unmeasured round fills the caches. */
async function measurePair(work: string, rounds: number, time: (isSandboxed: boolean) => Promise<number>): Promise<Variant[]> {
  const plain: Variant = { name: `${work}, without a sandbox`, timesMs: [] };
  const sandboxed: Variant = { name: `${work}, in the sandbox`, timesMs: [] };
  await time(false);
  for (let round = 0; round < rounds; round++)
    for (const variant of round % 2 === 0 ? [plain, sandboxed] : [sandboxed, plain])
      variant.timesMs.push(await time(variant === sandboxed));
  return [plain, sandboxed];
}

function formatRows(variants: readonly Variant[]): string[][] {
  const peerMs = medianOf(variants[0]?.timesMs ?? []);
  return variants.map(({ name, timesMs }) => [name, formatDuration(medianOf(timesMs)), (medianOf(timesMs) / peerMs).toFixed(2)]);
}

export async function measureSandbox(rounds: number): Promise<string[][]> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(makeTemporaryFolder('bench'), (path) => rmSync(path, { recursive: true }));
  const guard = cleanup.adopt(new Guard(), (each) => each.close());
  const examples = join(PACKAGE_ROOT, 'examples');
  const groups = [
    await measurePair('start of a service', rounds, (isSandboxed) =>
      timeStart(SERVICE, examples, isSandboxed ? 'overlay' : 'shared', guard),
    ),
    await measurePair('install', rounds, (isSandboxed) => timeInstall(folder, isSandboxed)),
    await measureStarts(folder, rounds, guard),
  ];
  return [['work', 'median', 'ratio'], ...groups.flatMap(formatRows)];
}
