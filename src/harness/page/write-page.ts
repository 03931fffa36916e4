// Writes the page of a run to disk.

import { dirname, join, resolve } from 'node:path';
import { errorMessage } from '../../runtime/error-message.ts';
import { ResultError } from '../result/error.ts';
import type { Run } from '../result/schema.ts';
import { writeWhole } from '../result/whole-file.ts';
import { renderPage } from './page.ts';
import { readSpans } from './read-spans.ts';

export const PAGE_FILE = 'report.html';

/**
 * Writes the page atomically and returns its path. @param resultFolder folder of run.json
 * @throws ResultError 'not-written' if the file cannot be written
 */
export async function writePage(run: Run, resultFolder: string, path = join(resultFolder, PAGE_FILE)): Promise<string> {
  const spans = await readSpans(run, resultFolder);
  const page = renderPage(run, { isBesideResult: resolve(dirname(path)) === resolve(resultFolder), spans });
  await writePageFile(path, page);
  return path;
}

/** Writes the file atomically. @throws ResultError 'not-written' if that fails */
export async function writePageFile(path: string, page: string): Promise<void> {
  try {
    await writeWhole(path, (file) => file.writeFile(page));
  } catch (error) {
    throw new ResultError('not-written', `the page was not written: ${errorMessage(error)}`, { cause: error });
  }
}
