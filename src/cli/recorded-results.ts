// Reads the results that `compare` and `history` judge.

import { join } from 'node:path';
import { applyRenamings } from '../harness/compare/trends/renamings.ts';
import type { Recorded } from '../harness/compare/trends/trends.ts';
import { readRenamings } from '../harness/gate/subjects/benchmarks/pairing.ts';
import { ResultError } from '../harness/result/storage/error.ts';
import type { OptionSpec } from './command.ts';

export const SKIP_OPTION = {
  multiple: true,
  placeholder: 'PATTERN',
  description: 'accept missing evidence for names that contain this text; failures still count; may be repeated',
} satisfies OptionSpec;

export interface LoadedResults<T = Recorded> {
  readonly runs: T[];
  readonly refused: { path: string; reason: string }[];
}

/** Reads all results. Unreadable ones, such as those of a newer version, are returned in `refused`. */
export async function readEach<T>(paths: readonly string[], read: (path: string) => Promise<T>): Promise<LoadedResults<T>> {
  const loaded: LoadedResults<T> = { runs: [], refused: [] };
  for (const path of paths) {
    try {
      loaded.runs.push(await read(path));
    } catch (error) {
      if (!(error instanceof ResultError)) throw error;
      loaded.refused.push({ path, reason: error.message });
    }
  }
  return loaded;
}

/** Gives each benchmark one id in all results. @throws ResultError if results/renamed.json is invalid */
export async function unifyIds<T extends Recorded>(results: readonly T[]): Promise<T[]> {
  return applyRenamings(results, await readRenamings(join(process.cwd(), 'results', 'renamed.json')));
}
