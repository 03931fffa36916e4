// Tells the caller of `runScenarioFile` which stage its run has reached. The child has no IPC channel: see child-run.ts.
// The stage is only shown as progress, so errors are ignored.

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../runtime/attempt.ts';
import { RESULT_FOLDER_VARIABLE } from './run-file.ts';
import type { RunStage } from './stage.ts';

const STAGE_FILE = '.stage';

/** Returns undefined unless `runScenarioFile` started this process. Disposing removes the file. */
export function openStageFile(folder: string): (Disposable & { write(stage: RunStage): void }) | undefined {
  if (process.env[RESULT_FOLDER_VARIABLE] === undefined) return undefined;
  const path = join(folder, STAGE_FILE);
  return {
    write: (stage) => attempt(() => writeFileSync(path, stage)),
    [Symbol.dispose]: () => attempt(() => rmSync(path)),
  };
}

/** Returns undefined before the first stage and after the last. */
export function readStage(folder: string): RunStage | undefined {
  return (attempt(() => readFileSync(join(folder, STAGE_FILE), 'utf8')) || undefined) as RunStage | undefined;
}
