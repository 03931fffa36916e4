// Charges samples to the files that differ between the commits. The function that gains the time is often unchanged, and only
// called more often.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import type { WeightedStack } from '../../../observe/profiles/samples.ts';

/** Tells whether a file of the repository differs between the commits. */
export type ChangeTest = (file: string) => boolean;

export function createChangeTest(baseFolder: string, headFolder: string): ChangeTest {
  const answers = new Map<string, boolean>();
  return (file) => {
    const read = (folder: string): string | undefined => attempt(() => readFileSync(join(folder, file), 'utf8'));
    if (!answers.has(file)) answers.set(file, read(baseFolder) !== read(headFolder));
    return answers.get(file) === true;
  };
}

/** Ends each stack at its innermost frame in a changed file, and drops the samples without one. */
export function cutAtChangedCode(samples: readonly WeightedStack[], isChanged: ChangeTest): WeightedStack[] {
  return samples.flatMap(({ stack, ms }) => {
    const at = stack.findLastIndex(
      ({ file = '', isInRepository, library }) => isInRepository === true && library === undefined && isChanged(file),
    );
    return at < 0 ? [] : { stack: stack.slice(0, at + 1), ms };
  });
}
