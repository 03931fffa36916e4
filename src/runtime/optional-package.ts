import { ExpectedError } from './exit-code.ts';

/** An optional peer dependency is not installed. The message says how to install it. */
export class MissingPackageError extends ExpectedError {
  override readonly name = 'MissingPackageError';
}

/**
 * Imports an optional package. Call it late, because such packages load slowly.
 * @param names the package, or all that `load` needs
 * @param purpose subject and verb of the message, such as 'containers need'
 * @throws MissingPackageError
 */
export async function withPackage<T>(names: string | readonly string[], purpose: string, load: () => Promise<T>): Promise<T> {
  try {
    return await load();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const all = [names].flat();
    if (code !== 'ERR_MODULE_NOT_FOUND' || !all.some((name) => message.includes(`package '${name}'`))) throw error;
    const needed = `${all.length > 1 ? 'packages' : 'package'} ${all.join(' and ')}`;
    throw new MissingPackageError(`${purpose} the ${needed}: npm install --save-dev ${all.join(' ')}`, { cause: error });
  }
}
