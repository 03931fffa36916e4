// Result folders: results/<UTC>-<commit>/run.json. Every read and write is validated.

import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { readSavedText } from '../../../runtime/saved-text.ts';
import { parseJson, problems, refuseNewerVersion } from './checked-json.ts';
import { ResultError } from './error.ts';
import { layOut } from './layout.ts';
import { migrateRun } from './migrations/run.ts';
import { type Environment, type Run, runSchema, SCHEMA_VERSION } from '../schema.ts';
import { writeWhole } from './whole-file.ts';

export const RUN_FILE = 'run.json';

const SHORT_COMMIT = 7;

/**
 * Name of a run, such as '20261122T160259Z-eb14d2c'. Names sort by time. '-dirty' marks uncommitted
 * changes, and 'unversioned' is the commit outside a checkout.
 * @param startedAtMs milliseconds since the Unix epoch
 */
export function resultId(startedAtMs: number, git: Environment['git']): string {
  const utc = new Date(startedAtMs).toISOString().replace(/\.\d+Z$/, 'Z');
  const commit = git === undefined ? 'unversioned' : git.commit.slice(0, SHORT_COMMIT);
  return `${utc.replaceAll(/[-:]/g, '')}-${commit}${git?.dirty === true ? '-dirty' : ''}`;
}

/** Makes a new folder below `root`. A name that is taken gets '-2', '-3' and so on. */
export async function createResultFolder(root: string, id: string): Promise<{ readonly id: string; readonly folder: string }> {
  await mkdir(root, { recursive: true });
  for (let attempt = 1; ; attempt++) {
    const name = attempt === 1 ? id : `${id}-${attempt}`;
    const folder = join(root, name);
    try {
      await mkdir(folder);
      return { id: name, folder };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
}

/** Validates a run. Compiling a parser for each of its objects, as zod does by default, takes longer than it saves. */
export function checkRun(run: unknown): ReturnType<typeof runSchema.safeParse> {
  return runSchema.safeParse(run, { jitless: true });
}

/**
 * Writes run.json into `folder`, atomically, and returns its path.
 * @throws ResultError 'not-written' when the run does not fit the schema, as with NaN and Infinity
 */
export async function writeRun(folder: string, run: Run): Promise<string> {
  const checked = checkRun(run);
  const path = join(folder, RUN_FILE);
  if (!checked.success) {
    throw new ResultError(
      'not-written',
      `${path} was not written, because the result does not fit its schema: ${problems(checked.error)}. Report this as a bug in Windtunnel`,
    );
  }
  // The user's configuration stays exact; measurements are rounded.
  await writeWhole(path, (file) => file.writeFile(layOut(checked.data, ['configuration'])));
  return path;
}

/**
 * Reads a run.json of any release, migrates it to today's type, and validates it.
 * @param path the file or its folder
 * @param parser the schema, which a reader of many runs compiles first
 * @throws ResultError missing, empty, truncated, not-json, not-a-result, newer-schema or invalid
 */
export async function readRun(path: string, parser: typeof runSchema = runSchema): Promise<Run> {
  const file = await runFile(path);
  const value = parseJson(await readSavedText(file), file);
  const { schema } = (value ?? {}) as { schema?: unknown };
  if (typeof value !== 'object' || Array.isArray(value) || schema !== 'windtunnel-run') {
    const command = ['gate', 'hunt', 'resilience'].find((name) => schema === `windtunnel-${name}`);
    const problem =
      command === undefined
        ? 'is not a result of Windtunnel: it lacks "schema": "windtunnel-run"'
        : `is a result of \`windtunnel ${command}\`, and not of a run`;
    throw new ResultError('not-a-result', `${file} ${problem}. Name the folder of a run, or its run.json`);
  }
  refuseNewerVersion(value, SCHEMA_VERSION, file);
  const checked = parser.safeParse(migrateRun(value as object));
  if (checked.success) return checked.data;
  throw new ResultError(
    'invalid',
    `${file} does not fit its schema (was it edited?): ${problems(checked.error)}. Restore the file, or repeat the run`,
  );
}

/** Returns the path of run.json, given the file or its folder. @throws ResultError 'missing' */
async function runFile(path: string): Promise<string> {
  const candidate = await stat(path).catch((error: unknown) => {
    throw new ResultError('missing', `no result at ${path}. Name the folder of a run, or 'latest' for the newest`, {
      cause: error,
    });
  });
  if (!candidate.isDirectory()) return path;
  const file = join(path, RUN_FILE);
  const inside = await stat(file).catch(() => undefined);
  if (inside === undefined)
    throw new ResultError(
      'missing',
      `no ${RUN_FILE} in the folder ${path}: the run may not have finished. Repeat the run, or name another result`,
    );
  return file;
}
