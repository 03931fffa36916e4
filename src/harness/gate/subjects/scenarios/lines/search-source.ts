// Finds a query in the source of HEAD. This works in any language, and for clients whose calls no profiler can follow.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../../../../runtime/attempt.ts';
import type { Clock } from '../../../../../runtime/clock.ts';
import type { IssuingLine } from '../../../../result/documents/causes.ts';
import { git } from '../../../../result/environment.ts';
import type { Trees } from '../../../trees/trees.ts';

const SOURCE = /\.([cm]?[jt]sx?|py|rb|go|java|kt|scala|cs|php|rs|exs?|sql|xml)$/;
const NOT_PROFILED = /\.(rb|go|cs|php|rs|exs?)$/;
const NOT_SERVED = /(^|[/._])(tests?|specs?|docs?|migrations?|migrate|fixtures|vendor|node_modules)[/._]/i;
const COMMENT_OR_IMPORT = /^(\/\/|\/?\*|#|--|import |from \S+ import |use |using )/;
const LOOP_HEAD = /^(async )?(for|foreach|while)\b.*[{:)]$|\.(map|forEach|each)\b.*([{|]|=>)$/;
const PLACEHOLDER = /\?|\$\d+|…|\.{3}/;
const WORD = /[a-z_]\w*/g;
const MIN_WORDS = 3;
/** The source may have an expression of this many words where the statement has a value. */
const MAX_VALUE_WORDS = 8;
const MAX_FILES = 200;
const MAX_FILE_LENGTH = 1_000_000;

interface SourceLine {
  readonly file: string;
  readonly line: number;
  readonly text: string;
  /** Whether BASE's version of the file has no such line. */
  readonly isNew: boolean;
}

/** Returns the only line at which the statement's text begins, or the only new one among several. */
export async function findStatementText(statement: string, trees: Trees, clock: Clock): Promise<IssuingLine | undefined> {
  const parts = statement
    .split(PLACEHOLDER)
    .map(listWords)
    .filter(({ length }) => length > 0);
  if (parts.flat().length < MIN_WORDS) return undefined;
  const found = (await readFilesWith(parts.flat(), 'all', trees, clock)).flatMap((lines) => {
    const places = lines.flatMap((line) => listWords(line.text).map((word) => ({ word, line })));
    const words = places.map(({ word }) => word);
    return places.filter((_, at) => matchesAt(words, at, parts)).map(({ line }) => line);
  });
  return (
    selectOnly(found, 'text') ??
    selectOnly(
      found.filter(({ isNew }) => isNew),
      'diff',
    )
  );
}

/** For a query that a library writes: returns the only new line that names its table, or a model of that name. */
export async function findChangedMention(statement: string, trees: Trees, clock: Clock): Promise<IssuingLine | undefined> {
  const [, table] = /\b(?:from|into|update)\s+(?:\w+\.)?(\w+)/i.exec(statement.replaceAll(/["`]/g, '')) ?? [];
  const model =
    table
      ?.toLowerCase()
      .split('_')
      .at(-1)
      ?.replace(/(ies|s)$/, '') ?? '';
  if (model.length < 3) return undefined;
  const lines = (await readFilesWith([model], 'changed', trees, clock)).flat();
  const mentions = lines.filter(({ isNew, text }) => isNew && text.toLowerCase().includes(model));
  // The head of a loop over some rows names their model too.
  const inBodies = mentions.filter(({ text }) => !LOOP_HEAD.test(text));
  return selectOnly(mentions, 'diff') ?? selectOnly(inBodies, 'diff');
}

/** Whether all changed code is in languages in which no profiler can find the line of a call. */
export function isBeyondProfilers(changedFiles: readonly string[]): boolean {
  const sources = changedFiles.filter(isServedSource);
  return sources.length > 0 && sources.every((file) => NOT_PROFILED.test(file));
}

function isServedSource(file: string): boolean {
  return SOURCE.test(file) && !NOT_SERVED.test(file);
}

function selectOnly(lines: readonly SourceLine[], foundBy: IssuingLine['foundBy']): IssuingLine | undefined {
  const [first, second] = new Set(lines);
  return first === undefined || second !== undefined ? undefined : { file: first.file, line: first.line, foundBy };
}

function listWords(text: string): string[] {
  return (
    text
      .toLowerCase()
      .replaceAll(/\\[nt]/g, ' ')
      .match(WORD) ?? []
  );
}

/** @param parts the words of the statement, split at its values */
function matchesAt(words: readonly string[], start: number, parts: readonly (readonly string[])[]): boolean {
  let at = start;
  for (const part of parts) {
    const last = at === start ? at : at + MAX_VALUE_WORDS;
    while (!part.every((word, offset) => words[at + offset] === word)) if (++at > last) return false;
    at += part.length;
  }
  return true;
}

/** Returns the lines of code of each source file that has all these words. Empty if there are too many to tell them apart. */
async function readFilesWith(
  words: readonly string[],
  among: 'all' | 'changed',
  { base, head }: Trees,
  clock: Clock,
): Promise<SourceLine[][]> {
  const patterns = [...new Set(words)].flatMap((word) => ['-e', word]);
  const listed = await git(head.folder, clock, 'grep', '--no-color', '-lziIF', '--all-match', ...patterns);
  const all = listed?.split('\0').filter(isServedSource) ?? [];
  const isChanged = (file: string): boolean => readSource(join(base.folder, file)) !== readSource(join(head.folder, file));
  const files = among === 'changed' ? all.filter(isChanged) : all;
  if (files.length > MAX_FILES) return [];
  return files.map((file) => {
    const before = new Set(readLines(join(base.folder, file)));
    return readLines(join(head.folder, file))
      .map((text, at) => ({ file, line: at + 1, text, isNew: !before.has(text) }))
      .filter(({ text }) => !COMMENT_OR_IMPORT.test(text));
  });
}

function readLines(path: string): string[] {
  return readSource(path)
    .slice(0, MAX_FILE_LENGTH)
    .split('\n')
    .map((line) => line.trim());
}

function readSource(path: string): string {
  return attempt(() => readFileSync(path, 'utf8')) ?? '';
}
