// Runs the programs and commands of the docs on the installed package. docs.test.ts explains the marks of blocks.

import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { installed, windtunnelIn } from '../../src/cli/testing/windtunnel.ts';
import { writeTree } from '../../src/harness/systems/packaging/testing/project.ts';
import { BLOCKS, printsOf } from './testing/examples.ts';
import { type Block, blocksOf, commandsIn, ROOT } from './testing/pages.ts';
import { followTutorial } from './testing/tutorial.ts';

function makeFolder() {
  const folder = mkdtempSync(join(installed().project, 'docs-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Returns a new folder with the files that the block's page tells its reader to save. */
function saveFilesBeside({ file }: Block) {
  const folder = makeFolder();
  for (const { name, language, text } of blocksOf(file))
    if (name !== undefined && language !== 'diff') writeTree(folder, { [name]: text });
  return folder;
}

test.each(BLOCKS.filter((block) => printsOf(block).length > 0))('$place prints what its comments say', async (block) => {
  const cwd = saveFilesBeside(block);
  const program = block.name ?? 'block.ts';
  writeTree(cwd, { [program]: block.text });
  const env = { ...process.env, NO_COLOR: '1', FORCE_COLOR: undefined };
  const { stdout } = await promisify(execFile)(process.execPath, [program], { cwd, env, timeout: 100_000 });
  expect(stdout.trimEnd().split('\n')).toEqual(printsOf(block));
});

test.each(BLOCKS.filter(({ marks }) => marks.includes('run')))('the commands of $place succeed', async (block) => {
  const cwd = saveFilesBeside(block);
  for (const name of ['baseline', '20260101T000000Z-unversioned'])
    cpSync(join(ROOT, 'results/baseline'), join(cwd, 'results', name), { recursive: true });
  expect(commandsIn(block.text)).not.toEqual([]);
  for (const args of commandsIn(block.text)) {
    const { code, out, err } = await windtunnelIn(cwd, args);
    expect(code, `${args.join(' ')}\n${out}${err}`).toBe(0);
  }
});

test('the tutorial works word for word', () => {
  expect(followTutorial(makeFolder(), 'ln -s ../node_modules node_modules')).toEqual([0, 99, 95, 95, 0]);
}, 600_000);
