// Does with a code block what the reader of its page does, on the installed package. docs.test.ts explains the marks of blocks.

import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { installed, windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { writeTree } from '../../../src/harness/systems/packaging/testing/project.ts';
import { type Block, commandsIn, isSavedFile, ROOT } from './pages.ts';

/** Makes a folder in the project that has installed the package, until the end of the test. */
export function makeReaderFolder(): string {
  const folder = mkdtempSync(join(installed().project, 'docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Returns a new folder with the files that the block's page tells its reader to save. */
function saveFilesBeside({ file }: Block, manual: readonly Block[]): string {
  const folder = makeReaderFolder();
  for (const block of manual) {
    if (block.file === file && isSavedFile(block)) writeTree(folder, { [block.name]: block.text });
  }
  return folder;
}

/** Runs a program, and returns the lines that it prints. `manual` has the blocks of all pages. */
export async function runBlockProgram(block: Block, manual: readonly Block[]): Promise<string[]> {
  const cwd = saveFilesBeside(block, manual);
  const program = block.name ?? 'block.ts';
  writeTree(cwd, { [program]: block.text });
  const env = { ...process.env, NO_COLOR: '1', FORCE_COLOR: undefined };
  const { stdout } = await promisify(execFile)(process.execPath, [program], { cwd, env, timeout: 100_000 });
  return stdout.trimEnd().split('\n');
}

/** Runs the commands of a block beside two results, and returns those that fail, with their output. `manual` has the blocks of all pages. */
export async function findFailingCommands(block: Block, manual: readonly Block[]): Promise<string[]> {
  const cwd = saveFilesBeside(block, manual);
  for (const name of ['baseline', '20260101T000000Z-unversioned'])
    cpSync(join(ROOT, 'results/baseline'), join(cwd, 'results', name), { recursive: true });
  expect(commandsIn(block.text)).not.toEqual([]);
  const failures: string[] = [];
  for (const args of commandsIn(block.text)) {
    const { code, out, err } = await windtunnelIn(cwd, args);
    if (code !== 0) failures.push(`${args.join(' ')} ended with ${code}:\n${out}${err}`);
  }
  return failures;
}
