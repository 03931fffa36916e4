import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';

/** Returns a folder with these files, which lasts for one test. `{top}` in a file stands for the folder. */
export function makeUserFolder(files: Readonly<Record<string, string>>): string {
  const top = makeTemporaryFolder('test');
  onTestFinished(() => rmSync(top, { recursive: true, force: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), text.replaceAll('{top}', top));
  }
  return top;
}
