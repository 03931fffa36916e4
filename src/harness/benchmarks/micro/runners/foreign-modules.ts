import { dirname, join } from 'node:path';
import { isWithin, realPath } from '../../../../runtime/real-path.ts';

/**
 * Whether a module belongs to the user's checkout, and so to neither commit of a gate. Packages do not, if the gate has linked
 * their node_modules into the commit's folder.
 * @param project the project in the commit's folder
 */
export function isOfCheckout(path: string, project: string, checkout: string | undefined): boolean {
  if (checkout === undefined || !isWithin(checkout, path) || isWithin(project, path)) return false;
  for (let folder = project; folder !== dirname(folder); folder = dirname(folder))
    if (isWithin(realPath(join(folder, 'node_modules')), path)) return false;
  return true;
}
