// Finds and describes the compose files that a command line names.

import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';
import { asArgument } from '../source/scenario-file.ts';
import type { ComposeInput } from '../inputs.ts';

/** The names that Compose looks for in a folder, in its order. */
const USUAL_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];

export function isFolder(path: string): boolean {
  return attempt(() => statSync(path).isDirectory()) === true;
}

/** Whether Compose would find a file in this folder. */
export function hasComposeFile(folder: string): boolean {
  return USUAL_FILES.some((name) => existsSync(join(folder, name)));
}

/** Returns a message if a file with one of the usual names is missing, and its folder has one with another. */
export function describeMisnamedFile(file: string): string | undefined {
  if (!USUAL_FILES.includes(basename(file)) || existsSync(file)) return undefined;
  const usual = USUAL_FILES.map((name) => join(dirname(file), name)).find(existsSync);
  return usual && `there is no file ${file}; did you mean '${usual}'?`;
}

/** Says which files Compose reads. */
export function describeFiles({ files }: Pick<ComposeInput, 'files'>): string {
  const [folder] = files;
  if (folder === undefined) return 'No compose file is named, so only the application runs.';
  if (!isFolder(folder)) return `Compose reads ${files.join(', ')}.`;
  const saved = attempt(() => readSavedTextSync(join(folder, '.env'))) ?? '';
  if (process.env['COMPOSE_FILE'] !== undefined || /^\s*(export\s+)?COMPOSE_FILE\s*=/m.test(saved))
    return 'Compose reads the files in COMPOSE_FILE.';
  const overrides = USUAL_FILES.map((name) => name.replace('.', '.override.'));
  const found = [USUAL_FILES, overrides].flatMap((names) => names.map((name) => join(folder, name)).find(existsSync) ?? []);
  return hasComposeFile(folder) ? `Compose reads ${found.join(', ')}.` : `Compose reads the file that it finds above ${folder}.`;
}

/** Names the way on if the flags cannot describe the project or its load. */
export function adviseScenario(files: readonly string[]): string {
  if (files.length === 0)
    return 'For readiness checks and other options, write a scenario, and pass that: give the same --app and load to npx --no-install windtunnel init';
  const flags = files.map((file) => `--compose ${asArgument(file)}`).join(' ');
  return `For readiness checks and other options, write a scenario, and pass that: npx --no-install windtunnel init ${flags}`;
}
