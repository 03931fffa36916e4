// Guesses from their text which benchmark files a change is most likely to slow down. Nothing is loaded.

import { lstatSync } from 'node:fs';
import { basename, join } from 'node:path';
import { sum } from '../../../../runtime/sum.ts';
import { kindOf } from '../../../benchmarks/micro/file-kind.ts';
import { isProductModule } from '../../trees/affected.ts';
import { SourceChange } from '../../trees/source-changes.ts';
import type { Side } from './paired-round.ts';

/** Each file costs some seconds, which a gate that passes spends twice. */
const MAX_LIKELY_FILES = 4;

/**
 * Returns the files that are named after a changed module, or that mention one or a changed function, the most likely first.
 * @param files relative to `project`
 * @param changed relative to `folders`, which are the trees of both commits
 */
export function findLikelyFiles(
  project: string,
  files: readonly string[],
  changed: readonly string[],
  folders: Readonly<Record<Side, string>>,
): string[] {
  const names = new Set(changed.flatMap((path) => listNames(path, folders)));
  const mentioned = files.map((file) => {
    const words = new Set(kindOf(join(project, file)).text.match(/[\w$]+/g));
    return { file, names: [...names].filter((name) => words.has(name)) };
  });
  const mentions = Map.groupBy(
    mentioned.flatMap((each) => each.names),
    (name) => name,
  );
  // A name that many files mention, such as 'index' or 'get', says little about each.
  const scored = mentioned.map(({ file, names: own }) => ({
    file,
    score: Number(names.has(findStem(file))) + sum(own, (name) => 1 / (mentions.get(name)?.length ?? 1)),
  }));
  const likely = scored.filter(({ score }) => score > 0).sort((a, b) => b.score - a.score);
  return likely.slice(0, MAX_LIKELY_FILES).map(({ file }) => file);
}

function listNames(path: string, folders: Readonly<Record<Side, string>>): string[] {
  if (!isProductModule(path)) return [];
  const statsIn = (side: Side) => lstatSync(join(folders[side], path), { throwIfNoEntry: false });
  const functions = new SourceChange({ path, base: statsIn('base'), head: statsIn('head') }, folders).listChangedNames();
  return [findStem(path), ...functions.flatMap((name) => name.split('.'))];
}

function findStem(path: string): string {
  return basename(path).replace(/\..*/, '');
}
