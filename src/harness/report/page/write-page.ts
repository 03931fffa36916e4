// Writes a page to disk.

import { errorMessage } from '../../../runtime/error-message.ts';
import { ResultError } from '../../result/storage/error.ts';
import { writeWhole } from '../../result/storage/whole-file.ts';

/** Writes the file atomically. @throws ResultError 'not-written' if that fails */
export async function writePageFile(path: string, page: string): Promise<void> {
  try {
    await writeWhole(path, (file) => file.writeFile(page));
  } catch (error) {
    throw new ResultError('not-written', `the page was not written: ${errorMessage(error)}`, { cause: error });
  }
}
