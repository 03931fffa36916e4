// Follows a command into the scripts that it names, so that `make bench` is known to run `go test`.

import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { attempt, jsonObjectIn } from '../../../../runtime/attempt.ts';
import { findProgram } from '../../../systems/members/find-program.ts';

const MAX_WORDS = 2_000;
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
  const seen = new Set<string>();
  for (const [at, word] of words.entries()) {
    if (seen.size === MAX_WORDS) break;
    const previous = words[at - 1] ?? '';
    if (words[at + 1] === '-C' || word === 'cd')
      for (const folder of folders) places.add(resolve(folder, words[at + (word === 'cd' ? 1 : 2)] ?? ''));
    const isPackageScript = /^(run|npm|pnpm|yarn)$/.test(previous);
    const key = `${isPackageScript} ${word}`;
    if (seen.has(key)) continue;
    seen.add(key);
    const texts = [...places].flatMap((folder) => [
      readScript(resolve(folder, word)),
      ...(RECIPE_FILES.get(word) ?? []).map((file) => withoutComments(readStart(resolve(folder, file)))),
      isPackageScript ? readPackageScript(folder, word) : '',
    ]);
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
