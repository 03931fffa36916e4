import { join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { Project } from '../testing/project.ts';
import { known } from '../../../../runtime/assert.ts';
import { chooseVitest, describeUntested, findVitest, LATEST_TESTED_MAJOR } from './vitest-project.ts';

test('our own vitest is the latest tested one, and a newer one gets a warning', () => {
  const ours = known(findVitest(import.meta.dirname), 'it runs this test');
  expect([ours.major, describeUntested(ours)]).toEqual([LATEST_TESTED_MAJOR, undefined]);
  expect(describeUntested({ ...ours, major: ours.major + 1 })).toContain(`vitest ${ours.major + 1} is newer`);
});

test.each([
  ['4.1.0', '3.2.4', { root: '.', major: 4, hasConfiguration: true }],
  ['5.0.0', '3.2.4', { root: 'packages/a', major: 3, hasConfiguration: false }],
  ['4.1.0', '5.0.0', { root: 'packages/a', major: 5, hasConfiguration: false }],
])("with vitest %s beside the configuration, a package's vitest %s gives %j", (ofRoot, own, expected) => {
  using project = new Project({
    'vitest.config.js': '',
    'node_modules/vitest/package.json': JSON.stringify({ version: ofRoot }),
    'packages/a/node_modules/vitest/package.json': JSON.stringify({ version: own }),
  });
  const { root, vitest, configuration } = chooseVitest(project.folder, join(project.folder, 'packages/a/bench'));
  const hasConfiguration = configuration !== undefined;
  expect({ root: relative(project.folder, root) || '.', major: vitest?.major, hasConfiguration }).toEqual(expected);
});
