// The shared secret that authenticates the nodes of a cluster. Nodes on loopback default to their
// user's secret, so that a cluster on one machine is protected too.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { link, lstat, mkdir, unlink, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ExpectedError } from './exit-code.ts';
import { errorMessage } from './error-message.ts';
import { readSavedText } from './saved-text.ts';

/** The error for a secret that cannot be read or created. The message names the file. */
export class SecretError extends ExpectedError {
  override readonly name = 'SecretError';
}

const SHORTEST = 16;

/**
 * Reads a secret from a file, without white space around it.
 * @throws SecretError
 */
export async function readSecret(path: string): Promise<string> {
  const text = await readSavedText(path).catch((error: Error) => {
    throw new SecretError(
      `cannot read the secret in ${path}: ${error.message}. Name a readable file that holds a secret of at least ${SHORTEST} characters`,
      { cause: error },
    );
  });
  const secret = text.trim();
  if (secret.length < SHORTEST)
    throw new SecretError(
      `the secret in ${path} has ${secret.length} characters; it needs at least ${SHORTEST}. Generate a longer one, for example with \`openssl rand -hex 32\``,
    );
  return secret;
}

/**
 * Reads or makes the secret of this user, in the state folder of the XDG base directory
 * specification. Falls back to a temporary folder if the user has no home, as in a container.
 * @throws SecretError
 */
export async function userSecret(environment: NodeJS.ProcessEnv, temporary = tmpdir()): Promise<string> {
  try {
    const state = environment['XDG_STATE_HOME'] || join(homedir(), '.local', 'state');
    return await readOrMakeSecret(join(state, 'windtunnel', 'secret'));
  } catch (error) {
    const own = process.getuid?.() ?? 0;
    const folder = join(temporary, `windtunnel-secret-${own}`);
    await mkdir(folder, { mode: 0o700 }).catch(() => {});
    // Any user could have created this folder, so check its owner and mode.
    const { uid, mode } = await lstat(folder).catch(() => ({ uid: -1, mode: 0 }));
    if (uid !== own || (mode & 0o077) !== 0) throw error;
    return readOrMakeSecret(join(folder, 'secret'));
  }
}

/**
 * Reads or makes the secret in `path`. If several processes make it at once, one wins.
 * @throws SecretError
 */
export async function readOrMakeSecret(path: string): Promise<string> {
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const draft = `${path}.${process.pid}.${randomBytes(4).toString('hex')}`;
    await writeFile(draft, `${randomBytes(32).toString('hex')}\n`, { mode: 0o600, flag: 'wx' });
    // Use a hard link, because a rename would replace a secret that another process has just made.
    await link(draft, path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
    });
    await unlink(draft);
  } catch (error) {
    if (!existsSync(path))
      throw new SecretError(`cannot make the secret ${path}: ${errorMessage(error)}; give one with --secret-file`, {
        cause: error,
      });
  }
  return readSecret(path);
}
