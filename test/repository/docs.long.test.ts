// Runs the programs and commands of the docs on the installed package. docs.test.ts explains the marks of blocks.

import { expect, test } from 'vitest';
import { BLOCKS } from './testing/examples.ts';
import { expectCommandsToSucceed, expectPromisedOutput, makeReaderFolder } from './testing/follow-blocks.ts';
import { printsOf } from './testing/pages.ts';
import { followTutorial } from './testing/tutorial.ts';

test.each(BLOCKS.filter((block) => printsOf(block).length > 0))('$place prints what its comments say', async (block) => {
  await expectPromisedOutput(block, BLOCKS);
});

test.each(BLOCKS.filter(({ marks }) => marks.includes('run')))('the commands of $place succeed', async (block) => {
  await expectCommandsToSucceed(block, BLOCKS);
});

test('the tutorial works word for word', () => {
  expect(followTutorial(makeReaderFolder(), 'ln -s ../node_modules node_modules')).toEqual([0, 99, 95, 95, 0]);
}, 600_000);
