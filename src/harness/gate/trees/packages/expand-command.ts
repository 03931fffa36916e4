// Follows a command into the scripts that it names, so that `make bench` is known to run `go test`.

import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { attempt, jsonObjectIn } from '../../../../runtime/attempt.ts';
import { findProgram } from '../../../systems/members/find-program.ts';

const MAX_WORDS = 2_000;
const MAX_RECIPE_ARGS = 5;
const MAX_SCRIPT_BYTES = 65_536;

const RECIPE_FILES = new Map([
  ['make', ['Makefile', 'makefile', 'GNUmakefile']],
  ['just', ['justfile', 'Justfile']],
  ['task', ['Taskfile.yml', 'Taskfile.yaml']],
]);

/**
 * Returns the words of a command, of its scripts and of their interpreters, separated by single spaces. Nothing is executed.
 * @param folders the folders in which the command may start
 */
export function expandCommand(command: string, folders: readonly string[]): string {
  const own = splitWords(command);
  const words = [...own];
  const places = new Set(folders);
  let recipes = new Map<string, string>();
  const seen = new Set<string>();
  for (const [at, word] of words.entries()) {
    if (seen.size === MAX_WORDS) break;
    const previous = words[at - 1] ?? '';
    if (words[at + 1] === '-C' || word === 'cd')
      for (const folder of folders) places.add(resolve(folder, words[at + (word === 'cd' ? 1 : 2)] ?? ''));
    const isPackageScript = /^(run|npm|pnpm|yarn)$/.test(previous);
    const recipeFiles = RECIPE_FILES.get(word)?.flatMap((file) => [...places].map((folder) => resolve(folder, file))) ?? [];
    const found = readRecipes(recipeFiles.map(readStart).join('\n'));
    if (found.size > 0) recipes = new Map([...recipes, ...found]);
    const key = `${isPackageScript} ${recipes.size} ${word}`;
    if (seen.has(key)) continue;
    seen.add(key);
    const texts = [...places].flatMap((folder) => [
      readScript(resolve(folder, word)),
      isPackageScript ? readPackageScript(folder, word) : '',
    ]);
    const hasTarget = words.slice(at + 1, at + 1 + MAX_RECIPE_ARGS).some((each) => found.has(each));
    texts.push(recipes.get(word) ?? '', hasTarget ? '' : (found.get('') ?? ''));
    const installed = at < own.length ? findProgram(word, process.env['PATH'] ?? '', folders[0] ?? '.') : undefined;
    if (installed !== undefined) texts.push(findInterpreter(readStart(installed)));
    for (const added of texts.flatMap(splitWords)) words.push(added);
  }
  return words.join(' ');
}

function splitWords(text: string): string[] {
  return text.split(/[\s"'`,;&|()[\]{}@\0]+/).filter((word) => word !== '');
}

/** Returns a shell script whole. Of other source files, only the interpreter and the lines that start programs are returned. */
function readScript(path: string): string {
  const text = readStart(path);
  const interpreter = findInterpreter(text);
  if (path.endsWith('.sh') || /sh\b/.test(interpreter)) return withoutComments(text);
  const starts = text.includes('\0') ? [] : text.match(/\b(?:spawn|exec|subprocess\.)\w*\(.*|bundler\/setup/g);
  return [interpreter, ...(starts ?? [])].join(' ');
}

/** Returns the text of each target and variable of a Makefile or a similar file. The name '' stands for the default target. */
function readRecipes(text: string): Map<string, string> {
  const recipes = new Map<string, string>();
  // The lookahead lets matches overlap, because a Taskfile nests its targets.
  const entries = withoutComments(text).matchAll(/^(?=( *)(\w[\w./-]*)[^:=\n]*(:?=|:)(.*(?:\n+\1[ \t].*)*))/gm);
  for (const [, , name = '', sign, body = ''] of entries) {
    if (sign === ':' && !recipes.has('')) recipes.set('', body);
    recipes.set(name, `${recipes.get(name) ?? ''} ${body}`);
  }
  return recipes;
}

function readPackageScript(folder: string, name: string): string {
  const scripts = (jsonObjectIn(readStart(resolve(folder, 'package.json')))?.['scripts'] ?? {}) as Record<string, unknown>;
  return [scripts[`pre${name}`], scripts[name]].filter((script) => typeof script === 'string').join(' ');
}

function withoutComments(script: string): string {
  return script.replaceAll(/(^|\s)#.*/g, '$1');
}

function findInterpreter(script: string): string {
  return /^#!(.*)/.exec(script)?.[1] ?? '';
}

/** Returns the beginning of a regular file, or '' for any other path. */
export function readStart(path: string): string {
  const descriptor = attempt(() => (statSync(path).isFile() ? openSync(path, 'r') : undefined));
  if (descriptor === undefined) return '';
  const buffer = Buffer.allocUnsafe(MAX_SCRIPT_BYTES);
  const length = attempt(() => readSync(descriptor, buffer)) ?? 0;
  closeSync(descriptor);
  return buffer.toString('utf8', 0, length);
}
