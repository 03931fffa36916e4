// Records what each thread of a run of the installed package loads, and which modules build schemas there.

import { execFile } from 'node:child_process';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { sum } from '../../../src/runtime/sum.ts';

export interface ThreadStart {
  readonly files: string[];
  readonly bytes: number;
  /** The modules that the files were bundled from, as paths from src/. */
  readonly sources: string[];
  /** The module that built each schema, as a path from src/. The helpers of options/ count for their caller. */
  readonly schemaSources: string[];
}

/** zod calls `postProcessor` for each new schema. */
const SPY = String.raw`
  const { isMainThread } = require('node:worker_threads');
  const log = (text) => process.getBuiltinModule('node:fs').appendFileSync(__filename + (isMainThread ? '.main' : '.generator'), text + '\n');
  require('node:module').registerHooks({ load: (url, context, next) => (log(url), next(url, context)) });
  process.setSourceMapsEnabled(true);
  globalThis.__zod_globalConfig = { postProcessor: () => log(/(?<=dist\/src\/)harness\/(?!options\/)\S+\.ts/.exec(new Error().stack)) };`;

/** Runs Node with `args` in `folder`, which also gets the logs. */
export async function recordStart(args: readonly string[], folder: string): Promise<Record<'main' | 'generator', ThreadStart>> {
  const spy = join(folder, 'start-spy.cjs');
  writeFileSync(spy, SPY);
  await promisify(execFile)(process.execPath, args, { cwd: folder, env: { ...process.env, NODE_OPTIONS: `--require ${spy}` } });
  return { main: readLog(`${spy}.main`), generator: readLog(`${spy}.generator`) };
}

function readLog(path: string): ThreadStart {
  const lines = readFileSync(path, 'utf8').split('\n');
  const files = lines.flatMap((line) => (line.startsWith('file:') ? fileURLToPath(line) : []));
  return {
    files,
    bytes: sum(files, (file) => statSync(file).size),
    sources: files.flatMap(listSources),
    schemaSources: lines.filter((line) => line.startsWith('harness/')),
  };
}

function listSources(file: string): string[] {
  if (!existsSync(`${file}.map`)) return [];
  const { sources } = JSON.parse(readFileSync(`${file}.map`, 'utf8')) as { sources: string[] };
  return sources.map((source) => resolve(dirname(file), source).replace(/.*\/dist\/src\//, ''));
}
