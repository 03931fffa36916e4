import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ExpectedError } from './exit-code.ts';
import { IS_CHECKOUT, PACKAGE_ROOT } from './package-files.ts';

/** The error for an optional peer dependency that is not installed. The message says how to install it. */
export class MissingPackageError extends ExpectedError {
  override readonly name = 'MissingPackageError';
}

/**
 * Imports an optional package. Call it late, because such packages load slowly.
 * @param purpose subject and verb of the message, such as 'containers need'
 * @throws MissingPackageError
 */
export async function withPackage<T>(name: string, purpose: string, load: () => Promise<T>): Promise<T> {
  try {
    return await load();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'ERR_MODULE_NOT_FOUND' || !message.includes(`package '${name}'`)) throw error;
    throw new MissingPackageError(
      `${purpose} the package ${name}: npm install ${isGlobal() ? '--global' : '--save-dev'} ${name}`,
      { cause: error },
    );
  }
}

/** Whether npm installed Windtunnel globally, where it cannot import the packages of a project. */
function isGlobal(): boolean {
  const owner = join(PACKAGE_ROOT, '..', '..', '..');
  return !IS_CHECKOUT && basename(owner) === 'lib' && !existsSync(join(owner, 'package.json'));
}
