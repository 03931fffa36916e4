// Runs the programs and commands of the docs on the installed package. docs.test.ts explains the marks of blocks.

import { expect, test } from 'vitest';
import { BLOCKS } from './testing/examples.ts';
import { findFailingCommands, makeReaderFolder, runBlockProgram } from './testing/follow-blocks.ts';
import { printsOf } from './testing/pages.ts';
import { followTutorial } from './testing/tutorial.ts';

test.each(BLOCKS.filter((block) => printsOf(block).length > 0))('$place prints what its comments say', async (block) => {
  expect(await runBlockProgram(block, BLOCKS)).toEqual(printsOf(block));
});

test.each(BLOCKS.filter(({ marks }) => marks.includes('run')))('the commands of $place succeed', async (block) => {
  expect(await findFailingCommands(block, BLOCKS)).toEqual([]);
});

test('the tutorial works word for word', () => {
  expect(followTutorial(makeReaderFolder(), 'ln -s ../node_modules node_modules')).toEqual([0, 99, 95, 95, 0]);
}, 600_000);
