// The state of this machine, as far as it decides whether rows run side by side.

import { fstatSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { shortPath } from '../../../../runtime/folders.ts';
import { listedMachineTimes } from '../../../observe/resources/listed-usage.ts';

export interface RowMachine {
  readonly cores: number;
  freeBytes(): number;
  /** Resolves when another system may start, or when `signal` is aborted. */
  waitForRoom(signal: AbortSignal): Promise<void>;
  /** Returns a file in the scenario's folder that has changed since the command began, if there is one. */
  findChangedFile(): Promise<string | undefined>;
}

export interface MachineOptions {
  readonly clock: Clock;
  /** The folder in which members run. Undefined if they do not run in a folder of this machine. */
  readonly folder: string | undefined;
  /** The folder in which the command writes its results. */
  readonly results: string;
  /** Default: the times of this machine. */
  readonly readTimes?: typeof listedMachineTimes;
}

const SAMPLE_MS = 700;
/** Rows in sequence would start a system about this often too, so a longer wait would not spare a busy machine. */
export const MAX_WAIT_MS = 15_000;
const MAX_FILES = 20_000;
/** Names of files and folders that hold no state of a system. */
const IGNORED = /^(\.git|\.idea|\.vscode|node_modules|__pycache__|\.?venv)$|\.(log|out)$/;

export function watchMachine({ clock, folder, results, readTimes = listedMachineTimes }: MachineOptions): RowMachine {
  const sinceWallMs = clock.wallTime();
  return {
    cores: availableParallelism(),
    freeBytes: () => process.availableMemory(),
    async waitForRoom(signal) {
      for (let waitedMs = 0; waitedMs < MAX_WAIT_MS && !signal.aborted; waitedMs += SAMPLE_MS) {
        const [before, startMs] = [readTimes(), clock.now()];
        await sleep(clock, SAMPLE_MS, signal).catch(() => {});
        const { cores, busySeconds } = readTimes();
        const busyCores = (1_000 * (busySeconds - before.busySeconds)) / (clock.now() - startMs);
        if (busyCores <= cores / 2) return;
      }
    },
    findChangedFile: async () => folder && findChangedFile(folder, results, sinceWallMs),
  };
}

/** Searches breadth first, so that the limit leaves out only deep folders. */
async function findChangedFile(root: string, results: string, sinceWallMs: number): Promise<string | undefined> {
  const folders = [root];
  // The command's own output may have been redirected to a file in the folder.
  const outputs = [1, 2].map((descriptor) => attempt(() => fstatSync(descriptor).ino));
  let count = 0;
  for (const folder of folders)
    for (const entry of await readdir(folder, { withFileTypes: true }).catch(() => [])) {
      const path = join(folder, entry.name);
      if (++count > MAX_FILES) return undefined;
      if (IGNORED.test(entry.name) || path === results) continue;
      if (entry.isDirectory()) folders.push(path);
      const file = entry.isFile() ? await stat(path).catch(() => undefined) : undefined;
      if (file !== undefined && file.mtimeMs > sinceWallMs && !outputs.includes(file.ino)) return shortPath(path);
    }
  return undefined;
}
