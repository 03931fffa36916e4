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

/** Resolves with the time until a program has loaded one file of each package. With 'shared', it gets no namespace at all. */
async function timeStart(root: string, files: HostApp['files'], guard: Guard): Promise<number> {
  await runProgram(['sync']);
  const startMs = clock.now();
  await using app = await AppSandbox.open({ root, files, command: START, sharesNetwork: files === 'shared' }, { clock });
  const options = { folder: root, environment: process.env, guard };
  const handle = await app.sandbox.start('application', [process.execPath, '-e', START], options);
  assert((await handle.ended).code === 0, 'the program has loaded its packages');
  return clock.now() - startMs;
}

/** Each round leaves a copy in the temporary folder until the process exits. */
async function measureStarts(folder: string, rounds: number): Promise<Variant[]> {
  await using cleanup = new AsyncDisposableStack();
  const guard = cleanup.adopt(new Guard(), (each) => each.close());
  const createVariant = (name: string, files: HostApp['files']) => ({ name, files, timesMs: [] as number[] });
  const variants = [
    createVariant('start without a sandbox', 'shared'),
    createVariant('start in the sandbox', 'overlay'),
    createVariant('first start with `--app-files copy`', 'copy'),
    createVariant('later start with `--app-files copy`', 'copy'),
  ];
  writeProject(join(folder, '0'));
  for (let round = 1; round <= rounds; round++) {
    // Under a new name, the project has no copy yet.
    const root = join(folder, String(round));
    renameSync(join(folder, String(round - 1)), root);
    for (const { files, timesMs } of variants) timesMs.push(await timeStart(root, files, guard));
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

async function measureInstalls(folder: string, rounds: number): Promise<Variant[]> {
  const plain: Variant = { name: 'install without a sandbox', timesMs: [] };
  const sandboxed: Variant = { name: 'install in the sandbox', timesMs: [] };
  // This fills npm's cache.
  await timeInstall(folder, false);
  for (let round = 0; round < rounds; round++)
    for (const variant of round % 2 === 0 ? [plain, sandboxed] : [sandboxed, plain])
      variant.timesMs.push(await timeInstall(folder, variant === sandboxed));
  return [plain, sandboxed];
}

function formatRows(variants: readonly Variant[]): string[][] {
  const peerMs = medianOf(variants[0]?.timesMs ?? []);
  return variants.map(({ name, timesMs }) => [name, formatDuration(medianOf(timesMs)), (medianOf(timesMs) / peerMs).toFixed(2)]);
}

export async function measureSandbox(rounds: number): Promise<string[][]> {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(makeTemporaryFolder('bench'), (path) => rmSync(path, { recursive: true }));
  const starts = await measureStarts(folder, rounds);
  const installs = await measureInstalls(folder, rounds);
  return [['work', 'median', 'ratio'], ...formatRows(starts), ...formatRows(installs)];
}
