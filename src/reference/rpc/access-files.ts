// Reads the files that a client needs for nodes with TLS or a token.

import { ExpectedError } from '../../runtime/exit-code.ts';
import { readSavedText } from '../../runtime/saved-text.ts';
import type { ClientAccess } from '../../runtime/grpc-access.ts';

/** Paths of files. */
export interface AccessFiles {
  /** PEM certificate of the authority that signed the nodes' certificates. Turns TLS on. */
  readonly ca?: string | undefined;
  /** The file's text is the token. */
  readonly tokenFile?: string | undefined;
}

/** A file cannot be read. The message names it. */
export class AccessFileError extends ExpectedError {
  override readonly name = 'AccessFileError';
}

/** @throws AccessFileError */
export async function readAccess({ ca, tokenFile }: AccessFiles): Promise<ClientAccess> {
  return {
    tls: ca === undefined ? undefined : { ca: await read(ca) },
    token: tokenFile === undefined ? undefined : (await read(tokenFile)).trim(),
  };
}

function read(path: string): Promise<string> {
  return readSavedText(path).catch((error: Error) => {
    throw new AccessFileError(`cannot read ${path}: ${error.message}`, { cause: error });
  });
}
