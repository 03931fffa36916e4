// Measures how often instruction counting gives the right verdict. In each try, HEAD is a new tree that differs from BASE only in
// irrelevant ways; in one try of six it also does 1 % more work. The tries of a benchmark share one BASE, which halves their
// cost.

import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { inLanes } from '../../../runtime/lanes.ts';
import { Random } from '../../../runtime/random.ts';
import { createCleanup } from '../../../runtime/clean-up.ts';
import { countingLanes, countInstructions, requireValgrind } from '../../benchmarks/micro/instructions/count.ts';
import type { InstructionCount } from '../../benchmarks/micro/instructions/protocol.ts';
import { captureEnvironment } from '../../result/environment.ts';
import type { InstructionsValidation } from '../../result/documents/instructions-validation.ts';
import { ExperimentError } from '../../compare/rounds/experiment.ts';
import { countSides } from '../subjects/benchmarks/counted-subjects.ts';
import { makeGateFolder } from '../gate-folder.ts';
import { CORPUS, CORPUS_FILE, ITEMS, writeCorpusTree } from './instructions-corpus.ts';

/** Number of tries with unchanged work for each try with added work. */
const SAME_TRIES = 5;

export interface InstructionsValidationOptions {
  /** Names of benchmarks of `CORPUS`. */
  readonly names: readonly string[];
  /** Number of tries with added work for each benchmark. */
  readonly turns: number;
  readonly seed: number;
  readonly clock: Clock;
  /** Aborting ends the validation, which then returns the tries so far. */
  readonly signal: AbortSignal;
  /** Called after every try, one call at a time, so that the results so far can be saved. */
  readonly onTry: (soFar: InstructionsValidation, planned: number) => Promise<void>;
}

export const CORPUS_NAMES: readonly string[] = Object.keys(CORPUS);

/** @throws MissingValgrindError; ExperimentError if a benchmark cannot be counted */
export async function validateInstructions(options: InstructionsValidationOptions): Promise<InstructionsValidation> {
  const { names, seed, clock, signal } = options;
  const validation: InstructionsValidation = {
    schema: 'windtunnel-instructions-validation',
    schemaVersion: 1,
    startedAt: new Date(clock.wallTime()).toISOString(),
    valgrind: await requireValgrind(),
    environment: await captureEnvironment(clock),
    seed,
    tries: [],
  };
  await using cleanup = createCleanup();
  const folder = await makeGateFolder(cleanup);
  const random = new Random(seed);
  /** Writes a tree, and returns a function that counts its instructions. Counts are cached by seed. */
  const treeOf = async (name: string, label: string, items: number) => {
    const project = await writeCorpusTree(join(folder, name, label), name, items, random.fork(`${name} ${label}`));
    const count = async (by: number) => {
      const answer = await countInstructions({ project, file: CORPUS_FILE, name }, { seed: by, clock, signal });
      if (answer.is === 'counted') return answer;
      throw new ExperimentError(
        `the instructions of the benchmark ${name} cannot be counted: ${answer.is === 'failed' ? answer.error : answer.is}`,
      );
    };
    const counts = new Map<number, Promise<InstructionCount>>();
    return (by: number) => known(counts.get(by) ?? counts.set(by, count(by)).get(by), 'it was set');
  };
  const bases = new Map(await Promise.all(names.map(async (name) => [name, await treeOf(name, 'base', ITEMS)] as const)));
  const planned = Array.from({ length: options.turns * (SAME_TRIES + 1) }, (_, at) =>
    names.map((name) => ({ name, label: String(at), moreItems: at % (SAME_TRIES + 1) === 1 ? 1 : 0 })),
  ).flat();
  let saved = Promise.resolve();
  await inLanes(planned, countingLanes(), async ({ name, label, moreItems }) => {
    const trees = { base: known(bases.get(name), 'each has one'), head: await treeOf(name, label, ITEMS + moreItems) };
    const { base, head } = await countSides((side, by) => trees[side](by), undefined);
    validation.tries.push({ benchmark: name, moreWork: moreItems / ITEMS, base: [...base], head: [...head] });
    await (saved = saved.then(() => options.onTry(validation, planned.length)));
  }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  return validation;
}
