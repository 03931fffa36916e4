// Reads a browser's recording from its file.

import { readFile, stat } from 'node:fs/promises';
import { errorMessage } from '../../../runtime/error-message.ts';
import { decodeSavedText } from '../../../runtime/saved-text.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { readRecording, type Recording } from './recording.ts';

const MAX_BYTES = 256 * 2 ** 20;
const NO_BODIES =
  'warning: the recording has no response bodies, so tokens and password fields were not found; save it with content';

/** @throws UsageError */
export async function readHarFile(
  path: string,
): Promise<{ readonly recording: Recording; readonly warnings: readonly string[] }> {
  const recording = readRecording(await contentOf(path), path);
  return { recording, warnings: recording.visits.some(({ text }) => text !== '') ? [] : [NO_BODIES] };
}

async function contentOf(har: string): Promise<string> {
  let bytes: Buffer;
  try {
    if ((await stat(har)).size > MAX_BYTES)
      throw new Error(`the file is larger than ${MAX_BYTES >> 20} MiB; record a shorter visit`);
    bytes = await readFile(har);
  } catch (error) {
    throw new UsageError(`cannot read ${har}: ${errorMessage(error)}`);
  }
  if (bytes.toString('latin1', 0, 2) === 'PK')
    throw new UsageError(`${har} is an archive: unpack it, and name the .har file in it`);
  return decodeSavedText(bytes);
}
