// Measures what private files add to the start of an application on the host.

import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AppFiles } from '../../src/harness/systems/kinds/compose/app/app-files.ts';
import type { HostApp } from '../../src/harness/systems/kinds/compose/app/options.ts';
import { systemClock as clock } from '../../src/runtime/clock.ts';
import { formatDuration } from '../../src/runtime/duration.ts';
import { medianOf } from '../../src/runtime/median.ts';
import { runProgram } from '../../src/runtime/program.ts';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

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

/** Resolves with the time until a program has loaded one file of each package. */
async function timeStart(root: string, files: HostApp['files']): Promise<number> {
  await runProgram(['sync']);
  const startMs = clock.now();
  await using own = await AppFiles.open({ root, files, command: START }, { clock });
  const cwd = own.rewrite(root);
  await runProgram([...own.enter(cwd), process.execPath, '-e', START], { cwd });
  return clock.now() - startMs;
}

/** Each round leaves a copy in the temporary folder until the process exits. */
export async function measureFiles(rounds: number): Promise<string[][]> {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(makeTemporaryFolder('bench'), (path) => rmSync(path, { recursive: true }));
  const createRow = (name: string, files: HostApp['files']) => ({ name, files, timesMs: [] as number[] });
  const plain = createRow('`shared`', 'shared');
  const rows = [
    plain,
    createRow('`overlay`', 'overlay'),
    createRow('`copy`, first start', 'copy'),
    createRow('`copy`, later start', 'copy'),
  ];
  writeProject(join(folder, '0'));
  for (let round = 1; round <= rounds; round++) {
    // Under a new name, the project has no copy yet.
    const root = join(folder, String(round));
    renameSync(join(folder, String(round - 1)), root);
    for (const { files, timesMs } of rows) timesMs.push(await timeStart(root, files));
  }
  return [
    ['`--app-files`', 'start', 'added'],
    ...rows.map(({ name, timesMs }) => [
      name,
      formatDuration(medianOf(timesMs)),
      formatDuration(Math.max(0, medianOf(timesMs) - medianOf(plain.timesMs))),
    ]),
  ];
}
