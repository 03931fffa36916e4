// Runs the command of another benchmark runner in one tree, and reads its figures.

import { realpathSync } from 'node:fs';
import { mkdtemp, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { known } from '../../../../runtime/assert.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { describeEnd } from '../../../../runtime/program.ts';
import { readSavedText } from '../../../../runtime/saved-text.ts';
import { environmentForTree } from '../../../../runtime/tree-path.ts';
import { discardFolder } from '../../../../runtime/clean-up.ts';
import {
  type Figures,
  findPrintedFailure,
  formatAdvice,
  MAX_OUTPUT_BYTES,
  readFigures,
} from '../../../benchmarks/formats/figures.ts';
import { ResultError } from '../../../result/storage/error.ts';
import { ExperimentError } from '../../../compare/rounds/experiment.ts';
import { explainObstacles } from '../../../systems/sandbox/obstacles.ts';
import { findTreeSandbox } from '../../../systems/sandbox/tree-sandbox.ts';
import type { Tree } from '../../trees/trees.ts';

/** Placeholder for the file that a command writes its figures to. */
const OUTPUT = '{output}';
const OUTPUT_TAIL_LENGTH = 2_000;
const NOT_FOUND = 127;

export interface CommandOptions {
  readonly tree: Pick<Tree, 'folder' | 'project'>;
  /** Root of the user's checkout, whose programs the command must not run. */
  readonly checkout?: string | undefined;
  /** Added to the environment. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Folder for temporary files. */
  readonly folder: string;
  /** The command is killed after this time. */
  readonly limitMs: number;
  /** Whether standard error is read too, in its order with the standard output. */
  readonly withStderr: boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** The command succeeded but reported no benchmark. */
export class NoFiguresError extends ExperimentError {
  override readonly name = 'NoFiguresError';
}

/**
 * Runs the command once. Resolves with at least one figure.
 * @throws ExperimentError, NoFiguresError, or the signal's reason
 */
export async function runCommand(command: string, options: CommandOptions): Promise<Figures> {
  // Each run has a new path, so that it cannot report the file of an earlier one.
  const scratch = await mkdtemp(join(options.folder, 'output-'));
  const path = join(scratch, 'figures.json');
  const { folder } = options.tree;
  // Replace the tree's path with '.', so that benchmark names are equal on both sides.
  const anywhere = (text: string) => text.replaceAll(realpathSync(folder), '.').replaceAll(folder, '.');
  try {
    const line = command.replaceAll(/(["']?)\{output\}\1/g, '"$WINDTUNNEL_OUTPUT"');
    const merge = options.withStderr ? 'exec 2>&1; ' : '';
    const env = {
      ...process.env,
      ...environmentForTree(options.tree.project, options.checkout ?? folder),
      ...options.variables,
      WINDTUNNEL_OUTPUT: path,
    };
    const printed = await execute(merge + line, env, options);
    const failure = findPrintedFailure(printed);
    if (failure !== undefined) throw new ExperimentError(anywhere(failure));
    const text = anywhere(command.includes(OUTPUT) ? await written(path) : printed);
    const read = readFigures(text, 'its output');
    if (read !== undefined && read.figures.length > 0) return read;
    if (text.trim() === '')
      throw new NoFiguresError(
        command.includes(OUTPUT) ? `the command wrote nothing to ${OUTPUT}` : 'the command printed nothing',
      );
    throw new NoFiguresError(
      `the command's output has no benchmark (${formatAdvice(text)}). It ends with: ${text.trim().slice(-200)}`,
    );
  } catch (error) {
    if (error instanceof ResultError) throw new ExperimentError(error.message, { cause: error });
    throw error;
  } finally {
    await discardFolder(scratch);
  }
}

async function written(path: string): Promise<string> {
  const file = await stat(path).catch(() => undefined);
  if (file === undefined) return '';
  if (file.size > MAX_OUTPUT_BYTES)
    throw new ExperimentError(`the command wrote more than ${MAX_OUTPUT_BYTES / 2 ** 20} MiB: let it run fewer benchmarks`);
  return readSavedText(path);
}

/** Runs a shell command and resolves with its standard output. Kills its whole process group at the end. */
async function execute(line: string, env: NodeJS.ProcessEnv, { tree, limitMs, clock, signal }: CommandOptions): Promise<string> {
  signal.throwIfAborted();
  const sandbox = known(findTreeSandbox(tree.folder), 'each tree has a sandbox');
  const { handle, obstacles } = await sandbox.start('benchmark', ['sh', '-c', line], {
    folder: tree.project,
    environment: env,
    signal,
  });
  const chunks: Buffer[] = [];
  let bytes = 0;
  let stderr = Buffer.alloc(0);
  let problem: string | undefined;
  const stop = (why: string): void => {
    if (problem === undefined) handle.kill('SIGKILL');
    problem ??= why;
  };
  handle.stdout.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > MAX_OUTPUT_BYTES) stop(`printed more than ${MAX_OUTPUT_BYTES / 2 ** 20} MiB`);
    else chunks.push(chunk);
  });
  handle.stderr.on('data', (chunk: Buffer) => (stderr = Buffer.concat([stderr, chunk]).subarray(-OUTPUT_TAIL_LENGTH)));
  const cancel = clock.schedule(limitMs, () => stop(`did not end within ${formatDuration(limitMs)}, which --budget sets`));
  const end = await handle.ended.finally(cancel);
  if (end.startError !== undefined) problem ??= `could not be started (${end.startError.message})`;
  signal.throwIfAborted();
  const printed = Buffer.concat(chunks).toString();
  if (problem === undefined && end.code === 0) return printed;
  const outputTail = `${printed.slice(-OUTPUT_TAIL_LENGTH).trim()}\n${stderr.toString().trim()}`
    .trim()
    .slice(-OUTPUT_TAIL_LENGTH);
  const advice =
    end.code === NOT_FOUND ? ' (it runs in a fresh checkout, without ignored files: use the PATH, or --prepare)' : '';
  const how = problem ?? `ended with ${describeEnd(end)}${advice}`;
  const explanation = explainObstacles('The command', await obstacles);
  throw new ExperimentError(`the command ${how}${outputTail && `: ${outputTail}`}${explanation && `\n${explanation}`}`);
}
