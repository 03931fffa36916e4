import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../cli/testing/scenario-folder.ts';
import { describeFiles } from './compose-files.ts';

const folder = scenarioFolder('compose-files');

test('a folder brings its override file, and a file does not', () => {
  const [main, override] = [join(folder.path, 'compose.yaml'), join(folder.path, 'compose.override.yml')];
  for (const path of [main, override]) writeFileSync(path, '');
  expect(describeFiles({ files: [folder.path] })).toBe(`Compose reads ${main}, ${override}.`);
  expect(describeFiles({ files: [main] })).toBe(`Compose reads ${main}.`);
});
