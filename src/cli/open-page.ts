// Shows a file in the user's browser.

import { once } from 'node:events';
import { startProgram } from '../runtime/program.ts';
import { UsageError } from '../runtime/exit-code.ts';

/** Programs that open a file with the user's preferred application. */
const OPENERS: Readonly<Partial<Record<NodeJS.Platform, readonly [string, ...string[]]>>> = {
  darwin: ['open'],
  win32: ['cmd', '/c', 'start', ''],
};

/**
 * Opens `path` with $BROWSER if set, otherwise with the system's opener, which outlives this
 * process. Throws UsageError if there is none or it fails at once.
 */
export async function openPage(path: string): Promise<void> {
  const browser = process.env['BROWSER'];
  const opener = browser ? [browser] : (OPENERS[process.platform] ?? ['xdg-open']);
  const { child } = startProgram([...opener, path], { stdio: 'ignore', detached: true });
  await once(child, 'spawn').catch((error: Error) => {
    throw new UsageError(`cannot open a browser (${error.message}): set BROWSER to one, or open ${path} yourself`);
  });
  child.unref();
}
