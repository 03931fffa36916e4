import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path';

/** Like `realpath`, but the end of the path may be missing. */
export function realPath(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(realPath(dirname(path)), basename(path));
}

/** Whether `path` is `folder` or lies below it. Follows no symbolic links. */
export function isWithin(folder: string, path: string): boolean {
  const way = relative(folder, path);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}

/**
 * Returns the relative path by which the module `file` reaches `target`. Neither has to exist. Node resolves such a path from the
 * module's real folder, which differs from the named one behind a symbolic link, such as /tmp on macOS.
 */
export function pathFromModule(file: string, target: string): string {
  return relative(realPath(dirname(file)), join(realPath(dirname(target)), basename(target)));
}
