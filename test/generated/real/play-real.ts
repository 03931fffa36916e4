// Plays a trial with real servers, against the installed package.

import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { installationIn } from '../../../src/cli/testing/installation.ts';
import type { Gate } from '../../../src/harness/result/documents/gate.ts';
import type { Resilience } from '../../../src/harness/result/documents/resilience.ts';
import type { Question } from '../../../src/harness/result/parts/questions.ts';
import type { Run } from '../../../src/harness/result/schema.ts';
import { known } from '../../../src/runtime/assert.ts';
import { errorMessage } from '../../../src/runtime/error-message.ts';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { PACKAGE_ROOT } from '../../../src/runtime/package-files.ts';
import { ProgramError, runProgram, runProgramSync } from '../../../src/runtime/program.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';
import type { Journal, Outcome, Player } from '../model/outcome.ts';
import { isGate, type Trial } from '../model/trial.ts';
import { makeJournal, type SystemRecord } from './journal.ts';
import { DRIVERS, PYTHON } from './services.ts';
import { writeProject } from './write-project.ts';

const TIMEOUT_MS = 30 * 60_000;

export function hasDrivers(): boolean {
  return existsSync(PYTHON) && existsSync(join(DRIVERS, 'node_modules'));
}

export function requireDrivers(): void {
  if (!hasDrivers()) throw new Error('The database drivers are missing. Run test/drivers/install.');
}

/** Rejects if the command leaves no result, or if a database contradicts the journal. */
export const playReal: Player = async (trial) => {
  requireDrivers();
  const folder = makeTemporaryFolder('generated');
  const project = join(folder, 'shop');
  const records = join(folder, 'records');
  const output: string[] = [];
  try {
    mkdirSync(records);
    const exitCode = await runWindtunnel(writeProject(trial, project), project, records, output);
    // A command that refuses its input leaves no result.
    const answer = exitCode === EXIT.configuration ? { reasons: output.slice(-1) } : readAnswer(trial, project);
    return { exitCode, ...answer, journals: readJournals(trial, records) };
  } catch (cause) {
    throw new Error([`The seed ${trial.seed} could not be played. ${errorMessage(cause)}`, ...output.slice(-40)].join('\n'), {
      cause,
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
};

/** Resolves with the exit code. */
async function runWindtunnel(args: readonly string[], cwd: string, records: string, output: string[]): Promise<number> {
  const env = {
    NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache'),
    ...process.env,
    RECORDS: records,
    WINDTUNNEL_STACK: 'off',
    GITHUB_ACTIONS: '',
    GITHUB_STEP_SUMMARY: '',
  };
  try {
    await runProgram([process.execPath, installPackage(), ...args], {
      cwd,
      env,
      timeoutMs: TIMEOUT_MS,
      onLine: (line) => output.push(line),
    });
    return 0;
  } catch (error) {
    if (error instanceof ProgramError && error.end.code !== null) return error.end.code;
    throw error;
  }
}

/** Returns the program of the installation in TEST_INSTALLATION. Without that variable, it installs one for this process. */
function installPackage(): string {
  const folder = (process.env['TEST_INSTALLATION'] ||= makeFolderUntilExit());
  const { program, commandLog } = installationIn(resolve(folder));
  if (!existsSync(commandLog)) runProgramSync([process.execPath, join(PACKAGE_ROOT, 'tools/test-installation.ts'), folder]);
  return program;
}

function makeFolderUntilExit(): string {
  const folder = makeTemporaryFolder('installation');
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function readAnswer(trial: Trial, project: string): Omit<Outcome, 'exitCode' | 'journals'> {
  const read = (name: string): unknown => {
    const [file] = globSync(`results/**/${name}`, { cwd: project });
    if (file === undefined) throw new Error(`The command wrote no ${name}.`);
    return JSON.parse(readFileSync(join(project, file), 'utf8'));
  };
  if (isGate(trial)) {
    const { subjects, questions } = read('gate.json') as Gate;
    return { reasons: listReasons(questions), gate: { subjects, questions } };
  }
  if (trial.command === 'worker-stop') {
    const { rows, questions } = read('resilience.json') as Resilience;
    return { reasons: listReasons(questions), weaknesses: rows.flatMap(({ weaknesses }) => weaknesses).map(({ kind }) => kind) };
  }
  const { scenarios, questions } = read('run.json') as Run;
  return { reasons: listReasons(questions), run: known(scenarios[0], 'the run has a scenario') };
}

function listReasons(questions: readonly Question[] = []): string[] {
  return questions.flatMap((each) => (each.answer === 'failed' || each.answer === 'not answered' ? each.reason || [] : []));
}

function readJournals(trial: Trial, records: string): Journal[] {
  return readdirSync(records)
    .toSorted()
    .map((name) => {
      const text = readFileSync(join(records, name), 'utf8');
      if (text === '') throw new Error('A system stopped before its database was read.');
      return makeJournal(trial, JSON.parse(text) as SystemRecord);
    });
}
