// Does with a code block what the reader of its page does, on the installed package. docs.test.ts explains the marks of blocks.

import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { installed, windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { writeTree } from '../../../src/harness/systems/packaging/testing/project.ts';
import { type Block, commandsIn, isSavedFile, printsOf, ROOT } from './pages.ts';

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

/** Runs a program, and compares its output with its `// prints:` comments. `manual` has the blocks of all pages. */
export async function expectPromisedOutput(block: Block, manual: readonly Block[]): Promise<void> {
  const cwd = saveFilesBeside(block, manual);
  const program = block.name ?? 'block.ts';
  writeTree(cwd, { [program]: block.text });
  const env = { ...process.env, NO_COLOR: '1', FORCE_COLOR: undefined };
  const { stdout } = await promisify(execFile)(process.execPath, [program], { cwd, env, timeout: 100_000 });
  expect(stdout.trimEnd().split('\n')).toEqual(printsOf(block));
}

/** Runs the commands of a block beside two results. `manual` has the blocks of all pages. */
export async function expectCommandsToSucceed(block: Block, manual: readonly Block[]): Promise<void> {
  const cwd = saveFilesBeside(block, manual);
  for (const name of ['baseline', '20260101T000000Z-unversioned'])
    cpSync(join(ROOT, 'results/baseline'), join(cwd, 'results', name), { recursive: true });
  expect(commandsIn(block.text)).not.toEqual([]);
  for (const args of commandsIn(block.text)) {
    const { code, out, err } = await windtunnelIn(cwd, args);
    expect(code, `${args.join(' ')}\n${out}${err}`).toBe(0);
  }
}
