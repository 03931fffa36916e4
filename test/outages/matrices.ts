// Runs `windtunnel resilience` on forms of the corpus, and reads the results.

import { closeSync, globSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  RESILIENCE_FILE,
  RESILIENCE_FOLDER,
  type Resilience,
  resilienceSchema,
} from '../../src/harness/result/documents/resilience.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import { startProgram } from '../../src/runtime/program.ts';
import type { Form } from './members.ts';
import { FAILURE_NAMES, SYSTEM_FAILURES } from './naming.ts';
import { type NamingRows, type Outage, scenarioPath } from './outages.ts';

export interface Trial {
  readonly outage: Outage;
  readonly form: Form;
}

/** Returns the path of a new folder for the results of one tally. */
export function chooseResultsFolder(): string {
  return join(import.meta.dirname, 'results', new Date(systemClock.wallTime()).toISOString().replaceAll(/[-:]|\.\d+/g, ''));
}

const trialFolder = (results: string, { outage, form }: Trial): string => join(results, `${outage.folder}-${form}`);

/** Returns the flags that select these rows. Other failures are skipped, because `--only` rejects a row that is left out. */
export function selectRows({ link, failures }: NamingRows): string[] {
  const wanted = failures.flatMap((failure): string[] => FAILURE_NAMES[failure]);
  const only = wanted.filter((name) => SYSTEM_FAILURES.includes(name));
  if (link !== undefined) only.push(link.replace(' -> ', ':'));
  const skipped = Object.values(FAILURE_NAMES)
    .flat()
    .filter((name) => !wanted.includes(name));
  return [...only.map((row) => `--only=${row}`), ...skipped.map((name) => `--skip=${name}`)];
}

/** Runs the matrix of one form. Its folder below `results` also gets the command's output, as output.txt. */
export async function runMatrix(program: string, results: string, trial: Trial, flags: readonly string[] = []): Promise<void> {
  const folder = trialFolder(results, trial);
  mkdirSync(folder, { recursive: true });
  const output = openSync(join(folder, 'output.txt'), 'w');
  const args = ['resilience', scenarioPath(trial.outage), '--results', folder, ...flags];
  await startProgram([process.execPath, program, ...args], {
    env: { ...process.env, FORM: trial.form, NO_COLOR: '1', WINDTUNNEL_STACK: 'off', GITHUB_STEP_SUMMARY: '' },
    stdio: ['ignore', output, output],
  }).ended;
  closeSync(output);
}

/** Runs only the rows that can name the outage, and nothing if there are none. */
export async function runNamingRows(program: string, results: string, trial: Trial): Promise<void> {
  const { namedBy } = trial.outage;
  if (namedBy !== 'no row') await runMatrix(program, results, trial, selectRows(namedBy));
}

/** Returns the newest matrix of a form, or undefined if the command has written none. */
export function readMatrix(results: string, trial: Trial): Resilience | undefined {
  const cwd = join(trialFolder(results, trial), RESILIENCE_FOLDER);
  const path = globSync(`*/${RESILIENCE_FILE}`, { cwd }).sort().at(-1);
  return path === undefined ? undefined : resilienceSchema.parse(JSON.parse(readFileSync(join(cwd, path), 'utf8')));
}
