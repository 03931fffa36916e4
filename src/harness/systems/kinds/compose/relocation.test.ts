import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { compose, composeFileSchema } from './options.ts';
import { relocateProject } from './relocation.ts';

test("a copy uses its own files, and the original's .env only if it has none", () => {
  const folder = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [original, copy] = [join(folder, 'original'), join(folder, 'copy')];
  for (const project of [original, copy]) mkdirSync(project);
  for (const project of [original, copy]) {
    writeFileSync(join(project, '.env'), '');
    const moved = relocateProject(composeFileSchema.parse(compose('original')), folder, (path) => path.replace(original, copy));
    expect(moved).toMatchObject({ file: [copy], envFile: join(project, '.env') });
  }
});
